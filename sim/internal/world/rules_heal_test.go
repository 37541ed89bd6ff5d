package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// healedRules is the second phase of a run, once it has begun.
type healedRules struct {
	record.Record
	down, paused raft.ServerSet // now
	retired      uint64         // the event in which the last server went for good
	failing      raft.ServerSet // of those that are down: who stopped by themselves, or will for ever
	// changed says that the configuration may be another than the first: of which the healed are a
	// majority, only the servers know.
	changed bool
}

// isOld reports whether a message was sent before the second phase: on a link that healed, later ones may
// overtake it.
func (h *healedRules) isOld(sent *record.Record) bool {
	return h.Kind == record.Healed && sent.Event < h.Event
}

// observeHealed: from then on nobody begins a request, no fault begins, none ends later but with a server
// that leaves or a change that is made, nobody who is well goes
// down, nobody else comes back, what the core sends itself arrives, and what is cut off is.
func (w *rules) observeHealed(r *record.Record) {
	h := &w.healed
	switch r.Kind {
	case record.Healed:
		minority := !h.changed && r.Servers.Len() <= w.config.Servers/2
		if h.Kind != 0 || r.At.Sub(0) != w.config.Duration || r.Servers == 0 || minority {
			w.broken(r, "the second phase begins twice, at another time, or for a minority")
		}
		h.Record = *r
	case record.ChangeAsked:
		h.changed = h.changed || r.Success
	case record.Crashed:
		h.down = h.down.With(r.Server)
		h.paused = h.paused.Without(r.Server)
		if r.Text != "" {
			h.failing = h.failing.With(r.Server)
		}
	case record.Distrusted:
		h.failing = h.failing.With(r.Server)
	case record.Restarted:
		h.down = h.down.Without(r.Server)
	case record.Paused:
		h.paused = h.paused.With(r.Server)
	case record.Resumed:
		h.paused = h.paused.Without(r.Server)
	}
	if h.Kind == 0 {
		return
	}
	across := h.Servers.Has(r.Server) != h.Servers.Has(r.Peer)
	within := h.Servers.Has(r.Server) && h.Servers.Has(r.Peer)
	lost := r.Text == network.LinkCut.String() || r.Text == network.Chance.String()
	switch r.Kind {
	case record.Invoked, record.FaultBegan, record.Crashed, record.Paused:
		if r.Text == "" || r.Kind != record.Crashed {
			w.broken(r, "it begins in the second phase")
		}
	case record.Retired:
		h.retired = r.Event
	case record.FaultEnded:
		if r.Event != h.Event && r.Event != h.retired && !r.Verb.ChangesMembership() {
			w.broken(r, "it ends by itself in the second phase")
		}
	case record.Restarted, record.Resumed:
		if !h.Servers.Has(r.Server) || r.Event != h.Event && !h.failing.Has(r.Server) {
			w.broken(r, "it comes back that is to stay as it was, or later than it is to")
		}
	case record.Lost:
		if within && lost {
			w.broken(r, "a healed link loses a message")
		}
	case record.Missed:
		if h.Servers.Has(r.Server) && !h.failing.Has(r.Server) {
			w.broken(r, "a healed server misses a client's message, or a client its answer")
		}
	case record.Delivered:
		// What had arrived before may wait for its server.
		if across && h.Success && !h.isOld(&w.messages[messageKey{r.Server, r.Peer, r.Number}].sent) {
			w.broken(r, "a message comes through that is to be cut off")
		}
	case record.Finished:
		if sick := (h.down&^h.failing | h.paused) & h.Servers; sick != 0 {
			w.broken(r, "a server is not well that has healed")
		}
	}
}
