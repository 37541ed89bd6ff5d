package server

import (
	"testing"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/record"
)

func (r *harness) wantAnswers(want ...Answer) {
	r.t.Helper()
	if len(r.answers) != len(want) {
		r.t.Fatalf("got responses %+v, want %+v", r.answers, want)
	}
	for i := range want {
		if r.answers[i] != want[i] {
			r.t.Fatalf("got response %+v, want %+v", r.answers[i], want[i])
		}
	}
}

func TestProposal_GetsResponseWhenEntryIsApplied(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.propose(2)
	r.syncDone()
	r.syncDone()
	r.wantAnswers()
	r.receive(accepted(2, 1, 2, 1))
	r.wantAnswers(Answer{Request: request(1), Outcome: record.OK, Position: at(2, 1)})
	r.receive(accepted(2, 1, 3, 1))
	if len(r.answers) != 2 || r.answers[1].Request.Operation != 2 || r.answers[1].Position != at(3, 1) {
		t.Errorf("got responses %+v, want 2, the second for request 2 at index 3 of term 1", r.answers)
	}
}

// TestResponse_CarriesStoreResult checks that responses carry the store's result, including errors
// and the value of a get.
func TestResponse_CarriesStoreResult(t *testing.T) {
	r := newHarness(t)
	r.lead()
	commands := []kv.Command{
		{Op: kv.Get, Key: "x"}, {Op: kv.Put, Key: "x", Value: "5"}, {Op: kv.Put, Key: "x", Value: "6"},
		{Op: kv.Get, Key: "x"}, {Op: kv.Delete, Key: "x"}, {Op: kv.Delete, Key: "x"},
	}
	for i, c := range commands {
		r.server.Propose(Request{Client: 2, Operation: uint32(i + 1), Command: c.Encode()})
		r.actAll()
	}
	r.syncDone()
	r.syncDone()
	r.receive(accepted(2, 1, 7, 1))
	for i, want := range []Answer{
		{Outcome: record.KeyMissing},
		{Outcome: record.OK},
		{Outcome: record.KeyExists},
		{Outcome: record.OK, Value: "5"},
		{Outcome: record.OK},
		{Outcome: record.KeyMissing},
	} {
		want.Request = Request{Client: 2, Operation: uint32(i + 1), Command: commands[i].Encode()}
		want.Position = at(raft.Index(i+2), 1)
		if len(r.answers) != len(commands) || r.answers[i] != want {
			t.Fatalf("%+v: got responses %+v, want %+v", commands[i], r.answers, want)
		}
	}
}

// TestResponse_IsSentBeforeNextEntryIsApplied checks that a response is sent right after its entry
// is applied, before the next entry.
func TestResponse_IsSentBeforeNextEntryIsApplied(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.propose(2)
	r.syncDone()
	r.syncDone()
	r.newLines()
	r.receive(accepted(3, 1, 3, 1))
	r.want("committed 3", "send AppendEntries to n3",
		"applied 2", "answered 1", "tell 1 ok", "applied 3", "answered 2", "tell 2 ok")
}

func TestProposal_IsRejectedByFollower(t *testing.T) {
	r := newHarness(t)
	r.receive(appendEntries(3, 2, at(0, 0), 0))
	r.syncDone()
	r.newLines()
	var refused record.Record
	r.clock.Reset(func(rec *record.Record) { refused = *rec })
	r.propose(1)
	want := record.Record{
		Kind: record.Refused, Server: 1, Client: 1, Operation: 1, Term: 2, Peer: 3,
		Text: "not the leader",
	}
	if refused != want {
		t.Errorf("recorded %+v, want %+v", refused, want)
	}
	r.want("tell 1 refused")
	r.wantAnswers(Answer{Request: request(1), Outcome: record.Rejected, Leader: 3, Reason: raft.NotLeader})
	if r.server.Node().LastIndex() != 0 {
		t.Errorf("LastIndex() = %d after a rejected request, want 0", r.server.Node().LastIndex())
	}
}

// overwrite makes the server leader and has it append a proposal at index 2. Then n3 becomes leader
// in the next term and overwrites that entry.
func overwrite(r *harness, with raft.Entry) {
	r.lead()
	r.propose(1)
	r.receive(appendEntries(3, 2, at(1, 1), 2, with))
	r.syncDone()
	r.syncDone()
	if r.server.Applied() != 2 {
		r.t.Fatalf("setup: Applied() = %d, want 2, the new leader's entry", r.server.Applied())
	}
}

// TestProposal_GetsNoResponseIfOverwritten checks that a client gets no response when its entry is
// overwritten. Reporting a failure would be wrong, because another log may still contain the entry.
func TestProposal_GetsNoResponseIfOverwritten(t *testing.T) {
	r := newHarness(t)
	overwrite(r, entry(2, 9))
	r.wantAnswers()
	if len(r.server.waiting) != 0 {
		t.Errorf("got %d waiting proposals, want 0", len(r.server.waiting))
	}
}

