package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// Server returns a server, to be read only.
func (w *World) Server(id raft.ServerID) *server.Server { return &w.cluster.servers[id] }

// Started returns the servers that have ever started.
func (w *World) Started() raft.ServerSet { return raft.Servers(int(w.cluster.nextID) - 1) }

// Voters returns the voters in the leader's configuration.
func (w *World) Voters() raft.ServerSet { return w.cluster.configuration().Voters }

// IsRuined reports whether a server can never run again, because its disk cannot be trusted.
func (w *World) IsRuined(id raft.ServerID) bool { return w.cluster.ruined.Has(id) }

// IsGone reports whether a server has been switched off for good.
func (w *World) IsGone(id raft.ServerID) bool { return !w.cluster.members.Has(id) }

// IsHalted reports whether time has stopped: then clients and timers do nothing any more.
func (w *World) IsHalted() bool { return w.phase.halted }

// Event returns the number of the present event.
func (w *World) Event() uint64 { return w.recorder.Event() }

// Now returns the time of the present event.
func (w *World) Now() vtime.Time { return w.recorder.Now() }

// IsCut reports whether the link from one server to another is cut now.
func (w *World) IsCut(from, to raft.ServerID) bool {
	return w.links.network.Condition(from, to).Cut
}

// Blocks reports whether faults block the link from one server to another now.
func (w *World) Blocks(from, to raft.ServerID) bool {
	return w.links.network.Condition(from, to).Blocks()
}

// Faults returns the faults of the run so far, to be read only: first the configuration's, then the
// ones that the nemesis has drawn.
func (w *World) Faults() *fault.Timeline { return &w.faults.Timeline }

// Core returns the servers that have healed: none before the second phase, then a majority or all.
func (w *World) Core() raft.ServerSet { return w.phase.core }

// Drawn returns the configuration of the run with nothing left to draw: it has the numbers and the
// faults that were drawn so far. A run of it with the same seed is the same so far.
func (w *World) Drawn() Config {
	drawn := w.config
	drawn.Nemesis, drawn.Stalls = nil, Stalls{}
	drawn.Faults = nil
	for i := range w.faults.Len() {
		drawn.Faults = append(drawn.Faults, *w.faults.Fault(i))
	}
	drawn.Heal.Core &= raft.Servers(drawn.Identities())
	return drawn
}

// Client returns the client of that number, to be read only.
func (w *World) Client(number uint32) *client.Client { return &w.clients.byNumber[number] }

// SentBytes returns how many bytes servers have sent to each other.
func (w *World) SentBytes() uint64 { return w.links.sentBytes }
