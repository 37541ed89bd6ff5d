package lab

import (
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// TestCanary_Fails runs the canary, a scenario that is meant to fail to show that the checkers
// work. If syncs falsely report success, a power loss destroys acknowledged data, and every seed
// must end in a violation. With correct disks, the same power loss must be harmless.
func TestCanary_Fails(t *testing.T) {
	seeds := deeptest.Of(40, 200)
	lying := builtIn(t, "canary")
	honest := builtIn(t, "canary")
	honest.Cluster.Server.Disk.LieSync = 0
	honest.Expect.Result = "pass"
	l := Lab{Unread: onlyVerdict}
	acknowledged := 0
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		r := l.Run(lying, seed, nil)
		if r.Status != Pass || r.Violation == nil {
			t.Fatalf("seed %d, with false syncs: got %s and the violation %+v, want a pass with the expected violation",
				seed, r.Status, r.Violation)
		}
		if l.checker.Status(check.Acknowledged) == check.Violated {
			acknowledged++
		}
		restarts := 0
		r = l.Run(honest, seed, func(what *record.Record) {
			if what.Kind == record.Restarted && what.Index > 0 {
				restarts++
			}
		})
		if r.Status != Pass || r.Violation != nil {
			t.Fatalf("seed %d, with correct disks: got %s and the violation %+v, want a pass with none",
				seed, r.Status, r.Violation)
		}
		if restarts != 3 {
			t.Fatalf("seed %d: %d servers restarted with a log, want 3", seed, restarts)
		}
	}
	// A lost acknowledged write is the failure that clients can observe.
	if acknowledged < seeds/2 {
		t.Errorf("%d of %d runs lost an acknowledged write, want at least half", acknowledged, seeds)
	}
}
