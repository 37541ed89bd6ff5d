package cluster

import (
	"cmp"

	"raftkv/sim/internal/operating/logs/lines"
)

// GapIn returns a line at which the logs may lack an event of a period, or nil if they lack none.
// to is nil if the period lasts until the logs end.
func (c *Cluster) GapIn(from, to *Event) *lines.Gap {
	if !c.Partial || (to != nil && to.At.Before(c.CompleteUntil)) {
		return nil
	}

	// The last gap before a restart is the one that may hide an earlier restart.
	if gaps := c.Log.Gaps; len(gaps) > 0 {
		before := len(gaps)
		if to != nil {
			before = max(to.Gaps, 1)
		}
		return &gaps[before-1]
	}
	e := cmp.Or(c.firstDisorder(), from) // only the clocks may contradict each other
	return &lines.Gap{File: c.Log.Streams[e.Stream].File, Line: c.Log.Cited(e.Fact)}
}

// firstDisorder returns an event whose writer is a guess or whose time goes back, or nil.
func (c *Cluster) firstDisorder() *Event {
	for _, s := range c.streams {
		for i, e := range s.events {
			if e.Ambiguous || (i > 0 && goesBack(s.events[i-1], e)) {
				return e
			}
		}
	}
	return nil
}
