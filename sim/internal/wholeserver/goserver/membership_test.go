package goserver_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/batch/caveat"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// describeMembers returns the path of a copy of members.toml with pairs of old and new text.
func describeMembers(t *testing.T, bug string, edits ...string) string {
	text, err := os.ReadFile("testdata/members.toml")
	dir, absErr := filepath.Abs("testdata/members")
	if err != nil || absErr != nil {
		t.Fatal(err, absErr)
	}
	edited := strings.NewReplacer(append(edits, "./members", filepath.ToSlash(dir))...).Replace(string(text))
	path := filepath.Join(t.TempDir(), "members.toml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "env.BUG = %q\n%s", bug, edited), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// changes returns a scenario of three servers whose faults, given by their keys, follow each other.
func changes(faults ...string) string {
	text := `num_nodes = 3
num_clients = 2
duration = "6s"
workload = {requests_per_client = 20, think_time = "30ms", timeout = "300ms", mix = {write = 3, get = 1}}
network.latency = "1ms"
expect.min_answered_ratio = 0
`
	for i, keys := range faults {
		start := fmt.Sprintf("after = 'f%d'", i-1)
		if i == 0 {
			start = "at = '2s'"
		}
		faults[i] = fmt.Sprintf("{%s, as = 'f%d', %s}", start, i, keys)
	}
	return text + "fault = [" + strings.Join(faults, ", ") + "]\n"
}

// runSteps runs a scenario, and returns the steps that the operator has completed.
func runSteps(s *scenario.Scenario) (lab.Result, string) {
	var steps []string
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		switch kind, rest := frozen.NoteOf(r.Text); {
		case kind == frozen.Completes:
			steps = append(steps, rest)
		case r.Kind == record.Retired:
			steps = append(steps, fmt.Sprint("stop ", r.Server))
		case strings.HasSuffix(r.Text, "starting with an empty disk") && r.At > 1e9:
			steps = append(steps, fmt.Sprint("start ", r.Server))
		}
	})
	return r, strings.Join(steps, ", ")
}

func TestProcedures(t *testing.T) {
	const replace, quickly = "do = 'replace_node', node = 'n2'", ", linger = '1us'"
	for _, c := range []struct{ name, old, new, scenario, want string }{
		{"remove first", "", "", changes(replace + quickly), "remove n2, stop n2, add n4, start n4"},
		{"lingering", "", "", changes(replace + ", linger = '3s'"), "remove n2, add n4, start n4, stop n2"},
		{"add first", "rejected =", "replace = 'add_first'\nrejected =", changes(replace),
			"add n4, start n4, remove n2, stop n2"},
		{"start first", "rejected =", "start_first = true\nrejected =", changes("do = 'add_node'"), "start n4, add n4"},
		{"ready", "rejected =", "ready = 'LINE n{i}:6000 local x'\nrejected =", changes("do = 'add_node'"),
			"add n4, start n4, ready n4"},
		{"through a learner", "\nadd =", "\n#", changes("do = 'add_node'"), "add_learner n4, start n4, promote n4"},
		// The crash makes n2 a follower. A leader that demotes itself leaves that request in doubt.
		{"in place", "rejected =", "replace = 'in_place'\nrejected =",
			changes("do = 'crash', node = 'n2', for = '1s'", "do = 'demote', node = 'n2', wait = '500ms'", replace),
			"demote n2, remove n2, add n2, start n2"},
		{"one voter", "", "", strings.Replace(changes("do = 'add_node'"), "num_nodes = 3", "num_nodes = 1", 1),
			"add_learner n2, start n2, promote n2"},
		{"an action", "", "", changes("do = 'action', call = 'snapshot', node = 'n3'"), "snapshot (peer n1)"},
		{"after healing", "", "", strings.Replace(changes(replace), "2s", "5.999s", 1),
			"remove n2, add n4, start n4, stop n2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, steps := runSteps(load(t, describeMembers(t, "", c.old, c.new), c.scenario))
			if r.Status != lab.Pass || steps != c.want || len(r.Unapplied)+len(r.Caveats) > 0 {
				t.Errorf("steps %q, want %q; %v, %v, %q, %v", steps, c.want,
					r.Status, r.Violation, r.Unapplied, r.Caveats)
			}
		})
	}
}

func TestOperatorKeepsAMajority(t *testing.T) {
	t.Parallel()
	text := changes("do = 'remove_node', node = 'n1'", "do = 'remove_node', node = 'n2'") + "heal = 'followers'"
	r, steps := runSteps(load(t, describeMembers(t, ""), text))
	if r.Status != lab.Pass || steps != "remove n1, stop n1" || !hasCaveat(&r, "not changed") {
		t.Errorf("steps %q, violation %v, unapplied %q", steps, r.Violation, r.Unapplied)
	}
}

