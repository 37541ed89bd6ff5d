package shrink

import (
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
)

// singleFaultMax is the maximum number of faults from which singleFault chooses.
const singleFaultMax = 6

// singleFault tries to keep only one fault, without requests and [[message]] tables. Often those
// serve only to time that fault, which an event trigger can do instead.
func (h *shrinker) singleFault() (found bool) {
	c := &h.best.Scenario.Cluster
	if len(c.Faults) > singleFaultMax || (len(c.Faults) == 1 && c.Requests() == 0) {
		return false
	}
	for _, f := range c.Faults {
		for _, timed := range withTriggers(f) {
			s := h.best.Scenario.Copy()
			s.Cluster.Faults = []fault.Fault{timed}
			s.Cluster.Network.Exceptions = nil
			s.Cluster.Client.Script = nil
			s.Cluster.Client.Requests = 0
			s.Cluster.Client.Plan = client.Plan{}
			if h.try(s) {
				return true
			}
		}
	}
	return false
}

// withTriggers returns f, followed by copies that begin at the first or the second record of each
// kind in triggerKinds.
func withTriggers(f fault.Fault) []fault.Fault {
	all := []fault.Fault{f}
	f.At = 0
	f.After = ""
	f.Wait = 0
	for _, nth := range []uint32{1, 2} {
		for _, kind := range triggerKinds {
			f.When = coverage.Condition{What: coverage.OfKind(kind), Nth: nth}
			all = append(all, f)
		}
	}
	return all
}
