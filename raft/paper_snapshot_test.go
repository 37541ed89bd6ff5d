package raft_test

import (
	"testing"

	"raftkv/raft"
)

// Paper §7 and Figure 13: a snapshot replaces the log through its last entry.

func (s *subject) saves(index raft.Index, term raft.Term, data string) {
	s.t.Helper()
	state := raft.LogState{Index: index, Term: term}
	s.happens(raft.Input{Type: raft.SnapshotTaken, Snapshot: raft.Snapshot{
		LogState: state, Membership: s.Membership(), Data: data,
	}})
}

// A snapshot has only committed entries. The node ignores one that goes further, that belongs to
// another log, or that is older than the newest.
func TestSnapshot_7_HasOnlyCommittedEntries(t *testing.T) {
	s := settledLeader(t, raft.Options{})
	s.proposes("x")
	for _, of := range []raft.LogState{{Index: 2, Term: 1}, {Index: 1, Term: 2}, {Index: 3, Term: 1}, {}} {
		s.saves(of.Index, of.Term, "")
		s.doesNothing()
		s.hasLog("1 1")
	}
	s.persists()
	s.receives("n2->n1 AppendEntriesResponse term=1 prev=1 accepted match=2:1")
	s.saves(2, 1, "")
	s.hasLog("(snapshot through 2)")
	if s.out.CutThrough != 2 {
		t.Errorf("the log is cut through %d, want 2", s.out.CutThrough)
	}
	s.saves(1, 1, "")
	s.doesNothing()
	s.hasLog("(snapshot through 2)")
}

// slowFollower returns a leader that has compacted entries that n3 lacks, and has sent n3 the first
// chunk of a snapshot. It retains at most two entries for n3.
func slowFollower(t *testing.T) *subject {
	t.Helper()
	s := leaderWith(t, raft.Options{SnapshotChunk: 3, RetainedMax: 2}, 1)
	s.persists()
	s.receives("n2->n1 AppendEntriesResponse term=1 prev=0 accepted match=1:1")
	s.saves(1, 1, "abcdefgh")
	s.timesOut(raft.HeartbeatTimer)
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=0 data=[abc]")
	return s
}

// commitsAndSaves makes the leader of term 1 commit entries through index with n2, and take a
// snapshot of them.
func (s *subject) commitsAndSaves(index raft.Index, data string) {
	s.t.Helper()
	for s.LastIndex() < index {
		s.proposes("x")
	}
	s.persists()
	s.acknowledged(2)
	s.saves(index, 1, data)
}

// sendsTo checks the messages that the last step sends to one server.
func (s *subject) sendsTo(id raft.ServerID, want ...string) {
	s.t.Helper()
	var sent []string
	for _, m := range s.left {
		if m.To == id {
			sent = append(sent, messageText(m))
		}
	}
	if len(sent) != len(want) {
		s.t.Fatalf("sends %q, want %q", sent, want)
	}
	for i := range want {
		same(s.t, "message", sent[i], want[i])
	}
}

// A follower that restarts loses the chunks that it had, and receives them again. The leader
// continues at the offset in the follower's response, not after the last chunk that it sent.
func TestSnapshot_7_GoesOnWhereTheFollowerIs(t *testing.T) {
	s := slowFollower(t)
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=3")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=3 data=[def]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 number=1 offset=3") // a duplicate
	s.sends()
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 number=1 offset=0")
	s.sends() // the response may be late, and resending would multiply the chunks in flight
	s.timesOut(raft.HeartbeatTimer)
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=3 data=[]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=0")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=0 data=[abc]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=6")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=6 done data=[gh]")
}

