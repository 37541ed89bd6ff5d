package goserver_test

import (
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// TestFaultsFindThePrimary checks the inferred leader on a server whose leader is known.
func TestFaultsFindThePrimary(t *testing.T) {
	text := strings.Replace(small(`{do = "slow_disk", at = "2.5s", node = "leader", by = "1us"}`,
		`{do = "slow_disk", at = "2.5s", node = "follower", by = "1us"}`), "num_nodes = 2", "num_nodes = 3", 1)
	text = strings.Replace(text, "requests_per_client = 15", "requests_per_client = 50", 1)
	var targets []raft.ServerID
	new(lab.Lab).Run(load(t, describe(t, "", ""), text), 1, func(r *record.Record) {
		if r.Kind == record.FaultBegan {
			targets = append(targets, r.Server)
		}
	})
	if len(targets) != 2 || targets[0] != 1 || targets[1] < 2 {
		t.Errorf("the faults hit %v, want n1 and then another server", targets)
	}
}

// TestAMajorityMustServe checks that the cluster may lose a backup, but not its fixed primary.
func TestAMajorityMustServe(t *testing.T) {
	for _, c := range []struct{ gone, heal, want string }{
		{"n3", `["n1", "n2"]`, ""},
		{"n1", `["n2", "n3"]`, "liveness"},
	} {
		text := small(`{do = "power_loss", at = "2.5s", node = "` + c.gone + `"}`)
		text = strings.Replace(text, "num_nodes = 2", "num_nodes = 3\nheal = "+c.heal, 1)
		r := new(lab.Lab).Run(load(t, describe(t, "", ""), text), 1, nil)
		if violated(&r) != c.want || (c.want == "" && r.Status != lab.Pass) {
			t.Errorf("without %s: status %v with the violation %v, want %q", c.gone, r.Status, r.Violation, c.want)
		}
	}
}

// TestStressKeepsToTheDescription checks which assumptions the generated scenarios violate.
func TestStressKeepsToTheDescription(t *testing.T) {
	for _, c := range []struct {
		keys  string
		jumps bool
		drift int64
	}{
		{"", true, 50_000_000},
		{"steady_clock = true\nmax_drift = 0.01", false, 10_000_000},
		{"max_drift = 0.0005", true, 500_000},
		{"max_drift = 0", true, 0},
	} {
		s := load(t, describe(t, "", c.keys), "generate = true")
		jumps := false
		drift := int64(0)
		keys := uint32(0)
		for seed := range uint64(60) {
			run := &s.ForSeed(seed).Cluster
			isJump := func(f fault.Fault) bool { return f.Do == record.ClockJump }
			jumps = jumps || slices.ContainsFunc(run.Faults, isJump)
			drift, keys = max(drift, run.MostDrift()), max(keys, run.Client.KeyCount)
			if run.Heal.Core != 0 {
				t.Errorf("seed %d heals only %v despite no_failover", seed, run.Heal.Core)
			}
		}
		if jumps != c.jumps || drift != c.drift || keys < 10_000 {
			t.Errorf("%q: jumps %v, drift %d, and %d keys; want %v, %d, and keys that do not repeat", c.keys,
				jumps, drift, keys, c.jumps, c.drift)
		}
	}
}
