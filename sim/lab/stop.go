package lab

import (
	"strconv"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Stop says where a run is to stop before its end. The zero Stop is nowhere.
type Stop = world.Stop

// AfterEvent returns the stop after all that belongs to the event of that number.
func AfterEvent(number uint64) Stop { return Stop{Kind: world.AfterEvent, Event: number} }

// AfterInstant returns the stop after all that happens until then, that included.
func AfterInstant(at vtime.Time) Stop { return Stop{Kind: world.AfterInstant, At: at} }

// Until returns the stop after all that happens until the instant, such as "1.3s", that included.
// Stories cut instants off to the microsecond; of an instant so written the whole microsecond is
// meant.
func Until(instant string) (Stop, error) {
	after, err := vtime.ParseDuration(instant)
	if err != nil {
		return Stop{}, err
	}
	at := vtime.Time(0).Add(after)
	if after%vtime.Microsecond == 0 {
		at = at.Add(vtime.Microsecond - vtime.Nanosecond)
	}
	return Stop{Kind: world.AfterInstant, At: at}, nil
}

// Moment is where a run has stopped, or ended before that.
type Moment struct {
	World     inspect.State
	Violation *check.Violation // the first that the judges had found by then, or nil
	Result    *Result          // the whole result, if the run has ended; else nil
}

// RunUntil runs the scenario with the seed like [Lab.Run], but no further than the stop.
func (l *Lab) RunUntil(s *scenario.Scenario, seed uint64, stop Stop, sink record.Sink) Moment {
	return l.Walk(s, seed, sink).To(stop)
}

// FaultsAt returns the faults in force after an event of the run of that seed, which it runs. A
// [Result] has those of its violation.
func (l *Lab) FaultsAt(s *scenario.Scenario, seed, event uint64) []inspect.Fault {
	at := l.RunUntil(s, seed, AfterEvent(event), nil)
	return at.World.Faults
}

// Walk is a run that can stop and go on. It uses its lab, and ends when another run begins there.
type Walk struct {
	lab      *Lab
	scenario *scenario.Scenario
	seed     uint64
	end      *Moment // nil until the run has ended
}

// Walk returns the run of the scenario with the seed before anything has happened. Its records go
// to sink too, unless that is nil.
func (l *Lab) Walk(s *scenario.Scenario, seed uint64, sink record.Sink) *Walk {
	l.begin(s, sink)
	l.resetWorld(s, seed)
	return &Walk{lab: l, scenario: s, seed: seed}
}

// Before lets the run go on until the event of that number is the next.
func (w *Walk) Before(event uint64) {
	if event > 1 { // no world stops before its first event, but at its beginning
		w.To(AfterEvent(event - 1))
	}
}

// To lets the run go on to the stop, or to its end if that comes before. Judges whose verdict needs
// the end of the run have spoken only if it has ended.
func (w *Walk) To(stop Stop) Moment {
	if w.end != nil {
		return *w.end
	}
	l, ending := w.lab, w.lab.world.RunUntil(stop)
	var at Moment
	if ending != 0 {
		result := l.finish(w.scenario, w.seed, ending)
		at.Result, w.end = &result, &at
	}
	at.Violation = l.checker.First()
	at.World = inspect.Of(l.world, &w.scenario.Cluster)
	at.World.Scenario, at.World.Seed = w.scenario.Name, strconv.FormatUint(w.seed, 10)
	at.World.Violation = convictionOf(at.Violation)
	at.World.Faults, at.World.FaultsOmitted = l.faultsAt(at.World.Event, vtime.Never)
	if ending != 0 {
		at.World.Ending = ending.String()
	}
	l.leave(ending)
	return at
}
