package multipaxos

import raft "raftkv/raft/api"

// reads holds the read requests that a leader serves from its state machine without using a slot.
// The leader must first confirm that it has not been replaced, so a majority must acknowledge a
// heartbeat round that started after the request arrived.
type reads struct {
	readCount    uint64 // the number of reads received
	pendingReads []read // unconfirmed reads, oldest first
}

type read struct {
	number uint64
	round  uint64
	index  Slot // the read waits until this slot is applied
}

func (s *node) onRead(out *raft.Output) {
	if s.role != raft.Leader {
		out.Refusal = raft.NotLeader
		return
	}
	s.readCount++
	out.Reading = s.readCount
	// Until s.first is chosen, the leader may not know all chosen values.
	index := max(s.chosen, s.first)
	s.pendingReads = append(s.pendingReads,
		read{number: s.readCount, round: s.round + 1, index: index})
	s.sendRound(out)
	s.confirmReads(out)
}

// confirmReads releases the reads whose heartbeat round a majority has acknowledged. A leader that
// adopted a configuration in phase 1 confirms no reads, because the new voters may have chosen more
// values without involving any server that this leader hears from.
func (s *node) confirmReads(out *raft.Output) {
	if s.chosen < s.first || s.adoptedConfig {
		return
	}
	for len(s.pendingReads) > 0 && s.members.HasMajority(s.ackedRound(s.pendingReads[0].round)) {
		out.ReadThrough = s.pendingReads[0].number
		out.ReadIndex = s.pendingReads[0].index
		s.pendingReads = s.pendingReads[1:]
	}
}

// ackedRound returns the servers that have acknowledged the given heartbeat round or a later one.
func (s *node) ackedRound(round uint64) raft.ServerSet {
	answered := raft.SetOf(s.id)
	for id := range s.progress {
		if s.progress[id].round >= round {
			answered = answered.With(raft.ServerID(id))
		}
	}
	return answered
}
