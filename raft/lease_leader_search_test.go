package raft_test

import (
	"fmt"
	"testing"

	"raftkv/raft"
)

// TestLeaseReadsInEveryState checks the leader's side of a lease (thesis §6.4.1). A leader serves a
// read at once only if a majority has confirmed a round of this term, the lease of that round has
// not ended, and it has sent no TimeoutNow in this term. The test tries every sequence of up to
// eventsMax responses, reads, transfers, timeouts, and reelections. It must have no exemptions.
func TestLeaseReadsInEveryState(t *testing.T) {
	const eventsMax = 7
	first := new(leaderState)
	options := raft.Options{CheckQuorum: true, LeaseReads: true}
	first.node.Init(1, raft.Membership{Voters: raft.Servers(4)}, options, new(raft.Output))
	first.winElection()

	states := []*leaderState{first}
	seen := map[string]bool{}
	served := 0
	s := new(leaderState)
	probe := new(leaderState)
	for range eventsMax {
		var next []*leaderState
		for _, from := range states {
			from.events(func(event string, happen func(*leaderState)) {
				s.copyFrom(from)
				happen(s)
				key := string(s.node.AppendState(fmt.Append(nil, s.leaseFacts)))
				if seen[key] {
					return
				}
				s.path = from.path + "\n" + event
				probe.copyFrom(s)
				if probe.step(raft.Input{Type: raft.Read}).ReadThrough != 0 {
					served++
					if !s.mayServe() {
						t.Fatalf("n1 serves a read without a valid lease, after:%s", s.path)
					}
				}
				seen[key], next, s = true, append(next, s), new(leaderState)
			})
		}
		states = next
	}
	t.Logf("%d states, %d with a lease", len(seen), served)
	if served == 0 {
		t.Error("no state has a lease")
	}
}

// A leaderState is n1, one of four voters. n4 is silent, so a majority needs both n2 and n3.
type leaderState struct {
	node raft.Node
	leaseFacts
	path string // the events that lead to this state
}

// leaseFacts holds what the inputs and outputs of a node show about its current term. Rounds serve
// as the clock, because their leases end in the order in which they began.
type leaseFacts struct {
	term           raft.Term
	sent           uint64    // the last round that it has sent
	confirmed      [4]uint64 // the last round that each server has confirmed
	ended          uint64    // the last round whose lease has ended
	begun, armed   uint64    // the rounds from which the next and the running LeaseTimer count
	sentTimeoutNow bool
}

func (f *leaseFacts) mayServe() bool {
	return min(f.confirmed[2], f.confirmed[3]) > f.ended && !f.sentTimeoutNow
}

func (s *leaderState) copyFrom(other *leaderState) {
	s.node.CopyFrom(&other.node)
	s.leaseFacts = other.leaseFacts
}

// events calls try for each event that can happen next.
func (s *leaderState) events(try func(string, func(*leaderState))) {
	if s.node.Role() != raft.Leader {
		try("reelected", (*leaderState).winElection)
		return
	}
	input := func(event string, in raft.Input) { try(event, func(s *leaderState) { s.step(in) }) }
	input("read", raft.Input{Type: raft.Read})
	input("transfer", raft.Input{Type: raft.TransferLeadership, Target: 2})
	for _, timer := range []raft.Timer{raft.ElectionTimer, raft.HeartbeatTimer, raft.TransferTimer, raft.LeaseTimer} {
		input(fmt.Sprint(timer, " timeout"), raft.Input{Type: raft.Timeout, Timer: timer})
	}
	if s.ended < s.sent {
		try("the oldest lease ends", func(s *leaderState) { s.ended++; s.expireLease() })
	}
	response := func(m raft.Message) { try(messageText(m), func(s *leaderState) { s.receive(m) }) }
	response(raft.Message{Type: raft.AppendEntriesResponse, From: 3, To: 1, Term: s.term + 1})
	for from := raft.ServerID(2); from <= 3; from++ {
		for round := range s.sent + 1 {
			response(s.acknowledgment(from, round))
			for term := s.term - 1; term <= s.term; term++ {
				response(raft.Message{Type: raft.AppendEntriesResponse, From: from, To: 1, Term: term, Round: round})
			}
		}
	}
}

func (s *leaderState) acknowledgment(from raft.ServerID, round uint64) raft.Message {
	return raft.Message{
		Type: raft.AppendEntriesResponse, From: from, To: 1, Term: s.term, Round: round,
		Success: true, MatchIndex: s.node.LastIndex(), MatchTerm: s.term,
	}
}

// winElection makes n1 the leader of the next term. One more acknowledgment commits its no-op.
func (s *leaderState) winElection() {
	s.step(raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
	s.sync()
	for from := raft.ServerID(2); from <= 3; from++ {
		s.receive(raft.Message{Type: raft.RequestVoteResponse, From: from, To: 1, Term: s.term, VoteGranted: true})
	}
	s.sync()
	s.receive(s.acknowledgment(3, 0))
}

func (s *leaderState) sync() {
	last := raft.LogState{Index: s.node.LastIndex(), Term: s.node.LastTerm()}
	s.step(raft.Input{Type: raft.Persisted, Persistence: raft.Persistence{HardState: s.node.Hard(), LogState: last}})
}

func (s *leaderState) receive(m raft.Message) {
	if m.Term == s.term {
		s.confirmed[m.From] = max(s.confirmed[m.From], m.Round)
	}
	s.step(raft.Input{Type: raft.Receive, Message: &m})
}

func (s *leaderState) step(in raft.Input) (out raft.Output) {
	s.node.Step(&in, &out)
	if s.node.Term() != s.term {
		s.leaseFacts = leaseFacts{term: s.node.Term()}
	}
	for _, m := range out.Messages {
		s.sent = max(s.sent, m.Round)
		s.sentTimeoutNow = s.sentTimeoutNow || m.Type == raft.TimeoutNow
	}
	if out.Arm.Has(raft.LeaseTimer) {
		s.armed = s.begun
	}
	if out.Begin.Has(raft.LeaseTimer) {
		s.begun = s.sent
	}
	s.expireLease()
	return out
}

// expireLease passes LeaseTimer to the node if it is due, as a driver must before a read.
func (s *leaderState) expireLease() {
	if s.armed != 0 && s.armed <= s.ended {
		s.armed = 0
		s.step(raft.Input{Type: raft.Timeout, Timer: raft.LeaseTimer})
	}
}
