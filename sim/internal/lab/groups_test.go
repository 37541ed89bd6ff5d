package lab

import (
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
)

// TestScenario_LateHeartbeats runs many Raft groups on the same machines. When their heartbeats
// overload the CPUs, the groups hold many elections and the cluster becomes unavailable. With half
// as many heartbeats, or with short queues, each group holds only one election (or a few after
// split votes).
func TestScenario_LateHeartbeats(t *testing.T) {
	var l Lab
	for seed := uint64(1); seed <= deeptest.Of[uint64](1, 3); seed++ {
		r := l.Run(builtIn(t, "late-heartbeats"), seed, nil)
		if r.Status != Pass || r.Groups.Elections < 10*r.Groups.Count || r.Unavailable < 10*vtime.Second {
			t.Errorf("seed %d: got %v %v with %+v, unavailable for %v; "+
				"want a pass with at least 10 elections per group and 10s",
				seed, r.Status, r.Unmet, r.Groups, r.Unavailable)
		}
		for _, fix := range []string{`groups.heartbeat = "100ms"`, `network.give_up = "10ms"`} {
			fine := builtInWith(t, "late-heartbeats", fix)
			fine.Expect.AtLeast = nil
			fine.Cluster.Duration = vtime.Minute
			r = l.Run(fine, seed, nil)
			if r.Status != Pass || r.Groups.Elections > 2*r.Groups.Count || r.Ops.Answered() < r.Ops.Total {
				t.Errorf("seed %d, %s: got %v %v with %+v and %+v, "+
					"want a pass with at most 2 elections per group and all requests completed",
					seed, fix, r.Status, r.Unmet, r.Groups, r.Ops)
			}
		}
	}
}

// TestScenario_ManyQueues restarts a machine that hosts the leaders of about a third of the Raft
// groups. Those groups must remain without a leader, unless all groups share a log.
func TestScenario_ManyQueues(t *testing.T) {
	t.Parallel()
	var l Lab
	if g := l.Run(builtIn(t, "many-queues"), 1, nil).Groups; g.Leaderless < 12_000 || g.Leaderless > 14_000 {
		t.Errorf("got %+v, want 12000 to 14000 groups without a leader", g)
	}
	g := l.Run(builtInWith(t, "many-queues", "groups.one_log = true"), 1, nil).Groups
	if g.Leaderless > 0 || g.Longest > 2600*ms {
		t.Errorf("with one log: got %+v, want a leader in every group within 2.6s", g)
	}
}

// TestGroups_FollowMembershipChanges checks that the other groups have the same voters as the group
// that serves the clients.
func TestGroups_FollowMembershipChanges(t *testing.T) {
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

// TestGroupsWithAMemberThatStartsLate loses the leaders of some groups while a new member has yet to start.
func TestGroupsWithAMemberThatStartsLate(t *testing.T) {
	s := parse(t, "late", `
num_nodes = 3
duration = "4s"
workload.requests_per_client = 1000
workload.think_time = "100ms"
groups.count = 30
raft.join_delay = "2s"
fault = [{at = "1s", do = "add_node"}, {at = "1.5s", do = "crash", node = "follower", for = "1s"}]
`)
	if r := new(Lab).Run(s, 1, nil); r.Violation != nil || r.Groups.Leaderless > 0 {
		t.Errorf("got the violation %v and %+v, want none and a leader in every group", r.Violation, r.Groups)
	}
}
