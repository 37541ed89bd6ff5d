package command

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/against"
)

// A run of the working tree is reproduced by what builds that, not by the program that was called.
func TestNameOfThePresentVersion(t *testing.T) {
	t.Chdir("../..")
	sh, f := shell{program: "sim"}, &against.Finder{Module: "raftkv", Package: "raftkv/sim"}
	for want, now := range map[string]*against.Version{
		"sim":                      {Name: "this program"},
		"go run ./sim":             {Name: against.WorkingTree},
		"go -C own run raftkv/sim": {Name: against.WorkingTree, Apart: "own"},
	} {
		if got := sh.nameOf(now, f); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// CI holds raftkv/raft to all scenarios that a comparison runs by default.
func TestReleasedCostsHaveTheUsualScenarios(t *testing.T) {
	v, err := new(against.Finder).Find(t.Context(), "../../scenarios/costs/released.json")
	if err != nil {
		t.Fatal(err)
	}
	if got := v.Kept.Arguments(); !slices.Equal(got, strings.Fields(costScenarios)) {
		t.Errorf("the file has %q, want %s", got, costScenarios)
	}
}
