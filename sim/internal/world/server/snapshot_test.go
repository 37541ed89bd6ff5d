package server

import (
	"slices"
	"testing"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/record"
)

// shortLogs makes the server take a snapshot after every 3 entries, and keep one of them in its log.
func shortLogs() Config {
	c := testConfig()
	c.SnapshotEvery, c.Raft.TrailingEntries = 3, 1
	return c
}

// snapshotStory is a life with snapshots of every kind: own ones, and a leader's, which drop the log,
// or leave the end of it, or come while an own one is under way.
var snapshotStory = []func(r *rig){
	func(r *rig) { r.fire(raft.ElectionTimer) },
	(*rig).syncDone,
	func(r *rig) { r.receive(voteFor(1)) },
	func(r *rig) { r.propose(1) },
	func(r *rig) { r.propose(2) },
	func(r *rig) { r.propose(3) },
	(*rig).syncDone,
	(*rig).syncDone,
	func(r *rig) { r.receive(accepted(2, 1, 4, 1)) },
	(*rig).syncDone,
	(*rig).syncDone,
	func(r *rig) { r.propose(4) },
	func(r *rig) { r.receive(installs(at(9, 2), 1, 2, 5)) },
	(*rig).syncDone,
	(*rig).syncDone,
	func(r *rig) { r.receive(appends(3, 2, at(9, 2), 9, entry(2, 6), entry(2, 7), entry(2, 8))) },
	func(r *rig) { r.receive(installs(at(11, 2), 1, 2, 5, 6, 7)) },
	(*rig).syncDone,
	(*rig).syncDone,
	func(r *rig) { r.crash(); r.server.Restart() },
	func(r *rig) { r.receive(appends(3, 2, at(12, 2), 14, entry(2, 9), entry(2, 10))) },
	func(r *rig) { r.receive(installs(at(20, 2), 1, 11)) },
	(*rig).syncDone,
	(*rig).syncDone,
	func(r *rig) { r.receive(appends(3, 2, at(20, 2), 23, entry(2, 12), entry(2, 13), entry(2, 14))) },
	(*rig).syncDone,
	(*rig).syncDone,
	(*rig).syncDone,
}

func contentOf(s *kv.Store) string { return string(s.AppendSnapshot(nil)) }

// storeOf is the content of a store after the operations.
func storeOf(operations ...uint32) string {
	var s kv.Store
	for i, operation := range operations {
		s.Apply(uint64(i+1), put(operation))
	}
	return contentOf(&s)
}

// installs is a complete snapshot from n3, the leader of term 2.
func installs(last raft.LogState, operations ...uint32) raft.Message {
	return raft.Message{
		Type: raft.InstallSnapshot, From: 3, Term: 2, LastIncluded: last, Done: true,
		Membership: raft.Membership{Voters: raft.Servers(3)}, Data: storeOf(operations...),
	}
}

func TestTheStoryHasSnapshotsOfEveryKind(t *testing.T) {
	r := newRigOf(t, shortLogs())
	live(r, snapshotStory, -1)
	for _, line := range []string{
		"snapshot_taken 3", "compacted 2 by 7", "snapshot_installed 9", "snapshot_installed 11",
		"snapshot_recovered 11", "recovered 12", "snapshot_taken 14", "snapshot_installed 20",
		"snapshot_taken 23", "compacted 22 by 17",
	} {
		if !slices.Contains(r.journal, line) {
			t.Errorf("the story does not have %q: %q", line, r.journal)
		}
	}
}

// follows makes the server a follower of n2, in term 1, that has so many entries, all of them applied
// and durable.
func follows(t *testing.T, config Config, entries uint32) *rig {
	r := newRigOf(t, config)
	for i := range entries {
		r.receive(appends(2, 1, at(raft.Index(i), min(1, raft.Term(i))), raft.Index(i+1), entry(1, i+1)))
		r.syncDone()
	}
	r.news()
	return r
}

