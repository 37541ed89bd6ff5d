package study

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
)

func TestEventLimit_PreventsRecommendationUnlessClearlyWorse(t *testing.T) {
	healthy := func(needed uint64) run { return run{Status: lab.Undecided, EventsNeeded: needed} }
	stuck := run{Status: lab.Undecided}
	violated := run{Status: lab.Violated}
	for _, test := range []struct {
		name, seeds string
		by          string
		value       float64        // of the second cell; that of the first is 100
		failures    map[uint64]run // of the second cell, by seed
		status      Status
		limit       uint64
	}{
		{"better", "1-20", "outage", 50, map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"equal", "1-20", "outage", 100, map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"within the tolerance", "1-20", "outage", 105, map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"not measured", "1-20", "outage", math.NaN(), map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"one seed", "1", "outage", 200, map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"late", "1-20", "p99", 50, map[uint64]run{12: healthy(700), 13: healthy(900), 14: healthy(800)},
			Undecided, 900},
		{"clearly worse", "1-20", "outage", 200, map[uint64]run{1: healthy(700)}, Answered, 0},
		{"worse so far", "1-20", "p99", 200, map[uint64]run{1: healthy(700)}, Undecided, 700},
		{"also violated", "1-20", "outage", 50, map[uint64]run{1: healthy(700), 2: violated}, Answered, 0},
		{"also stuck", "1-20", "outage", 50, map[uint64]run{1: healthy(700), 2: stuck}, Answered, 0},
	} {
		values := []float64{100, test.value}
		s := synthetic(t, test.seeds, 2, func(cell int, _, _ *rand.Rand) float64 { return values[cell] })
		if err := s.CompareBy(test.by); err != nil {
			t.Fatal(err)
		}
		passing := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := passing(w, cell, seed)
			if failure, fails := test.failures[seed]; fails && cell == 1 {
				one.Status = failure.Status
				one.EventsNeeded = failure.EventsNeeded
				one.Failure = "the reason"
			}
			return one
		}
		r := finish(t, s)
		if limit, _ := r.eventsNeeded(); r.Status() != test.status || limit != test.limit {
			t.Errorf("%s: got %s and the limit %d, want %s and %d", test.name, r.Status(), limit,
				test.status, test.limit)
		}
		if strings.Contains(r.Summary(), "more seeds") {
			t.Errorf("%s: the summary advises more seeds: %s", test.name, r.Summary())
		}
	}
}

func TestOneInconclusiveSeed_GetsNoAdviceToRunMore(t *testing.T) {
	s := synthetic(t, "1", 1, nil)
	s.runCell = func(*timelimit.Lab, int, uint64) run {
		return run{Status: lab.Undecided, Failure: "the reason", Measures: make(values, len(allMetrics))}
	}
	if r := finish(t, s); r.Status() != Undecided || strings.Contains(r.Summary(), "more seeds") {
		t.Errorf("got %s, want %s without advice to run more seeds: %s", r.Status(), Undecided, r.Summary())
	}
}
