package multipaxos

import raft "raftkv/raft/api"

// replica tracks which slots the server knows to be chosen. The values themselves are in
// acceptor.pvalues.
type replica struct {
	chosen         Slot // the server knows the chosen value of every slot through this one
	restoredChosen Slot // the value of chosen read from disk at startup
	saveChosen     bool // chosen must be persisted at the end of this step
}

// learn advances s.chosen toward the leader's m.chosen. It stops at the first slot that the server
// did not accept in the leader's ballot, because a value from a lower ballot may differ from the
// chosen one.
func (s *node) learn(m *message, out *raft.Output) {
	for s.chosen < m.chosen && s.at(s.chosen+1).ballot == m.ballot {
		s.learnThrough(s.chosen+1, out)
	}
}

// learnThrough records that all slots through slot are chosen.
func (s *node) learnThrough(slot Slot, out *raft.Output) {
	for s.chosen < slot {
		s.chosen++
		if value := s.at(s.chosen).value; value.Kind == raft.Configuration {
			s.applyConfiguration(value.Membership(), out)
		}
	}
}

// sendDecision tells the other servers which slots are chosen. It needs no response, because the
// next heartbeat repeats the information.
func (s *node) sendDecision(through Slot, out *raft.Output) {
	s.sendToOthers(&message{kind: accept, slot: through + 1, chosen: through}, out)
}