// TestChangeInDoubt checks a server whose changes take effect, but are never acknowledged.
func TestChangeInDoubt(t *testing.T) {
	for _, fault := range []string{"do = 'replace_node', node = 'n2'", "do = 'add_node'"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			description := describeMembers(t, "lost-response", "servers = 5", "recovery = '5s'")
			r, steps := runSteps(load(t, description, changes(fault)+"heal = ['n1', 'n2']"))
			var tally caveat.Tally
			tally.Add(caveat.Run{Requests: r.Requests})
			if violated(&r) != "liveness" || steps != "" || !hasCaveat(&r, "unfinished") || tally.Inconclusive() == "" {
				t.Errorf("steps %q, violation %v, unapplied %q, requests %v",
					steps, r.Violation, r.Unapplied, r.Requests)
			}
		})
	}
}

func TestUnfinishedChangeNamesFaultyServers(t *testing.T) {
	for heal, want := range map[string]string{
		"":                                "even after healing, the call add n6",
		"heal = ['n1', 'n2', 'n3', 'n4']": "with n5 not healed, the call add n6",
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			text := strings.Replace(changes("do = 'add_node'"), "num_nodes = 3", "num_nodes = 5", 1)
			description := describeMembers(t, "lost-response", "servers = 5", "recovery = '5s'")
			r, _ := runSteps(load(t, description, text+heal))
			if !strings.Contains(fmt.Sprint(r.Caveats), want) {
				t.Errorf("got the caveats %v, want %q", r.Caveats, want)
			}
		})
	}
}

// TestAChangeMustSucceed checks which failures of a change are excused.
func TestAChangeMustSucceed(t *testing.T) {
	const symptom = "membership.add never succeeds"
	for i, c := range []struct{ name, bug, rejected, heal, want string }{
		{"it fails", "refuse-changes", "^200 never", "", symptom},
		{"it is rejected", "refuse-changes", "^200 rejected", "", ""},
		{"only the leader rejects it", "leader-refuses-changes", "by design", "", ""},
		{"only followers reject it", "lost-response", "^200 rejected", "", symptom},
		{"it times out", "ignore-changes", "", "", symptom},
		{"a server stays down", "ignore-changes", "", "heal = ['n1', 'n2', 'n3', 'n4']", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if i >= 2 {
				deeptest.Only(t, "five servers run until the time limit")
			}
			t.Parallel()
			description := describeMembers(t, c.bug, `"^200 rejected"`, fmt.Sprintf("%q", cmp.Or(c.rejected, ".")),
				"servers = 5", "recovery = '15s'")
			text := strings.Replace(changes("do = 'add_node'"), "num_nodes = 3", "num_nodes = 5", 1)
			r, _ := runSteps(load(t, description, text+c.heal))
			if r.Symptom != c.want || (c.want == "" && r.Status != lab.Pass) || !hasCaveat(&r, "unfinished") {
				t.Errorf("status %v, symptom %q, caveats %v; want %q", r.Status, r.Symptom, r.Caveats, c.want)
			}
		})
	}
}

func TestARemovedServerMustNotBlockTheCluster(t *testing.T) {
	for _, c := range []struct{ bug, linger, want string }{
		{"", "1m", ""}, {"block-for-removed", "1m", "liveness"}, {"block-for-removed", "2s", ""},
	} {
		t.Run(c.bug+" "+c.linger, func(t *testing.T) {
			t.Parallel()
			text := changes(fmt.Sprintf("do = 'remove_node', node = 'n2', linger = %q", c.linger))
			r, steps := runSteps(load(t, describeMembers(t, c.bug, "servers = 5", "recovery = '5s'"), text))
			if violated(&r) != c.want || strings.HasSuffix(steps, "stop n2") != (c.want == "") {
				t.Errorf("steps %q, violation %v; want %q", steps, r.Violation, c.want)
			}
		})
	}
}

func hasCaveat(r *lab.Result, kind string) bool {
	return slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == kind })
}

func TestDamageAndChanges(t *testing.T) {
	const failing = "do = 'io_error', node = 'n3', for = '500ms'"
	for name, text := range map[string]string{
		"two voters are spared": changes("do = 'remove_node', node = 'n2'", failing) + "heal = ['n1', 'n2']",
		"a new disk is intact": strings.Replace(changes(failing, "do = 'demote', node = 'n3'",
			"do = 'replace_node', node = 'n3'"), "2s", "600ms", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			description := describeMembers(t, "", "limits =", "disk_faults = ['io_error']\nlimits =",
				"rejected =", "replace = 'in_place'\nrejected =")
			r, steps := runSteps(load(t, description, text))
			if r.Status != lab.Pass || r.Ending != record.Mended || hasCaveat(&r, "not read") || steps == "" {
				t.Errorf("steps %q, violation %v, ending %v, caveats %v", steps, r.Violation, r.Ending, r.Caveats)
			}
		})
	}
}

