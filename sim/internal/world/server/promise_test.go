package server

import (
	"slices"
	"testing"

	"raftkv/raft"
)

// The tests in this file check that a message is sent only after the state it depends on is
// durable. They cover each message type.

func TestRequestVote_WaitsUntilOwnVoteIsDurable(t *testing.T) {
	r := newHarness(t)
	r.newLines()
	r.fire(raft.ElectionTimer)
	r.want("timer_fired", "became_candidate", "written 1", "sync 1",
		"held RequestVote for 1", "held RequestVote for 1")
	r.syncDone()
	r.want("persisted 1", "send RequestVote to n2", "send RequestVote to n3")
}

func TestGrantedVote_WaitsForSync(t *testing.T) {
	r := newHarness(t)
	r.newLines()
	r.receive(candidate(2, 1))
	r.want("became_follower", "written 1", "sync 1", "held RequestVoteResponse for 1")
	r.syncDone()
	r.want("persisted 1", "send RequestVoteResponse to n2")
	// A repeated request is granted at once, because the vote is already durable.
	r.receive(candidate(2, 1))
	r.want("send RequestVoteResponse to n2")
}

func TestRejectedVote_DoesNotWaitForSync(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.syncDone()
	r.newLines()
	r.receive(candidate(3, 1))
	r.want("send RequestVoteResponse to n3")
	// The candidate's log is behind. The new term is written, but the rejection does not wait for
	// it.
	r.receive(appendEntries(2, 1, at(0, 0), 0, entry(1, 1)))
	r.syncDone()
	r.newLines()
	r.receive(raft.Message{Type: raft.RequestVote, From: 3, Term: 2})
	r.want("became_follower", "written 3", "sync 3", "send RequestVoteResponse to n3")
}

func TestAcceptedAppend_WaitsForSync(t *testing.T) {
	r := newHarness(t)
	r.newLines()
	r.receive(appendEntries(2, 1, at(0, 0), 0, entry(1, 1), entry(1, 2)))
	r.want("became_follower", "appended 1", "appended 2", "written 1", "sync 1",
		"held AppendEntriesResponse for 1")
	r.syncDone()
	r.want("persisted 1", "send AppendEntriesResponse to n2")
	if m := r.sent[0]; !m.Success || m.MatchIndex != 2 || m.MatchTerm != 1 || m.To != 2 {
		t.Errorf("sent %+v, want an acknowledgment to n2 of index 2 in term 1", m)
	}
}

func TestRejectedAppend_DoesNotWaitForSync(t *testing.T) {
	r := newHarness(t)
	r.newLines()
	r.receive(appendEntries(2, 1, at(7, 1), 0, entry(1, 1)))
	r.want("became_follower", "written 1", "sync 1", "send AppendEntriesResponse to n2")
	r.syncDone()
	r.want("persisted 1")
}

// TestAHeartbeatIsAcknowledgedAtOnce checks that an acknowledgment of entries that are already
// durable is sent at once, even while another write is being synced.
func TestAHeartbeatIsAcknowledgedAtOnce(t *testing.T) {
	r := newHarness(t)
	r.receive(appendEntries(2, 1, at(0, 0), 0, entry(1, 1)))
	r.syncDone()
	r.receive(appendEntries(2, 1, at(1, 1), 0, entry(1, 2)))
	r.newLines()
	r.receive(appendEntries(2, 1, at(1, 1), 0))
	r.want("send AppendEntriesResponse to n2")
	// An acknowledgment that covers the unsynced entry waits for the sync.
	r.receive(appendEntries(2, 1, at(2, 1), 0))
	r.want("held AppendEntriesResponse for 2")
	r.syncDone()
	r.want("persisted 2", "send AppendEntriesResponse to n2", "send AppendEntriesResponse to n2")
}

// TestALeaderSendsEntriesBeforeItsOwnSync checks that a leader sends entries before they are
// durable on its own disk (thesis §10.2.1).
func TestALeaderSendsEntriesBeforeItsOwnSync(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.want("appended 2", "proposed 1", "written 3", "sync 3",
		"send AppendEntries to n2", "send AppendEntries to n3")
	r.fire(raft.HeartbeatTimer)
	r.want("timer_fired", "send AppendEntries to n2", "send AppendEntries to n3")
}

// TestLeader_CountsTowardMajorityOnlyAfterOwnSync checks that a leader counts itself toward the
// majority for an entry only after its own sync.
func TestLeader_CountsTowardMajorityOnlyAfterOwnSync(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.newLines()
	r.syncDone()
	r.want("persisted 3")
	r.receive(accepted(2, 1, 2, 1))
	r.want("committed 2", "send AppendEntries to n2", "applied 2", "answered 1", "tell 1 ok")

	r.propose(2)
	r.newLines()
	r.receive(accepted(2, 1, 3, 1))
	r.want() // n2 alone is not a majority
	r.syncDone()
	r.want("persisted 4", "committed 3", "send AppendEntries to n2",
		"applied 3", "answered 2", "tell 2 ok")
}

