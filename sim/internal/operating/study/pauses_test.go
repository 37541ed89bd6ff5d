package study

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"raftkv/sim/scenario"
)

// TestPausesAreRequired checks that a study of an imported system does not recommend its shortest
// election timeout unless the scenario could have shown that timeout to be too short.
func TestPausesAreRequired(t *testing.T) {
	const crash = `fault = [{at = "1s", do = "crash", node = "leader", for = "4s"}]`
	const pause = `fault = [{at = "1s", do = "pause", node = "leader", for = "1s"}]`
	for _, test := range []struct {
		name, system, keys string
		seconds            [2]int // the election timeouts of the better and the worse setting
		want               Status
	}{
		{"only a crash", "etcd", crash, [2]int{1, 2}, None},
		{"random pauses", "etcd", `nemesis = {kinds = {pause = 1}}`, [2]int{1, 2}, Answered},
		{"random crashes", "etcd", `nemesis = {kinds = {crash = 1, power_loss = 1}}`, [2]int{1, 2}, None},
		{"all random faults", "etcd", `nemesis = {}`, [2]int{1, 2}, Answered},
		{"one pause", "etcd", pause, [2]int{1, 2}, Answered},
		{"the longer timeout is better", "etcd", crash, [2]int{2, 1}, Answered},
		{"the timeout does not vary", "etcd", crash, [2]int{1, 1}, Answered},
		{"not imported", "", crash, [2]int{1, 2}, Answered},
	} {
		s := synthetic(t, "1-20", 2, func(cell int, common, _ *rand.Rand) float64 {
			return float64(100*(cell+1)) + common.Float64()
		})
		s.System = test.system
		for i, seconds := range test.seconds {
			text := fmt.Sprintf("raft.election_timeout = \"%ds..9s\"\n%s", seconds, test.keys)
			var err error
			if s.Cells[i].Scenario, err = scenario.Parse("study.toml", []byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		if got := finish(t, s).Status(); got != test.want {
			t.Errorf("%s: got status %s, want %s", test.name, got, test.want)
		}
	}
}
