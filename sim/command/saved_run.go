package command

import (
	"path/filepath"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// A savedRun is what a results directory or a scenario file records about an earlier run. It is
// zero for a hand-written scenario.
type savedRun struct {
	scenario.Saved
	dir     string // the results directory, or ""
	sources string // identifies the program that wrote dir; "" if that is unknown
}

// savedIn returns the saved run recorded in the scenario file at path. Earlier releases did not
// record the outcome in scenario.toml, so savedIn reads the outcome from the result file in the
// same directory.
func savedIn(path string, file scenario.Resolved) savedRun {
	saved := file.Saved
	if saved.Unrecorded && filepath.Base(path) == results.ScenarioFile {
		dir, err := results.Read(filepath.Dir(path))
		if err == nil && dir.Seed == *file.Seed {
			saved = dir.Saved()
			saved.Overridden = file.Saved.Overridden
		}
	}
	return savedRun{Saved: saved}
}

// isNondeterministic reports whether one build of sim produces different results for s. It returns
// false if r matches the saved run. A mismatch proves nondeterminism only if this build saved the
// run; otherwise, isNondeterministic runs s twice more and compares those two runs.
func (saved *savedRun) isNondeterministic(sh *shell, s *scenario.Scenario, r *lab.Result) bool {
	if saved.Hash == "" || saved.Overridden || saved.Hash == r.Hash.String() || r.Stuck != "" {
		return false
	}
	if saved.sources != "" && saved.sources == sourcesOf(s) {
		sh.tell("sim: the same program produced a different trace (%s) when it saved this run. "+
			"To find the first difference: %s", saved.Hash, saved.diffCommand(sh))
		return true
	}
	defer sh.during("checking that the run is deterministic")()
	_, difference := timelimit.Verify(&sh.controls, s, *s.Seed, nil)
	if difference != nil {
		sh.tell("sim: %s", lab.Describe(difference))
	}
	return difference != nil
}

// warnIfChanged prints a warning if r differs from the saved run. It is for commands that print no
// verdict.
func (saved *savedRun) warnIfChanged(sh *shell, r *lab.Result) {
	if c := r.Compare(saved.Saved); c != nil && !c.SameTrace && !c.Overridden {
		sh.tell("sim: %s", c.Describe(r))
	}
}

func (saved *savedRun) diffCommand(sh *shell) string {
	return sh.name() + " diff " + operandWord(saved.dir) + " " +
		operandWord(filepath.Join(saved.dir, results.ScenarioFile))
}

// sourcesOf returns a fingerprint of the code that runs scenario s, or "" if it cannot compute one.
func sourcesOf(s *scenario.Scenario) string {
	sources, err := fingerprint.Of(s.Cluster.Server.Protocol)
	if err != nil {
		return ""
	}
	return sources
}
