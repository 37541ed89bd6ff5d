package cause

import (
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// Remains names each setting without which the shrunk case meets the limit o.Miss, but the original
// run does not. It returns "" if there is none. Shrinking keeps every setting, so if a setting and
// a fault can each cause the miss, the case has only the setting.
func Remains(small, original *scenario.Scenario, seed uint64, o Options) string {
	if disruptions(small) == disruptions(original) {
		return ""
	}

	f := finder{options: o}
	pinned := change(small, func(s *scenario.Scenario) { s.Cluster.PinLoad() })
	var notes []string
	for _, p := range f.setupPlans(pinned) {
		if p.without == nil {
			continue
		}
		whole := change(p.without, func(s *scenario.Scenario) {
			s.Cluster.Faults = slices.Clone(original.Cluster.Faults)
			s.Cluster.Network.Exceptions = slices.Clone(original.Cluster.Network.Exceptions)
		})
		if f.failsAlone(whole, p.without, seed) {
			notes = append(notes, "The original run has a further cause among its faults: it "+
				"still fails without "+p.Description+".")
		}
	}
	return strings.Join(notes, " ")
}

// disruptions counts the parts that shrinking a missed limit can remove.
func disruptions(s *scenario.Scenario) int {
	return len(s.Cluster.Faults) + len(s.Cluster.Network.Exceptions)
}

// failsAlone reports whether s fails and other does not, with the given seed and with most others.
// One seed would not do, because any setting can move a figure across a limit that is close.
func (f *finder) failsAlone(s, other *scenario.Scenario, seed uint64) bool {
	differs := func(seed uint64) bool {
		return f.run(other, seed).Violation == nil && f.run(s, seed).Violation != nil
	}
	if !differs(seed) {
		return false
	}

	count := 0
	for seed := range uint64(Tries) {
		if differs(^seed) {
			count++
		}
	}
	return 2*count > Tries
}
