package world

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// nemesis generates random faults within the limits of the configuration.
type nemesis struct {
	fault.Nemesis
	plan      fault.Plan
	firstDraw vtime.Time    // Never if there is nothing to draw
	drawn     []fault.Fault // a buffer for the last draw
	joiners   int           // the number of servers that its faults have added
}

func (n *nemesis) reset(config *Config, seed uint64) {
	n.joiners = 0
	if config.Nemesis == nil {
		n.Reset(nil, seed)
		n.firstDraw = vtime.Never
		return
	}
	n.plan = *config.Nemesis
	n.plan.Leases = config.Server.Reads == server.ReadLease
	n.plan.Rho = config.Rho
	n.Reset(&n.plan, seed)
	n.firstDraw = n.Next()
}

// stop prevents further draws.
func (n *nemesis) stop(seed uint64) {
	if n.ReachedLimit() == 0 { // an exhausted nemesis is idle, but must still report its limit
		n.Reset(nil, seed)
	}
}

// drawsBefore reports whether the nemesis must generate faults before the world handles next, the
// first event in the queue. The parameter exists is false if the queue is empty.
//
// At any instant, the nemesis generates faults right after that instant's fault events. Generating
// faults does not count as an event, so that the run is the same if the scenario lists those faults
// instead.
func (n *nemesis) drawsBefore(next vtime.Event, exists bool) bool {
	at := n.Next()
	return !exists || at < next.At || (at == next.At && next.Class() != vtime.ClassFault)
}

// draw returns new random faults, omitting any that would begin at or after the time end. The
// result is valid until the next call.
func (n *nemesis) draw(situation *fault.Situation, end vtime.Time) []fault.Fault {
	if n.joiners == nemesisJoinsMax {
		situation.Joiner = raft.None
	}
	n.drawn = slices.DeleteFunc(n.Draw(n.drawn[:0], situation), func(f fault.Fault) bool {
		return f.AtMoment() && f.At >= end
	})
	for i := range n.drawn {
		n.joiners += n.drawn[i].Joiners()
	}
	return n.drawn
}

// addRandomFaults adds the nemesis's next faults to the timeline.
func (in *faultInjector) addRandomFaults() {
	situation := fault.Situation{
		View: in.view(), Previous: in.succession.previous, Seen: in.triggers.Seen,
		Maintenance: in.membership.maintenance(),
	}
	at := in.nemesis.Next()
	for _, f := range in.nemesis.draw(&situation, in.phase.end) {
		in.Add(f)
		in.schedule(in.Len() - 1)
	}
	if in.nemesis.Next() == vtime.Never {
		in.lastDraw = at
	}
}

// NemesisFirstDraw returns the time at which the nemesis was first scheduled to generate faults,
// even if the run ended earlier. It returns Never if there is no nemesis or it has no faults to
// generate.
func (w *World) NemesisFirstDraw() vtime.Time { return w.faults.nemesis.firstDraw }

// NemesisLimit returns the limit on the number of generated faults if the nemesis has reached it,
// and 0 otherwise.
func (w *World) NemesisLimit() int { return w.faults.nemesis.ReachedLimit() }
