package wasm_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// These tests derive variants of c/raft.c. The correct ones behave like other Raft libraries and
// must pass; a failure is a false alarm of the simulator.

// edits lists pairs of strings: text that occurs once in the source, and its replacement.
type edits []string

// atStart returns edits that add statements to the end of the function start.
func atStart(code string) edits {
	const last = "\tsim_arm(SIM_ELECTION);\n}\n\nvoid receive"
	return edits{last, "\t" + code + "\n" + last}
}

const (
	backtrack      = "next_index[m->from] = max(1, min(m->conflict_index, next_index[m->from]));"
	followerCommit = "commit_index = max(commit_index, min(m->leader_commit, prev + count));"
	state          = "static u64 leader, commit_index, votes;"
)

// declare returns edits that add static variables.
func declare(names string) edits { return edits{state, state + "\nstatic u64 " + names + ";"} }

var (
	// As in willemt/raft.
	noNoOp      = edits{"\tappend(SIM_NO_OP, 0, 0);\n", ""}
	noMatchTerm = edits{", .match_term = log[prev + count].term", ""}
	staleHint   = edits{"voted_for = 0, leader = 0,", "voted_for = 0,"}
	noHints     = edits{
		".prev_log_index = prev, .conflict_index = min(prev, last + 1),", "",
		backtrack, "next_index[m->from] = max(match_index[m->from] + 1, next_index[m->from] - 1);",
	}

	// As in cowsql/raft and etcd/raft, the first entry is a configuration that counts as committed.
	bootstraps = atStart(`if (last == 0) {
		u64 term = current_term;
		current_term = 1, append(SIM_CONFIGURATION, (const char *)&s->founders, sizeof s->founders);
		current_term = max(term, 1);
	}
	commit_index = 1, done();`)
	soleVoter = atStart("if (servers == 1) current_term = max(current_term, 1), lead(), done();")
	campaigns = atStart("if (id == 1) start_election(), done();")

	// The leader sends no entries until a follower has accepted a request, as cowsql/raft does if
	// many entries are unacknowledged.
	emptyProbes = slices.Concat(declare("probing"), edits{
		"last - prev}", "probing >> s & 1 ? 0 : last - prev}",
		"role = SIM_LEADER, leader = id;", "role = SIM_LEADER, leader = id, probing = others;",
		"if (!m->success) {", "probing = m->success ? probing & ~(1ull << m->from) : probing | 1ull << m->from;\n" +
			"\tif (!m->success) {",
	})
	resends = slices.Concat(declare("rejections[64]"), edits{
		backtrack, "if (++rejections[m->from] % 3 == 0) " + backtrack,
	})
	optimistic = edits{".leader_commit = commit_index,\n\t\t});", ".leader_commit = commit_index,\n\t\t});\n" +
		"\t\tnext_index[s] = last + 1;"}

	// A follower advances its commit index only when the next message arrives.
	lazyCommit = slices.Concat(declare("allowed"), edits{
		followerCommit, "allowed = max(allowed, min(m->leader_commit, prev + count));",
		"int current = m->term == current_term;", "int current = m->term == current_term;\n" +
			"\tif (role == SIM_FOLLOWER) commit_index = max(commit_index, allowed);",
	})

	// Each no-op entry stores the leader's commit index, which a restarted server recovers.
	savedCommit = slices.Concat(edits{
		"append(SIM_NO_OP, 0, 0);", "append(SIM_NO_OP, (const char *)&commit_index, 8);",
	}, atStart(`for (u64 i = 1; i <= last; i++)
		if (log[i].kind == SIM_NO_OP) commit_index = max(commit_index, *(const u64 *)log[i].command.at);`))

	notReady = edits{"\tappend(SIM_COMMAND,", `	if (log[commit_index].term != current_term) {
		sim_refuse(request, SIM_NOTHING_COMMITTED);
		return;
	}
	append(SIM_COMMAND,`}

	// Tick-driven libraries convert the timeouts to ticks.
	dividesTimeouts = slices.Concat(declare("volatile ticks"),
		atStart("ticks = s->min_election / s->heartbeat + s->heartbeat / s->max_election;"))
)

// build compiles c/raft.c with the edits applied, and returns the path of the module.
func build(t *testing.T, e edits) string {
	t.Helper()
	source := contents(t, "c/raft.c")
	for pair := range slices.Chunk(e, 2) {
		if n := strings.Count(source, pair[0]); n != 1 {
			t.Fatalf("c/raft.c contains %q %d times, want once", pair[0], n)
		}
		source = strings.Replace(source, pair[0], pair[1], 1)
	}
	return buildC(t, map[string]string{"main.c": source})
}

