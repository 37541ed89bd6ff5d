package multipaxos

import raft "raftkv/raft/api"

// leader holds the state of a leader or candidate.
type leader struct {
	role        raft.Role
	knownLeader raft.ServerID // the leader of the promised ballot, or None until it is heard from
	ballot      Ballot        // this server's own ballot

	// Phase 1, which covers all slots after began.
	began    Slot
	transfer bool // the next prepare is for a leadership transfer
	promises raft.ServerSet
	adopted  []pvalue // the pvalue with the highest ballot for each slot after began

	// Phase 2.
	first         Slot             // the last slot proposed on becoming leader, normally the no-op
	adoptedConfig bool             // the leader adopted a configuration and proposed no no-op
	configSlot    Slot             // the slot of the last configuration proposed
	queued        []Value          // a queued configuration and the values queued behind it
	acceptances   []raft.ServerSet // for each slot after began, the servers that accepted its value
	progress      [raft.MaxServers + 1]progress
	round         uint64 // the number of the last heartbeat round
}

// prepare starts phase 1a in a new ballot. The server promises the ballot to itself, and the
// prepare messages wait until that promise is durable. Otherwise it could reuse the ballot for
// different values after a crash.
func (s *node) prepare(out *raft.Output) {
	s.promise(s.nextBallot(), out)
	s.role = raft.Candidate
	s.ballot = s.promised
	s.began = s.chosen
	s.promises = 0
	s.adopted = nil
	waitForLeader(out)
	s.sendToOthers(&message{kind: prepare, slot: s.began + 1, transfer: s.transfer}, out)
	s.transfer = false
}

// onPromise handles a phase 1b message.
func (s *node) onPromise(m *message, out *raft.Output) {
	if m.rejected || m.ballot != s.ballot || s.role != raft.Candidate {
		return
	}
	s.adopt(m.pvalues)
	s.countPromise(m.from, out)
}

// adopt merges an acceptor's accepted values for the open slots into s.adopted. It keeps the value
// with the highest ballot in each slot, because no other value can have been chosen there.
func (s *node) adopt(pvalues []pvalue) {
	for i, p := range pvalues {
		if i == len(s.adopted) {
			s.adopted = append(s.adopted, pvalue{})
		}
		if p.ballot > s.adopted[i].ballot {
			s.adopted[i] = p
		}
	}
}

// countPromise records a promise, and makes the server the leader once a majority has promised.
func (s *node) countPromise(from raft.ServerID, out *raft.Output) {
	s.promises = s.promises.With(from)
	if s.members.HasMajority(s.promises) {
		s.lead(out)
	}
}

// lead starts phase 2 for all open slots. It proposes the adopted values, fills gaps with no-ops,
// and appends a no-op of its own. Once that no-op is chosen, the leader knows every value chosen in
// a lower ballot. If an adopted value is a configuration, lead proposes nothing after it.
func (s *node) lead(out *raft.Output) {
	if s.began < s.end() {
		s.adopt(s.pvalues[s.began-s.base:]) // the server's own accepted values
	}
	s.role = raft.Leader
	s.knownLeader = s.id
	s.acceptances = nil
	s.configSlot = 0
	noOp := Value{Term: s.ballot, Kind: raft.NoOp}
	for _, p := range s.adopted {
		if p.ballot == 0 {
			p.value = noOp
		}
		s.propose(p.value)
		if p.value.Kind == raft.Configuration {
			break // later slots belong to the new voters
		}
	}

	s.adoptedConfig = s.isChanging()
	if s.adoptedConfig {
		s.appendBallotMarker()
	} else {
		s.propose(noOp)
	}

	s.first = s.last()
	s.adopted = nil
	s.responded = 0
	s.pendingReads = nil
	s.resetInformed(0) // s.chosen was persisted along with the ballot
	out.Arm |= 1 << raft.ElectionTimer
	for id := range s.progress {
		s.progress[id] = progress{sent: s.began, accepted: s.began}
	}
	s.onHeartbeat(out)
}

// stepDown makes a leader or candidate a follower.
func (s *node) stepDown(out *raft.Output) {
	if s.role == raft.Follower {
		return
	}
	if s.role == raft.Leader {
		s.knownLeader = raft.None
		s.queued = nil
		out.DropReads = true
	}
	s.role = raft.Follower
	waitForLeader(out)
}

// follow records that the server has heard from the leader of the promised ballot.
func (s *node) follow(leader raft.ServerID, out *raft.Output) {
	s.stepDown(out)
	if s.knownLeader != leader {
		s.knownLeader = leader
		waitForLeader(out)
	}
	s.hearsLeader = true
	out.Arm |= 1<<raft.ElectionTimer | 1<<raft.MinElectionTimer
}
