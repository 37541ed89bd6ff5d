package zoo

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
)

// insertAfter returns the change that adds code after the given line of a file.
func insertAfter(file, line, code string) Change {
	return Change{file, line + "\n", line + "\n" + code + "\n"}
}

func nodeField(field string) Change { return insertAfter("raft/raft.go", "type Node struct {", field) }

// checkReplay checks that a run of a sweep has the same outcome in a new process.
func (p Program) checkReplay(t *testing.T, run string, want runOutcome) {
	t.Helper()
	var got runOutcome
	output, _ := p.command(t.Context(), "replay", run, "-json").Output()
	if err := json.Unmarshal(output, &got); err != nil || got != want || got.Hash == "" {
		t.Errorf("replay %s: got %+v and error %v, want %+v as in the sweep", run, got, err, want)
	}
}

func TestFailureOfStress_ReplaysInANewProcess(t *testing.T) {
	deeptest.Only(t, "it sweeps each bug")
	bugs, power := loadZoo(t)
	for _, b := range bugs {
		if !b.isInCore() {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			t.Parallel()
			p := built(t, &b)
			for _, run := range p.outcomes(t, "stress", "-seeds", "1-150", "-max-failures", "1", "-keep", "1") {
				if run.Status != lab.Pass {
					p.checkReplay(t, "stress@"+run.Seed, run)
					p.checkReplay(t, "results/latest", run)
					return
				}
			}
			// A rarer bug may need more seeds than it did in the last full search.
			if power.progress(b.Name, Stress).First == 1 {
				t.Fatalf("150 seeds pass, but %s says that the first one fails", powerFile)
			}
			t.Skip("stress does not find the bug within 150 seeds")
		})
	}
}

func TestCrash_LosesStateThatIsNotOnDisk(t *testing.T) {
	deeptest.Only(t, "it compiles the tests of raft/; TestCases runs the bug's scenario")
	bugs, _ := loadZoo(t)
	b := findBug(bugs, "flag-not-on-disk")
	p := built(t, b)
	for _, command := range []string{
		"sweep stress -max-failures 1 -keep 0 -q", "explore -terms 1 -commands 0 -crashes 1",
	} {
		cmd := p.command(t.Context(), strings.Fields(command)...)
		output, err := cmd.Output()
		if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(output), "vote_once") {
			t.Errorf("sim %s: got %v, want a violation of vote_once:\n%s", command, err, output)
		}
	}
	requireFailingTest(t, b, "raftkv/raft", "TestProperties", "-rapid.seed=1", "-rapid.checks=30")
}

// TestCrash_KeepsSettings has a node that panics if it restarts or steps without its setting.
func TestCrash_KeepsSettings(t *testing.T) {
	const require = `if !n.isSet { panic("no setting") }`
	p := built(t, &Bug{Name: "setting", Changes: []Change{
		insertAfter("raft/raft.go", "type volatile struct {", "isSet bool"),
		insertAfter("raft/accessors.go", "package raft",
			"func (n *Node) Set(_, _ string) bool { n.isSet = true; return true }"),
		insertAfter("raft/raft.go", "Restart(durable Durable, out *Output) {", require),
		insertAfter("raft/raft.go", "Step(in *Input, result *Output) {", require),
	}})
	const set = " -set guest.settings.x=1"
	for command, want := range map[string]int{
		"power-loss@1 -q":       1,
		"power-loss@1 -q" + set: 0,
		"explore default@1 -event 1 -set num_nodes=2 -timeouts 1 -crashes 2" + set: 0,
	} {
		cmd := p.command(t.Context(), strings.Fields(command)...)
		if output, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("sim %s: got %v, want exit code %d:\n%s", command, err, want, output)
		}
	}
}

func TestExampleProperty_DetectsARestoreThatLosesKeys(t *testing.T) {
	deeptest.Only(t, "it compiles the tests of sim/trial")
	b := Bug{Name: "loses keys", Changes: []Change{{"kv/snapshot.go", "s.put(key, value)", "_ = value"}}}
	requireFailingTest(t, &b, "raftkv/sim/trial", "TestMyCluster", "-rapid.seed=1", "-rapid.shrinktime=0")
}

func TestStoreDifference_IncludesTheBaseOfSessions(t *testing.T) {
	deeptest.Only(t, "it builds the simulator")
	p := built(t, &Bug{Name: "omits base", Changes: []Change{{"kv/snapshot.go",
		"[]byte {\n\tif s.sessions.base == 0 {", "[]byte {\n\tif true {"}}})
	file := filepath.Join(p.root, "testdata", "replay", "forced.toml")
	output, _ := p.command(t.Context(), file, "-seed", "1", "-q").Output()
	if !strings.Contains(strings.Join(strings.Fields(string(output)), " "), "base of session IDs") {
		t.Errorf("the verdict does not name the base of session IDs:\n%s", output)
	}
}
