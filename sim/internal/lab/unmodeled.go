package lab

import (
	"math"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// An election is the event at which a server became leader.
type election struct {
	event  uint64
	leader raft.ServerID
}

// requireDiskModel makes a run without a violation inconclusive if a fault has slowed the disk of a
// leader, and the scenario does not model what the real leader would then do.
func (l *Lab) requireDiskModel(s *scenario.Scenario, r *Result) {
	c := &s.Cluster
	if !c.UnmodeledStalls || c.Server.Protocol != "" || c.Server.SyncsBlock || r.Violation != nil {
		return
	}
	for i := range l.tally.faults {
		if l.tally.slowsLeader(i) {
			r.Status, r.hasUnmodeledStall = Undecided, true
			return
		}
	}
}

// slowsLeader reports whether t.faults[i] begins a fault that at some time slows or stalls the disk
// of the latest leader.
func (t *tally) slowsLeader(i int) bool {
	f := &t.faults[i]
	if f.Kind != record.FaultBegan || f.Verb != record.SlowDisk && f.Verb != record.StallDisk {
		return false
	}
	end := uint64(math.MaxUint64)
	for _, later := range t.faults[i+1:] {
		if later.Kind == record.FaultEnded && later.Number == f.Number {
			end = min(end, later.Event)
		}
	}
	for j, e := range t.elections {
		isReplaced := j+1 < len(t.elections) && t.elections[j+1].event < f.Event
		if !isReplaced && e.event < end && f.Servers.Has(e.leader) {
			return true
		}
	}
	return false
}

// UnmodeledStall describes the slow disk that makes r inconclusive, or returns "".
func UnmodeledStall(r *Result) string {
	if !r.hasUnmodeledStall {
		return ""
	}
	return "the leader's disk was slow or stalled, and the real system's reaction is not modeled"
}
