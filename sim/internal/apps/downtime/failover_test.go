package downtime

import (
	"testing"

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
