package against

import (
	"slices"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/scenario"
)

// definitions is the version of the definitions of the counters. In version 0, latency began when a
// request was sent, and the targets of a fail_restore fault counted as unable to commit.
const definitions = 1

// dropRedefined makes the counters of the baseline unknown if the current version defines them
// differently. It returns the names of their metrics.
func (s *Scenario) dropRedefined(runs [2][]Run) (names []string) {
	old, cur := runs[baseline], runs[current]
	if len(cur) == 0 || old[0].definitions == cur[0].definitions {
		return nil
	}
	redefined := []cost.Count{cost.P50, cost.P99}
	if s.failsRestores(cur) {
		redefined = append(redefined, cost.Leaderless)
	}
	for _, m := range cost.Metrics() {
		if slices.Contains(redefined, m.Numer) {
			names = append(names, m.Name)
			for i := range old {
				old[i].Counts[m.Numer] = cost.Unknown
			}
		}
	}
	return names
}

// failsRestores reports whether any of the runs may have had a fail_restore fault.
func (s *Scenario) failsRestores(runs []Run) bool {
	parsed, err := scenario.Parse("", s.Now)
	if err != nil {
		return true
	}
	for _, run := range runs {
		for _, f := range parsed.ForSeed(run.Seed).Cluster.Faults {
			if f.Do == faultverb.FailRestore {
				return true
			}
		}
	}
	return false
}
