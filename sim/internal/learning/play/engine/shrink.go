package engine

import (
	"strings"

	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/scenario"
)

// shrinkEvents is the event budget for all runs of a search, and progressInterval is the number of
// runs between progress reports.
const (
	shrinkEvents     = 30_000_000
	progressInterval = 100
)

// Shrink returns the smallest scenario it can find that fails in the same way as the given run. It
// returns text itself if that is already minimal. It returns "" if the run does not fail or uses
// manual stepping, or if the budget is spent without finding a smaller scenario.
//
// Whenever Shrink finds a smaller scenario, it calls progress with that scenario and the number of
// runs so far. It also calls progress periodically, with smallest set to "".
func (e *Engine) Shrink(name, text, seed string, progress func(runs int, smallest string)) string {
	s, number, err := read(name, text, seed)
	if err != nil || s.Cluster.ByHand.After != 0 {
		return ""
	}
	first := e.lab.Convict(s.Scenario, number, s.Cluster.MaxEvents)
	if first.Violation == nil {
		return ""
	}

	format := func(c *shrink.Case) string { return string(c.TOML(s.Name+" with seed "+seed, 80)) }
	original := sizeOf(s.Scenario, text, first.Violation.Event)
	isSmaller := func(c *shrink.Case) bool {
		return sizeOf(c.Scenario, format(c), c.Violation.Event).isSmallerThan(original)
	}

	runs := 0
	found, fails := shrink.Shrink(s.Scenario, number, shrink.Options{
		Events: shrinkEvents,
		Continue: func() bool {
			runs++
			if runs%progressInterval == 0 {
				progress(runs, "")
			}
			return true
		},
		Progress: func(c *shrink.Case) {
			if isSmaller(c) {
				progress(runs, format(c))
			}
		},
	})

	switch {
	case fails && isSmaller(&found):
		return format(&found)
	case fails && !found.Stopped:
		return text
	}
	return ""
}

// A size measures a failing scenario by its lines, by the events up to its violation, and by its
// parts, which are servers, clients, faults, and message rules.
type size struct{ lines, events, parts uint64 }

func sizeOf(s *scenario.Scenario, text string, events uint64) size {
	c := &s.Cluster
	parts := int(c.Servers) + int(c.Clients) + len(c.Faults) + len(c.Network.Exceptions)
	return size{uint64(strings.Count(strings.TrimSpace(text), "\n")) + 1, events, uint64(parts)}
}

// isSmallerThan reports whether s has fewer parts than other, or fewer lines and fails no later. It
// also reports true if s halves its lines or events, as when a few faults replace a random run.
func (s size) isSmallerThan(other size) bool {
	halves := 2*s.lines <= other.lines || 2*s.events <= other.events
	return s.parts < other.parts || halves || (s.lines < other.lines && s.events <= other.events)
}