// A snapshot is taken between two entries. The node learns of it when the disk holds it, and only then is the log cut.
func TestASnapshotCountsWhenTheDiskHoldsIt(t *testing.T) {
	r := follows(t, shortLogs(), 2)
	r.receive(appends(2, 1, at(2, 1), 4, entry(1, 3), entry(1, 4)))
	r.want("appended 3", "appended 4", "committed 4", "written 3", "sync 3",
		"held AppendEntriesResponse for 3",
		"applied 3", "snapshot_taken 3", "snapshot_written 3 by 4", "applied 4")
	r.syncDone()
	r.want("persisted 3", "send AppendEntriesResponse to n2", "sync 4")
	if got := r.server.Node().Snapshot(); got.Index != 0 {
		t.Errorf("the node has a snapshot that the disk does not hold: %+v", got)
	}
	r.syncDone()
	r.want("persisted 4", "compacted 2 by 5", "sync 5")
	want := raft.Snapshot{
		LogState: at(3, 1), Data: storeOf(1, 2, 3), Membership: raft.Membership{Voters: raft.Servers(3)},
	}
	if got := r.server.Node().Snapshot(); got != want || r.server.Node().FirstIndex() != 3 {
		t.Errorf("the node has %+v and a log from %d on", got, r.server.Node().FirstIndex())
	}
	r.syncDone()
	r.want("persisted 5")
}

// The next snapshot is due after the same number of entries, but is not taken while one is being made.
func TestSnapshotsAreTakenOneAfterAnother(t *testing.T) {
	r := follows(t, shortLogs(), 0)
	var all []raft.Entry
	for i := range uint32(8) {
		all = append(all, entry(1, i+1))
	}
	r.receive(appends(2, 1, at(0, 0), 8, all...))
	r.syncDone()
	r.news()
	r.syncDone() // the first is durable, and 5 entries have followed
	r.want("persisted 2", "compacted 2 by 3", "sync 3", "snapshot_taken 8", "snapshot_written 8 by 4")
	r.syncDone()
	r.syncDone()
	r.want("persisted 3", "sync 4", "persisted 4", "compacted 7 by 5", "sync 5")
}

func TestWithoutSnapshotsTheLogStaysWhole(t *testing.T) {
	r := follows(t, testConfig(), 9)
	if n := r.server.Node(); n.FirstIndex() != 1 || n.Snapshot() != (raft.Snapshot{}) {
		t.Errorf("the log begins with %d, after %+v", n.FirstIndex(), n.Snapshot())
	}
}

// The answer to the last chunk promises that the disk holds everything that the snapshot replaces.
func TestALeadersSnapshotIsAcknowledgedWhenItIsDurable(t *testing.T) {
	r := follows(t, testConfig(), 2)
	r.receive(installs(at(9, 2), 3, 4))
	r.want("became_follower", "snapshot_installed 9", "written 3", "snapshot_written 9 by 3",
		"compacted 9 by 3", "sync 3", "held InstallSnapshotResponse for 3")
	if got := contentOf(r.server.Store()); got != storeOf(3, 4) || r.server.Applied() != 9 {
		t.Errorf("it has applied %d, and has %q", r.server.Applied(), got)
	}
	r.syncDone()
	r.want("persisted 3", "send InstallSnapshotResponse to n3")
	if m := r.sent[len(r.sent)-1]; !m.Done || m.MatchIndex != 9 || m.MatchTerm != 2 {
		t.Errorf("it attests %+v", m)
	}
	// A copy changes nothing, and waits for nothing.
	r.receive(installs(at(9, 2), 3, 4))
	r.want("send InstallSnapshotResponse to n3")
	r.receive(appends(3, 2, at(9, 2), 10, entry(2, 5)))
	r.want("appended 10", "committed 10", "written 4", "sync 4",
		"held AppendEntriesResponse for 4", "applied 10")
}

