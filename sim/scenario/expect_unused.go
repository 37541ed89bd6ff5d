package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// warnOfUnusedExpectations warns of each expectation that every run of s meets, because it is not
// checked or there is nothing to measure.
func warnOfUnusedExpectations(r *toml.Reader, root *toml.Node, s *Scenario) {
	warn := func(n *toml.Node, why string) {
		if isChosen(r, root, n) {
			r.Warnf(n.At, "%s has no effect (%s)", n.Label(), why)
		}
	}
	c, e := &s.Cluster, &s.Expect
	isManual := c.ByHand.After != 0 || len(c.ByHand.Steps) > 0
	const manual = "with manual steps, only expect.result, check, and assertion apply"
	for _, key := range []struct {
		name      string
		isSet     bool
		isVacuous bool
		why       string
	}{
		{name: "min_answered_ratio", isSet: e.MinAnsweredRatio > SomeAnswered},
		{name: "min_leaders", isSet: e.MinLeaders != 0},
		{name: "max_leaders", isSet: e.MaxLeaders != 0},
		{name: "at_least", isSet: len(e.AtLeast) > 0},
		{name: "at_most", isSet: len(e.AtMost) > 0},
		{name: "min_margin", isSet: e.MinMargin != nil},
		{name: "max_cost", isSet: len(e.MaxCost) > 0},
		{"max_unavailable", e.MaxUnavailable != 0, c.Requests() == 0, "there are no requests"},
		{"max_stale", e.MaxStale != 0, !mayReadStale(c), `raft.reads is not "stale"`},
		{"max_change_time", e.MaxChangeTime != 0, !mayChangeMembership(c),
			"no fault changes the membership"},
	} {
		switch n := root.Child("expect").Child(key.name); {
		case !key.isSet:
		case isManual:
			warn(n, manual)
		case key.isVacuous && !s.generate:
			warn(n, key.why)
		}
	}
	if script := nodeAt(root, "workload.script"); script != nil && isManual {
		for _, request := range script.Children {
			warn(request.Child("expect"), manual)
			warn(request.Child("expect_value"), manual)
		}
	}
}

func mayReadStale(c *world.Config) bool {
	return c.Server.Reads == server.ReadStale || c.Ranges.Stale != world.Range{}
}

func mayChangeMembership(c *world.Config) bool {
	changes := func(f fault.Fault) bool { return f.Do.ChangesMembership() }
	return c.Nemesis != nil || slices.ContainsFunc(c.Faults, changes)
}
