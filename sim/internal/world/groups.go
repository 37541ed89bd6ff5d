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

// surroundings are the world as the other groups on its machines see it.
type surroundings struct{ *World }

func (s surroundings) Runs(id raft.ServerID) bool { return s.servers[id].State() != server.Down }

func (s surroundings) Holds(id raft.ServerID, disk bool) bool {
	return s.servers[id].State() == server.Paused ||
		disk && s.faults.Last(record.StallDisk, id) != nil
}

func (s surroundings) Sync(id raft.ServerID, draw random.Occasion) vtime.Duration {
	return s.servers[id].Disk().Takes(draw)
}

func (s surroundings) Carry(from, to raft.ServerID, draw random.Occasion) (vtime.Duration, bool) {
	fate := s.network.Carry(from, to, draw, s.recorder.Now(), headerBytes)
	return fate.Delay, fate.Copies > 0
}

func (s surroundings) Occupy(from, to raft.ServerID, since vtime.Time, messages, bytes uint64) {
	s.network.Occupy(from, to, since, messages*headerBytes+bytes)
}

func (s surroundings) Connects(from, to raft.ServerID) bool { return !s.Blocks(from, to) }

func (s surroundings) Membership() (raft.Membership, bool) {
	return s.membership(), s.leader() != raft.None
}

func (s surroundings) GiveUp() vtime.Duration { return s.config.Network.GiveUp }

// onGroups handles an event of the other groups. They are quiet when the cluster heals.
func (w *World) onGroups(event vtime.Event) {
	if !w.second.began && w.groups.Happen(event) {
		w.recorder.Next()
		w.recorder.Emit(record.Record{
			Kind: record.GroupsLed, Count: uint32(w.config.Groups.Count), Bound: w.groups.Took(),
		})
	}
}

// sharesMachine reports whether other groups have members on a server's machine.
func (w *World) sharesMachine(id raft.ServerID) bool {
	return w.config.Groups.Count > 0 && w.members.Has(id) && !w.second.began
}

// awaitTurn returns how long a server's step takes on a processor that it shares. It waits for its
// turn, and then handles all that has arrived.
func (w *World) awaitTurn(id raft.ServerID) vtime.Duration {
	now := w.recorder.Now()
	if !w.sharesMachine(id) {
		return 0
	}
	done := w.groups.Work(id, now)
	if w.hosts[id].turn == now {
		return w.config.Groups.Step
	}
	return done.Sub(now)
}

// Groups returns how many of the other groups have no leader, for how long some had none, and how
// often their members stood for election.
func (w *World) Groups() (leaderless int, longest vtime.Duration, stood int) {
	until := w.recorder.Now()
	if w.second.began {
		until = w.second.at
	}
	return w.groups.Leaderless(), w.groups.Longest(until), w.groups.Stood()
}
