package command

import (
	"regexp"
	"testing"
)

// The scenarios of TestBatchesAgree have these parts in common.
const (
	briefLoad = `num_nodes = 3
workload = {stop = "1s", think_time = "50ms"}
`
	neverBegins = `num_nodes = 3
duration = "1s"
fault = [{when = "snapshot_installed", do = "crash", node = "leader", for = "1s"}]
expect.max_unavailable = "2s"
`
	losesWrites = `num_nodes = 3
workload = {stop = "1200ms", think_time = "50ms", mix = {write = 1}, retry = "50ms"}
fault = [
  {at = "200ms", do = "isolate", node = "n3", for = "300ms"},
  {at = "500ms", do = "power_loss", nodes = ["n1", "n2"]},
  {at = "700ms", do = "force_new_cluster", node = "n3"},
]
`
)

// crashAt returns a scenario whose crash tests its limit if it begins within the first second.
func crashAt(time string) string {
	return briefLoad + `expect.max_cost.p99 = "2s"
fault = [{at = "` + time + `", do = "crash", node = "n3", for = "100ms"}]`
}

// TestBatchesAgree checks that every way to run a batch of seeds gives the same verdict.
func TestBatchesAgree(t *testing.T) {
	const all = 6
	for _, test := range []struct {
		name, scenario string
		code, setAside int
	}{
		{"clean pass", crashAt("500ms"), exitPass, 0},
		{"fault never begins", neverBegins, exitUndecided, 0},
		{"fault is forbidden", neverBegins + "expect.at_most.fault_crash = 0", exitPass, 0},
		{"untested limit", crashAt("2s"), exitUndecided, all},
		{"few set aside", crashAt("100ms..1500ms"), exitPass, 2},
		{"most set aside", crashAt("600ms..2s"), exitUndecided, 5},
		{"leader wait", `num_nodes = 3
workload = {arrivals = {rate = 30}, stop = "3s", timeout = "300ms"}
fault = [{at = "500ms", do = "crash", nodes = ["n1", "n2"], for = "2s"}]
expect.min_answered_ratio = 0.7`, exitUndecided, all},
		{"no staleness", `raft.reads = "stale"
expect.max_stale = "100ms"
workload = {stop = "500ms", think_time = "50ms", mix = {write = 1}}`, exitUndecided, all},
		{"lost writes", losesWrites, exitViolation, 0},
		{"lost writes allowed", losesWrites + "expect.keeps_writes = false", exitPass, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			mustWrite(t, "batch.toml", test.scenario)
			const sweep, study = "sweep batch.toml -seeds 1-6 -keep 0", "study batch.toml -seeds 1-6"
			type report struct {
				Scenarios []struct {
					SetAside int `json:"set_aside"`
				}
			}
			if got := outputOf[report](t, test.code, sweep).Scenarios[0].SetAside; got != test.setAside {
				t.Errorf("the sweep sets %d runs aside, want %d", got, test.setAside)
			}
			typed(sweep + " -shard 1/2 -jsonl 1.jsonl")
			typed(sweep + " -shard 2/2 -jsonl 2.jsonl")
			typed(sweep + " -jsonl part.jsonl")
			mustWrite(t, "part.jsonl", firstFourLines.FindString(contents(t, "part.jsonl")))
			for _, line := range []string{
				"merge 1.jsonl 2.jsonl -keep 0",
				"sweep -resume part.jsonl -keep 0",
				study + " -resume study.jsonl",
				"merge study.jsonl",
				study + " -o baseline.json",
				"study batch.toml -against baseline.json",
			} {
				if code, stdout, stderr := typed(line); code != test.code {
					t.Errorf("sim %s: got exit code %d, want %d\n%s%s", line, code, test.code, stdout, stderr)
				}
			}
			if code, output := verdictOfTrial(t, "run 6 batch.toml"); code != test.code {
				t.Errorf("trial.Run: got the verdict of exit code %d, want %d\n%s", code, test.code, output)
			}
		})
	}
}

// firstFourLines matches what a sweep that was killed after three runs has written.
var firstFourLines = regexp.MustCompile(`^(.*\n){4}`)
