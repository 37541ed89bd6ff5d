package lab

import (
	"testing"

	"raftkv/sim/internal/vtime"
)

// TestLateHeartbeatsShow: with more heartbeats than the processors can take, tablets stand for election many times, and
// soon nobody is answered. With half as many, or with short queues, each has one election, or a few more if votes are
// split.
func TestLateHeartbeatsShow(t *testing.T) {
	var l Lab
	for seed := uint64(1); seed <= 3; seed++ {
		r := l.Run(builtIn(t, "late-heartbeats"), seed, nil)
		if r.Status != Pass || r.Groups.Elections < 10*r.Groups.Count || r.Unavailable < 10*vtime.Second {
			t.Errorf("seed %d: %v %v, %+v, no answer for %v", seed, r.Status, r.Unmet, r.Groups, r.Unavailable)
		}
		for _, mend := range []string{`groups.heartbeat = "100ms"`, `network.give_up = "10ms"`} {
			fine := with(t, "late-heartbeats", mend)
			fine.Expect.AtLeast, fine.Cluster.Duration = nil, vtime.Minute
			r = l.Run(fine, seed, nil)
			if r.Status != Pass || r.Groups.Elections > 2*r.Groups.Count || r.Ops.Answered() < r.Ops.Total {
				t.Errorf("seed %d, %s: %v %v, %+v, %+v", seed, mend, r.Status, r.Unmet, r.Groups, r.Ops)
			}
		}
	}
}

// TestManyQueuesShow: the third of the queues that a machine led stay without a leader, unless they share a log.
func TestManyQueuesShow(t *testing.T) {
	var l Lab
	if g := l.Run(builtIn(t, "many-queues"), 1, nil).Groups; g.Leaderless < 12_000 || g.Leaderless > 14_000 {
		t.Errorf("%+v", g)
	}
	g := l.Run(with(t, "many-queues", "groups.one_log = true"), 1, nil).Groups
	if g.Leaderless > 0 || g.Longest > 2600*ms {
		t.Errorf("with one log: %+v", g)
	}
}

// The other groups have the voters of the one that clients ask.
func TestGroupsFollowTheMembers(t *testing.T) {
	const (
		world    = "groups = {count = 50, one_log = true}\nduration = \"5s\"\nworkload.think_time = \"400ms\"\n"
		learners = `num_nodes = 5
server = [{name = "n4", learner = true}, {name = "n5", learner = true}]
`
		crash = `{at = "2s", do = "crash", nodes = ["n2", "n3"]}`
	)
	for text, leaderless := range map[string]int{
		`num_nodes = 3
fault = [{at = "1s", do = "replace_node", nodes = ["n1", "n2", "n3"]}]`: 0,
		`num_nodes = 3
fault = [` + crash + `, {at = "3s", do = "force_new_cluster", node = "n1"}]`: 0,
		learners + `fault = [` + crash + `]`:                                                    50,
		learners + `fault = [{at = "2s", do = "crash", nodes = ["n3", "n4", "n5"]}]`:            0,
		learners + `fault = [{at = "1s", do = "promote", nodes = ["n4", "n5"]}, ` + crash + `]`: 0,
	} {
		r := new(Lab).Run(parse(t, "members", world+text), 1, nil)
		if r.Status != Pass || r.Groups.Leaderless != leaderless {
			t.Errorf("%s: %v, %+v, want %d without a leader", text, r.Status, r.Groups, leaderless)
		}
	}
}
