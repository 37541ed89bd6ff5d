package replay

import (
	"bytes"
	"runtime"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/system/watchdog"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/scenario"
)

// lyingDisks is a scenario that loses an acknowledged write with a few seeds: its disks
// occasionally acknowledge a sync without performing it, and all servers crash.
const lyingDisks = `simulation_version = 3
recorded_failure = "durability"
num_nodes = 3
storage.lie_sync = 0.0003
workload = {requests_per_client = 20, think_time = "50ms"}
[[fault]]
at = "500ms"
do = "crash"
nodes = ["n1", "n2", "n3"]
for = "200ms"
`

// passing returns the scenario in file and the first of its runs that passes.
func passing(t *testing.T, file string) (scenario.Resolved, *lab.Result) {
	t.Helper()
	s, err := scenario.Read(scenario.Input{Name: "saved.toml", Data: []byte(file)})
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(100) {
		if r := new(lab.Lab).Run(s.Scenario, seed, nil); r.Status == lab.Pass {
			return s, &r
		}
	}
	t.Fatal("no seed passes")
	return s, nil
}

func TestSearchFindsTheSameRunOnAnyNumberOfCPUs(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	s, r := passing(t, lyingDisks)
	want := Search(s.Scenario, s.Saved, r, Full)
	if want.Failing == nil {
		t.Fatalf("not reproduced in %d runs", want.Runs)
	}
	again := new(lab.Lab).Run(want.Failing, *want.Failing.Seed, nil)
	if c := want.Compare(s.Saved, &again); again.Status != lab.Violated || !c.Similar || c.SimilarRuns != want.Runs {
		t.Errorf("the similar run has status %s and comparison %+v", again.Status, c)
	}
	runtime.GOMAXPROCS(5)
	if got := Search(s.Scenario, s.Saved, r, Full); got.Runs != want.Runs ||
		!bytes.Equal(got.Failing.TOML(), want.Failing.TOML()) {
		t.Errorf("found run %d with five CPUs and run %d with one", got.Runs, want.Runs)
	}
}

func TestSearchEndsWithItsBudget(t *testing.T) {
	s, r := passing(t, lyingDisks)
	s.Cluster.Server.Disk.LieSync = 0
	if got := Search(s.Scenario, s.Saved, r, Budget{Runs: 30, Events: 1e9}); got.Runs != 30 || got.Failing != nil {
		t.Errorf("with a limit of 30 runs: %+v", got)
	}
	if got := Search(s.Scenario, s.Saved, r, Budget{Runs: 30, Events: 1}); got.Runs != 1 || got.Failing != nil {
		t.Errorf("with a limit of one event: %+v", got)
	}
}

func TestSearch_MinRunsOutlastsTheEvents(t *testing.T) {
	s, r := passing(t, lyingDisks)
	needed := Search(s.Scenario, s.Saved, r, Full).Runs
	stopped := make(chan struct{})
	close(stopped)
	for _, c := range []struct {
		budget Budget
		runs   int
	}{
		{Budget{Runs: Full.Runs, Events: 1, MinRuns: needed - 1}, needed - 1},
		{Budget{Runs: Full.Runs, Events: 1, MinRuns: needed + 10}, needed},
		{Budget{Runs: Full.Runs, Events: Full.Events, MinRuns: 1}, needed},
		{Budget{Runs: Full.Runs, Events: 1, MinRuns: needed, Stop: stopped}, 0},
	} {
		got := Search(s.Scenario, s.Saved, r, c.budget)
		if got.Runs != c.runs || (got.Failing != nil) != (c.runs == needed) {
			t.Errorf("%+v: got %+v, want %d runs; run %d fails", c.budget, got, c.runs, needed)
		}
	}
}

// TestSearchVariesTheTimingOfAShrunkCase checks that Search randomizes the timing of a shrunk
// scenario. Shrinking makes the timing constant, so new seeds alone would repeat the same run.
func TestSearchVariesTheTimingOfAShrunkCase(t *testing.T) {
	s, r := passing(t, `simulation_version = 3
recorded_failure = "durability"
num_nodes = 2
num_clients = 0
duration = "207ms"
settle = "off"
raft = {first_leader = "none", pre_vote = false, waits = {n1 = ["210ms"], n2 = ["290ms"]}}
network.latency = "5ms"
storage.lie_sync = 1
fault = [{do = "crash", at = "200ms", nodes = ["n1", "n2"], for = "1ms"}]
`)
	found := Search(s.Scenario, s.Saved, r, Full).Failing
	if found == nil || len(found.Cluster.Waits) > 0 {
		t.Fatalf("found %+v, want a run with random election timeouts", found)
	}
}

