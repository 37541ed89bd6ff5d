package caveat

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/render/text"
)

// AllKnown is the reason why a batch is inconclusive if known failures have left no run to pass.
const AllKnown = "every run that tested anything ended in a known failure, which may hide others"

// Known counts the runs that have each known failure of a description.
type Known []KnownFailure

// A KnownFailure is an element of [Known].
type KnownFailure struct {
	Symptom string `json:"symptom"` // the entry of known_failures
	Runs    uint64 `json:"runs"`    // number of runs with that symptom
	// the first of their seeds, as a decimal string; "0" if there are none
	Seed uint64 `json:"seed,string"`
}

// NewKnown returns counts of zero for the given symptoms.
func NewKnown(symptoms []string) (k Known) {
	for _, symptom := range symptoms {
		k = append(k, KnownFailure{Symptom: symptom})
	}
	return k
}

// Add counts a run with the given symptoms.
func (k Known) Add(seed uint64, symptoms []string) {
	for i := range k {
		if f := &k[i]; slices.Contains(symptoms, f.Symptom) {
			if f.Runs++; f.Runs == 1 {
				f.Seed = seed
			}
		}
	}
}

// Entries returns the entries of a summary.
func (k Known) Entries() (out text.Entries) {
	var lines []string
	for _, f := range k {
		count := "matched no run; remove the entry if the bug is fixed"
		if f.Runs > 0 {
			count = fmt.Sprintf("in %s (first: seed %d)", text.Count(f.Runs, "run"), f.Seed)
		}
		lines = append(lines, fmt.Sprintf("%q %s", f.Symptom, count))
	}
	out.Add("known", lines...)
	return out
}
