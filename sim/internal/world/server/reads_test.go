package server

import (
	"slices"
	"testing"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// get returns a request that reads a missing key.
func get(operation uint32) Request {
	return Request{
		Client: 1, Operation: operation, Command: kv.Command{Op: kv.Get, Key: "x"}.Encode(),
	}
}

// newReadHarness returns a harness whose server is the leader of term 1 and uses the given read
// mode.
func newReadHarness(t *testing.T, reads Reads) *harness {
	config := testConfig()
	config.Reads = reads
	config.Raft.LeaseReads = reads == ReadLease
	config.Raft.CheckQuorum = true
	config.MinElection = 150
	config.Lease = 100
	r := newHarnessWith(t, config)
	r.lead()
	return r
}

func (r *harness) proposeGet(operation uint32) {
	r.server.Propose(get(operation))
	r.actAll()
}

// roundAck returns n2's response to a heartbeat round. It acknowledges no new entries.
func roundAck(round uint64) raft.Message {
	m := accepted(2, 1, 1, 1)
	m.Round = round
	return m
}

func missing(operation uint32, applied raft.Index) Answer {
	return Answer{
		Request: get(operation), Outcome: record.KeyMissing,
		Position: raft.LogState{Index: applied},
	}
}

// TestReadIndex_WaitsForHeartbeatRound checks that a read waits for a round of heartbeats and
// appends no entry. A read that arrives during a round waits for the next round.
func TestReadIndex_WaitsForHeartbeatRound(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	r.proposeGet(1)
	r.want("taken_to_read", "send AppendEntries to n2", "send AppendEntries to n3")
	r.proposeGet(2)
	r.want("taken_to_read")
	r.receive(roundAck(1))
	r.wantAnswers(missing(1, 1))
	r.receive(roundAck(1)) // a response to a finished round does not confirm the next
	r.wantAnswers(missing(1, 1))
	r.receive(roundAck(2))
	r.wantAnswers(missing(1, 1), missing(2, 1))
	if r.server.Node().LastIndex() != 1 {
		t.Errorf("LastIndex() = %d after reads, want 1", r.server.Node().LastIndex())
	}
}

// TestReadIndex_ObservesAllCommittedEntries checks that a read observes every entry that was
// committed when it arrived, even one that was not yet applied.
func TestReadIndex_ObservesAllCommittedEntries(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	r.propose(1)
	r.syncDone()
	r.budget = 0
	r.receive(accepted(2, 1, 2, 1)) // commits entry 2, but executes no actions yet
	r.budget = -1
	for r.server.Applied() < 2 {
		if !r.act() {
			t.Fatalf("Applied() = %d with no action left, want 2", r.server.Applied())
		}
	}
	r.actAll()
	r.proposeGet(2)
	r.receive(roundAck(1))
	if last := r.answers[len(r.answers)-1]; last != missing(2, 2) {
		t.Errorf("got response %+v, want %+v", last, missing(2, 2))
	}
}

// TestReadIndex_IsRejectedWhenLeaderStepsDown checks that a leader that steps down rejects its
// pending reads.
func TestReadIndex_IsRejectedWhenLeaderStepsDown(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	r.proposeGet(1)
	r.proposeGet(2)
	r.receive(appendEntries(3, 2, at(0, 0), 0))
	refused := func(operation uint32) Answer {
		return Answer{
			Request: get(operation), Outcome: record.Rejected, Leader: 3, Reason: raft.NotLeader,
		}
	}
	r.wantAnswers(refused(1), refused(2))
	r.proposeGet(3)
	r.wantAnswers(refused(1), refused(2), refused(3))
}

// TestACrashForgetsReads checks that reads that are pending at a crash never get a response.
func TestACrashForgetsReads(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	r.proposeGet(1)
	r.crash()
	r.server.Restart()
	r.actAll()
	r.wantAnswers()
	if r.server.hasReadyRead() || len(r.server.reads) != 0 {
		t.Errorf("after the restart: got %d pending reads (ready: %v), want none",
			len(r.server.reads), r.server.hasReadyRead())
	}
}

// newLeaseholder returns a harness whose server holds a lease. The heartbeat round that granted the
// lease began at time 0 and was confirmed at time 10.
func newLeaseholder(t *testing.T) *harness {
	r := newReadHarness(t, ReadLease)
	began := r.clock.Now()
	r.fire(raft.HeartbeatTimer)
	r.clock.Advance(began.Add(10))
	r.receive(roundAck(1))
	r.wantDeadline(raft.LeaseTimer, began.Add(100))
	r.newLines()
	return r
}

func TestLeaseRead_NeedsNoRoundUntilLeaseExpires(t *testing.T) {
	r := newLeaseholder(t)
	r.proposeGet(1)
	r.want("taken_to_read", "answered 1", "tell 1 key missing")
	r.fire(raft.LeaseTimer)
	r.newLines()
	r.proposeGet(2)
	r.want("taken_to_read", "send AppendEntries to n2", "send AppendEntries to n3")
}

// TestLease_IsMeasuredFromStartOfGrantingRound checks that a lease is measured from the start of
// the round that grants it, even if a later round has begun.
func TestLease_IsMeasuredFromStartOfGrantingRound(t *testing.T) {
	r := newLeaseholder(t)
	r.fire(raft.LeaseTimer) // the lease expires, so the next read needs a round
	began := r.clock.Now()
	r.proposeGet(1)
	r.clock.Advance(began.Add(30))
	r.proposeGet(2)        // waits for a second round
	r.receive(roundAck(2)) // grants a lease and starts the second round
	r.wantDeadline(raft.LeaseTimer, began.Add(100))
}

// TestLease_EndsAtOnceIfGrantedAfterExpiry covers a lease that has already expired when it is
// granted. The lease must end before the server handles anything else.
func TestLease_EndsAtOnceIfGrantedAfterExpiry(t *testing.T) {
	r := newReadHarness(t, ReadLease)
	began := r.clock.Now()
	r.fire(raft.HeartbeatTimer)
	r.clock.Advance(began.Add(100))
	r.receive(roundAck(1))
	if !r.server.Overdue().Has(raft.LeaseTimer) || r.deadline(raft.LeaseTimer) != vtime.Never {
		t.Fatalf("got overdue timers %b and lease deadline %d, want the lease timer overdue and no deadline",
			r.server.Overdue(), int64(r.deadline(raft.LeaseTimer)))
	}
	r.server.FireOverdue(r.server.FirstOverdue())
	r.actAll()
	if r.server.Node().HasLease() {
		t.Error("HasLease() = true after the lease expired, want false")
	}
}

// TestLease_IsAffectedByClockDriftAndJumps checks that clock drift stretches a lease like any other
// timer. A forward clock jump must shorten a lease even if it occurs before the lease is granted.
func TestLease_IsAffectedByClockDriftAndJumps(t *testing.T) {
	r := newReadHarness(t, ReadLease)
	r.server.SetDrift(-billion / 2)
	began := r.clock.Now()
	r.fire(raft.HeartbeatTimer)
	r.server.JumpClock(20)
	r.receive(roundAck(1))
	r.wantDeadline(raft.LeaseTimer, began.Add(180)) // the lease lasts 200 at half speed, less the jump of 20
}

// TestATransferEndsTheLease checks that a leader serves no lease reads once it has started a
// leadership transfer.
func TestATransferEndsTheLease(t *testing.T) {
	r := newLeaseholder(t)
	r.server.TransferLeadership(2)
	r.actAll()
	r.want("transfer_asked", "send TimeoutNow to n2")
	r.proposeGet(1)
	r.want("taken_to_read", "send AppendEntries to n2", "send AppendEntries to n3")
	r.propose(2)
	r.want("refused 2", "tell 2 refused")
	if r.deadline(raft.TransferTimer) == vtime.Never {
		t.Error("the transfer timer is not armed, want a deadline")
	}
}

// TestTransferLeadership_RecordsAcceptanceOrReason checks that the record of a transfer request
// shows whether it was accepted, and if not, why.
func TestTransferLeadership_RecordsAcceptanceOrReason(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	var last record.Record
	r.clock.Reset(func(rec *record.Record) { last = *rec })
	for _, test := range []struct {
		to   raft.ServerID
		want record.Record
	}{
		{2, record.Record{Success: true}},
		{1, record.Record{Number: uint64(raft.NoSuccessor), Text: frozen.NoSuccessor}},
	} {
		r.server.TransferLeadership(test.to)
		r.actAll()
		test.want.Kind = record.TransferAsked
		test.want.Server = 1
		test.want.Peer = test.to
		test.want.Term = 1
		if last != test.want {
			t.Errorf("recorded %+v, want %+v", last, test.want)
		}
	}
}

// TestWaitingReadsCanBeInspected checks that Reads returns a leader's pending reads and shows which
// are confirmed.
func TestWaitingReadsCanBeInspected(t *testing.T) {
	r := newReadHarness(t, ReadIndex)
	r.proposeGet(1)
	r.proposeGet(2)
	m := roundAck(1)
	m.To = 1
	r.server.Receive(&m) // executes no actions yet
	want := []PendingRead{
		{Request: get(1), Number: 1, Confirmed: true, Index: 1}, {Request: get(2), Number: 2},
	}
	if got := r.server.Reads(); !slices.Equal(got, want) {
		t.Errorf("Reads() = %+v, want %+v", got, want)
	}
	round := raft.ReadRound{Number: 2, Open: true, Covers: 2, Index: 1, Confirmed: raft.SetOf(1)}
	if got := r.server.Node().Round(); got != round {
		t.Errorf("the round is %+v, want %+v", got, round)
	}
}

func TestLeaseFor(t *testing.T) {
	for _, c := range []struct {
		minElection vtime.Duration
		rho         int64
		want        vtime.Duration
	}{
		{150 * vtime.Millisecond, 0, 150 * vtime.Millisecond},
		{0, 10_000_000, 0},
		{202 * vtime.Millisecond, 10_000_000, 198*vtime.Millisecond - 1},
		{300, billion / 2, 99},
	} {
		got := LeaseFor(c.minElection, c.rho)
		if got != c.want {
			t.Errorf("LeaseFor(%v, %d) is %v, want %v", c.minElection, c.rho, got, c.want)
		}
		// In the worst case, the leader has the slowest clock and the voters have the fastest.
		slow := clock{-c.rho}
		fast := clock{c.rho}
		if slow.toVirtual(got) > fast.toVirtual(c.minElection) {
			t.Errorf("rho %d: a lease of %v can outlast the minimum election timeout %v, want it to end first",
				c.rho, got, c.minElection)
		}
	}
}

// TestTransferLeadership_IsRecordedOnceIfNodeStartsIt checks that a transfer that the node starts
// by itself is recorded once, and before the rejection that it causes.
func TestTransferLeadership_IsRecordedOnceIfNodeStartsIt(t *testing.T) {
	r := newLeaseholder(t)
	r.server.Node().Step(&raft.Input{Type: raft.TransferLeadership, Target: 2}, new(raft.Output))
	r.propose(1)
	r.want("transfer_asked", "refused 1", "tell 1 refused")
	r.propose(2)
	r.want("refused 2", "tell 2 refused")
}