func TestFollowersHeal(t *testing.T) {
	t.Parallel()
	var core raft.ServerSet
	var leader raft.ServerID
	r := new(lab.Lab).Run(load(t, describeMembers(t, ""), changes()+"heal = 'followers'"), 1, func(r *record.Record) {
		if r.Kind == record.Healed {
			core = r.Servers
		} else if r.Kind == record.Answered && r.Outcome == record.OK && core == 0 {
			leader = r.Server
		}
	})
	if r.Status != lab.Pass || core != raft.Servers(3).Without(leader) || core.Len() != 2 {
		t.Errorf("%v healed after %v was leader; violation %v", core, leader, r.Violation)
	}
}

func TestNewServersAreChecked(t *testing.T) {
	t.Parallel()
	text := changes("do = 'add_node', learner = true", "do = 'action', call = 'transfer', node = 'n1'")
	s := load(t, describeMembers(t, "empty-joiner", "servers = 5", "recovery = '5s'"), text)
	if r := new(lab.Lab).Run(s, 1, nil); violated(&r) != "liveness" {
		t.Fatalf("violation %v, want one of liveness", r.Violation)
	}
	deeptest.Only(t, "shrinks a lack of progress")
	c, ok := shrink.Shrink(s, 1, shrink.Options{Events: 200_000})
	if faults := c.Scenario.Cluster.Faults; !ok || len(faults) != 1 || faults[0].Do != record.AddNode {
		t.Errorf("shrinks to\n%s\nwant only add_node", c.Scenario.TOML())
	}
}

// TestMaintenanceUnderStress checks that the correct server passes, and that its saved runs replay.
func TestMaintenanceUnderStress(t *testing.T) {
	t.Parallel()
	s := load(t, describeMembers(t, ""), "generate = true")
	var l lab.Lab
	for seed := range deeptest.Of[uint64](1, 30) {
		saved, err := scenario.Parse("saved.toml", l.Drawn(s, seed).TOML())
		if err != nil {
			t.Fatal(err)
		}
		first := l.Run(s, seed, nil)
		second := new(lab.Lab).Run(saved, seed, nil)
		if first.Status != lab.Pass || first.Hash != second.Hash {
			t.Errorf("seed %d: violation %v, hashes %v and %v", seed, first.Violation, first.Hash, second.Hash)
		}
	}
}

func TestStressFindsBugsInMaintenance(t *testing.T) {
	deeptest.Only(t, "runs many seeds")
	t.Parallel()
	for _, bug := range []string{"empty-joiner", "old-members", "snapshot-window"} {
		s := load(t, describeMembers(t, bug), "generate = true")
		var l lab.Lab
		seed := uint64(1)
		for ; l.Run(s, seed, nil).Violation == nil; seed++ {
			if seed == 500 {
				t.Fatalf("%d seeds do not find the bug %s", seed, bug)
			}
		}
		t.Logf("seed %d finds the bug %s", seed, bug)
	}
}

func TestUndescribedMaintenance(t *testing.T) {
	deeptest.OnlyFull(t, "it runs a whole server")
	description := describeMembers(t, "", "add_learner =", "#", "remove =", "#")
	for _, keys := range []string{
		"do = 'action', node = 'n1', call = 'snapshoot'", "do = 'action', node = 'n1'",
		"do = 'add_node', learner = true", "do = 'replace_node', node = 'n1'",
	} {
		if _, err := scenario.Parse("", fmt.Appendf(nil, "protocol = %q\n%s", description, changes(keys))); err == nil {
			t.Errorf("%s: no error", keys)
		}
	}
}

func TestClientWithOnlyCalls(t *testing.T) {
	deeptest.Only(t, "compiles the server with a client")
	withClient := func(more string) string {
		path := describeMembers(t, "", `"LINE n{i}:6000 snapshot"`, `"Idle"`, "limits =", "client = 'c.go'\nlimits =")
		code := "package c\nimport \"context\"\nfunc Idle(context.Context, int, int) error { return nil }\n" + more
		if err := os.WriteFile(filepath.Join(filepath.Dir(path), "c.go"), []byte(code), 0o666); err != nil {
			t.Fatal(err)
		}
		return path
	}
	r, steps := runSteps(load(t, withClient(""), changes("do = 'action', call = 'snapshot', node = 'n1'")))
	if r.Status != lab.Pass || !strings.Contains(steps, "snapshot") {
		t.Errorf("status %v after %q, want a pass after the action", r.Status, steps)
	}
	both := withClient("func Put(context.Context, int, string, string) error { return nil }")
	_, err := scenario.Parse("", fmt.Appendf(nil, "protocol = %q", both))
	if err == nil || !strings.Contains(err.Error(), "func Put conflicts") {
		t.Errorf("with both put and Put: error %v, want a conflict", err)
	}
}
