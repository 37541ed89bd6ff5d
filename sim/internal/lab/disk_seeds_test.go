package lab

import (
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

// TestRareDiskFaults runs two cases that each occurred once in 500,000 seeds of stress.
func TestRareDiskFaults(t *testing.T) {
	run := func(name string, seed uint64) (excuses string) {
		s, err := scenario.Find("testdata/" + name + ".toml")
		if err != nil {
			t.Fatal(err)
		}
		r := new(Lab).Run(s.Scenario, seed, nil)
		if r.Status != Pass {
			t.Errorf("%s: got %v with %+v, want a pass", name, r.Status, r.Violation)
		}
		for _, excused := range r.Excused {
			excuses += excused.Message
		}
		return excuses
	}
	if got := run("forgotten-vote", 8460468036); got != "" {
		t.Errorf("forgotten-vote: got the excuse %q, want none", got)
	}
	if got := run("full-disks", 8460459489); !strings.Contains(got, "n1 n2 n3 with a full") {
		t.Errorf("the excuse of full-disks does not name the disks: %q", got)
	}
}
