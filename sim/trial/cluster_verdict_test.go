package trial_test

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/lab"
	"raftkv/sim/trial"
)

// putOnce makes one call under load.toml. If the file mistake exists, its own assertion then fails.
func putOnce(t *testing.T, client string, settings ...string) {
	trial.From("load.toml", settings...).CheckCluster(t, func(t *rapid.T, c *trial.Cluster) {
		c.Put(client, "mine", "1")
		if _, err := os.Stat("mistake"); err == nil {
			t.Fatal("the test's own assertion")
		}
	})
}

func init() {
	maps.Copy(userClusters, map[string]func(*testing.T){
		"one put":              func(t *testing.T) { putOnce(t, "c4") },
		"one put beside pools": func(t *testing.T) { putOnce(t, "c14") },
		"one put with seed 42": func(t *testing.T) { putOnce(t, "c4", "seed=42") },
	})
}

func TestFrom_SavedCasePassesOnceTheTestIsFixed(t *testing.T) {
	dir := dirWith(t, "load.toml", `num_nodes = 3
workload = {arrivals = {rate = 200}, retry = "50ms"}
fault = [{at = "1s", do = "isolate", node = "leader", for = "2s"}]
expect.min_leaders = 2`)
	write(t, filepath.Join(dir, "mistake"), "")
	output, files := runUser(t, dir, "one put", false)
	if _, r := savedRun(t, output, files); r.Status != lab.Pass {
		t.Errorf("the saved case is %v %q, although only the test has failed", r.Status, r.Unmet)
	}
	if err := os.Remove(filepath.Join(dir, "mistake")); err != nil {
		t.Fatal(err)
	}
	runUser(t, dir, "one put", true)
}

func TestFrom_ExpectationsWaitForTheStop(t *testing.T) {
	runUser(t, dirWith(t, "load.toml", `num_nodes = 3
raft = {snapshot_every = 100, trailing_entries = 0}
workload = {stop = "5s", think_time = "10ms"}
expect.at_least = {snapshot_taken = 1}`), "one put", true)
}

func TestFrom_ExpectationsWaitForALatePool(t *testing.T) {
	output, files := runUser(t, dirWith(t, "load.toml", `num_nodes = 3
fault = [{at = "0s", do = "slow_cpu", node = "n1", by = "300us"}]
expect.max_cost = {p99 = "100ms"}
[workload]
arrivals = {rate = 100}
stop = "5s"
pool = [{name = "spike", num_clients = 10, start = "2s", stop = "3s", arrivals = {rate = 3000}}]`),
		"one put beside pools", false, "-rapid.shrinktime=1ns")
	if _, r := savedRun(t, output, files); r.Status != lab.Unmet {
		t.Errorf("got %v, want the spike to miss the limit", r.Status)
	}
}

func TestFrom_CasesIgnoreTheSeedOfTheFile(t *testing.T) {
	// A put runs twice with about a quarter of the seeds, but not with 42.
	const file = `seed = 42
num_nodes = 3
fault = [{at = "1s", do = "crash", node = "leader", for = "500ms"}]
workload = {retry = "100ms", sessions = false, script = [{at = "995ms", client = "c1", put = "x", value = "1"}]}`
	runUser(t, dirWith(t, "load.toml", file), "one put with seed 42", true, "-rapid.checks=50")
	output, files := runUser(t, dirWith(t, "load.toml", file), "one put", false, "-rapid.checks=50")
	if _, r := savedRun(t, output, files); r.Status != lab.Violated {
		t.Errorf("got %v, want a violation", r.Status)
	}
}

// Two seeds, which -short leaves of twenty, do not reach the rare triggers of these scenarios.
func TestRun_NeedsNoBuiltInFault(t *testing.T) {
	trial.Run(t, trial.Seeds(1, 2), "rewrite-storm", "membership-storm")
}
