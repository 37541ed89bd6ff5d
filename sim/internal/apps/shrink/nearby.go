package shrink

import (
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Nearby helps a case that no longer fails because the code has changed. It looks among similar
// scenarios for a run that the judge of that name convicts. If it returns false, the bug is gone,
// or the case has lost it.
func Nearby(s *scenario.Scenario, judge string) (near *scenario.Scenario, seed uint64, found bool) {
	var used lab.Lab
	convicted := func(l *lab.Lab, s *scenario.Scenario, seed uint64) bool {
		v := l.Convict(s, seed, nearEvents).Violation
		return v != nil && v.Check.String() == judge
	}
	fails := func(s *scenario.Scenario, seed uint64) bool {
		return convicted(&used, s, seed) && convicted(new(lab.Lab), s, seed)
	}
	for _, near = range likes(s) {
		if fails(near, 0) {
			return near, 0, true
		}
	}
	near = alive(s)
	for seed = range uint64(nearSeeds) {
		if fails(near, seed) {
			return near, seed, true
		}
	}
	return nil, 0, false
}

// How far Nearby looks.
const (
	nearSeeds  = 2_000
	nearEvents = 20_000
)

// likes returns scenarios that differ slightly from a frozen one: in the latency, or in which
// message is an exception.
func likes(s *scenario.Scenario) (all []*scenario.Scenario) {
	for _, percent := range []int64{90, 110, 75, 125, 50, 150, 200} {
		like := s.Copy()
		latency, _ := s.Cluster.Network.Latency.Bounds()
		like.Cluster.Network.Latency = random.Constantly(latency * percent / 100)
		all = append(all, like)
	}
	for i, e := range s.Cluster.Network.Exceptions {
		for nth := max(1, e.Nth-min(e.Nth, nearMessages)); nth <= e.Nth+nearMessages; nth++ {
			like := s.Copy()
			like.Cluster.Network.Exceptions[i].Nth = nth
			all = append(all, like)
		}
	}
	return all
}

// nearMessages is how many messages before and after one are tried in its place.
const nearMessages = 10

// alive returns the scenario with latencies and election timeouts left to chance.
func alive(s *scenario.Scenario) *scenario.Scenario {
	live := s.Copy()
	low, high := s.Cluster.Network.Latency.Bounds()
	live.Cluster.Network.Link = network.Link{Latency: random.UniformBetween(low/2, 2*high)}
	live.Cluster.Waits = nil
	return live
}

// Missing names a part of a case that has no effect in its run with that seed: a fault that does
// not begin, or a message that is not sent. It returns "" if there is none.
func Missing(s *scenario.Scenario, seed uint64) string {
	w := newWriter(0, 0, onlyLost)
	new(lab.Lab).Run(s, seed, w.observe)
	for i := range s.Cluster.Faults {
		if _, began := w.struck[uint64(i+1)]; !began {
			f := &s.Cluster.Faults[i]
			return vocabulary.FaultText(f.String()) + ", " + f.Begins()
		}
	}
	for i := range s.Cluster.Network.Exceptions {
		if e := &s.Cluster.Network.Exceptions[i]; w.sent(e) < e.Nth {
			return e.String()
		}
	}
	return ""
}
