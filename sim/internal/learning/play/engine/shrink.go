package engine

import (
	"raftkv/sim/internal/apps/shrink"
)

// shrinkEvents is the event budget for all runs of a search, and progressInterval is the number of
// runs between progress reports.
const (
	shrinkEvents     = 30_000_000
	progressInterval = 100
)

// Shrink returns the smallest scenario it can find that fails in the same way as the given run. It
// returns "" if the run does not fail or uses manual stepping.
//
// Whenever Shrink finds a smaller scenario, it calls progress with that scenario and the number of
// runs so far. It also calls progress periodically, with smallest set to "".
func (e *Engine) Shrink(name, text, seed string, progress func(runs int, smallest string)) string {
	s, number, err := read(name, text, seed)
	if err != nil || s.Cluster.ByHand.After != 0 {
		return ""
	}
	format := func(c *shrink.Case) string { return string(c.TOML(s.Name+" with seed "+seed, 80)) }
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
		Progress: func(c *shrink.Case) { progress(runs, format(c)) },
	})
	if !fails {
		return ""
	}
	return format(&found)
}
