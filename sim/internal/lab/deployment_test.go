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

// randomDeployment holds the settings that randomize a cluster's deployment options.
var randomDeployment = []string{
	`raft.roles = "random"`, `raft.follow_clients = "random"`, `regions = {n2 = "west", c1 = "west"}`,
	`raft.reads = "any"`, `network.give_up = {min = "off", max = "100ms"}`,
}

// TestStressScenarios_PassWithRandomDeployment checks that raftkv/raft passes every stress scenario
// with random deployment options.
func TestStressScenarios_PassWithRandomDeployment(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: onlyVerdict}
	for _, name := range append(scenarios.Storms(), "chaos", "membership-storm") {
		settings := randomDeployment
		if name == "rewrite-storm" { // this scenario disables check_quorum, which leases need
			settings = append([]string{`raft.check_quorum = "random"`}, randomDeployment...)
		}
		s := builtInWith(t, name, settings...)
		for seed := range deeptest.Of[uint64](2, 20) {
			if r := l.Run(s, seed, nil); r.Status != Pass {
				t.Errorf("%s, seed %d: got %v (%v), want a pass", name, seed, r.Status, r.Violation)
			}
		}
	}
}

// TestDrawn_RecordsDeploymentOptions checks that the operator-storm scenario enables each
// deployment option in some runs but not all. A saved scenario must record which options were
// enabled.
func TestDrawn_RecordsDeploymentOptions(t *testing.T) {
	t.Parallel()
	const runs = 16
	var l Lab
	s := builtInWith(t, "operator-storm", "workload.requests_per_client = 10")
	seen := map[string]int{}
	for seed := range uint64(runs) {
		first := l.Run(s, seed, nil)
		text := l.Drawn(s, seed).TOML()
		kept, err := scenario.Parse("kept.toml", text)
		if err != nil || kept.Cluster.Draws() {
			t.Fatalf("seed %d: got the error %v, want a saved scenario that parses and has no random choices:\n%s",
				seed, err, text)
		}
		again := l.Run(kept, seed, nil)
		if again.Hash != first.Hash || fmt.Sprint(again.Numbers.Stale) != fmt.Sprint(first.Numbers.Stale) {
			t.Errorf("seed %d: the saved scenario has hash %v and staleness %v, want %v and %v",
				seed, again.Hash, again.Numbers.Stale, first.Hash, first.Numbers.Stale)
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
			t.Errorf("%d of %d runs have %s, want some but not all", count, runs, line)
		}
	}
}

// TestRandomDeployment_KeepsConfiguredRoles checks that random deployment options do not override
// the configured first leader or server roles. It also checks that reads = "random" never selects
// stale reads.
func TestRandomDeployment_KeepsConfiguredRoles(t *testing.T) {
	s := parse(t, "f", `raft = {roles = "random", reads = "random"}
server = [{name = "n1", priority = 0}, {name = "n3", learner = true}]`)
	for seed := range uint64(100) {
		c := s.Cluster.Of(seed)
		if p := c.Priorities(); p[1] != 0 || p[2] != 1 || p[3] != 1 || !c.Eligible().Has(2) ||
			!c.Founders().Learners.Has(3) || c.Server.Reads == server.ReadStale {
			t.Fatalf("seed %d: got priorities %v, founders %v, and reads %v; "+
				"want [0 1 1], n2 eligible, n3 a learner, and no stale reads",
				seed, p[1:4], c.Founders(), c.Server.Reads)
		}
	}
}
