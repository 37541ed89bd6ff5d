package etcd

import (
	etcd "go.etcd.io/raft/v3"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// clock converts the simulator's timers to ticks. A leader ticks once per heartbeat. Other servers
// tick in bursts when a timer fires. MinElectionTimer delivers enough ticks for the node to grant
// votes to other candidates, and ElectionTimer delivers enough for it to start an election.
type clock struct {
	ticks   int // ElectionTick; a node starts an election after ticks+1 ticks
	elapsed int // mirrors the node's electionElapsed; unused on a leader
}

// start arms the election timer of a server that has just started.
func (c *clock) start(out *raft.Output) {
	out.Arm |= 1 << raft.ElectionTimer
	out.Draw |= 1 << raft.ElectionTimer
}

func (s *adapter) onTimeout(timer raft.Timer, out *raft.Output) {
	leads := s.view.Role == raft.Leader
	switch {
	case leads && timer == raft.HeartbeatTimer:
		s.node.Tick()
		s.expireSnapshots()
	case !leads && timer == raft.MinElectionTimer:
		s.tickTo(s.clock.ticks)
	case !leads && timer == raft.ElectionTimer:
		s.tickTo(s.clock.ticks + 1)
		s.clock.elapsed = 0
		out.Arm |= 1 << raft.ElectionTimer
	}
}

func (s *adapter) tickTo(count int) {
	for ; s.clock.elapsed < count; s.clock.elapsed++ {
		s.node.Tick()
	}
}

// setTimers resets the timers whenever the node resets its tick count or samples a new election
// timeout: when its term or role changes, when it hears from its leader, and when it grants a vote.
func (s *adapter) setTimers(before *guest.View, in *raft.Input, out *raft.Output) {
	now := &s.view
	restarted := now.Role != before.Role || now.CurrentTerm != before.CurrentTerm
	switch {
	case now.Role == raft.Leader:
		if restarted || (in.Type == raft.Timeout && in.Timer == raft.HeartbeatTimer) {
			out.Arm |= 1 << raft.HeartbeatTimer
		}
		return
	case restarted && now.Role != raft.PreCandidate:
		out.Draw |= 1 << raft.ElectionTimer
	case !s.isFromLeader(in) && !hasVoted(out):
		return
	}
	s.clock.elapsed = 0
	out.Arm |= 1 << raft.ElectionTimer
	if now.Leader != raft.None {
		out.Arm |= 1 << raft.MinElectionTimer
	}
}

// isFromLeader reports whether the input is a message from the leader of the current term.
func (s *adapter) isFromLeader(in *raft.Input) bool {
	return in.Type == raft.Receive &&
		(in.Message.Type == raft.AppendEntries || in.Message.Type == raft.InstallSnapshot) &&
		in.Message.Term == s.view.CurrentTerm && in.Message.From == s.view.Leader
}

// hasVoted reports whether out contains a granted vote.
func hasVoted(out *raft.Output) bool {
	for i := range out.Messages {
		if m := &out.Messages[i]; m.Type == raft.RequestVoteResponse && m.VoteGranted {
			return true
		}
	}
	return false
}

// expireSnapshots reports a failure for each snapshot that has been in flight for an election
// timeout, so that the leader retries. Without ReportSnapshot, the library waits forever.
func (s *adapter) expireSnapshots() {
	for id := range s.snapshots {
		if s.snapshots[id] == 0 {
			continue
		}
		s.snapshots[id]++
		if s.snapshots[id] > s.clock.ticks {
			s.snapshots[id] = 0
			s.node.ReportSnapshot(uint64(id), etcd.SnapshotFailure)
		}
	}
}
