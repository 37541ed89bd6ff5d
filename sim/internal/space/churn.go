package space

import (
	"strconv"
	"strings"

	"raftkv/sim/internal/vtime"
)

// challengers is the number of clients that the route "challenge" sets aside.
const challengers = 3

// challenges reports whether the sample has the route "challenge". The user may have set too few
// clients for it, or a workload that the challengers would not follow.
func (s *sampler) challenges() bool {
	return s.focus == churn && s.Clients > challengers && !s.Fixed.NarrowMix &&
		!s.fixesAny(paceKeys...)
}

// companions groups the kinds of faults that may accompany the moves of the pattern churn. A group
// is enabled in the given percentage of samples.
var companions = []family{
	{60, []string{"crash", "crash", "aimed_crash", "power_loss"}},
	{35, []string{"transfer_leader", "transfer_leader"}},
	{40, []string{"add_node", "remove_node", "replace_node", "promote", "demote"}},
	{25, []string{"pause", "stall_disk", "stall_store", "slow_disk"}},
	{20, []string{"lose_write", "lose_write", "rot", "io_error"}},
	{15, []string{"slow_link", "duplicate"}},
}

// churnNemesis samples a nemesis that begins at the given time, and that reacts to each new leader.
func (s *sampler) churnNemesis(start vtime.Duration, companions []family) {
	weights := s.weights(s.someKinds(companions))
	weights = append(weights, s.maintenanceWeights(5)...)
	weights = append(weights, line("churn", strconv.Itoa(max(1, 4*len(weights)))))
	if s.pausesLeaders {
		weights = []string{"churn = 1", "pause = 1"}
	}
	s.set("nemesis.every", span(s.time(20), s.time(100, 150)))
	s.set("nemesis.lasts", span(s.time(200), s.time(500)))
	s.set("nemesis.kinds", "{"+strings.Join(weights, ", ")+"}")
	s.set("nemesis.max_down", quote("any"))
	if start > 0 {
		s.set("nemesis.start", duration(start))
	}
}
