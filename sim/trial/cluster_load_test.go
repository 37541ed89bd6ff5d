package trial_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

// busyLoad is an open loop that causes frequent snapshots.
const busyLoad = `num_nodes = 3
raft = {snapshot_every = 20, trailing_entries = 5}
workload = {arrivals = {rate = 100}, retry = "20ms"}
`

func init() {
	maps.Copy(userClusters, map[string]func(*testing.T){
		"from a file": func(t *testing.T) { trial.From("load.toml").NewCluster(t).Advance(time.Second) },
		"run a file":  func(t *testing.T) { trial.Run(t, trial.Seeds(1, 1), "load.toml") },
		"from partition": func(t *testing.T) {
			trial.From("partition", "fault=[]").NewCluster(t).Advance(time.Second)
		},
		"violation under load": func(t *testing.T) {
			trial.From("load.toml", "protocol=amnesiac").CheckCluster(t, func(t *rapid.T, c *trial.Cluster) {
				t.Repeat(map[string]func(*rapid.T){
					"advance": func(*rapid.T) { c.Advance(100 * time.Millisecond) },
					"bounce":  func(*rapid.T) { bounce(c, "n1") },
				})
			})
		},
	})
}

func TestFrom_RefusalsHaveRemediesThatWork(t *testing.T) {
	const base = "num_nodes = 3\n"
	for named, part := range map[string]string{
		"generate":    `generate = true`,
		"[nemesis]":   `nemesis = {every = "200ms", stop = "1s", kinds = {crash = 1}}`,
		"[[step]]":    `step = [{do = "timeout", node = "n1"}]`,
		`"challenge"`: "num_clients = 4\nworkload.route = 'challenge'",
	} {
		t.Run(named, func(t *testing.T) {
			dir := dirWith(t, "load.toml", base+part)
			output, files := runUser(t, dir, "from a file", false)
			expect(t, output, named, "trial.Run")
			if len(files) > 0 {
				t.Errorf("a refusal has saved %q", files)
			}
			runUser(t, dir, "run a file", true)
		})
	}
	runUser(t, dirWith(t, "load.toml", base), "from a file", true)
}

func TestFrom_ExpectationsApplyUnlessDropped(t *testing.T) {
	output, _ := runUser(t, t.TempDir(), "from partition", false) // it expects a second leader
	expect(t, output, "UNMET")
	trial.From("partition", "fault=[]", "expect={}").NewCluster(t).Advance(time.Second)
}

func TestFrom_StatedLoadEndsBeforeTheCalls(t *testing.T) {
	for setting, goesOn := range map[string]bool{
		"workload.think_time=50ms": true, "workload.stop=500ms": false, "workload.requests_per_client=5": false,
	} {
		c := trial.From("default", setting).NewCluster(t)
		c.Advance(time.Second)
		before := c.Server(c.Leader()).Commit
		c.Advance(time.Second)
		if after := c.Server(c.Leader()).Commit; (after > before) != goesOn {
			t.Errorf("%s: the commit index goes from %d to %d, but goesOn is %v", setting, before, after, goesOn)
		}
	}
}

func TestFrom_SavedFailureReplaysWithItsHash(t *testing.T) {
	dir := dirWith(t, "load.toml", `num_nodes = 3
workload.arrivals.rate = 100
fault = [{at = "50ms", do = "slow_link", node = "n3", by = "1ms", for = "20ms"}]`)
	output, files := runUser(t, dir, "violation under load", false, "-rapid.nofailfile", "-rapid.shrinktime=5m")
	s, r := savedRun(t, output, files)
	if len(s.Cluster.Client.Script) > 0 || r.Ops.Total == 0 || r.Status != lab.Violated {
		t.Errorf("got %v after %d requests, want a violation without a script:\n%s", r.Status, r.Ops.Total, s.Short())
	}
	if saved, _ := scenario.Load(files[0]); saved.Saved.Hash != r.Hash.String() {
		t.Errorf("the saved hash is %s, but the replay has %v", saved.Saved.Hash, r.Hash)
	}
}

// TestFrom_ReadsSeeWritesUnderLoad checks the test's own requests beside those of the scenario.
func TestFrom_ReadsSeeWritesUnderLoad(t *testing.T) {
	file := filepath.Join(dirWith(t, "load.toml", busyLoad), "load.toml")
	server := rapid.SampledFrom([]string{"n1", "n2", "n3"})
	fault := rapid.SampledFrom([]string{
		`do = "crash", node = %q, for = "300ms"`, `do = "isolate", node = %q, for = "300ms"`,
		`do = "transfer_leader", node = %q`,
	})
	trial.From(file, "raft.reads=random").CheckCluster(t, func(t *rapid.T, c *trial.Cluster) {
		for i := range rapid.IntRange(1, 4).Draw(t, "rounds") {
			key := fmt.Sprint("own", i)
			put := c.Put("c4", key, "v")
			c.Fault(fmt.Sprintf(fault.Draw(t, "fault"), server.Draw(t, "server")))
			c.Advance(time.Duration(rapid.IntRange(1, 400).Draw(t, "ms")) * time.Millisecond)
			if _, get := c.Get("c5", key); put == record.OK && get == record.KeyMissing {
				t.Fatalf("%s is missing after its put", key)
			}
		}
	})
}

func TestFrom_ExampleIsDocumented(t *testing.T) {
	example := read(t, "cluster_example_test.go")
	example = example[strings.Index(example, "func TestCatchUp"):]
	if !strings.Contains(read(t, "../docs/testing/properties.md"), example) {
		t.Errorf("the manual does not contain\n%s", example)
	}
}