// If a snapshot replaces an entry, its client gets no answer: the server does not know the result. An entry that comes
// after the snapshot and is committed later is answered.
func TestProposalsThatASnapshotReplacesAreNotAnswered(t *testing.T) {
	for _, test := range []struct {
		through, before raft.LogState // the snapshot's last entry; that before the next ones
		told            []uint32
	}{
		{at(3, 1), at(4, 1), []uint32{3}}, // entry 4 is the third request
		{at(3, 2), at(3, 2), nil},         // the log is another's
		{at(4, 1), at(4, 1), nil},
	} {
		r := newRig(t)
		r.lead()
		r.propose(1)
		r.propose(2)
		r.propose(3)
		r.receive(installs(test.through, 1, 2))
		r.wantTold()
		r.receive(appends(3, 2, test.before, 5, entry(2, 4), entry(2, 5)))
		var told []uint32
		for _, a := range r.told {
			told = append(told, a.Request.Operation)
		}
		if !slices.Equal(told, test.told) {
			t.Errorf("after a snapshot through %+v requests %v are answered, want %v",
				test.through, told, test.told)
		}
	}
}

// The leader's snapshot is newer than the server's own, which then has no effect.
func TestALeadersSnapshotReplacesOneThatIsBeingMade(t *testing.T) {
	r := follows(t, shortLogs(), 2)
	r.receive(appends(2, 1, at(2, 1), 3, entry(1, 3)))
	r.news()
	r.receive(installs(at(9, 2), 7))
	r.want("became_follower", "snapshot_installed 9", "written 5", "snapshot_written 9 by 5",
		"compacted 9 by 5", "held InstallSnapshotResponse for 5")
	r.syncDone()
	r.syncDone()
	r.want("persisted 3", "send AppendEntriesResponse to n2", "sync 4",
		"persisted 5", "send InstallSnapshotResponse to n3")
	if got := r.server.Node().Snapshot(); got.Index != 9 || got.Data != storeOf(7) {
		t.Errorf("the node has %+v", got)
	}
	r.receive(appends(3, 2, at(9, 2), 12, entry(2, 8), entry(2, 9), entry(2, 10)))
	if !slices.Contains(r.news(), "snapshot_taken 12") {
		t.Error("it takes no snapshot of its own any more")
	}
}

// The records say what a snapshot replaces, whoever made it, and say the same after a restart.
func TestSnapshotsAreRecorded(t *testing.T) {
	r := follows(t, shortLogs(), 2)
	var told []record.Record
	r.clock.Reset(func(what *record.Record) {
		switch what.Kind {
		case record.SnapshotTaken, record.SnapshotWritten, record.Compacted, record.SnapshotInstalled,
			record.SnapshotRecovered:
			told = append(told, *what)
		}
	})
	r.receive(appends(2, 1, at(2, 1), 3, entry(1, 3)))
	state := r.server.Store().Digest()
	r.syncDone()
	r.syncDone()
	r.receive(installs(at(9, 2), 7))
	r.syncDone()
	r.syncDone()
	installed := r.server.Store().Digest()
	r.server.Crash()
	r.server.Restart()
	ofThree := raft.Membership{Voters: raft.Servers(3)}
	want := []record.Record{
		{Kind: record.SnapshotTaken, Index: 3, EntryTerm: 1, Term: 1, State: state, Membership: ofThree},
		{Kind: record.SnapshotWritten, Index: 3, EntryTerm: 1, Number: 4, Success: true},
		{Kind: record.Compacted, Index: 2, Number: 5},
		{Kind: record.SnapshotInstalled, Index: 9, EntryTerm: 2, Term: 2, Peer: 3, State: installed,
			Membership: ofThree},
		{Kind: record.SnapshotWritten, Index: 9, EntryTerm: 2, Number: 6},
		{Kind: record.Compacted, Index: 9, Number: 6},
		{Kind: record.SnapshotRecovered, Index: 9, EntryTerm: 2, State: installed, Membership: ofThree},
	}
	for i := range want {
		want[i].Server = 1
		if i >= len(told) || told[i] != want[i] {
			t.Fatalf("records\n%+v, want\n%+v", told, want)
		}
	}
}
