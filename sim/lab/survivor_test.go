package lab

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// survivors is a cluster that one of its servers leads on alone, whatever happened before, and then another.
const survivors = `
num_nodes = 5
num_clients = 6
duration = "20s"
network = {loss = 0.02, duplicate = 0.05, latency = {dist = "uniform", min = "1ms", max = "%dms"}}
raft = {reads = %q, snapshot_every = %d, trailing_entries = 5}
[workload]
requests_per_client = 60
mix = {write = 1, put = 1, get = 1, delete = 1}
think_time = "10ms"
timeout = "500ms"
%s
[[fault]]
at = "100ms..900ms"
do = "isolate"
node = "random"
for = "300ms"
[[fault]]
at = "600ms..1200ms"
do = %q
nodes = ["n1", "n2", "n3"]
[[fault]]
at = "700ms..2000ms"
do = "force_new_cluster"
node = %q
as = "alone"
[[fault]]
after = "alone"
do = "add_node"
count = 2
[[fault]]
at = "1300ms..5s"
do = "force_new_cluster"
node = "random"
`

// Whoever survives, only acknowledged writes are lost: no check fails, and none is left undecided.
func TestNothingElseIsExcusedOfASurvivor(t *testing.T) {
	l := Lab{Thorough: true}
	for seed := range deeptest.Of[uint64](30, 600) {
		s := parse(t, "survivors", fmt.Sprintf(survivors,
			[]int{5, 30, 120}[seed%3], []string{"log", "read_index", "lease", "stale"}[seed/3%4],
			[]int{20, 1000}[seed/2%2],
			[]string{"", `retry = "20ms"`, "retry = \"20ms\"\ngive_up = \"300ms\""}[seed/9%3],
			[]string{"crash", "power_loss"}[seed/5%2], []string{"n4", "random", "n2"}[seed/7%3]))
		r := l.Run(s, seed, nil)
		if r.Status != Pass {
			t.Errorf("seed %d: %v %+v %v %v", seed, r.Status, r.Violation, r.Unmet, r.Survivors)
		}
		for _, c := range r.Checks {
			if c.Status != check.OK && c.Status != check.Off {
				t.Errorf("seed %d: %v is %v", seed, c.Check, c.Status)
			}
		}
	}
}

// Of puts, those are lost that were acknowledged and are not in the survivor's store.
func TestWhatASurvivorHasLost(t *testing.T) {
	text, _ := scenarios.Read("lost-majority")
	s := parse(t, "puts", strings.Replace(string(text), "[workload]",
		"[workload]\nkeys = {count = 100000}\nmix = {put = 1}", 1))
	some := 0
	for seed := range uint64(30) {
		var l Lab
		var told []record.Record
		asked := map[[2]uint32]record.Record{}
		r := l.Run(s, seed, func(r *record.Record) {
			id := [2]uint32{r.Client, r.Operation}
			if r.Kind == record.Invoked {
				asked[id] = *r
			} else if r.Kind == record.Returned && r.Outcome == record.OK {
				told = append(told, asked[id])
			}
		})
		lost, all := 0, l.world.Server(4).Store()
		for _, put := range told {
			if value, _ := all.Lookup(put.Key); value != put.Value {
				lost++
			}
		}
		want := fmt.Sprintf("lost %d acknowledged", lost)
		if lost == 0 {
			want = "lost no acknowledged write"
		}
		for _, w := range r.LostWrites {
			if value, _ := all.Lookup(w.Key); value == w.Value || w.Survivor != "n4" || w.Action != "put" {
				t.Errorf("seed %d: %+v is said to be lost", seed, w)
			}
		}
		if some += lost; r.Status != Pass || len(r.LostWrites) != lost || !strings.Contains(r.Survivors[0], want) {
			t.Errorf("seed %d: %v, %q, want %s", seed, r.Status, r.Survivors, want)
		}
	}
	if some == 0 {
		t.Error("none has lost anything")
	}
}

// Servers that come back with the old configuration are a second cluster, and the run says so.
func TestTwoClusters(t *testing.T) {
	text, _ := scenarios.Read("lost-majority")
	s := strings.Replace(string(text), "[expect]", `[[fault]]
at = "5s"
do = "restart"
nodes = ["n1", "n2", "n3", "n5"]

[expect]`, 1)
	r := new(Lab).Run(parse(t, "two", s), 1, nil)
	says := regexp.MustCompile(`n\d came back with the old configuration, and leads a second cluster$`)
	if r.Status != Violated || !says.MatchString(r.Survivors[0]) {
		t.Errorf("%v, %q", r.Status, r.Survivors)
	}
}

// A run passes, and its verdict names the better survivor, in whatever way operators and servers got there.
func TestOneServerGoesOn(t *testing.T) {
	const (
		world = `num_nodes = 5
raft = {first_leader = "n1", pre_vote = false, snapshot_every = 5, trailing_entries = 0}
workload = {requests_per_client = 100, think_time = "20ms", retry = "50ms"}
fault = [
	{at = "500ms", do = "isolate", node = "n4", for = "600ms"},
	{at = "1s", do = "crash", nodes = ["n1", "n2"]},`
		goesOn = `{at = "2s", do = "force_new_cluster", node = "n4"}]`
	)
	better := regexp.MustCompile(`more; n5 (\(down since 1.500000s\) )?would have lost none;`)
	for what, faults := range map[string]string{
		"another comes back alone": `{at = "1s", do = "crash", node = "n3", for = "2s"},`,
		"all are stopped before": `{at = "1s", do = "crash", node = "n3"},
			{at = "1500ms", do = "crash", nodes = ["n4", "n5"]},`,
		"it stood for a term that its disk did not get": `{at = "1s", do = "crash", node = "n3"},
			{at = "1s", do = "stall_disk", nodes = ["n4", "n5"]},`,
	} {
		for seed := range uint64(20) {
			r := new(Lab).Run(parse(t, "one", world+faults+goesOn), seed, nil)
			if r.Status != Pass || !better.MatchString(r.Survivors[0]) {
				t.Errorf("%s, seed %d: %v %+v %q", what, seed, r.Status, r.Violation, r.Survivors)
			}
		}
	}
}

// What is said of another server is what a run loses that goes on from it, whether that is more or less.
func TestWhatOthersWouldHaveLost(t *testing.T) {
	const world = `num_nodes = 5
workload = {requests_per_client = 60, think_time = "20ms", mix = {write = 1}}
fault = [
	{at = "500ms", do = "isolate", node = "n4", for = "1s"},
	{at = "800ms", do = "crash", node = "n3"},
	{at = "1s", do = "partition", groups = [["n1", "n2"], ["n3", "n4", "n5"]]},
	{at = "1100ms", do = "crash", node = "n2"},
	{at = "2s", do = "force_new_cluster", node = %q}]`
	from := func(id string) Result { return new(Lab).Run(parse(t, id, fmt.Sprintf(world, id)), 1, nil) }
	n3, n4, n5 := from("n3"), from("n4"), from("n5")
	want := fmt.Sprintf("no acknowledged write; n4 would have lost %d; n1 (cut off from n5) would have lost none; "+
		"n2 (down since 1.100000s) would have lost none; n3 (down since 0.800000s) would have lost %d",
		len(n4.LostWrites), len(n3.LostWrites))
	if !strings.HasSuffix(n5.Survivors[0], want) {
		t.Errorf("%q, want %q", n5.Survivors[0], want)
	}
	if want := fmt.Sprintf("would have lost %d", len(n3.LostWrites)); !strings.HasSuffix(n4.Survivors[0], want) {
		t.Errorf("%q, want %q", n4.Survivors[0], want)
	}
}
