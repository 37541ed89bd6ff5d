package study

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// system is a program with Raft in it that does not start with just any election timeout.
type system struct {
	name        string
	heartbeats  time.Duration // so many at least fit into it
	least, most time.Duration
}

var systems = []system{
	// server/embed/config.go, Validate
	{"etcd", 5, time.Millisecond, 50 * time.Second},
	// Both have raft_multiplier, from 1 to 10 times a second: agent/config/builder.go of Consul,
	// command/agent/agent.go of Nomad.
	{"Consul and Nomad", 0, time.Second, 10 * time.Second},
}

// takes returns the least election timeout with which a system starts, and whether it starts with
// the timeout of a cell.
func (s *system) takes(row *Row) (least time.Duration, ok bool) {
	timers := &row.Scenario.Cluster.Server
	shortest, longest := timers.ElectionTimeout.Bounds()
	beat := int64(timers.Heartbeat)
	if s.heartbeats > 0 && longest == 2*shortest+beat {
		shortest += beat // etcd draws from a heartbeat less, and so does what sim import writes
	}
	least = max(s.least, s.heartbeats*time.Duration(beat))
	return least, time.Duration(shortest) >= least && time.Duration(shortest) <= s.most
}

// bestFor returns the best cell with which a system starts, -1 if there is none.
func (r *Report) bestFor(s *system) int {
	best := -1
	for i := range r.Rows {
		if !r.Rows[i].fits() {
			continue
		}
		if _, ok := s.takes(&r.Rows[i]); ok && (best < 0 || r.By.worse(r.mean(best), r.mean(i))) {
			best = i
		}
	}
	return best
}

// refused names the systems that do not start with the timers that the study advises, and the
// timers to take for them.
func (r *Report) refused() string {
	advises := func(a Axis) bool {
		return strings.HasPrefix(a.Key, "raft.election_timeout") || a.Key == "raft.heartbeat"
	}
	if !slices.ContainsFunc(r.Axes, advises) {
		return ""
	}
	choice := &r.Rows[r.choice]
	if shortest, _ := choice.Scenario.Cluster.Server.ElectionTimeout.Bounds(); shortest == 0 {
		return "" // another program has written the scenario
	}
	var words []string
	for i := range systems {
		s := &systems[i]
		least, ok := s.takes(choice)
		if ok {
			continue
		}
		words = append(words, fmt.Sprintf("%v to %v for %s", least, s.most, s.name))
		if best := r.bestFor(s); best >= 0 {
			words[len(words)-1] += fmt.Sprintf(" (best setting in that range: %s)", r.label(best))
		}
	}
	if len(words) == 0 {
		return ""
	}
	return "Some systems do not accept this election timeout. Valid ranges: " +
		strings.Join(words, "; ") + "."
}
