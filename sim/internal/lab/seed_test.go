package lab

import (
	"slices"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/scenario"
)

const frozenScenario = `num_nodes = 3
duration = "2s"
network.latency = "5ms"
raft.snapshot_every = 2
fault = [{at = "1.0105s", do = "crash", node = "n2", for = "200ms"}, {at = "1.4s", do = "crash", node = "n1"}]
workload.script = [{at = "1s", client = "c1", put = "a", value = "1"}, {at = "1.3s", client = "c1", get = "a"}]
`

// TestUsedSeed adds each setting and fault of some runs of stress to a frozen scenario. Unless
// UsedSeed reports it, other seeds must give the same run.
func TestUsedSeed(t *testing.T) {
	var l Lab
	counts := map[bool]int{}
	check := func(s *scenario.Scenario) {
		want := l.Run(s, 1, nil).Hash
		used := UsedSeed(&l, s)
		counts[used]++
		for seed := uint64(2); !used && seed < 5; seed++ {
			if l.Run(s, seed, nil).Hash != want {
				t.Fatalf("seed %d changes the run, although UsedSeed is false:\n%s", seed, s.Short())
			}
		}
	}
	stress := figureCase(t, "stress")
	tries := map[string]int{}
	for seed := range deeptest.Of[uint64](100, 2000) {
		timers := []string{`raft.waits = {n1 = ["200ms"]}`, `raft.election_timeout = "off"`}[seed%2]
		isNew := func(name string) bool { tries[timers+name]++; return tries[timers+name] <= deeptest.Of(2, 20) }
		drawn := l.Drawn(stress.Scenario, seed)
		for _, d := range drawn.Changed() {
			if !isNew(d.Path()) {
				continue
			}
			set := []scenario.Assignment{{Key: d.Path(), Value: d.Value}}
			if s, err := scenario.Read(scenario.Input{Data: []byte(frozenScenario + timers), Set: set}); err == nil {
				check(s.Scenario)
			}
		}
		for _, f := range drawn.Cluster.Faults {
			if !isNew(f.Do.String()) {
				continue
			}
			s := parse(t, "frozen", frozenScenario+timers)
			s.Cluster.Faults = slices.Concat(s.Cluster.Faults, []fault.Fault{f})
			if s, err := scenario.Parse("", s.Short()); err == nil {
				check(s)
			}
		}
	}
	if counts[false] < 100 || counts[true] < 30 {
		t.Errorf("%d runs did not use the seed and %d did, want at least 100 and 30", counts[false], counts[true])
	}
}
