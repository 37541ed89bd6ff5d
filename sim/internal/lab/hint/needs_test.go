package hint_test

import (
	"slices"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/lab/hint"
)

func TestDurationNeed_OnlyIfALongerRunWouldBeginTheFault(t *testing.T) {
	const second = `{after = "first", wait = "1s", do = "crash", node = "n2", for = "1s"}`
	for _, test := range []struct {
		name, faults string
		want         bool
	}{
		{"the earlier fault outlasts the run", `{at = "1s", do = "crash", node = "n3", for = "5s", as = "first"}, ` +
			second, true},
		{"the wait outlasts the run", `{at = "1s", do = "crash", node = "n3", for = "1500ms", as = "first"}, ` +
			second, true},
		{"the earlier fault is permanent", `{at = "1s", do = "crash", node = "n3", as = "first"}, ` + second, false},
		{"the trigger never fires", `{when = "snapshot_installed", do = "crash", node = "n2", for = "1s"}`, false},
		{"the trigger of the earlier fault never fires",
			`{when = "snapshot_installed", do = "crash", node = "n3", for = "1s", as = "first"}, ` + second, false},
		{"the last fault has begun", `{at = "1s", do = "crash", node = "n3", for = "5s"}`, false},
	} {
		c := remarkCase{text: "num_nodes = 3\nduration = '3s'\nfault = [" + test.faults + "]"}
		r := new(lab.Lab).Run(c.read(t), 1, nil)
		if got := lab.MissedNeeds(&r); slices.Contains(got, hint.DurationNeed) != test.want || r.Status != lab.Pass {
			t.Errorf("%s: got %v without %q, want a pass, and too short = %v", test.name, r.Status, got, test.want)
		}
	}
}
