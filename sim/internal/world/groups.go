package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// GroupsMax is the maximum number of background Raft groups; see package groups.
const GroupsMax = groups.MaxCount

// groupEnv implements [groups.Environment], the interface through which other Raft groups share the
// simulated machines and network.
type groupEnv struct{ *World }

func (s groupEnv) IsUp(id raft.ServerID) bool {
	return s.cluster.servers[id].State() != server.Down
}

func (s groupEnv) IsStalled(id raft.ServerID, disk bool) bool {
	return s.cluster.servers[id].State() == server.Paused ||
		(disk && s.faults.Last(record.StallDisk, id) != nil)
}

func (s groupEnv) Sync(id raft.ServerID, draw random.Occasion) vtime.Duration {
	return s.cluster.servers[id].Disk().SyncLatency(draw)
}

func (s groupEnv) MessageDelay(
	from, to raft.ServerID, draw random.Occasion,
) (vtime.Duration, bool) {
	fate := s.links.network.SendBackground(from, to, draw, s.recorder.Now(), headerBytes)
	return fate.Delay, fate.Copies > 0
}

func (s groupEnv) UseBandwidth(from, to raft.ServerID, since vtime.Time, messages, bytes uint64) {
	s.links.network.UseBandwidth(from, to, since, messages*headerBytes+bytes)
}

func (s groupEnv) CanReach(from, to raft.ServerID) bool { return !s.Blocks(from, to) }

func (s groupEnv) Membership() (raft.Membership, bool) {
	return s.cluster.configuration(), s.cluster.leader() != raft.None
}

func (s groupEnv) GiveUp() vtime.Duration { return s.config.Network.GiveUp }

// onGroups handles an event of the background Raft groups. Such events are ignored after the
// cluster heals.
func (w *World) onGroups(event vtime.Event) {
	if !w.phase.healed && w.groups.HandleEvent(event) {
		w.recorder.Next()
		w.recorder.Emit(record.Record{
			Kind: record.GroupsLed, Count: uint32(w.config.Groups.Count),
			Bound: w.groups.LastOutage(),
		})
	}
}

// Groups returns statistics of the other Raft groups: the number without a leader, the longest
// period in which some group had no leader, and the number of elections started.
func (w *World) Groups() (leaderless int, longest vtime.Duration, elections int) {
	if e := &w.extension; e.Event != 0 {
		return 0, e.groupsLongest, e.groupElections // the run had settled
	}
	until := w.recorder.Now()
	if w.phase.healed {
		until = w.phase.healedAt
	}
	return w.groups.Leaderless(), w.groups.LongestOutage(until), w.groups.Elections()
}