// TestHeldMessage_WaitsForNextSyncIfWrittenDuringSync checks that a completed sync releases only
// the messages that depend on writes issued before it began. Messages that depend on later writes
// wait for the next sync.
func TestHeldMessage_WaitsForNextSyncIfWrittenDuringSync(t *testing.T) {
	r := newHarness(t)
	r.receive(appendEntries(2, 1, at(0, 0), 0, entry(1, 1)))
	r.newLines()
	r.receive(appendEntries(2, 1, at(1, 1), 0, entry(1, 2)))
	r.want("appended 2", "written 2", "held AppendEntriesResponse for 2")
	r.receive(appendEntries(2, 1, at(2, 1), 0, entry(1, 3)))
	r.want("appended 3", "written 3", "held AppendEntriesResponse for 3")
	r.syncDone()
	r.want("persisted 1", "send AppendEntriesResponse to n2", "sync 2")
	r.syncDone()
	r.want("persisted 3", "send AppendEntriesResponse to n2", "send AppendEntriesResponse to n2")
}

// TestHeldVotesAreSentInALaterTermToo checks that a held vote is still sent after the server has
// moved to a higher term and voted again.
func TestHeldVotesAreSentInALaterTermToo(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.receive(candidate(3, 2))
	r.newLines()
	r.syncDone()
	r.want("persisted 1", "send RequestVoteResponse to n2", "sync 2")
	r.syncDone()
	r.want("persisted 2", "send RequestVoteResponse to n3")
	if r.sent[0].Term != 1 || r.sent[1].Term != 2 {
		t.Errorf("votes of terms %d and %d, want 1 and 2", r.sent[0].Term, r.sent[1].Term)
	}
}

// TestAct_ExecutesPendingOutputInOrder checks that the server executes its actions in order:
// released messages, the write, the sync, new messages, and then entries to apply.
func TestAct_ExecutesPendingOutputInOrder(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.syncDone()
	r.receive(appendEntries(2, 1, at(0, 0), 1, entry(1, 1), entry(1, 2)))
	r.newLines()
	r.receive(appendEntries(2, 1, at(2, 1), 2, entry(1, 3)))
	r.want("appended 3", "committed 2", "written 3", "held AppendEntriesResponse for 3", "applied 2")
	r.syncDone()
	r.want("persisted 2", "send AppendEntriesResponse to n2", "sync 3")
}

// TestAHeldMessageIsACopy checks that a held message is unaffected when a later step reuses the
// output.
func TestAHeldMessageIsACopy(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.receive(raft.Message{Type: raft.AppendEntries, From: 3, Term: 0}) // stale term, rejected at once
	r.syncDone()
	if len(r.sent) != 2 || r.sent[0].Type != raft.AppendEntriesResponse ||
		r.sent[1].Type != raft.RequestVoteResponse || !r.sent[1].VoteGranted || r.sent[1].To != 2 {
		t.Errorf("sent %+v, want an AppendEntriesResponse and then a granted vote to n2", r.sent)
	}
}

// TestAHeldMessageKeepsItsEntries checks that a held message is unaffected when the log is
// overwritten.
func TestAHeldMessageKeepsItsEntries(t *testing.T) {
	r := newHarness(t)
	log := []raft.Entry{entry(1, 1), entry(1, 2)}
	m := appendEntries(1, 1, at(0, 0), 0, log...)
	m.Entries = log
	r.server.hold(&m, 1)
	log[1] = entry(2, 3)
	for _, held := range r.server.Held() {
		if want := []raft.Entry{entry(1, 1), entry(1, 2)}; !slices.Equal(held.Message.Entries, want) {
			t.Errorf("the held message has entries %v, want %v", held.Message.Entries, want)
		}
	}
}

func TestStep_PanicsWithPendingOutput(t *testing.T) {
	r := newHarness(t)
	m := candidate(2, 1)
	r.server.Receive(&m)
	mustPanic(t, "a step with a pending write", func() { r.server.Receive(&m) })
	if !r.server.Busy() {
		t.Error("Busy() = false after a panic, want true")
	}
	r.act()
	mustPanic(t, "a step with a pending message", func() { r.server.Receive(&m) })
	r.actAll()
	r.server.Propose(request(1))
	mustPanic(t, "a step with a pending response", func() { r.server.Receive(&m) })
}

// TestBusy_StaysTrueAfterNodePanics checks that the server is still Busy after its node panics, so
// that the panic can be attributed to it.
func TestBusy_StaysTrueAfterNodePanics(t *testing.T) {
	r := newHarness(t)
	if r.server.Busy() {
		t.Error("Busy() = true for a new server, want false")
	}
	mustPanic(t, "a message of no type", func() { r.server.Receive(&raft.Message{From: 2, Term: 1}) })
	if !r.server.Busy() {
		t.Error("Busy() = false after the node panicked, want true")
	}
	r.start(1)
	if r.server.Busy() {
		t.Error("Busy() = true after Start, want false")
	}
}

// TestHeldMessagesReuseTheirMemory checks that the buffer of held messages grows with the number
// held at one time, not with the total number.
func TestHeldMessagesReuseTheirMemory(t *testing.T) {
	r := newHarness(t)
	s := &r.server
	for write := uint64(1); write <= 1000; write++ {
		m := accepted(1, raft.Term(write), 1, 1)
		s.hold(&m, write)
		if write > 3 {
			s.release()
		}
		if s.HeldCount() > 3 || len(s.held) > 8 {
			t.Fatalf("got %d held messages in a buffer of %d, want at most 3 and 8", s.HeldCount(), len(s.held))
		}
	}
	want := uint64(998)
	for _, held := range s.Held() {
		if held.Write != want || held.Message.Term != raft.Term(want) {
			t.Errorf("message %d waits for write %d, want %d", held.Message.Term, held.Write, want)
		}
		want++
	}
}
