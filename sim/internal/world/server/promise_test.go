package server

import (
	"slices"
	"testing"

	"raftkv/raft"
)

// What a message promises is durable before it leaves. The table of what waits for what, message by
// message, as it is in the journal of one server.

func TestARequestForVotesWaitsForTheCandidatesOwnVote(t *testing.T) {
	r := newRig(t)
	r.news()
	r.fire(raft.ElectionTimer)
	r.want("timer_fired", "became_candidate", "written 1", "sync 1",
		"held RequestVote for 1", "held RequestVote for 1")
	r.syncDone()
	r.want("persisted 1", "send RequestVote to n2", "send RequestVote to n3")
}

func TestAGrantedVoteWaits(t *testing.T) {
	r := newRig(t)
	r.news()
	r.receive(candidate(2, 1))
	r.want("became_follower", "written 1", "sync 1", "held RequestVoteResponse for 1")
	r.syncDone()
	r.want("persisted 1", "send RequestVoteResponse to n2")
	// Asked again, it says the same, and the disk knows already.
	r.receive(candidate(2, 1))
	r.want("send RequestVoteResponse to n2")
}

func TestARefusedVoteWaitsForNothing(t *testing.T) {
	r := newRig(t)
	r.receive(candidate(2, 1))
	r.syncDone()
	r.news()
	r.receive(candidate(3, 1))
	r.want("send RequestVoteResponse to n3")
	// A new term is written, but the refusal promises nothing of it: its log is too poor.
	r.receive(appends(2, 1, at(0, 0), 0, entry(1, 1)))
	r.syncDone()
	r.news()
	r.receive(raft.Message{Type: raft.RequestVote, From: 3, Term: 2})
	r.want("became_follower", "written 3", "sync 3", "send RequestVoteResponse to n3")
}

func TestAnAcceptedAppendWaits(t *testing.T) {
	r := newRig(t)
	r.news()
	r.receive(appends(2, 1, at(0, 0), 0, entry(1, 1), entry(1, 2)))
	r.want("became_follower", "appended 1", "appended 2", "written 1", "sync 1",
		"held AppendEntriesResponse for 1")
	r.syncDone()
	r.want("persisted 1", "send AppendEntriesResponse to n2")
	if m := r.sent[0]; !m.Success || m.MatchIndex != 2 || m.MatchTerm != 1 || m.To != 2 {
		t.Errorf("it attests %+v", m)
	}
}

func TestARefusedAppendWaitsForNothing(t *testing.T) {
	r := newRig(t)
	r.news()
	r.receive(appends(2, 1, at(7, 1), 0, entry(1, 1)))
	r.want("became_follower", "written 1", "sync 1", "send AppendEntriesResponse to n2")
	r.syncDone()
	r.want("persisted 1")
}

// An acknowledgement that attests no more than the disk holds is sent at once, even while another write is under way:
// heartbeats do not wait for a sync.
func TestAHeartbeatIsAcknowledgedAtOnce(t *testing.T) {
	r := newRig(t)
	r.receive(appends(2, 1, at(0, 0), 0, entry(1, 1)))
	r.syncDone()
	r.receive(appends(2, 1, at(1, 1), 0, entry(1, 2)))
	r.news()
	r.receive(appends(2, 1, at(1, 1), 0))
	r.want("send AppendEntriesResponse to n2")
	// One that attests the entry on its way to the disk waits with it.
	r.receive(appends(2, 1, at(2, 1), 0))
	r.want("held AppendEntriesResponse for 2")
	r.syncDone()
	r.want("persisted 2", "send AppendEntriesResponse to n2", "send AppendEntriesResponse to n2")
}

// Thesis §10.2.1: a leader sends its entries before its own disk holds them.
func TestALeaderSendsEntriesBeforeItsOwnSync(t *testing.T) {
	r := newRig(t)
	r.lead()
	r.propose(1)
	r.want("appended 2", "proposed 1", "written 3", "sync 3",
		"send AppendEntries to n2", "send AppendEntries to n3")
	r.fire(raft.HeartbeatTimer)
	r.want("timer_fired", "send AppendEntries to n2", "send AppendEntries to n3")
}

// An entry commits when a majority holds it. The leader counts itself only after its own sync.
func TestALeaderCountsItselfWhenItsDiskHasCaughtUp(t *testing.T) {
	r := newRig(t)
	r.lead()
	r.propose(1)
	r.news()
	r.syncDone()
	r.want("persisted 3")
	r.receive(accepted(2, 1, 2, 1))
	r.want("committed 2", "send AppendEntries to n2", "applied 2", "answered 1", "tell 1 ok")

	r.propose(2)
	r.news()
	r.receive(accepted(2, 1, 3, 1))
	r.want() // n2 alone is no majority
	r.syncDone()
	r.want("persisted 4", "committed 3", "send AppendEntries to n2",
		"applied 3", "answered 2", "tell 2 ok")
}

