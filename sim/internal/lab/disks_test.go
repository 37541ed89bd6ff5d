package lab

import (
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
)

// unrestrictedDamage is a scenario with no limit on disk damage. Syncs falsely report success,
// writes are lost or corrupted, and power losses expose the damage.
const unrestrictedDamage = `
num_nodes = 3
num_clients = 3
duration = "10s"
[storage]
unrestricted = true
lie_sync = 0.02
rot = 0.5
lost_write = 0.01
misdirect = 0.01
torn = 0.5
[workload]
requests_per_client = 50
think_time = "50ms"
retry = "100ms"
[nemesis]
every = {dist = "exponential", mean = "300ms"}
lasts = {dist = "uniform", min = "20ms", max = "400ms"}
kinds = {power_loss = 1, crash = 1, rot = 1}
max_down = "any"
`

// TestSilentDataLoss_DoesNotFailRun checks that violations after silent data loss do not fail the
// run, because no Raft implementation can tolerate such loss. The message must name the disk as the
// cause.
func TestSilentDataLoss_DoesNotFailRun(t *testing.T) {
	seeds := deeptest.Of[uint64](100, 300)
	s := parse(t, "ruinous", unrestrictedDamage)
	l := Lab{Unread: withMarks}
	safety, unavailable := 0, 0
	for seed := uint64(1); seed <= seeds; seed++ {
		r := l.Run(s, seed, nil)
		if r.Status == Violated {
			t.Fatalf("seed %d: got the violation %+v, want none", seed, r.Violation)
		}
		for _, e := range r.Excused {
			switch {
			case e.Check != check.Liveness && r.Marks[coverage.OfKind(record.Damaged)] > 0:
				if safety++; safety == 1 {
					golden.Printf(t, "seed %d, %v\n\t%s", seed, e.Check, e.Message)
				}
			case e.Check == check.Liveness && (len(r.Ruined) > 0 || r.Marks[coverage.OfKind(record.LogLost)] > 0):
				if unavailable++; unavailable == 1 {
					golden.Printf(t, "seed %d, %v\n\t%s", seed, e.Check, e.Message)
				}
			}
		}
	}
	if least := int(seeds / 15); safety < least || unavailable < least {
		t.Errorf("of %d runs, %d did not require safety and %d did not require liveness, want at least %d of each",
			seeds, safety, unavailable, least)
	}
}

// TestDiskCapacity_StopsServersOnlyIfTooSmall checks the limit on disk capacity. If the disks are
// too small, servers repeatedly stop with a disk-full error and liveness is not required. If they
// are large enough, snapshots keep the write-ahead log within the limit indefinitely.
func TestDiskCapacity_StopsServersOnlyIfTooSmall(t *testing.T) {
	const text = `
num_nodes = 3
num_clients = 3
duration = "20s"
[raft]
snapshot_every = 20
trailing_entries = 5
[storage]
capacity = `
	const work = `
[workload]
requests_per_client = 300
think_time = "10ms"
retry = "50ms"
`
	var l Lab
	enough := l.Run(parse(t, "enough", text+`"4KB"`+work), 1, nil)
	if enough.Status != Pass || enough.Ops.Answered() != 900 || len(enough.Excused) > 0 {
		t.Errorf("with 4KB: got %s with %v and the excuses %+v, want a pass with 900 responses and none",
			enough.Status, enough.Ops, enough.Excused)
	}
	full := 0
	little := l.Run(parse(t, "little", text+"500"+work), 1, func(r *record.Record) {
		if r.Kind == record.Crashed && r.Text == frozen.DiskFull {
			full++
		}
	})
	if little.Status != Pass || len(little.Excused) != 1 || little.Excused[0].Check != check.Liveness {
		t.Fatalf("with 500 bytes: got %s with the excuses %+v (%+v), want a pass that does not require liveness",
			little.Status, little.Excused, little.Violation)
	}
	if full == 0 {
		t.Error("with 500 bytes no server stops because its disk is full")
	}
	golden.Printf(t, "%s", little.Excused[0].Message)
}

// TestLiveness_NotRequiredWithFullDiskInHealedMajority checks that liveness is not required if a
// server in the healed majority has a full disk. A full disk on any other server makes no
// difference.
func TestLiveness_NotRequiredWithFullDiskInHealedMajority(t *testing.T) {
	s := parse(t, "full", `num_nodes = 3
duration = "2s"
heal = "core"
storage.capacity = "4KB"
workload = {requests_per_client = 60, retry = "10ms", timeout = "50ms"}
expect.min_answered_ratio = 0
`)
	var l Lab
	excused := 0
	for seed := range uint64(20) {
		r := l.Run(s, seed, nil)
		if r.Violation != nil {
			t.Errorf("seed %d: %s", seed, r.Violation.Message)
		}
		excused += len(r.Excused)
	}
	if excused == 0 {
		t.Error("no run filled the disks")
	}
}
