package explore

import (
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
)

// Format and Version identify the JSON format of a report.
const (
	Format  = "raftkv-explore"
	Version = 1
)

// jsonReport is the JSON form of a [Result].
type jsonReport struct {
	Format  string `json:"format"`  // [Format]
	Version int    `json:"version"` // [Version]
	// "pass" (no state violates a check), "violation", or "undecided" (the search is incomplete)
	Status string `json:"status"`
	Scope  string `json:"scope"` // a description of the limits of the search
	// descriptions of the inputs, features, and checks that the search excludes
	LeftOut []string `json:"left_out"`
	States  uint64   `json:"states"` // number of states found
	Depth   int      `json:"depth"`  // depth reached, in events
	// the most terms with a leader in any execution
	LeaderTerms int `json:"leader_terms"`
	Committed   int `json:"committed"` // the most client commands committed in any execution
	Changed     int `json:"changed"`   // the most membership changes completed in any execution
	// a shortest counterexample; null if none was found
	Violation *jsonCounterexample `json:"violation"`
}

type jsonCounterexample struct {
	Check   string   `json:"check"`   // the name of the check that failed
	Message string   `json:"message"` // a description of the violation
	Events  []string `json:"events"`  // descriptions of the events that lead to it
}

// JSON returns the report on the result as one line of JSON.
func (r *Result) JSON(scope *Scope) []byte {
	report := jsonReport{
		Format: Format, Version: Version, Status: "undecided",
		Scope: scope.String(), LeftOut: scope.leftOut(), States: r.States, Depth: r.Depth,
		LeaderTerms: r.LeaderTerms, Committed: r.Committed, Changed: r.Changed,
	}
	if v := r.Violation; v != nil {
		report.Status = "violation"
		report.Violation = &jsonCounterexample{
			string(v.Rule), vocabulary.PanicText(v.Text), append([]string{}, r.History...),
		}
	} else if r.Done {
		report.Status = "pass"
	}
	return text.JSON(&report)
}
