package trial_test

import (
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/trial"
)

func TestMyProperty(t *testing.T) {
	g := trial.NewGenerator(t)
	rapid.Check(t, func(t *rapid.T) {
		s := g.Draw(t)
		r := g.Run(t, s) // fails if the run violates a check
		if len(r.LostWrites) > 0 && len(r.Survivors) == 0 {
			t.Fatal("writes were lost without force_new_cluster")
		}
	})
}
