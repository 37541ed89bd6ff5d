package lab

import (
	"fmt"
	"regexp"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/scenario"
)

// deployed leaves to chance what operators choose for a cluster.
var deployed = []string{
	`raft.roles = "random"`, `raft.follow_clients = "random"`, `regions = {n2 = "west", c1 = "west"}`,
	`raft.reads = "any"`, `network.give_up = {min = "off", max = "100ms"}`,
}

// A right Raft bears each storm, whatever operators have chosen.
func TestStormsBearAnyDeployment(t *testing.T) {
	t.Parallel()
	var l Lab
	for _, name := range append(scenarios.Storms(), "chaos", "membership-storm") {
		settings := deployed
		if name == "rewrite-storm" { // it turns off check_quorum, which leases need
			settings = append([]string{`raft.check_quorum = "random"`}, deployed...)
		}
		s := with(t, name, settings...)
		for seed := range deeptest.Of[uint64](5, 20) {
			if r := l.Run(s, seed, nil); r.Status != Pass {
				t.Errorf("%s, seed %d: %v: %v", name, seed, r.Status, r.Violation)
			}
		}
	}
}

// operator-storm draws each choice in some runs and not in others, and a kept scenario has what was drawn.
func TestDeploymentsAreWrittenDown(t *testing.T) {
	t.Parallel()
	const runs = 16
	var l Lab
	s, seen := with(t, "operator-storm", "workload.requests_per_client = 10"), map[string]int{}
	for seed := range uint64(runs) {
		first, text := l.Run(s, seed, nil), l.Drawn(s, seed).TOML()
		kept, err := scenario.Parse("kept.toml", text)
		if err != nil || kept.Cluster.Draws() {
			t.Fatalf("seed %d: %v, or it leaves something to chance:\n%s", seed, err, text)
		}
		again := l.Run(kept, seed, nil)
		if again.Hash != first.Hash || fmt.Sprint(again.Numbers.Stale) != fmt.Sprint(first.Numbers.Stale) {
			t.Errorf("seed %d: %v with %v, kept %v with %v", seed, first.Hash, first.Numbers.Stale,
				again.Hash, again.Numbers.Stale)
		}
		for _, line := range []string{
			"priority = 0", "priority = 3", "learner = true", "follow_clients = true", `reads = "stale"`,
			`reads = "lease"`, `give_up = "100ms"`,
		} {
			seen[line] += len(regexp.MustCompile("(?ms)^"+line+".*").FindAll(text, 1))
		}
	}
	for line, count := range seen {
		if count == 0 || count == runs {
			t.Errorf("%d of %d runs have %s", count, runs, line)
		}
	}
}

// Chance leaves alone the first leader and the roles that a scenario gives, and draws no stale reads unasked.
func TestWhatIsNotLeftToChance(t *testing.T) {
	s := parse(t, "f", `raft = {roles = "random", reads = "random"}
server = [{name = "n1", priority = 0}, {name = "n3", learner = true}]`)
	for seed := range uint64(100) {
		c := s.Cluster.Of(seed)
		if p := c.Priorities(); p[1] != 0 || p[2] != 1 || p[3] != 1 || !c.Eligible().Has(2) ||
			!c.Founders().Learners.Has(3) || c.Server.Reads == server.ReadStale {
			t.Fatalf("seed %d: priorities %v, founders %v, reads %v", seed, p[1:4], c.Founders(), c.Server.Reads)
		}
	}
}
