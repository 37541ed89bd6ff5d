package caveat

import (
	"fmt"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/text"
)

// Exempt adds up the requests that the linearizability check has left out of many runs.
type Exempt struct {
	Runs     uint64         `json:"runs"`     // number of runs with such requests
	Requests lab.Exemptions `json:"requests"` // the totals of those runs
}

// Add counts a run.
func (e *Exempt) Add(run lab.Exemptions) {
	if run != (lab.Exemptions{}) {
		e.Runs++
		e.Requests.StaleReads += run.StaleReads
		e.Requests.OldCluster += run.OldCluster
		e.Requests.Mismatches += run.Mismatches
	}
}

// Entries returns the entry of a summary of the given number of runs, if any request was exempt.
func (e *Exempt) Entries(runs uint64) (out text.Entries) {
	if e.Runs > 0 {
		total := text.Count(runs, "run")
		out.Add("exempt", fmt.Sprintf("in %d of %s, %v", e.Runs, total, e.Requests))
	}
	return out
}
