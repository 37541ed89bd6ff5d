package lab

import (
	"cmp"
	"errors"
	"fmt"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Halt runs the scenario with the seed through an event, and halts the world. It returns copies of
// all that is in the world then, and the first violation so far, or nil. It is an error if the run
// ends before that event or with it, or goes on by hand before it.
func (l *Lab) Halt(
	s *scenario.Scenario, seed, event uint64,
) (*world.Halted, *check.Violation, error) {
	if event == 0 {
		return nil, nil, errors.New("the first event of a run is 1")
	}
	if after := s.Cluster.ByHand.After; after != 0 && event > after {
		return nil, nil, fmt.Errorf("the run goes on by hand after event %d", after)
	}
	led := world.Leaders{}
	l.begin(s, func(r *record.Record) {
		if r.Kind == record.BecameLeader {
			led[r.Term] = cmp.Or(led[r.Term], r.Server)
		}
	})
	l.resetWorld(s, seed)
	l.torn = true
	halted := l.world.HaltAfter(event)
	if halted == nil {
		return nil, l.judges.First(), fmt.Errorf("the run ends with event %d", l.last.Event)
	}
	halted.Led = led
	return halted, l.judges.First(), nil
}

// unmetByHand is [unmet] for a run that goes on by hand. All steps must happen. Of the expectations
// only the verdict counts: the others are about a run that goes its whole way.
func (l *Lab) unmetByHand(e *scenario.Expect, r *Result) (words []string) {
	if step := l.world.Unmet(); step != "" {
		words = append(words, step)
	}
	return append(words, unmet(&scenario.Expect{Result: e.Result, Check: e.Check}, r)...)
}
