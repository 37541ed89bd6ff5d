package lab

import (
	"fmt"
	"math"

	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// EventsNeeded returns a sufficient value of max_events for a run that has reached that limit while
// its cluster was answering requests. For any other run, it returns 0.
func EventsNeeded(r *Result) uint64 { return r.eventsNeeded }

// DescribeEventLimit returns the explanation of a run for which [EventsNeeded] is not 0.
func DescribeEventLimit(needed uint64) string {
	return fmt.Sprintf("the run reached max_events while the cluster was still answering "+
		"requests; shorten the load, or use -set max_events=%d", needed)
}

// eventsNeeded implements [EventsNeeded]. It extrapolates from the load so far to the whole
// duration, doubles the result, and rounds it up to one significant digit.
func (l *Lab) eventsNeeded(c *world.Config, r *Result) uint64 {
	if r.Ending != record.Exhausted || r.Violation != nil || !l.wasServing(c, r) {
		return 0
	}
	idle := l.load.firstDue.Sub(0)
	periods := uint64(max(0, c.Duration-idle)/max(1, r.Simulated-idle)) + 1
	isLater := func(load world.Load) bool {
		return world.TallyOf(l.world, load).Busy.From > l.load.firstDue
	}
	if anyLoad(c, isLater) { // the rate so far says little about a load that starts later
		periods = max(periods, uint64(c.Requests()/max(1, r.Ops.Answered())))
	}
	if periods > math.MaxInt64/4/r.Events {
		return math.MaxInt64
	}
	needed, unit := 2*periods*r.Events, uint64(1)
	for needed > 10*unit {
		unit *= 10
	}
	return (needed + unit - 1) / unit * unit
}

// wasServing reports whether the store has answered the last request that finished, and did so near
// the end of the run. An outage takes time but few events, and a message storm takes events but
// little time, so the response must be recent by both measures.
func (l *Lab) wasServing(c *world.Config, r *Result) bool {
	if !c.Server.IsBlackBox() && !world.HasLeader(l.world) { // stale reads need none
		return false
	}
	d := &l.load
	recently := max(r.Simulated/100, world.ElectionTime(l.world))
	return d.failedClient == 0 && r.Simulated-d.end.Sub(0) <= recently &&
		r.Events-d.endEvent <= r.Events/10
}
