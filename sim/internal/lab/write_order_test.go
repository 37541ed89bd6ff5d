package lab

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

func init() {
	guest.Register(guest.Protocol{
		Name: "early", Start: startWrapped, Repairs: true, Reachability: true, EarlySnapshots: true,
	})
}

// writeOrders counts the write orderings that serial writes and snapshot files produce.
type writeOrders struct {
	partial   int // writes that hold only some of a step's entries
	overtakes int // snapshot files that became durable before a write that preceded the snapshot

	written, persisted, beforeSnapshot [raft.MaxServers + 1]uint64
}

func (o *writeOrders) observe(r *record.Record) {
	switch id := r.Server; r.Kind {
	case record.Started, record.Restarted:
		o.written[id] = 0
		o.persisted[id] = 0
	case record.Written:
		o.written[id] = r.Number
		if r.Success {
			o.partial++
		}
	case record.Persisted:
		o.persisted[id] = r.Number
	case record.SnapshotTaken:
		o.beforeSnapshot[id] = o.written[id]
	case record.SnapshotWritten:
		if r.Number == 0 && o.persisted[id] < o.beforeSnapshot[id] {
			o.overtakes++
		}
	}
}

// TestWriteOrdersOfEachImplementation checks which write orderings each implementation is exposed
// to. raftkv/raft must see all of them. A guest must never see a step's entries split across
// writes. Its snapshots may become durable before earlier writes only if it sets EarlySnapshots.
// The scenarios must pass in each case, even if disk damage leaves a snapshot file without its log.
func TestWriteOrdersOfEachImplementation(t *testing.T) {
	var l Lab
	for _, want := range []struct {
		protocol           string
		partial, overtakes bool
	}{{"", true, true}, {"wrapped", false, false}, {"early", false, true}} {
		var seen writeOrders
		for _, name := range []string{"rewrite-storm", "disk-storm"} {
			s := builtIn(t, name)
			c := &s.Cluster
			c.Server.Protocol = want.protocol
			c.Server.Disk.Serial = true
			c.Server.Disk.SnapshotFile = true
			c.Ranges.Serial = world.Range{}
			c.Ranges.SnapshotFile = world.Range{}
			for seed := uint64(1); seed <= 30; seed++ {
				if r := l.Run(s, seed, seen.observe); r.Violation != nil {
					t.Errorf("%s, seed %d, protocol %q: %+v", name, seed, want.protocol, r.Violation)
				}
			}
		}
		if seen.partial > 0 != want.partial || seen.overtakes > 0 != want.overtakes {
			t.Errorf("%d partial writes and %d early snapshots, want %+v", seen.partial, seen.overtakes, want)
		}
	}
}
