package engine

import (
	"raftkv/sim/internal/apps/shrink"
)

// So many events are enough for all runs that a search tries, and so many runs are between two
// words about it.
const (
	shrinkEvents = 30_000_000
	tellEach     = 100
)

// Shrink returns the smallest scenario that it finds of those that fail as the run does, "" if the
// run does not fail, or goes on by hand. It tells how many runs it has tried, and the smallest case
// so far.
func (e *Engine) Shrink(name, text, seed string, tell func(runs int, smallest string)) string {
	s, number, err := read(name, text, seed)
	if err != nil || s.Cluster.ByHand.After != 0 {
		return ""
	}
	written := func(c *shrink.Case) string { return string(c.TOML(s.Name+" with seed "+seed, 80)) }
	runs := 0
	found, fails := shrink.Shrink(s, number, shrink.Options{
		Events: shrinkEvents,
		GoOn: func() bool {
			if runs++; runs%tellEach == 0 {
				tell(runs, "")
			}
			return true
		},
		Tell: func(c *shrink.Case) { tell(runs, written(c)) },
	})
	if !fails {
		return ""
	}
	return written(&found)
}
