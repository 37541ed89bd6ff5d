package multipaxos_test

import (
	"strings"
	"testing"

	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/scenario"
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

// TestFastLink_IsNotThrottled checks that a request takes only its four hops and an fsync, on a long
// link and on one that reorders responses.
func TestFastLink_IsNotThrottled(t *testing.T) {
	trial.Run(t, trial.Seeds(1, 5), "testdata/wan.toml")
	trial.Set("num_nodes=5", "num_clients=50", "workload.value_size=1000", "workload.requests_per_client=30",
		"network.latency=1ms..10ms", "expect.max_cost={p50='26ms',p99='40ms'}").
		Run(t, trial.Seeds(1, 5), "testdata/wan.toml")
}

func TestLimitOnLogEntries_IsAnError(t *testing.T) {
	for metric, isMeasured := range map[string]bool{"resent": false, "entries": false, "writes": true} {
		limit := "expect.max_cost." + metric + " = 1\n"
		_, err := scenario.Parse("limit.toml", []byte(limit+"protocol = 'multipaxos'"))
		if (err == nil) != isMeasured || (err != nil && !strings.Contains(err.Error(), "has no effect")) {
			t.Errorf("%s: got the error %v", metric, err)
		}
		// A study must be able to vary the protocol.
		set := []scenario.Assignment{{Key: "protocol", Value: "multipaxos", Origin: "-vary"}}
		if _, err := scenario.Read(scenario.Input{Name: "limit.toml", Data: []byte(limit), Set: set}); err != nil {
			t.Errorf("%s with an override: %v", metric, err)
		}
	}
}
