package lab

import (
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/scenario"
)

// Conviction is how far a run went until a judge convicted it.
type Conviction struct {
	*check.Violation            // nil for none
	Events           uint64     // there were
	Hash             trace.Hash // of all that happened until then
}

// Convict runs the scenario with the seed until a judge has convicted it, or it has ended, or had
// so many events, whatever comes first.
func (l *Lab) Convict(s *scenario.Scenario, seed, most uint64) Conviction {
	l.begin(s, nil)
	l.resetWorld(s, seed)
	return l.convict(0, most)
}

// ConvictAnew is Convict for a run that continues after an event with the draws of another seed:
// see [world.World.Reseed].
func (l *Lab) ConvictAnew(s *scenario.Scenario, seed, event, fresh, most uint64) Conviction {
	l.begin(s, nil)
	l.resetWorld(s, seed)
	if event > 0 {
		l.world.RunUntil(AfterEvent(event))
	}
	l.world.Reseed(fresh)
	return l.convict(event, most)
}

func (l *Lab) convict(at, most uint64) Conviction {
	for {
		at = min(at+glance, most)
		ending := l.world.RunUntil(AfterEvent(at))
		if ending != 0 {
			l.checker.Finish()
			l.leave(ending)
		}
		if ending != 0 || l.checker.First() != nil || at == most {
			return Conviction{l.checker.First(), l.last.Event, l.hash}
		}
	}
}

// glance is how many events pass before anybody looks whether a judge has convicted the run.
const glance = 200