// A leader that has stepped down keeps its term, so late responses still reach it.
func TestSnapshot_7_OnlyALeaderSendsChunks(t *testing.T) {
	s := leaderWith(t, raft.Options{SnapshotChunk: 3, CheckQuorum: true}, 1)
	s.persists()
	s.acknowledged(2)
	s.saves(1, 1, "abcdefgh")
	s.timesOut(raft.HeartbeatTimer)
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=0 data=[abc]")
	s.timesOut(raft.ElectionTimer)
	s.timesOut(raft.ElectionTimer)
	s.is("follower term=1 vote=n1 leader=none commit=1")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=3")
	s.doesNothing()
}

// A follower has just received a snapshot, but the leader has since compacted its log further. The
// next snapshot is in flight, and other responses from the follower must not trigger more chunks,
// or messages would double with each round trip.
func TestSnapshot_7_OneChunkAtATimeAfterAnotherSnapshot(t *testing.T) {
	s := slowFollower(t)
	s.commitsAndSaves(4, "ABCDEFGH") // too many entries to retain
	has := "n3->n1 InstallSnapshotResponse term=1 included=1:1 done match=1:1"
	s.receives(has)
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=4:1 voters=n1,n2,n3 offset=0 data=[ABC]")
	for _, again := range []string{has, "n3->n1 AppendEntriesResponse term=1 prev=0 accepted match=1:1"} {
		s.receives(again)
		s.sends()
	}
}

// If a chunk has no response, the leader queries the follower instead of resending it. A chunk that
// takes longer than a heartbeat interval need not be lost, and duplicates would only delay the next
// one. If the response shows that the chunk has not arrived, the leader resends it once.
func TestSnapshot_7_ASlowLinkIsNotFilledWithCopies(t *testing.T) {
	s := slowFollower(t)
	for range 32 {
		s.timesOut(raft.HeartbeatTimer)
		s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=0 data=[]")
	}
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=0")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=0 data=[abc]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 number=9 offset=0") // response to an earlier query
	s.sends()
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=3")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=3 data=[def]")
}

// If no part of a snapshot has arrived, the leader sends the newest one instead. So a follower that
// was away gets only one.
func TestSnapshot_7_AFollowerThatWasAwayGetsTheNewest(t *testing.T) {
	s := slowFollower(t)
	s.proposes("x")
	s.persists()
	s.receives("n2->n1 AppendEntriesResponse term=1 prev=1 accepted match=2:1")
	s.saves(2, 1, "ABCDEFGH")
	s.timesOut(raft.HeartbeatTimer)
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=0")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=2:1 voters=n1,n2,n3 offset=0 data=[ABC]")
}

// A leader finishes a snapshot that has partly arrived, even if it has a newer one. Otherwise a
// follower might never get a complete one. The newer one follows.
func TestSnapshot_7_ANewerOneWaits(t *testing.T) {
	s := slowFollower(t)
	s.commitsAndSaves(4, "ABCDEFGH") // too many entries to retain
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=3")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=3 data=[def]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=6")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=1:1 voters=n1,n2,n3 offset=6 done data=[gh]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=0 done match=1:1")
	s.sendsTo(3, "n1->n3 InstallSnapshot term=1 included=4:1 voters=n1,n2,n3 offset=0 data=[ABC]")
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 offset=6") // a duplicate
	s.sendsTo(3)
}

// Chunks of two snapshots, or from two leaders, are never combined.
func TestSnapshot_7_ChunksOfOneSnapshotOnly(t *testing.T) {
	for _, second := range []string{
		"n2->n1 InstallSnapshot term=2 included=2:1 voters=n1,n2,n3 offset=6 done data=[, 2:1 y]",
		"n2->n1 InstallSnapshot term=3 included=1:1 voters=n1,n2,n3 offset=6 done data=[]",
	} {
		s := followerIn(t, 2)
		s.receives("n2->n1 InstallSnapshot term=2 included=1:1 voters=n1,n2,n3 offset=0 data=[1:1 x,]")
		s.receives(second)
		if s.out.InstallSnapshot || s.CommitIndex() != 0 {
			t.Errorf("after %s a snapshot through %d is installed", second, s.CommitIndex())
		}
	}
}
