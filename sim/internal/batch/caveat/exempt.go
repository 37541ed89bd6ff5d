package caveat

import (
	"fmt"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
)

// Exempt adds up what the checks have left out of many runs.
type Exempt struct {
	Runs     uint64         `json:"runs"`     // number of runs with exemptions
	Requests lab.Exemptions `json:"requests"` // the totals of those runs
}

// Add counts a run.
func (e *Exempt) Add(run lab.Exemptions) {
	if run != (lab.Exemptions{}) {
		e.Runs++
		e.Requests.StaleReads += run.StaleReads
		e.Requests.OldCluster += run.OldCluster
		e.Requests.Mismatches += run.Mismatches
		e.Requests.Waiting += run.Waiting
		e.Requests.Starved += run.Starved
		e.Requests.Unmodeled += run.Unmodeled
		e.Requests.UnknownLogs += run.UnknownLogs
	}
}

// Entries returns the entry of a summary of the given number of runs, if anything was exempt.
func (e *Exempt) Entries(runs uint64) (out text.Entries) {
	if e.Runs > 0 {
		total := text.Count(runs, "run")
		out.Add("exempt", fmt.Sprintf("in %d of %s, %v", e.Runs, total, e.Requests))
	}
	return out
}
