package world

import (
	"raftkv/raft"
	"raftkv/sim/guest"
)

// Halted is a run in which time has stopped: no timer runs out, no message arrives and no sync ends
// by itself. Each server has done all that it owed. Nothing here belongs to the world.
type Halted struct {
	Servers []HaltedServer // that can ever run again, by their ids
	// Messages are on their way, each copy; those of one link in the order in which they were sent.
	Messages []raft.Message
	// Blocked has, for each sender, to whom faults in force let nothing through.
	Blocked [raft.MaxServers + 1]raft.ServerSet

	Founders    raft.Membership
	Committed   []raft.Entry // from index 1 on, as far as any server has ever applied them
	CommittedIn raft.Term    // the term in which the server was that first applied the last one
	// Damaged says that a disk has lost or changed something that it had made durable.
	Damaged bool
}

// HaltedServer is a server of such a run.
type HaltedServer struct {
	ID   raft.ServerID
	Down bool // its process has ended, and can start again

	Node *raft.Node // a copy; nil if it runs a guest. If it is down, only to be restarted
	// Of a guest: how it last started, and a copy if it is a [guest.Copier] and runs. Another one
	// comes to the same state by the same inputs, if it draws the same numbers.
	Start  guest.Start
	Copy   guest.Guest
	Inputs []raft.Input
	Draws  []int

	Disk    raft.Durable   // what a crash would leave
	Written raft.Durable   // what the disk is to hold
	Behind  bool           // it has writes that are not durable, or the server does not know yet
	Commit  raft.Index     // as [guest.Start] would have it after a crash
	Held    []raft.Message // that wait for the disk, in order
	Applied raft.Index
}
