package rehearse

import (
	"slices"
	"testing"

	"raftkv/sim/scenario"
)

// find loads a built-in scenario with "key=value" overrides.
func find(t *testing.T, name string, set []string) scenario.Resolved {
	t.Helper()
	var all []scenario.Assignment
	for _, one := range set {
		a, err := scenario.ParseAssignment(one, "-set")
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, a)
	}
	s, err := scenario.Find(name, all...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestClusterOf checks that the overrides carry over every setting of a cluster, and nothing else.
func TestClusterOf(t *testing.T) {
	for _, name := range []string{"wan", "lan", "regions", "satellite", "mixed-options", "witness", "clock-drift"} {
		cluster := find(t, name, nil)
		got := find(t, "default", ClusterOf(cluster))
		isOther := func(s scenario.Setting) bool { return !isClusterKey(s.Path()) }
		have := slices.DeleteFunc(got.Settings(), isOther)
		want := slices.DeleteFunc(cluster.Settings(), isOther)
		if !slices.Equal(have, want) || len(got.Cluster.Faults) > 0 || got.Cluster.Nemesis != nil {
			t.Errorf("%s: got\n%s", name, got.Short())
		}
	}
}

func TestClusterOfKeepsBackoffAndRegionsOfPools(t *testing.T) {
	cluster := find(t, "../../../../testdata/figures/remote-pool.toml",
		[]string{"workload.retry=1s", "workload.retry_max=2s"})
	got := find(t, "default", ClusterOf(cluster)).Parts()
	for _, want := range []string{`regions.c3 = "eu"`, `regions.c4 = "eu"`, `workload.retry_max = "2s"`} {
		if !slices.Contains(got, want) {
			t.Errorf("%q lacks %s", got, want)
		}
	}
}

// TestResize checks that the step after an omitted one inherits its trigger.
func TestResize(t *testing.T) {
	plan := find(t, "default", []string{`fault=[
		{at = "1s", do = "crash", node = "n5", for = "1s", as = "a"},
		{after = "a", do = "crash", node = "n4", for = "1s", as = "b"},
		{after = "b", do = "crash", node = "n3", for = "1s"}]`})
	set, err := Resize(plan.Scenario, 3)
	if err != nil {
		t.Fatal(err)
	}
	want := find(t, "default", []string{`fault=[{at = "1s", do = "crash", node = "n3", for = "1s"}]`})
	if got := find(t, "default", set); got.Digest() != want.Digest() {
		t.Errorf("got %v", set)
	}
}

// TestDefaultSeeds checks that a larger plan gets fewer seeds, but never none.
func TestDefaultSeeds(t *testing.T) {
	for _, test := range []struct {
		set  []string
		want uint64
	}{
		{nil, maxSeeds},
		{[]string{"num_nodes=11", "num_clients=50"}, 1},
	} {
		r, err := New(find(t, "rolling-restart", test.set))
		if err != nil {
			t.Fatal(err)
		}
		if got := r.defaultSeeds().Count(); got != test.want {
			t.Errorf("%v: got %d seeds, want %d", test.set, got, test.want)
		}
	}
}