// A write issued during a sync waits for the next one, and so does its promise: the end of the first sync only releases
// messages that wait for writes from before it began.
func TestAPromiseMadeDuringASyncWaitsForTheNext(t *testing.T) {
	r := newRig(t)
	r.receive(appends(2, 1, at(0, 0), 0, entry(1, 1)))
	r.news()
	r.receive(appends(2, 1, at(1, 1), 0, entry(1, 2)))
	r.want("appended 2", "written 2", "held AppendEntriesResponse for 2")
	r.receive(appends(2, 1, at(2, 1), 0, entry(1, 3)))
	r.want("appended 3", "written 3", "held AppendEntriesResponse for 3")
	r.syncDone()
	r.want("persisted 1", "send AppendEntriesResponse to n2", "sync 2")
	r.syncDone()
	r.want("persisted 3", "send AppendEntriesResponse to n2", "send AppendEntriesResponse to n2")
}

// After a granted vote, a higher term follows. Both promises are kept.
func TestHeldVotesAreSentInALaterTermToo(t *testing.T) {
	r := newRig(t)
	r.receive(candidate(2, 1))
	r.receive(candidate(3, 2))
	r.news()
	r.syncDone()
	r.want("persisted 1", "send RequestVoteResponse to n2", "sync 2")
	r.syncDone()
	r.want("persisted 2", "send RequestVoteResponse to n3")
	if r.sent[0].Term != 1 || r.sent[1].Term != 2 {
		t.Errorf("votes of terms %d and %d, want 1 and 2", r.sent[0].Term, r.sent[1].Term)
	}
}

// Released messages come first and delay nothing else. Then come the write, the sync, messages, and entries with their
// answers.
func TestWhatIsOwedIsCarriedOutInOrder(t *testing.T) {
	r := newRig(t)
	r.receive(candidate(2, 1))
	r.syncDone()
	r.receive(appends(2, 1, at(0, 0), 1, entry(1, 1), entry(1, 2)))
	r.news()
	r.receive(appends(2, 1, at(2, 1), 2, entry(1, 3)))
	r.want("appended 3", "committed 2", "written 3", "held AppendEntriesResponse for 3", "applied 2")
	r.syncDone()
	r.want("persisted 2", "send AppendEntriesResponse to n2", "sync 3")
}

// A held message is a copy: the output that it was in has been used again since.
func TestAHeldMessageIsACopy(t *testing.T) {
	r := newRig(t)
	r.receive(candidate(2, 1))
	r.receive(raft.Message{Type: raft.AppendEntries, From: 3, Term: 0}) // answered at once: stale
	r.syncDone()
	if len(r.sent) != 2 || r.sent[0].Type != raft.AppendEntriesResponse ||
		r.sent[1].Type != raft.RequestVoteResponse || !r.sent[1].VoteGranted || r.sent[1].To != 2 {
		t.Errorf("it sent %+v", r.sent)
	}
}

// The log may be rewritten while a message is held.
func TestAHeldMessageKeepsItsEntries(t *testing.T) {
	r := newRig(t)
	log := []raft.Entry{entry(1, 1), entry(1, 2)}
	m := appends(1, 1, at(0, 0), 0, log...)
	m.Entries = log
	r.server.hold(&m, 1)
	log[1] = entry(2, 3)
	for _, held := range r.server.Held() {
		if want := []raft.Entry{entry(1, 1), entry(1, 2)}; !slices.Equal(held.Message.Entries, want) {
			t.Errorf("it carries %v, want %v", held.Message.Entries, want)
		}
	}
}

func TestAStepBeforeAllIsCarriedOutPanics(t *testing.T) {
	r := newRig(t)
	m := candidate(2, 1)
	r.server.Receive(&m)
	mustPanic(t, "a step while a write is owed", func() { r.server.Receive(&m) })
	if !r.server.Busy() {
		t.Error("nothing tells whose panic it is")
	}
	r.act()
	mustPanic(t, "a step while a message is owed", func() { r.server.Receive(&m) })
	r.carryOut()
	r.server.Propose(request(1))
	mustPanic(t, "a step while an answer is owed", func() { r.server.Receive(&m) })
}

// After a panic of the node, the server still counts as busy, which shows whose panic it was.
func TestAPanicLeavesTheServerStepping(t *testing.T) {
	r := newRig(t)
	if r.server.Busy() {
		t.Error("a new server is in the middle of a step")
	}
	mustPanic(t, "a message of no type", func() { r.server.Receive(&raft.Message{From: 2, Term: 1}) })
	if !r.server.Busy() {
		t.Error("nothing tells that the node panicked")
	}
	r.start(1)
	if r.server.Busy() {
		t.Error("a server that was started anew is still in the middle of a step")
	}
}

// Held messages need memory for as many as are held at once, not for all that ever were.
func TestHeldMessagesReuseTheirMemory(t *testing.T) {
	r := newRig(t)
	s := &r.server
	for write := uint64(1); write <= 1000; write++ {
		m := accepted(1, raft.Term(write), 1, 1)
		s.hold(&m, write)
		if write > 3 {
			s.release()
		}
		if s.HeldCount() > 3 || len(s.held) > 8 {
			t.Fatalf("%d messages wait in room for %d", s.HeldCount(), len(s.held))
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
