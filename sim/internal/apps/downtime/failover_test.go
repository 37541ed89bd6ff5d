package downtime

import (
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// TestCrash: what other scenarios get is what happens in failover, so that their times can be compared.
func TestCrash(t *testing.T) {
	own, err := scenario.Find("failover")
	if err != nil {
		t.Fatal(err)
	}
	crash, err := scenario.Find("failover", Crash(own.Scenario)...)
	if err != nil {
		t.Fatal(err)
	}
	want, wrong := Failover(own.Scenario)
	if got, err := Failover(crash.Scenario); err != nil || wrong != nil || got != want || got == 0 {
		t.Errorf("a failover takes %v (%v), and in the scenario itself %v (%v)", got, err, want, wrong)
	}
}

// If a setting prevents the failover that is to be measured, the error names its key.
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
