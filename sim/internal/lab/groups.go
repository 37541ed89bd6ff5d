package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

// Groups holds statistics on the other Raft groups that share the servers' machines.
type Groups struct {
	Count      int `json:"count"`      // number of groups
	Leaderless int `json:"leaderless"` // number of groups with no leader at the end
	// the longest period in which any group had no leader, including startup
	Longest   vtime.Duration `json:"longest_ns"`
	Elections int            `json:"elections"` // number of elections started
	// share of each server's CPU used by heartbeats while all groups have a leader
	Percent int64 `json:"heartbeats_percent"`
}

// groupsOf returns the group statistics of the run, or nil if the scenario has no other groups.
func (l *Lab) groupsOf(s *scenario.Scenario) *Groups {
	if s.Cluster.Groups.Count == 0 {
		return nil
	}
	percent := s.Cluster.Groups.HeartbeatLoad(&s.Cluster.Server, s.Cluster.Servers)
	g := Groups{Count: s.Cluster.Groups.Count, Percent: percent}
	g.Leaderless, g.Longest, g.Elections = l.world.Groups()
	return &g
}

// summary formats the statistics as one verdict entry. It returns nil if g is nil.
func (g *Groups) summary() []string {
	if g == nil {
		return nil
	}
	summary := fmt.Sprintf("all %d other groups have a leader", g.Count)
	if g.Leaderless > 0 {
		summary = fmt.Sprintf("%d of %d other groups have no leader", g.Leaderless, g.Count)
	}
	summary += fmt.Sprintf("; longest time that a group had no leader: %s; %s",
		formatDuration(g.Longest), text.Count(g.Elections, "election"))
	if g.Percent > 0 {
		summary += fmt.Sprintf("; heartbeats use %d%% of each server's CPU", g.Percent)
	}
	return []string{summary}
}
