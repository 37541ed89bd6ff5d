package formtest

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestRunsInEveryForm checks that a simulated history gets the same verdict in every encoding. The
// lease-drift scenario violates linearizability with every seed.
func TestRunsInEveryForm(t *testing.T) {
	l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	seed := rapid.Uint64Range(1, 1000)
	for name, want := range map[string]history.Status{
		"default": history.Linearizable, "leader-crash": history.Linearizable, "lease-drift": history.Violated,
	} {
		s, err := scenario.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		rapid.Check(t, func(t *rapid.T) {
			tail := record.NewTail(math.MaxInt32)
			l.Run(s.Scenario, seed.Draw(t, "seed"), tail.Observe)
			if got := sameVerdicts(t, tail.Operations()); got != want {
				t.Fatalf("%s is %s, want %s", name, got, want)
			}
		})
	}
}
