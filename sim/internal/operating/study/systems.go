package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/batch/caveat"
)

// A system describes the election timeouts that a production Raft system accepts.
type system struct {
	name                   string
	heartbeats             time.Duration // minimum timeout as a multiple of the heartbeat interval
	minTimeout, maxTimeout time.Duration
}

var systems = []system{
	// See Validate in etcd's server/embed/config.go.
	{"etcd", 5, time.Millisecond, 50 * time.Second},
	// Both multiply a timeout of 1s by raft_multiplier, which ranges from 1 to 10. See
	// agent/config/builder.go in Consul and command/agent/agent.go in Nomad.
	{"Consul and Nomad", 0, time.Second, 10 * time.Second},
}

// accepts reports whether the system accepts the election timeout of row. It also returns the
// minimum timeout that the system allows with the heartbeat interval of row.
func (s *system) accepts(row *Row) (least time.Duration, ok bool) {
	timers := &row.Scenario.Cluster.Server
	shortest, longest := timers.ElectionTimeout.Bounds()
	beat := int64(timers.Heartbeat)
	if s.heartbeats > 0 && longest == 2*shortest+beat {
		// For etcd, sim import writes a range that starts one heartbeat before the configured
		// timeout.
		shortest += beat
	}
	least = max(s.minTimeout, s.heartbeats*time.Duration(beat))
	return least, time.Duration(shortest) >= least && time.Duration(shortest) <= s.maxTimeout
}

// bestFor returns the best eligible cell that a system accepts, or -1 if there is none.
func (r *Report) bestFor(s *system) int {
	best := -1
	for i := range r.Rows {
		if !r.Rows[i].eligible() {
			continue
		}
		if _, ok := s.accepts(&r.Rows[i]); ok && (best < 0 || r.By.worse(r.mean(best), r.mean(i))) {
			best = i
		}
	}
	return best
}

// timeoutWarning lists the production systems that would reject the recommended election timeout,
// with the best setting that each accepts. If the scenario was imported from a system, only that
// system is considered. The result is "" if no system rejects the timeout or the study does not
// vary the timers.
func (r *Report) timeoutWarning() string {
	advises := func(a Axis) bool {
		return strings.HasPrefix(a.Key, "raft.election_timeout") || a.Key == "raft.heartbeat"
	}
	if !slices.ContainsFunc(r.Axes, advises) {
		return ""
	}
	choice := &r.Rows[r.choice]
	if shortest, _ := choice.Scenario.Cluster.Server.ElectionTimeout.Bounds(); shortest == 0 {
		return "" // Plan.Parse could not parse the scenario
	}

	var ranges []string
	for i := range systems {
		s := &systems[i]
		least, ok := s.accepts(choice)
		applies := r.System == "" || slices.Contains(strings.Split(s.name, " and "), r.System)
		if ok || !applies {
			continue
		}
		ranges = append(ranges,
			fmt.Sprintf("%v to %v for %s", least, s.maxTimeout, cmp.Or(r.System, s.name)))
		if best := r.bestFor(s); best >= 0 {
			ranges[len(ranges)-1] += fmt.Sprintf(" (best setting in that range: %s)", r.label(best))
		}
	}

	if len(ranges) == 0 {
		return ""
	}
	if r.System != "" {
		return r.System + " does not accept this election timeout. Valid range: " + ranges[0] + "."
	}
	return "Some systems do not accept this election timeout. Valid ranges: " +
		strings.Join(ranges, "; ") + "."
}

// assumptions returns the values that the recommendation depends on but that the imported
// configuration did not specify. For a scenario that was not imported, the author chose all values,
// so the result is nil unless plans are compared. It then lists how servers stop and join.
func (r *Report) assumptions() []caveat.Assumption {
	if r.System == "" && r.Plans() != nil {
		return r.sharedProcedures()
	}
	if r.System == "" || r.choice < 0 {
		return nil
	}
	s := r.Rows[r.choice].Scenario
	all := []caveat.Assumption{caveat.Clients(s), caveat.Network(s)}
	if !caveat.HasPauses(s) {
		all = append(all, caveat.Assumption{Key: "nemesis", Text: "Servers never pause, which " +
			"favors short timeouts. On a busy host or disk, a pause can depose a healthy leader"})
	}
	return all
}

// sharedProcedures returns how the servers stop and join. It omits the keys in which the rows
// differ, because those are compared and not assumed.
func (r *Report) sharedProcedures() (shared []caveat.Assumption) {
	var all []caveat.Assumption
	for _, row := range r.Rows {
		if row.Scenario != nil {
			all = append(all, caveat.Procedures(row.Scenario)...)
		}
	}
	for _, a := range all {
		differs := func(b caveat.Assumption) bool { return b.Key == a.Key && b != a }
		if !slices.Contains(shared, a) && !slices.ContainsFunc(all, differs) {
			shared = append(shared, a)
		}
	}
	return shared
}