func TestNeedsSearch(t *testing.T) {
	s, pass := passing(t, lyingDisks)
	violated := lab.Result{Status: lab.Violated, Violation: &check.Violation{Check: check.Durability}}
	for _, c := range []struct {
		name   string
		saved  scenario.Saved
		result lab.Result
		want   bool
	}{
		{"hand-written", scenario.Saved{}, *pass, false},
		{"saved pass", scenario.Saved{Version: 2, Hash: "1"}, *pass, false},
		{"saved failure", scenario.Saved{Failure: "durability"}, *pass, true},
		{"unknown outcome", scenario.Saved{Unrecorded: true}, *pass, true},
		{"overridden", scenario.Saved{Failure: "durability", Overridden: true}, *pass, false},
		{"same trace", scenario.Saved{Failure: "durability", Hash: pass.Hash.String()}, *pass, false},
		{"still fails", scenario.Saved{Failure: "durability"}, violated, false},
		{"now only unmet", scenario.Saved{Failure: "durability"}, lab.Result{Status: lab.Unmet}, true},
		{"still unmet", scenario.Saved{Failure: scenario.FailureUnmet}, lab.Result{Status: lab.Unmet}, false},
		{"inconclusive", scenario.Saved{Failure: "durability"}, lab.Result{Status: lab.Undecided}, false},
	} {
		if got := NeedsSearch(s.Scenario, c.saved, &c.result); got != c.want {
			t.Errorf("%s: NeedsSearch = %v, want %v", c.name, got, c.want)
		}
	}
}

// TestVariationAloneIsNoFailure checks which results of a variant count as reproducing a saved
// failure. A variant may have slower links or shifted faults, which can make even a correct
// implementation miss a deadline or an expectation. Such a miss must not count.
func TestVariationAloneIsNoFailure(t *testing.T) {
	violating := func(c check.Check) lab.Result {
		return lab.Result{Status: lab.Violated, Violation: &check.Violation{Check: c}}
	}
	for _, c := range []struct {
		failure        string
		result         lab.Result
		onlySeed, want bool
	}{
		{"durability", violating(check.Acknowledged), false, true},
		{"durability", violating(check.Liveness), false, false},
		{"durability", violating(check.Liveness), true, true},
		{"liveness", violating(check.Liveness), false, true},
		{"durability", violating(check.Finished), true, false},
		{"durability", lab.Result{Status: lab.Unmet}, true, false},
		{scenario.FailureUnmet, lab.Result{Status: lab.Unmet}, true, false},
	} {
		if got := (&variant{onlySeed: c.onlySeed}).reproduces(c.failure, &c.result); got != c.want {
			t.Errorf("saved %s, now %s, onlySeed %v: got %v", c.failure, c.result.Failure(), c.onlySeed, got)
		}
	}
}

func TestMissedExpectationsAreOnlyCounted(t *testing.T) {
	s, r := passing(t, "recorded_failure = \"unmet\"\nnum_nodes = 3\nexpect.max_unavailable = \"40ms\"\n")
	if got := Search(s.Scenario, s.Saved, r, Budget{Runs: 50, Events: 1e9}); got.Failing != nil || got.Unmet == 0 {
		t.Errorf("got %+v, want some unmet runs and no failing one", got)
	}
}

// hanging is an implementation whose first step never returns.
type hanging struct{ guest.Guest }

func (hanging) Step(*raft.Input, *raft.Output) { select {} }
func (hanging) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(3)}}
}

func init() {
	watchdog.Limit = 200 * time.Millisecond
	guest.Register(guest.Protocol{Name: "hanging", Start: func(*guest.Start, *raft.Output) guest.Guest {
		return hanging{}
	}})
}

func TestAHangIsAFailure(t *testing.T) {
	s, r := passing(t, lyingDisks)
	s.Cluster.Server.Protocol = "hanging"
	if got := Search(s.Scenario, s.Saved, r, Full); got.Failing == nil || got.Hung == nil || got.Runs != 1 {
		t.Errorf("got %+v, want the first run to hang", got)
	}
}
