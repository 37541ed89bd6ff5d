package downtime

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// TestCrash checks that the overrides from Crash match the built-in scenario "failover", so that
// failover times are comparable across scenarios.
func TestCrash(t *testing.T) {
	own, err := scenario.Find("failover")
	if err != nil {
		t.Fatal(err)
	}
	crash, err := scenario.Find("failover", Crash(own.Scenario)...)
	if err != nil {
		t.Fatal(err)
	}
	want, wantErr := Failover(own.Scenario)
	if got, err := Failover(crash.Scenario); err != nil || wantErr != nil || got != want || got == 0 {
		t.Errorf("a failover takes %v (%v), and in the scenario itself %v (%v)", got, err, want, wantErr)
	}
}

// TestNoFailoverNamesTheKey checks that the error names the key whose value prevents a failover.
func TestNoFailoverNamesTheKey(t *testing.T) {
	for _, set := range [][2]string{
		{"num_clients", "0"}, {"workload.requests_per_client", "1"}, {"duration", `"100ms"`}, {"num_nodes", "1"},
	} {
		s, err := scenario.Find("failover", scenario.Assignment{Key: set[0], Value: set[1]})
		if err != nil {
			t.Fatal(err)
		}
		if _, err = Failover(s.Scenario); err == nil || !strings.Contains(err.Error(), set[0]) {
			t.Errorf("%s=%s: got %v, want an error that names the key", set[0], set[1], err)
		}
		golden.Error(t, set[0]+"="+set[1], err)
	}
}

func TestCrashKeepsRegionsOfPools(t *testing.T) {
	const file = "../../../../testdata/figures/remote-pool.toml"
	for clients, hasLinks := range map[string]bool{"2": true, "0": false} {
		set := overrides([][2]string{{"workload.pool[0].num_clients", clients}})
		own, err := scenario.Find(file, set...)
		if err != nil {
			t.Fatal(err)
		}
		got, err := scenario.Find(file, append(set, Crash(own.Scenario)...)...)
		if err != nil {
			t.Fatal(err)
		}
		n := &got.Cluster.Network
		if !slices.Equal(n.Places, own.Cluster.Places()) || len(n.Differences) > 0 != hasLinks {
			t.Errorf("with %s clients in the pool:\n%s", clients, got.Short())
		}
	}
}
