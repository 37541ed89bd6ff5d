package lab

import (
	"cmp"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/checkname"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/wholeserver/postmortem"
	"raftkv/sim/scenario"
)

// symptomsOf returns the value of [Result.Symptoms].
func (e *wholeExplainer) symptomsOf(r *Result) (symptoms []string) {
	for _, v := range r.reportedViolations() {
		if symptom := e.symptomOf(&v); !slices.Contains(symptoms, symptom) {
			symptoms = append(symptoms, symptom)
		}
	}
	return symptoms
}

// symptomOf returns the entry of known_failures that matches v.
func (e *wholeExplainer) symptomOf(v *check.Violation) string {
	return text.Line(cmp.Or(e.log.Symptom(v), checkname.Failure(v.Check.String(), v.Assertion)))
}

// mainViolation returns the first violation that is not known, or else the first, or nil. The
// result has its symptom set.
func (e *wholeExplainer) mainViolation(c *check.Checker) *check.Violation {
	known, all := e.claims.KnownFailures, c.Violations()
	for i := range all {
		symptom := e.symptomOf(&all[i])
		check.SetSymptom(&all[i], symptom)
		if !slices.Contains(known, symptom) {
			return &all[i]
		}
	}
	return c.First()
}

// lossesFor returns the value of [scenario.Saved].Losses for a symptom of r. A bug in storage and a
// bug in replication cause the same kinds of wrong reads, and differ only in that.
func (r *Result) lossesFor(symptom string) string {
	e, ok := r.explainer.(*wholeExplainer)
	if !ok || symptom != r.Symptom || check.AnomalyOf(r.Violation) == (check.Anomaly{}) {
		return ""
	}
	return map[postmortem.Lossless]string{
		postmortem.Passes: "needed", postmortem.FailsAlike: "irrelevant",
	}[e.withoutLosses(r)]
}

// repeats reports whether r has the failure of a saved run with a symptom.
func (r *Result) repeats(saved scenario.Saved) bool {
	if !slices.Contains(r.Symptoms, saved.Symptom) {
		return false
	}
	return saved.Losses == "" || cmp.Or(r.lossesFor(saved.Symptom), saved.Losses) == saved.Losses
}

// IsKnownFailure reports whether the run has failed only with symptoms that the description of a
// whole server lists in known_failures.
func (r *Result) IsKnownFailure() bool {
	return r.Status == Violated && len(r.Symptoms) > 0 && len(r.newSymptoms()) == 0
}

func (r *Result) newSymptoms() []string {
	return slices.DeleteFunc(slices.Clone(r.Symptoms), func(symptom string) bool {
		return slices.Contains(r.known, symptom)
	})
}

// writeKnown says that the failure is known, or writes the line that makes it so.
func (r *Result) writeKnown(b *verdictWriter) {
	if r.Status != Violated || len(r.Symptoms) == 0 {
		return
	}
	if r.IsKnownFailure() {
		b.entry("known", "the description lists this failure, so it does not fail a sweep")
		return
	}
	var quoted []string
	for _, symptom := range r.newSymptoms() {
		quoted = append(quoted, toml.Quote(symptom))
	}
	line, where := strings.Join(quoted, ", "), "to known_failures in the description"
	if len(r.known) == 0 {
		line, where = "known_failures = ["+line+"]", "at the top of the description"
	}
	b.entry("symptom", "to let sweeps pass despite this failure, add %s:", where)
	b.WriteString(strings.Repeat(" ", linesIndent) + line + "\n")
}
