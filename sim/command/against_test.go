package command

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/against"
	"raftkv/sim/internal/testutil/golden"
)

// TestNameOfThePresentVersion checks the command printed for reproducing a run of the working tree.
// The command must build that tree, not call the running binary.
func TestNameOfThePresentVersion(t *testing.T) {
	t.Chdir("../..")
	sh := shell{program: "sim"}
	f := &against.Finder{Module: "raftkv", Package: "raftkv/sim"}
	for want, now := range map[string]*against.Version{
		"sim":                      {Name: "this program"},
		"go run ./sim":             {Name: against.WorkingTree},
		"go -C own run raftkv/sim": {Name: against.WorkingTree, ModuleDir: "own"},
	} {
		if got := sh.commandFor(now, f); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// TestReleasedCostsHaveTheUsualScenarios checks that the baseline used in CI covers all default
// scenarios of sim study -against, and MultiPaxos. With -rebaseline, it first records the current
// costs.
func TestReleasedCostsHaveTheUsualScenarios(t *testing.T) {
	t.Chdir("../..")
	const file = "scenarios/costs/released.json"
	const scenarios = costScenarios + " sim/guest/multipaxos/testdata/wan.toml"
	if golden.Rebaseline() {
		if code, _, stderr := typed("study " + scenarios + " -seeds 1-40 -o " + file); code != exitPass {
			t.Fatalf("exit code %d\n%s", code, stderr)
		}
	}
	v, err := new(against.Finder).Find(t.Context(), file)
	if err != nil {
		t.Fatal(err)
	}
	if got := v.File.Arguments(); !slices.Equal(got, strings.Fields(scenarios)) {
		t.Errorf("the file has %q, want %s", got, scenarios)
	}
}
