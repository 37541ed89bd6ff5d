package lab

import (
	"fmt"
	"runtime"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestMemory_DoesNotGrowWithRunLength checks that servers, disks, and checkers release the state
// that they no longer need. A run five times as long must use about the same memory, and every
// response must still be checked.
func TestMemory_DoesNotGrowWithRunLength(t *testing.T) {
	deeptest.Only(t, "the heap needs several minutes of load to level off")
	if testing.Short() {
		t.Skip("it simulates some minutes of load")
	}
	held := func(minutes int) uint64 {
		s := parse(t, "load", fmt.Sprintf("duration = \"%dm\"\nmax_events = 100_000_000\n"+
			"[workload]\nrequests_per_client = 1_000_000\n", minutes))
		var l Lab
		result := l.Run(s, 1, nil)
		if result.Status != Pass || result.Ops.Answered() < minutes*8000 {
			t.Fatalf("%d minutes: got %v with %d responses, want a pass with at least 8000 per minute",
				minutes, result.Status, result.Ops.Answered())
		}
		for _, v := range result.Checks {
			if v.Check == check.Linearizability && v.Exercised < uint64(result.Ops.Answered()) {
				t.Errorf("%d of %d responses were checked, want all", v.Exercised, result.Ops.Answered())
			}
		}
		var heap runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&heap)
		runtime.KeepAlive(&l)
		return heap.HeapAlloc
	}
	held(1) // warm up, so that one-time allocations do not skew the comparison
	const minutes = 5
	short := held(minutes)
	long := held(5 * minutes)
	t.Logf("after %d minutes %d KB, after %d minutes %d KB", minutes, short>>10, 5*minutes, long>>10)
	if long > short+short/5 {
		t.Errorf("the heap grew from %d to %d bytes, want at most 20%% more", short, long)
	}
}

// TestServersShareEqualSnapshots compares the memory of a run with that of one in which each of the
// five servers encodes its snapshots differently.
func TestServersShareEqualSnapshots(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	held := func(distinct bool) int64 {
		s := parse(t, "snapshots", fmt.Sprintf(`
raft.snapshot_every = 5
caller.distinct_snapshots = %t
workload = {requests_per_client = 80, mix = {write = 1}, keys = {count = 40}, value_size = "10KB"}`, distinct))
		before := heap()
		l := new(Lab)
		if r := l.Run(s, 1, nil); r.Status != Pass {
			t.Fatalf("got %v (%v), want a pass", r.Status, r.Violation)
		}
		defer runtime.KeepAlive(l)
		return heap() - before
	}
	if distinct, equal := held(true), held(false); equal > distinct/2 {
		t.Errorf("equal snapshots take %d KB, want at most half the %d KB of distinct ones", equal>>10, distinct>>10)
	}
}
