package inspect_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
)

// TestChallengersBetweenLeaders checks the text for clients that have begun and have no next request.
func TestChallengersBetweenLeaders(t *testing.T) {
	s := parse(t, "challenge", `num_clients = 4
duration = "3s"
workload = {route = "challenge", requests_per_client = 100, think_time = "100ms"}`)
	state := new(lab.Lab).RunUntil(s, 1, lab.AfterInstant(vtime.Time(2*vtime.Second)), nil).World
	if c := state.Clients[0]; c.Left == 0 || c.Left == 100 || c.Open != nil || c.NextNS >= 0 {
		t.Fatalf("c1 is %+v, want it between two challenges", c)
	}
	var text strings.Builder
	if err := state.WriteText(&text, 0); err != nil {
		t.Fatal(err)
	}
	_, clients, _ := strings.Cut(text.String(), "\n  c1 ")
	first, _, _ := strings.Cut(clients, "\n")
	golden.Printf(t, "c1 %s", first)
}
