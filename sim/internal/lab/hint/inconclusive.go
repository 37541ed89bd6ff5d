package hint

import (
	"math"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// An Inconclusive says why a run without a violation shows nothing about what its scenario asks.
// The zero value means that it does.
type Inconclusive struct {
	Reason       string // a code; file format
	Text, Remedy string
}

// WhyInconclusive returns the reason, if any, why the run of s is inconclusive.
func (r *Run) WhyInconclusive(s *scenario.Scenario) Inconclusive {
	if r.Violation != nil {
		return Inconclusive{}
	}
	if r.hasUnmodeledStall(&s.Cluster) {
		return Inconclusive{
			"unmodeled_stall",
			"the leader's disk was slow or stalled, and the real system's reaction is not modeled",
			"if it waits for its disk, set storage.fsync_blocks",
		}
	}
	return Inconclusive{}
}

// hasUnmodeledStall reports whether a fault has slowed the disk of a leader, although c does not
// model what the real leader would then do.
func (r *Run) hasUnmodeledStall(c *world.Config) bool {
	if !c.UnmodeledStalls || r.IsGuest || c.Server.SyncsBlock {
		return false
	}
	for i := range r.Faults {
		if r.slowsLeader(i) {
			return true
		}
	}
	return false
}

// An election is the event at which a server became leader.
type election struct {
	event  uint64
	leader raft.ServerID
}

// slowsLeader reports whether r.Faults[i] begins a fault that at some time slows or stalls the disk
// of the latest leader.
func (r *Run) slowsLeader(i int) bool {
	f := &r.Faults[i]
	slowsDisk := f.Verb == record.SlowDisk || f.Verb == record.StallDisk
	if f.Kind != record.FaultBegan || !slowsDisk {
		return false
	}

	end := uint64(math.MaxUint64)
	for _, later := range r.Faults[i+1:] {
		if later.Kind == record.FaultEnded && later.Number == f.Number {
			end = min(end, later.Event)
		}
	}

	for j, e := range r.Watch.elections {
		isReplaced := j+1 < len(r.Watch.elections) && r.Watch.elections[j+1].event < f.Event
		if !isReplaced && e.event < end && f.Servers.Has(e.leader) {
			return true
		}
	}
	return false
}
