package lab

import "raftkv/sim/scenario"

// This file has the remarks on settings that did not have their apparent effect.

// noGroupsHint returns a hint if the scenario has a table [groups] without a count, or else nil.
func (*Lab) noGroupsHint(s *scenario.Scenario, _ *Result) *Hint {
	if !s.Has("groups") || s.Cluster.Groups.Count != 0 {
		return nil
	}
	return &Hint{
		Says: "[groups] has no effect because its count is 0. To simulate other Raft groups, add",
		Add:  "[groups]\ncount = 1000",
	}
}

// noStaleReadsHint returns a hint if max_stale had no read to limit, or else nil. That key keeps
// [Unread] from skipping the numbers.
func (*Lab) noStaleReadsHint(s *scenario.Scenario, r *Result) *Hint {
	if s.Expect.MaxStale == 0 || r.Numbers.Stale.Reads > 0 {
		return nil
	}
	return &Hint{
		Says: "max_stale has no effect because no server served a stale read. To let every " +
			"server serve reads from its local state, add",
		Add: "[raft]\nreads = \"stale\"",
	}
}

// unsafeLeaseHint returns a hint if clocks may drift more than leases assume, or else nil.
func (*Lab) unsafeLeaseHint(s *scenario.Scenario, _ *Result) *Hint {
	warning, rho := s.ShortLeases()
	if warning == "" {
		return nil
	}
	return &Hint{
		Says: warning + ". This run had no stale read. To make leases safe for this much drift, add",
		Add:  "[clock]\nrho = " + rho,
	}
}