// TestProposal_GetsNoResponseIfOverwrittenByEqualCommand checks that a client gets no response if
// its entry is overwritten by an equal command from another leader.
func TestProposal_GetsNoResponseIfOverwrittenByEqualCommand(t *testing.T) {
	r := newHarness(t)
	overwrite(r, entry(2, 1))
	r.wantAnswers()
}

// TestProposal_GetsResponseIfLaterLeaderCommitsIt checks that a deposed leader responds to its
// client if a later leader commits the entry.
func TestProposal_GetsResponseIfLaterLeaderCommitsIt(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.propose(2)
	r.receive(appendEntries(3, 2, at(2, 1), 2, entry(2, 9)))
	r.wantAnswers(Answer{Request: request(1), Outcome: record.OK, Position: at(2, 1)})
	r.receive(appendEntries(3, 2, at(3, 2), 3))
	r.wantAnswers(Answer{Request: request(1), Outcome: record.OK, Position: at(2, 1)})
}

// TestProposal_OnlyNewOnesGetResponsesAfterReelection overwrites a leader's entries and then
// reelects it. The server must respond only to the clients of its new entries.
func TestProposal_OnlyNewOnesGetResponsesAfterReelection(t *testing.T) {
	r := newHarness(t)
	overwrite(r, entry(2, 9))
	r.fire(raft.ElectionTimer)
	r.syncDone()
	r.receive(voteFor(3))
	r.propose(2)
	r.syncDone()
	r.syncDone()
	r.receive(accepted(2, 3, 4, 3))
	r.wantAnswers(Answer{Request: request(2), Outcome: record.OK, Position: at(4, 3)})
}

// TestACrashForgetsProposals checks that a request made before a crash gets no response, even if
// its entry survives and is applied.
func TestACrashForgetsProposals(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.propose(1)
	r.syncDone()
	r.crash()
	r.server.Restart()
	r.receive(appendEntries(2, 2, at(2, 1), 2))
	if r.server.Applied() != 2 {
		t.Fatalf("Applied() = %d, want 2, the entry that survived the crash", r.server.Applied())
	}
	r.wantAnswers()
}

// TestAppliedRecord_ContainsStoreDigest checks that the record of each applied entry
// contains the store's digest, which is used to compare servers.
func TestAppliedRecord_ContainsStoreDigest(t *testing.T) {
	r := newHarness(t)
	var store kv.Store
	var states []uint64
	r.clock.Reset(func(rec *record.Record) {
		if rec.Kind == record.Applied {
			states = append(states, rec.State)
		}
	})
	noop := raft.Entry{Term: 1, Kind: raft.NoOp}
	r.receive(appendEntries(2, 1, at(0, 0), 4, noop, entry(1, 1), noop, entry(1, 2)))
	store.Apply(2, put(1))
	one := store.Digest()
	store.Apply(4, put(2))
	want := []uint64{0, one, one, store.Digest()}
	for i := range want {
		if len(states) != 4 || states[i] != want[i] {
			t.Fatalf("states %x, want %x", states, want)
		}
	}
}

// TestSession_ExecutesDuplicateRequestOnce checks that a request in a session is executed only
// once. A duplicate gets the same response and is recorded as having no effect. A request in an
// unknown session is rejected.
func TestSession_ExecutesDuplicateRequestOnce(t *testing.T) {
	r := newHarness(t)
	r.lead()
	request := func(session, sequence uint64) Request {
		c := kv.Command{Op: kv.Put, Key: "x", Value: "5", Session: session, Sequence: sequence}
		return Request{Client: 1, Operation: 1, Attempt: 1, Lane: 3, Command: c.Encode()}
	}
	opens := Request{Client: 1, Operation: 9, Command: kv.Command{Op: kv.OpenSession}.Encode()}
	asked := []Request{opens, request(2, 2), request(2, 2), request(2, 1), request(7, 1)}
	want := []record.Record{
		{}, // OpenSession is not itself in a session
		{Outcome: record.OK, Success: true},
		{Outcome: record.OK},
		{Outcome: record.Superseded},
		{Outcome: record.NoSession},
	}
	var applied []record.Record
	r.clock.Reset(func(rec *record.Record) {
		if rec.Kind == record.Applied && rec.Entry == raft.Command {
			applied = append(applied, *rec)
		}
	})
	var answers []Answer
	for i, q := range asked {
		r.server.Propose(q)
		r.actAll()
		answer := Answer{Request: q, Outcome: want[i].Outcome, Position: at(raft.Index(i+2), 1)}
		if answer.Outcome == 0 {
			answer.Outcome = record.OK
		}
		answers = append(answers, answer)
	}
	r.syncDone()
	r.syncDone()
	r.receive(accepted(2, 1, 6, 1))
	r.wantAnswers(answers...)
	for i, w := range want {
		a := applied[i]
		if a.Outcome != w.Outcome || a.Success != w.Success {
			t.Errorf("entry %d: got %+v, want Outcome %v and Success %v", a.Index, a, w.Outcome, w.Success)
		}
	}
}
