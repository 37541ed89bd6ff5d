package shrink

import (
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// round rounds times to as few digits as possible, and removes election timeouts that have no
// effect.
func (h *shrinker) round() {
	h.shortenDuration()
	h.simplerWaits()
	for i := 0; i < len(times(&h.best.Scenario.Copy().Cluster)); i++ {
		h.roundTime(i)
	}
}

// times returns pointers to the times and durations in c, which are in nanoseconds.
func times(c *world.Config) (all []*int64) {
	for i := range c.Waits {
		for j := range c.Waits[i].Spans {
			all = append(all, (*int64)(&c.Waits[i].Spans[j]))
		}
	}
	for i := range c.Client.Script {
		all = append(all, (*int64)(&c.Client.Script[i].At))
	}
	for i := range c.Faults {
		f := &c.Faults[i]
		if f.AtMoment() {
			all = append(all, (*int64)(&f.At))
		}
		if f.For != 0 {
			all = append(all, (*int64)(&f.For))
		}
		if f.By != (random.Distribution{}) && f.By.Kind == random.Constant {
			all = append(all, &f.By.Min)
		}
	}
	for i := range c.Network.Exceptions {
		if e := &c.Network.Exceptions[i]; e.By != 0 {
			all = append(all, (*int64)(&e.By))
		}
	}
	return all
}

// roundTime tries to round the i-th time to seconds, then to tenths of a second, and so on.
func (h *shrinker) roundTime(i int) {
	old := *times(&h.best.Scenario.Copy().Cluster)[i]
	for unit := int64(vtime.Second); unit >= int64(vtime.Microsecond); unit /= 10 {
		for _, rounded := range []int64{old / unit * unit, (old/unit + 1) * unit} {
			if rounded == old {
				return
			}
			s := h.best.Scenario.Copy()
			*times(&s.Cluster)[i] = rounded
			for j := range s.Cluster.Faults {
				if by := &s.Cluster.Faults[j].By; by.Kind == random.Constant {
					*by = random.Constantly(by.Min) // the rounding may have changed only by.Min
				}
			}
			if rounded > 0 && h.try(s) {
				return
			}
		}
	}
}

// simplerWaits tries to reduce each server's list of election timeouts to a single value. If that
// fails, it tries a prefix of the list.
func (h *shrinker) simplerWaits() {
	for i := 0; i < len(h.best.Scenario.Cluster.Waits); i++ {
		for _, only := range h.best.Scenario.Cluster.Waits[i].Spans {
			s := h.best.Scenario.Copy()
			s.Cluster.Waits[i].Spans = []vtime.Duration{only}
			if h.try(s) {
				break
			}
		}
		for size := len(h.best.Scenario.Cluster.Waits[i].Spans) / 2; size > 0; size /= 2 {
			s := h.best.Scenario.Copy()
			w := &s.Cluster.Waits[i]
			w.Spans = w.Spans[:len(w.Spans)-size]
			if h.try(s) {
				size = len(w.Spans)
			}
		}
	}
}

// shortenDuration tries to end the fault phase earlier.
func (h *shrinker) shortenDuration() {
	if h.best.Violation.At.Sub(0) < h.best.Scenario.Cluster.Duration {
		return // the failure does not wait for the end of the fault phase
	}
	for _, seconds := range []vtime.Duration{1, 2, 3, 5, 10, 20, 40} {
		s := h.best.Scenario.Copy()
		s.Cluster.Duration = seconds * vtime.Second
		if s.Cluster.Duration < h.best.Scenario.Cluster.Duration && h.try(s) {
			return
		}
	}
}
