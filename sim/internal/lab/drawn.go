package lab

import (
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/scenario"
)

// Drawn returns a copy of s with the random choices for the given seed filled in. It replaces each
// range with the sampled value, and the nemesis (the random fault generator) with the faults that
// it generated. Running the copy with the same seed produces the same trace hash. If s has no such
// random choices, Drawn returns the result of [scenario.Scenario.ForSeed].
func (l *Lab) Drawn(s *scenario.Scenario, seed uint64) *scenario.Scenario {
	s = s.ForSeed(seed)
	if !s.Cluster.Draws() {
		return s
	}
	l.resetUnobserved(s, seed)
	l.world.AbandonIf(func() bool { return true }) // nothing is drawn after healing
	ending := l.advance(s.Name, seed, Stop{})
	drawn := *s
	drawn.Cluster = l.world.ResolvedConfig()
	l.endRun(ending)
	return &drawn
}

// Waited overwrites w.Spans with the election timeouts that w.Server sampled in the last run, and
// returns w. A scenario can fix these timeouts with raft.waits.
func (l *Lab) Waited(w world.Waits) world.Waits {
	if l.world.Started().Has(w.Server) {
		copy(w.Spans, l.world.Server(w.Server).DrawnTimeouts())
	}
	return w
}

// BoundFault returns the i-th fault of l's last run, with the servers that it chose for its roles.
func BoundFault(l *Lab, i int) fault.Fault { return l.world.Fault(i) }

// UsedSeed reports whether a random draw may have affected l's last run, which was of s.
func UsedSeed(l *Lab, s *scenario.Scenario) bool {
	return s.Generates() || s.Cluster.Draws() || l.world.UsesSeed()
}
