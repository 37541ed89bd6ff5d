package multipaxos_test

import (
	"testing"

	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/trial"
)

func TestMultiPaxos(t *testing.T) {
	trial.Set("protocol=multipaxos").Run(t, trial.Seeds(1, 5), "default", "leader-crash", "partition", "power-loss",
		"torn-writes", "split-brain", "election-storm", "chaos", "grow-3-to-5", "shrink-5-to-3",
		"testdata/farewell.toml", "testdata/left.toml", "testdata/switched-off.toml", "testdata/forgotten.toml",
		"../../../testdata/zoo/hunts/old-configuration.toml", "testdata/unwritten.toml", "testdata/late-answer.toml")
}

// TestSlowLink_IsNotFlooded checks that values in flight do not delay the heartbeats so long that
// the new leader is deposed.
func TestSlowLink_IsNotFlooded(t *testing.T) {
	trial.Set("expect.max_unavailable=1s").Run(t, trial.Seeds(1, 20), "testdata/flood.toml")
	trial.Set("protocol=multipaxos", "expect.max_unavailable=2s", "expect.min_answered_ratio=1.0").
		Run(t, trial.Seeds(1, 5), "testdata/far-behind.toml")
}
