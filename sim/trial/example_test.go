package trial_test

import (
	"testing"

	"raftkv/sim/trial"
)

func TestMyRaft(t *testing.T) {
	trial.Run(t, trial.Seeds(1, 1000), "stress", "testdata/mine.toml")
}
