package sweep

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// Canary is the result of the checker's self-test, a run that is designed to violate several
// checks. If no check detects a violation there, the passing runs of the sweep prove nothing. The
// canary runs the code under test, so a bug in that code may make it violate fewer checks than
// intended. Failures that the sweep finds are valid regardless of the canary's result.
type Canary struct {
	// name of the self-test's scenario
	Scenario string `json:"scenario"`
	// seed of the self-test, as a decimal string
	Seed   uint64   `json:"seed,string"`
	Checks []string `json:"checks"`     // checks that the self-test violated
	Missed []string `json:"silent"`     // checks that it should have violated but did not
	Trace  string   `json:"trace_hash"` // trace hash of the self-test
}

// CanarySeed is the seed with which the canary runs.
const CanarySeed = 1

// requiredCanaryChecks returns the checks that the canary must violate if the code under test is
// correct. The list has one check each for elections, the log, the state machines, client
// responses, and internal invariants. The canary violates them by cutting the power to disks that
// acknowledge writes before syncing them. A test verifies that this works regardless of the seed.
func requiredCanaryChecks() []check.Check {
	return []check.Check{
		check.ElectionSafety, check.LogMatching, check.StateMachineSafety, check.Acknowledged,
		check.Durability,
	}
}

// RunCanary runs the canary scenario s. A violation counts as detected even if Raft is not required
// to tolerate its cause ([check.Excused]), because the checker did observe it.
func RunCanary(s *scenario.Scenario) Canary {
	r := new(lab.Lab).Run(s, CanarySeed, nil)
	c := Canary{
		Scenario: s.Name, Seed: CanarySeed, Trace: r.Hash.String(),
		Checks: []string{}, Missed: []string{},
	}
	for _, v := range r.Checks {
		if detectedViolation(v.Status) {
			c.Checks = append(c.Checks, v.Check.String())
		}
	}
	for _, req := range requiredCanaryChecks() {
		if name := req.String(); !slices.Contains(c.Checks, name) {
			c.Missed = append(c.Missed, name)
		}
	}
	return c
}

// Detected reports whether any check detected a violation in the canary. If none did, a sweep that
// finds no violation has the status [lab.Void].
func (c *Canary) Detected() bool { return len(c.Checks) > 0 }

// String describes the outcome of the self-test in one sentence.
func (c *Canary) String() string {
	run := fmt.Sprintf("scenario %s, seed %d", c.Scenario, c.Seed)
	expected := make([]string, 0, len(requiredCanaryChecks()))
	for _, req := range requiredCanaryChecks() {
		expected = append(expected, req.String())
	}
	switch {
	case !c.Detected():
		return fmt.Sprintf("FAILED: no check detected the violations that were planted to test "+
			"the checker (%s; expected %s), so passing runs prove nothing",
			run, strings.Join(expected, ", "))
	case len(c.Missed) > 0:
		return fmt.Sprintf("incomplete: the failure planted to test the checker (%s) triggers "+
			"only %s with this implementation; it should trigger %s",
			run, strings.Join(c.Checks, ", "), strings.Join(expected, ", "))
	}
	return fmt.Sprintf("ok: the checker detects a planted failure (%s)", run)
}
