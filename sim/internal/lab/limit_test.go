package lab

import "testing"

func TestMiss_KeepsItsIdentityNearItsFigure(t *testing.T) {
	const same, worse, milder = "key", "much worse", "much milder"
	for _, test := range []struct {
		original, other extent
		want            string
	}{
		{measured(100), measured(50), same},
		{measured(100), measured(49), milder},
		{measured(100), measured(125), same},
		{measured(100), measured(126), worse},
		{counted(100), counted(1), same},
		{counted(100), counted(126), worse},
		{measured(100), extent{level: 1, figure: 100}, worse},
		{extent{level: 1, figure: 100}, measured(100), milder},
	} {
		m := Miss{key: same, extent: test.original}
		if got := m.identify(test.other); got != test.want {
			t.Errorf("%+v after %+v is %q, want %q", test.other, test.original, got, test.want)
		}
	}
}

// TestMiss_EveryLimitHasOne checks that a sweep, which sees only the keys, suggests shrinking
// exactly the runs that can be shrunk.
func TestMiss_EveryLimitHasOne(t *testing.T) {
	s := parse(t, "f", `num_nodes = 3
raft.reads = "stale"
workload = {stop = "3s", think_time = "20ms", route = "discover", keys = ["a"]}
fault = [{at = "1s", do = "crash", node = "leader", for = "1s"}, {at = "2s", do = "add_node"}]
[expect]
max_unavailable = "1us"
max_stale = "1us"
max_change_time = "1us"
max_leaders = 1
min_margin = 1
at_most.crashed = 0
max_cost = {p99 = "1us", messages = 1}
at_least.paused = 9
`)
	r := new(Lab).Run(s, 1, nil)
	for _, e := range r.UnmetExpectations {
		if m := (&Miss{key: e.Key}).In(&r); (m != nil) != IsLimit(e.Key) {
			t.Errorf("%s has the miss %v, but IsLimit returns %v", e.Key, m, IsLimit(e.Key))
		}
	}
	if len(r.misses) != 8 || len(r.Unmet) != 9 || FailureEvent(&r) != WholeRun {
		t.Errorf("got %d misses among %q, want 8 among 9", len(r.misses), r.Unmet)
	}
}

func TestMiss_UnfinishedRequestsAreWorseThanSlowOnes(t *testing.T) {
	const head = `num_nodes = 3
duration = "4s"
settle = "off"
checks.finished = false
workload = {stop = "3s", arrivals = {rate = 20}, retry = "50ms"}
expect.max_cost.p99 = "100ms"
`
	const crash = `at = "1s", do = "crash", nodes = ["n2", "n3"]`
	r := new(Lab).Run(parse(t, "f", head+faults(crash+`, for = "500ms"`)), 1, nil)
	slow := FirstMiss(&r)
	r = new(Lab).Run(parse(t, "f", head+faults(crash)), 1, nil)
	never := FirstMiss(&r)
	if slow == nil || never == nil || slow.identify(never.extent) != "much worse" ||
		never.identify(slow.extent) != "much milder" {
		t.Errorf("got %+v and %+v, want the second to be much worse", slow, never)
	}
}
