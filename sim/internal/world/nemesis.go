package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

func (w *World) resetNemesis() {
	if w.config.Nemesis == nil {
		w.nemesis.Reset(nil, w.seed)
		w.nemesisDue = vtime.Never
		return
	}
	w.plan = *w.config.Nemesis
	w.plan.Leases, w.plan.Rho = w.config.Server.Reads == server.ReadLease, w.config.Rho
	w.nemesis.Reset(&w.plan, w.seed)
	w.nemesisDue = w.nemesis.Next()
}

// drawsBefore reports whether the nemesis draws before the next event of the queue, if there is
// one: right after the faults of its instant. A draw is no event, so that the run is the same when
// the drawn faults are written in the scenario instead.
func (w *World) drawsBefore(next vtime.Event, exists bool) bool {
	at := w.nemesis.Next()
	return !exists || at < next.At || at == next.At && next.Class() != vtime.ClassFault
}

// drawFaults adds what the nemesis draws now to the faults of the run.
func (w *World) drawFaults() {
	situation := fault.Situation{View: w.view(), Seen: w.faults.triggers.Seen}
	if w.joinedByNemesis == nemesisJoinsMax {
		situation.Joiner = raft.None
	}
	w.drawn = w.nemesis.Draw(w.drawn[:0], &situation)
	for _, f := range w.drawn {
		if f.AtMoment() && f.At >= w.phaseEnd() {
			continue // the phase is over by then
		}
		w.joinedByNemesis += f.Joiners()
		w.faults.Add(f)
		w.awaitFault(w.faults.Len() - 1)
	}
}

// NemesisDue returns when the nemesis was to draw for the first time, even if the run has ended
// before. It is Never if there is no nemesis, or it has nothing to draw.
func (w *World) NemesisDue() vtime.Time { return w.nemesisDue }

// NemesisSpent returns the limit on the faults of a nemesis if it has reached that, else 0.
func (w *World) NemesisSpent() int { return w.nemesis.Spent() }
