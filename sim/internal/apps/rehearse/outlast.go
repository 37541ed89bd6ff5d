package rehearse

import (
	"fmt"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Outlast returns what has to be set so that clients ask until all of some plans are over: an
// outage that nobody meets is none. Each plan gets the same, so that they can be compared. It
// returns nil if their own clients do.
func Outlast(plans []*scenario.Scenario) (set []string) {
	over, asked, isOpen := vtime.Time(0), vtime.Never, false
	for _, s := range plans {
		if s.Cluster.Clients == 0 {
			return nil
		}
		r := Rehearsal{plan: s.Copy(), leads: true, victims: []victim{{name: "none"}}}
		r.plan.Cluster.Nemesis, r.plan.Cluster.Settle = nil, 0
		over = max(over, r.survey(1, new(timelimit.Lab)).over)
		asked = min(asked, lastRequest(s))
		isOpen = isOpen || s.Cluster.Client.Arrivals.Rate > 0
	}
	if asked >= over {
		return nil
	}
	lasts, pause, requests := over.Sub(0)+vtime.Second, int64(0), uint32(0)
	for _, s := range plans {
		if s.Cluster.Duration < lasts {
			set = []string{fmt.Sprintf("duration=%ds", 2*lasts/vtime.Second)}
		}
		own := s.Copy()
		(&Rehearsal{plan: own}).ask(own, lasts)
		think, _ := own.Cluster.Client.ThinkTime.Bounds()
		pause, requests = max(pause, think), max(requests, own.Cluster.Client.Requests)
	}
	if isOpen { // there, nobody waits for answers
		return append(set, fmt.Sprintf("workload.requests_per_client=%d", requests))
	}
	return append(set, fmt.Sprintf("workload.requests_per_client=%d", int64(lasts)/pause+1),
		fmt.Sprintf("workload.think_time=%v", vtime.Duration(pause)))
}

// lastRequest returns when the clients of a scenario were done.
func lastRequest(s *scenario.Scenario) (at vtime.Time) {
	var world timelimit.Lab
	world.Unread = lab.Unread{Hash: true, Marks: true}
	world.Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Returned {
			at = r.At
		}
	})
	return at
}
