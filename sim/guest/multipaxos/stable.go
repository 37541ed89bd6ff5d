package multipaxos

import raft "raftkv/raft/api"

// Any server may try to become leader at any time, and the highest ballot wins. But each attempt
// deposes the current leader, so two scenario settings prevent needless attempts:
//
//   - With pre_vote, a server first probes whether a majority would promise a higher ballot.
//   - With check_quorum, a server that hears from its leader ignores a prepare from another server,
//     unless it is for a leadership transfer. A leader steps down if a majority stops responding.

// stability holds the state for pre_vote and check_quorum.
type stability struct {
	hearsLeader bool           // heard from the leader within the minimum election timeout
	probeGrants raft.ServerSet // servers that granted the current probe
	responded   raft.ServerSet // servers that responded since the leader's last quorum check
}

func (s *node) onElectionTimeout(out *raft.Output) {
	switch {
	case s.role == raft.Leader:
		s.checkQuorum(out)
	case !s.mayLead():
		waitForLeader(out)
		s.resumeAnnouncing(out)
	case s.options.PreVote:
		s.startProbe(out)
	default:
		s.prepare(out)
	}
}

// mayLead reports whether the server is a voter and its disk has lost no data. Only then can it
// count its own promise.
func (s *node) mayLead() bool {
	return s.members.Voters.Has(s.id) && s.lacks == (raft.Loss{})
}

// onTransfer asks another server to become leader. That server's prepare deposes this one.
func (s *node) onTransfer(to raft.ServerID, out *raft.Output) {
	switch {
	case s.role != raft.Leader:
		out.Refusal = raft.NotLeader
	case to == s.id || !s.members.Voters.Has(to):
		out.Refusal = raft.NoSuccessor
	default:
		s.send(&message{kind: timeoutNow, to: to}, out)
	}
}

// onTimeoutNow handles a leadership transfer by starting phase 1 immediately.
func (s *node) onTimeoutNow(m *message, out *raft.Output) {
	if m.ballot == s.promised && s.mayLead() {
		s.transfer = true
		s.prepare(out)
	}
}

// startProbe asks the other servers whether they would promise a higher ballot. A probe does not
// change any promise.
func (s *node) startProbe(out *raft.Output) {
	s.role = raft.PreCandidate
	s.knownLeader = raft.None
	s.probeGrants = 0
	waitForLeader(out)
	s.sendToOthers(&message{kind: probe, ballot: s.nextBallot(), slot: s.chosen + 1}, out)
	s.countProbeGrant(s.id, out)
}

func (s *node) onProbe(m *message, out *raft.Output) {
	canRespond := s.knowsAccepted(m.slot) || m.slot <= s.snapshot.Index
	if s.hasActiveLeader(m.from) || m.ballot < s.promised || !canRespond {
		s.send(&message{kind: probeResponse, to: m.from, rejected: true}, out)
		return
	}
	s.send(&message{kind: probeResponse, to: m.from, ballot: m.ballot}, out)
}

func (s *node) onProbeResponse(m *message, out *raft.Output) {
	if s.role == raft.PreCandidate && !m.rejected && m.ballot == s.nextBallot() {
		s.countProbeGrant(m.from, out)
	}
}

func (s *node) countProbeGrant(from raft.ServerID, out *raft.Output) {
	s.probeGrants = s.probeGrants.With(from)
	if s.members.HasMajority(s.probeGrants) {
		s.prepare(out)
	}
}

// hasActiveLeader reports whether the server is the leader, or has recently heard from a leader
// other than the given candidate.
func (s *node) hasActiveLeader(candidate raft.ServerID) bool {
	return s.role == raft.Leader || (s.hearsLeader && s.knownLeader != candidate)
}

// checkQuorum makes the leader step down if no majority has responded for an election timeout.
func (s *node) checkQuorum(out *raft.Output) {
	if !s.options.CheckQuorum {
		return
	}
	if !s.members.HasMajority(s.responded.With(s.id)) {
		s.stepDown(out)
		return
	}
	s.responded = 0
	out.Arm |= 1 << raft.ElectionTimer
}
