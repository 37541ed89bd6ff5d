package lab

import (
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// laggard is a scenario in which n3 needs a snapshot, and n2 restarts.
const laggard = `
num_nodes = 3
duration = "2s"
raft.snapshot_every = 10
raft.trailing_entries = 0
raft.snapshot_chunk = 8
raft.batch_max = 1
workload.requests_per_client = 40
workload.think_time = "20ms"
fault = [
	{at = "0s", do = "isolate", node = "n3", for = "300ms"},
	{at = "900ms", do = "crash", node = "n2", for = "100ms"},
]
`

// TestCallerKeysChangeACorrectRun checks that each key has an effect, which raftkv/raft tolerates.
// Reusing buffers must have none.
func TestCallerKeysChangeACorrectRun(t *testing.T) {
	var l Lab
	plain := l.Run(parse(t, "plain", laggard), 1, nil)
	for _, c := range []check.Check{check.IdleRepair, check.LogBounded} {
		if l.checker.Exercised(c) == 0 {
			t.Errorf("%v is not exercised", c)
		}
	}
	for line, changes := range map[string]bool{
		`caller.false_unreachable = "10ms"`: true,
		`caller.repeat_persisted = "10ms"`:  true,
		`caller.early_timeouts = "10ms"`:    true,
		`caller.invalid_changes = "10ms"`:   true,
		`caller.distinct_snapshots = true`:  true,
		`caller.staggered_snapshots = true`: true,
		`caller.skip_compaction = 0.5`:      true,
		`caller.mixed_limits = true`:        true,
		`raft.retained_max = 1`:             true,
		`workload.empty_values = 0.5`:       true,
		`workload.keys = [""]`:              true,
		`caller.reuse_buffers = true`:       false,
		`raft.inflight_bytes = "off"`:       false,
		`raft.retained_max = 50_000`:        false,
	} {
		s := parse(t, "key", laggard+line)
		r := l.Run(s, 1, nil)
		if r.Status != Pass || (r.Hash != plain.Hash) != changes {
			t.Errorf("%s: got %v (%+v) with hash %v, want a pass; the hash should differ from %v: %v",
				line, r.Status, r.Violation, r.Hash, plain.Hash, changes)
		}
		if again := l.Run(parse(t, "written", string(s.TOML())), 1, nil); again.Hash != r.Hash {
			t.Errorf("%s: the saved scenario has hash %v, want %v", line, again.Hash, r.Hash)
		}
	}
}

// TestCallerKeysSurviveSaving checks that a run is the same if its scenario lists the faults that
// the nemesis chose.
func TestCallerKeysSurviveSaving(t *testing.T) {
	s := parse(t, "saved", `
num_nodes = 3
duration = "2s"
heal = "random"
raft = {snapshot_every = 5, trailing_entries = 0, batch_max = {min = 1, max = 9}, retained_max = {min = 1, max = 9}}
workload = {requests_per_client = 100, think_time = "30ms", retry = "50ms", after_heal = 10, empty_values = 0.5}
nemesis = {every = "100ms", kinds = {add_node = 1, remove_node = 1, crash = 1, isolate = 1}}
[caller]
false_unreachable = "10ms"
repeat_persisted = "10ms"
early_timeouts = "50ms"
invalid_changes = "50ms"
distinct_snapshots = true
staggered_snapshots = true
skip_compaction = 0.5
mixed_limits = true`)
	var l Lab
	for seed := range uint64(10) {
		saved := parse(t, "saved", string(l.Drawn(s, seed).TOML()))
		if got, want := l.Run(saved, seed, nil).Hash, l.Run(s, seed, nil).Hash; got != want {
			t.Errorf("seed %d: the saved scenario has trace %v, want %v", seed, got, want)
		}
	}
}

func TestFalseReportsReachFollowersUntilHealing(t *testing.T) {
	s := parse(t, "reports", "duration = \"1s\"\nnum_clients = 0\ncaller.false_unreachable = \"5ms\"")
	aboutLeader := 0
	aboutSelf := 0
	healed := false
	new(Lab).Run(s, 1, func(r *record.Record) {
		healed = healed || r.Kind == record.Healed
		switch {
		case r.Kind != record.Unreachable:
		case healed || !r.Success:
			t.Errorf("unexpected report %+v", r)
		case r.Peer == r.Server:
			aboutSelf++
		case r.Peer == 1:
			aboutLeader++
		}
	})
	if aboutLeader == 0 || aboutSelf == 0 {
		t.Errorf("%d reports about the leader and %d about the receiver, want some of each", aboutLeader, aboutSelf)
	}
}

func TestGuestsRejectUnsupportedCallerKeys(t *testing.T) {
	for line, supported := range map[string]bool{
		`caller.false_unreachable = "10ms"`: true,
		`caller.repeat_persisted = "10ms"`:  false,
		`caller.early_timeouts = "10ms"`:    false,
		`caller.invalid_changes = "10ms"`:   false,
		`caller.skip_compaction = 0.5`:      false,
		`caller.reuse_buffers = true`:       false,
		`caller.mixed_limits = true`:        false,
		`raft.retained_max = 1`:             true, // with a warning, because sim import sets it
		`caller.reuse_buffers = false`:      true,
		`caller.distinct_snapshots = true`:  true,
		`caller.staggered_snapshots = true`: true,
		`workload.after_heal = 5`:           true,
	} {
		_, err := scenario.Parse("guest.toml", []byte("protocol = \"wrapped\"\n"+line))
		if (err == nil) != supported {
			t.Errorf("%s: error %v, want support: %v", line, err, supported)
		}
	}
}

// TestLoadContinuesAfterHealing also checks that a long healing phase is not abandoned if no check
// has failed. The world first looks for a failure after 20,000 events, and every request takes at
// least five.
func TestLoadContinuesAfterHealing(t *testing.T) {
	const wanted, clients = 6000, 3
	s := parse(t, "load", `
num_nodes = 3
duration = "100ms"
settle = "1h"
heal = ["n1", "n2"]
workload = {requests_per_client = 10000, after_heal = 6000}
fault = [{at = "0s", do = "crash", node = "n3"}]
expect.min_answered_ratio = 0`)
	var l Lab
	answered, healed := 0, false
	r := l.Run(s, 1, func(r *record.Record) {
		healed = healed || r.Kind == record.Healed
		if healed && r.Kind == record.Returned && r.Outcome.Answered() {
			answered++
		}
	})
	if answered < wanted || answered >= wanted+clients {
		t.Errorf("%d responses after healing, want %d and those in flight", answered, wanted)
	}
	if r.Status != Pass || r.Ending != record.Mended || r.Events < 25_000 ||
		l.checker.Exercised(check.KeepsCommitting) == 0 {
		t.Errorf("got %v and %v after %d events (%+v), "+
			"want a pass that converges after at least 25000 and exercises keeps_committing",
			r.Status, r.Ending, r.Events, r.Violation)
	}
}

// TestHealing_AbandonsFailedRun reinstalls a follower, which violates durability and prevents
// convergence.
func TestHealing_AbandonsFailedRun(t *testing.T) {
	s := parse(t, "abandoned", `
num_nodes = 3
duration = "2s"
settle = "1h"
fault = [{at = "1s", do = "reinstall", node = "n2"}]`)
	r := new(Lab).Run(s, 1, nil)
	if r.Status != Violated || r.Ending != record.Abandoned || r.Events > 25_000 {
		t.Errorf("got %v and %v after %d events (%+v), want a violation that is abandoned within 25000",
			r.Status, r.Ending, r.Events, r.Violation)
	}
	blind := Lab{Blind: true}
	if other := blind.Run(s, 1, func(*record.Record) {}); other.Hash != r.Hash {
		t.Errorf("hash %v with a sink and without inspection, want %v", other.Hash, r.Hash)
	}
	s.Expect.Result = "fail"
	s.Expect.Check = "liveness"
	s.Cluster.MaxEvents = 50_000
	if r := blind.Run(s, 1, nil); r.Ending != record.Exhausted {
		t.Errorf("got the ending %v before the expected check failed, want %v", r.Ending, record.Exhausted)
	}
}