// load returns a built-in scenario that runs the module, with further settings.
func load(t *testing.T, name, module string, settings ...string) *scenario.Scenario {
	t.Helper()
	return withModule(t, name, module, append(settings, "raft.reads=log")...)
}

func parse(t *testing.T, module, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("test.toml", fmt.Appendf(nil, "protocol = %q\n%s", module, text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// firstViolation returns the first result with a violation among the seeds from 1, or nil.
func firstViolation(s *scenario.Scenario, seeds uint64) *lab.Result {
	l := lab.Lab{Unread: lab.Unread{Hash: true, Marks: true}}
	for seed := range seeds {
		if r := l.Run(s, seed+1, nil); r.Violation != nil {
			return &r
		}
	}
	return nil
}

// loneServer crashes the only server of a cluster repeatedly.
const loneServer = `num_nodes = 1
duration = "2s"
storage.fsync = "1ms..20ms"
workload = {requests_per_client = 100, timeout = "300ms", retry = "20ms"}
nemesis = {every = "10ms..200ms", lasts = "1ms..50ms", kinds = {crash = 1}}`

func TestCorrectVariantsPass(t *testing.T) {
	for _, v := range []struct {
		name string
		edits
	}{
		{"no no-op entry", noNoOp},
		{"bootstrap entry", bootstraps},
		{"stale leader hint", staleHint},
		{"sole voter skips the election", soleVoter},
		{"election in start", campaigns},
		{"empty probes without hints", slices.Concat(emptyProbes, noHints)},
		{"resending", resends},
		{"optimistic nextIndex", optimistic},
		{"lazy commit", lazyCommit},
		{"persisted commit index", savedCommit},
		{"rejects requests until ready", notReady},
		{"like willemt", slices.Concat(noNoOp, noMatchTerm, staleHint, noHints, soleVoter)},
		{"like cowsql", slices.Concat(noNoOp, noMatchTerm, bootstraps, soleVoter, emptyProbes, optimistic)},
	} {
		t.Run(v.name, func(t *testing.T) {
			if !strings.HasPrefix(v.name, "like ") {
				deeptest.Only(t, "the last variants combine most of the edits")
			}
			module := build(t, v.edits)
			for _, s := range []*scenario.Scenario{
				load(t, "squall", module), load(t, "election-storm", module), load(t, "disk-storm", module),
				load(t, "rewrite-storm", module), parse(t, module, loneServer),
			} {
				if r := firstViolation(s, deeptest.Of[uint64](4, 200)); r != nil {
					t.Errorf("%s@%d: %+v", r.Scenario, r.Seed, *r.Violation)
				}
			}
		})
	}
}

// TestIdleLeader checks that a run ends normally if a new leader has nothing to commit.
func TestIdleLeader(t *testing.T) {
	r := new(lab.Lab).Run(parse(t, build(t, noNoOp), `num_clients = 1
duration = "1500ms"
workload.requests_per_client = 1
fault = [{at = "1s", do = "crash", node = "n1", for = "1s"}]`), 1, nil)
	if r.Status != lab.Pass || r.Ending != record.Mended || r.Elections < 2 {
		t.Errorf("%v (%v) after %d elections: %+v", r.Status, r.Ending, r.Elections, r.Violation)
	}
}

func TestForgottenAcceptGetsAHint(t *testing.T) {
	hasHint := func(e edits, name string) bool {
		r := new(lab.Lab).Run(load(t, name, build(t, e)), 1, nil)
		if r.Status == lab.Pass {
			t.Errorf("%s passes with the edits %q", name, e)
		}
		return len(r.Hints) == 1 && strings.Contains(r.Hints[0].Says, "sim_accept")
	}
	for _, name := range []string{"default", "squall"}[:deeptest.Of(1, 2)] {
		if !hasHint(edits{"sim_accept(request, last, current_term);", ""}, name) {
			t.Errorf("%s: no hint for a module that never calls sim_accept", name)
		}
		if hasHint(edits{"commit_index = n;", ";"}, name) {
			t.Errorf("%s: a hint for a module that calls sim_accept", name)
		}
	}
}

// TestSoleVoter_MayCommitAtOnceOnlyIfItWaitsForDisk checks a module that counts an entry as soon
// as it has saved it.
func TestSoleVoter_MayCommitAtOnceOnlyIfItWaitsForDisk(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles modules")
	eager := edits{
		"static void append(", "static void commit(void);\nstatic void append(",
		"sim_save_log(last, &log[last], 1);", "sim_save_log(last, &log[last], 1), match_index[id] = last, commit();",
		"sim_accept(request, last, current_term);", "sim_accept(request, last, current_term), done();",
	}
	blocking := slices.Concat(eager, edits{state, state + "\nSIM_CAN(wait_for_disk)"})
	if r := firstViolation(parse(t, build(t, blocking), loneServer), 10); r != nil {
		t.Errorf("with wait_for_disk: got %+v, want no violation", *r.Violation)
	}
	r := firstViolation(parse(t, build(t, eager), loneServer), 1)
	if r == nil || r.Violation.Check != check.CommitDurable {
		t.Errorf("without wait_for_disk: want a violation of %v", check.CommitDurable)
	}
}

// TestFaultyVariantsFail checks that the checks still detect bugs, and name their category.
func TestFaultyVariantsFail(t *testing.T) {
	deeptest.Only(t, "it compiles many modules")
	for _, v := range []struct {
		name string
		edits
		check    check.Check
		category string
	}{
		{"commit index decreases", edits{followerCommit, "commit_index = min(m->leader_commit, prev + count);"},
			check.Monotonic, "invariant"},
		{"acknowledges too much without a term", slices.Concat(noMatchTerm,
			edits{".match_index = prev + count", ".match_index = last + 1"}),
			check.AppendAgrees, "invariant"},
		{"never backtracks", edits{backtrack, ""}, check.AppendGoesOn, "invariant"},
		{"never commits", slices.Concat(noNoOp, edits{"commit_index = n;", ";"}), check.Liveness, "liveness"},
		{"invalid timer", atStart("sim_arm(9);"), check.NoPanic, "contract"},
		{"no sender", edits{"m.from = id,", ""}, check.NoPanic, "contract"},
		{"trap", atStart("__builtin_trap();"), check.NoPanic, "sanity"},
	} {
		t.Run(v.name, func(t *testing.T) {
			r := firstViolation(load(t, "squall", build(t, v.edits)), 100)
			if r == nil {
				t.Fatal("no violation")
			}
			var result struct{ Violation struct{ Category string } }
			if err := json.Unmarshal(r.JSON(0), &result); err != nil {
				t.Fatal(err)
			}
			if r.Violation.Check != v.check || result.Violation.Category != v.category {
				t.Errorf("got %+v (%s), want %v (%s)", *r.Violation, result.Violation.Category, v.check, v.category)
			}
		})
	}
}

// TestExploreVariants checks that the model checker accepts correct variants.
func TestExploreVariants(t *testing.T) {
	deeptest.Only(t, "it compiles many modules")
	for _, v := range []struct {
		name string
		edits
		explore.Scope
	}{
		{"bootstrap entry", slices.Concat(bootstraps, noMatchTerm, dividesTimeouts),
			explore.Scope{Servers: 2, Terms: 1, Crashes: 1, SlowDisks: true}},
		{"sole voter", slices.Concat(soleVoter, bootstraps),
			explore.Scope{Servers: 1, Terms: 1, Commands: 1, Crashes: 1, SlowDisks: true}},
		{"stale leader hint", slices.Concat(staleHint, noNoOp), explore.Scope{Servers: 3, Terms: 2}},
		{"election in start", campaigns, explore.Scope{Servers: 2, Terms: 1, Crashes: 1}},
	} {
		t.Run(v.name, func(t *testing.T) {
			v.Protocol = build(t, v.edits)
			if r := explore.Explore(v.Scope, explore.Options{}); !r.Done || r.Violation != nil {
				t.Errorf("done: %v, violation: %+v", r.Done, r.Violation)
			} else if r.LeaderTerms == 0 && r.Committed == 0 {
				t.Errorf("no server becomes leader: %+v", r)
			}
		})
	}
}

// TestCounterexampleBeginsWithStart checks that the model checker sees what a server sends and
// writes in start, and that the simulator reproduces the counterexample. The shortest one needs no
// timeout, because n1 begins an election in start.
func TestCounterexampleBeginsWithStart(t *testing.T) {
	module := build(t, slices.Concat(bootstraps, campaigns, edits{
		"\tappend(SIM_NO_OP, 0, 0);", "if (id == 1 && current_term == 2) __builtin_trap();",
	}))
	for _, slow := range []bool{false, true} {
		scope := explore.Scope{Protocol: module, Servers: 2, Terms: 1, SlowDisks: slow}
		found := explore.Explore(scope, explore.Options{})
		if found.Violation == nil || found.Violation.Rule != explore.NoPanic {
			t.Fatalf("found %+v", found)
		}
		text := found.Scenario(check.NoPanic.String())
		s, err := scenario.Parse("counterexample.toml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if r := new(lab.Lab).Run(s, 1, nil); r.Status != lab.Pass || strings.Contains(text, `"timeout"`) {
			t.Errorf("%v, %v:\n%s", r.Status, r.Unmet, text)
		}
	}
}
