package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// healedModel tracks the second phase of a run. It embeds the Healed record, which is zero until
// that phase begins.
type healedModel struct {
	record.Record
	down, paused raft.ServerSet // the servers that are currently down or paused
	retired      uint64         // the last event in which a server was permanently shut down
	gone         raft.ServerSet // the servers that were permanently shut down in the second phase
	failing      raft.ServerSet // the servers that stopped on a disk error or have an unusable disk
	// changed reports whether the membership may have changed. If so, the healed servers need not
	// be a majority of the initial members.
	changed bool
}

// isOld reports whether a message was sent before the second phase. On a link that has healed,
// later messages may overtake it.
func (h *healedModel) isOld(sent *record.Record) bool {
	return h.Kind == record.Healed && sent.Event < h.Event
}

// observeHealed checks the invariants of the second phase:
//
//   - No request or fault begins.
//   - A fault ends only at healing, or because a server is retired or a membership change
//     completes.
//   - Healthy servers stay up, and unhealed servers do not come back.
//   - Messages between healed servers are not lost.
//   - If the healed servers are isolated, they exchange no messages with the other servers.
func (w *simChecker) observeHealed(r *record.Record) {
	h := &w.healed
	switch r.Kind {
	case record.Healed:
		minority := !h.changed && r.Servers.Len() <= w.config.Servers/2
		isExtension := r.Ending == record.Settled && r.At.Sub(0) < w.config.Duration
		hasDrained := r.At.Sub(0) > w.config.Duration && w.config.HasOpenLoop() && !w.config.DropsBacklog
		isOnTime := r.At.Sub(0) == w.config.Duration || isExtension || hasDrained
		if h.Kind != 0 || !isOnTime || r.Servers == 0 || minority {
			w.fail(r, "second phase began twice, at the wrong time, or for a minority")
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
	lost := r.Text == network.LinkCut.String() || r.Text == network.RandomLoss.String()
	switch r.Kind {
	case record.Invoked, record.FaultBegan, record.Crashed, record.Paused:
		if r.Text == "" || r.Kind != record.Crashed {
			w.fail(r, "request or fault began in the second phase")
		}
	case record.Retired:
		h.retired, h.gone = r.Event, h.gone.With(r.Server)
	case record.FaultEnded:
		if r.Event != h.Event && r.Event != h.retired && !r.Verb.ChangesMembership() {
			w.fail(r, "fault expired in the second phase")
		}
	case record.Restarted, record.Resumed:
		if !h.Servers.Has(r.Server) || (r.Event != h.Event && !h.failing.Has(r.Server)) {
			w.fail(r, "unhealed server recovered, or healed server recovered late")
		}
	case record.Lost:
		if within && lost {
			w.fail(r, "a healed link loses a message")
		}
	case record.Missed:
		if (h.Servers &^ h.failing &^ h.gone).Has(r.Server) {
			w.fail(r, "request to or response from a healed server was lost")
		}
	case record.Delivered:
		// A message that arrived before the second phase may still be in an inbox.
		if across && h.Success && !h.isOld(&w.messages[messageKey{r.Server, r.Peer, r.Number}].sent) {
			w.fail(r, "message crossed the partition around the healed servers")
		}
	case record.Finished:
		if unhealthy := (h.down&^h.failing | h.paused) & h.Servers; unhealthy != 0 {
			w.fail(r, "healed server is down or paused at the end")
		}
	}
}
