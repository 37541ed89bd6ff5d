package main_test

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/operating/importer"
	"raftkv/sim/internal/testutil/conformance"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
)

// importedCase imports a Consul configuration. The library runs its own timers, and takes its heartbeat and election
// timeouts from the minimum of raft.election_timeout.
func importedCase(t *testing.T, module string, servers, multiplier int, preVote bool) *conformance.Case {
	config := fmt.Sprintf("server = true\nbootstrap_expect = %d\nraft_prevote_disabled = %v\n"+
		"performance { raft_multiplier = %d }\n", servers, !preVote, multiplier)
	cluster, err := importer.Read([]importer.File{{Name: "consul.hcl", Data: []byte(config)}}, "consul", "")
	if err != nil {
		t.Fatal(err)
	}
	return &conformance.Case{
		Scenario: cluster.Scenario(nil), Timeout: vtime.Duration(multiplier) * vtime.Second,
		Runs: deeptest.Of(25, 100), // a run takes about 0.1s
		Library: []string{
			"protocol=" + module, fmt.Sprint("num_nodes=", servers), fmt.Sprint("raft.pre_vote=", preVote),
			fmt.Sprintf("raft.election_timeout=%ds..%ds", multiplier, 2*multiplier),
			// The module supports none of the importer's values for these keys. An idle cluster does not use them.
			"raft.reads=log", "raft.inflight_max=16", "raft.snapshot_every=off",
		},
	}
}

// TestImported imports a Consul configuration and checks that raftkv/raft then behaves like the
// library when the leader fails or is paused.
func TestImported(t *testing.T) {
	module := module(t)
	for _, c := range []struct {
		servers, multiplier int
		preVote             bool
	}{{3, 1, false}, {3, 5, true}, {5, 1, true}, {5, 5, false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			importedCase(t, module, c.servers, c.multiplier, c.preVote).CompareFailover(t)
		})
	}
	t.Run("pause", func(t *testing.T) {
		c := importedCase(t, module, 3, 1, true)
		c.Runs = 6
		for _, ms := range []vtime.Duration{250, 600} {
			c.ComparePause(t, ms*vtime.Millisecond)
		}
	})
}
