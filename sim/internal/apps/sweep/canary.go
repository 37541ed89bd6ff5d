package sweep

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Canary is a run that several judges must convict, and which of them did. If none does, the judges
// are blind, and runs that pass prove nothing. The canary runs the code under test, and a bug there
// may keep it from failing as it should: then fewer judges convict it, and the failures that the
// sweep has found still count.
type Canary struct {
	Scenario string   `json:"scenario"`
	Seed     uint64   `json:"seed,string"`
	Checks   []string `json:"checks"` // the checks that it violates
	Silent   []string `json:"silent"` // checks that it should violate but does not
	Trace    string   `json:"trace_hash"`
}

// CanarySeed is the seed with which the canary runs.
const CanarySeed = 1

// mustConvict returns the checks that a canary violates if the code is right: one for each kind of
// judge, of elections, the log, the stores, the answers to clients, and the lemmas. A power loss
// with lying disks violates all of them with every seed, as a test proves.
func mustConvict() []check.Check {
	return []check.Check{
		check.ElectionSafety, check.LogMatching, check.StateMachineSafety, check.Acknowledged,
		check.Durability,
	}
}

// Release runs the canary. A conviction that is excused counts: the judge has seen what happened.
func Release(s *scenario.Scenario) Canary {
	r := new(lab.Lab).Run(s, CanarySeed, nil)
	c := Canary{
		Scenario: s.Name, Seed: CanarySeed, Trace: r.Hash.String(),
		Checks: []string{}, Silent: []string{},
	}
	for _, v := range r.Checks {
		if convicts(v.Status) {
			c.Checks = append(c.Checks, v.Check.String())
		}
	}
	for _, must := range mustConvict() {
		if name := must.String(); !slices.Contains(c.Checks, name) {
			c.Silent = append(c.Silent, name)
		}
	}
	return c
}

// Convicted reports whether any judge convicts it. If none does, a sweep without a violation is
// void.
func (c *Canary) Convicted() bool { return len(c.Checks) > 0 }

// String says in a sentence which judges convicted it, and what follows.
func (c *Canary) String() string {
	run := fmt.Sprintf("scenario %s, seed %d", c.Scenario, c.Seed)
	expected := make([]string, 0, len(mustConvict()))
	for _, must := range mustConvict() {
		expected = append(expected, must.String())
	}
	switch {
	case !c.Convicted():
		return fmt.Sprintf("FAILED: no check detected the violations that were planted to test "+
			"the checker (%s; expected %s), so passing runs prove nothing",
			run, strings.Join(expected, ", "))
	case len(c.Silent) > 0:
		return fmt.Sprintf("incomplete: the failure planted to test the checker (%s) triggers "+
			"only %s with this implementation; it should trigger %s",
			run, strings.Join(c.Checks, ", "), strings.Join(expected, ", "))
	}
	return fmt.Sprintf("ok: the checker detects a planted failure (%s)", run)
}
