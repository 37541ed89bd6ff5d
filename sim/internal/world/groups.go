package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// GroupsMax is how many other groups there can be.
const GroupsMax = groups.MaxCount

// surroundings implements [groups.Around], the interface through which other Raft groups share the
// simulated machines and network.
type surroundings struct{ *World }

func (s surroundings) Runs(id raft.ServerID) bool {
	return s.cluster.servers[id].State() != server.Down
}

func (s surroundings) Holds(id raft.ServerID, disk bool) bool {
	return s.cluster.servers[id].State() == server.Paused ||
		disk && s.faults.Last(record.StallDisk, id) != nil
}

func (s surroundings) Sync(id raft.ServerID, draw random.Occasion) vtime.Duration {
	return s.cluster.servers[id].Disk().Takes(draw)
}

func (s surroundings) Carry(from, to raft.ServerID, draw random.Occasion) (vtime.Duration, bool) {
	fate := s.links.network.Carry(from, to, draw, s.recorder.Now(), headerBytes)
	return fate.Delay, fate.Copies > 0
}

func (s surroundings) Occupy(from, to raft.ServerID, since vtime.Time, messages, bytes uint64) {
	s.links.network.Occupy(from, to, since, messages*headerBytes+bytes)
}

func (s surroundings) Connects(from, to raft.ServerID) bool { return !s.Blocks(from, to) }

func (s surroundings) Membership() (raft.Membership, bool) {
	return s.cluster.configuration(), s.cluster.leader() != raft.None
}

func (s surroundings) GiveUp() vtime.Duration { return s.config.Network.GiveUp }

// onGroups handles an event of the other groups. They are quiet when the cluster heals.
func (w *World) onGroups(event vtime.Event) {
	if !w.phase.healed && w.groups.Happen(event) {
		w.recorder.Next()
		w.recorder.Emit(record.Record{
			Kind: record.GroupsLed, Count: uint32(w.config.Groups.Count), Bound: w.groups.Took(),
		})
	}
}

// Groups returns how many of the other groups have no leader, for how long some had none, and how
// often their members stood for election.
func (w *World) Groups() (leaderless int, longest vtime.Duration, stood int) {
	until := w.recorder.Now()
	if w.phase.healed {
		until = w.phase.healedAt
	}
	return w.groups.Leaderless(), w.groups.Longest(until), w.groups.Stood()
}
