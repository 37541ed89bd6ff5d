// Package capability describes the work that an implementation takes over from the simulator. Code
// that depends on one such difference asks for it here, and not for the kind of the protocol.
package capability

import (
	"raftkv/sim/guest"
	"raftkv/sim/internal/faultverb"
)

// A Set lists the capabilities of an implementation. The zero Set is that of raftkv/raft.
type Set struct {
	// OwnStore reports that a server has its own state machine and answers clients itself. The
	// simulator then sees responses, but no applied commands.
	OwnStore bool
	// OwnFiles reports that a server keeps its data in a file system, not on the simulator's disk.
	OwnFiles bool
	// OwnTransport reports that servers use TCP, whose retransmissions back off.
	OwnTransport bool
	// Signals reports that a server can be asked to shut itself down.
	Signals bool

	Description // zero unless the protocol was loaded from a description file
}

// A Description holds what a description file says of a server.
type Description struct {
	guest.WholeServer

	MaxDrift    int64 // the largest clock drift that a server tolerates, in parts per billion
	SteadyClock bool  // a server assumes that its wall clock never jumps
	NoFailover  bool  // the cluster may need a particular server to serve requests
	Upgrades    bool  // there is a second version of the server
	HasJoinArgs bool  // the description sets first_args or join_args

	// StartDelay is the time between the first starts of consecutive servers, and JoinTime is the
	// time that the requests to add them take. Both are in nanoseconds, and may be 0.
	StartDelay, JoinTime int64

	DiskFaults faultverb.Set // the faults of its disk that a server claims to tolerate

	// Workload reports that a user's program tests the servers from a separate machine, which has
	// the ID after that of the last server. OnlyWorkload reports that there is no put and get.
	Workload, OnlyWorkload bool

	// Hosts holds, by server ID, the host and port to which gets are sent, or "" for a Go client.
	Hosts [64]string
}

// StartupOf returns the time at which the last of the given number of servers starts or joins, in
// nanoseconds.
func (d *Description) StartupOf(servers int) int64 {
	if servers <= 1 {
		return 0
	}
	return max(int64(servers-1)*d.StartDelay, d.JoinTime)
}

// Resize extends Startup if a scenario's cluster is larger than the description assumes.
func (d *Description) Resize(servers int) { d.Startup = max(d.Startup, d.StartupOf(servers)) }

// A Described is the [guest.Describer] of a whole server. It carries the description, because the
// exported [guest.WholeServer] gains no fields.
type Described interface{ Description() Description }

// Of returns the capabilities of p.
func Of(p *guest.Protocol) Set {
	if p.Whole == nil {
		return Set{}
	}
	s := Set{OwnStore: true, OwnFiles: true, OwnTransport: true, Signals: true}
	s.WholeServer = *p.Whole
	if p.NewDescriber != nil {
		if d, ok := p.NewDescriber(nil).(Described); ok {
			s.Description = d.Description()
		}
	}
	return s
}

// Named returns the capabilities of the named protocol, or the zero Set if it is not a guest.
func Named(protocol string) Set {
	p, _ := guest.Named(protocol)
	return Of(&p)
}

// IsWholeServer reports whether the protocol was loaded from a description file. Use it only where
// no single capability is meant.
func (s Set) IsWholeServer() bool { return s.Description != Description{} }
