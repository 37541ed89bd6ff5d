// Package world holds the released form of a halted run, which only raftkv/sim/lab returns. It has
// a Raft node where the simulator has an interface. Package [raftkv/sim/internal/world] documents
// the fields.
package world

import (
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/world"
)

// Halted is the state of a run in which time has stopped.
type Halted struct {
	Servers     []HaltedServer
	Messages    []raft.Message
	Blocked     [raft.MaxServers + 1]raft.ServerSet
	SessionsMax int
	Founders    raft.Membership
	Committed   []raft.Entry
	CommittedIn raft.Term
	Damaged     bool
	Forced      bool
	Led         world.Leaders
}

// HaltedServer is the state of one server in a halted run.
type HaltedServer struct {
	ID      raft.ServerID
	Down    bool
	Node    *raft.Node
	Start   guest.Start
	Copy    guest.Guest
	Inputs  []raft.Input
	Draws   []int
	Disk    raft.Durable
	Written raft.Durable
	Behind  bool
	Commit  raft.Index
	Held    []raft.Message
	Applied raft.Index
	Armed   raft.TimerSet
}

// Convert returns the released form of h, or nil if h is nil.
func Convert(h *world.Halted) *Halted {
	if h == nil {
		return nil
	}
	var servers []HaltedServer
	for _, s := range h.Servers {
		var node *raft.Node
		if s.Node != nil {
			node = s.Node.Unwrap().(*raft.Node)
		}
		servers = append(servers, HaltedServer{
			s.ID, s.Down, node, s.Start, s.Copy, s.Inputs, s.Draws, s.Disk, s.Written, s.Behind,
			s.Commit, s.Held, s.Applied, s.Armed,
		})
	}
	return &Halted{
		servers, h.Messages, h.Blocked, h.SessionsMax, h.Founders, h.Committed, h.CommittedIn,
		h.Damaged, h.Forced, h.Led,
	}
}
