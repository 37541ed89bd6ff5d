package lab

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// builtIn returns the named built-in scenario.
func builtIn(t testing.TB, name string) *scenario.Scenario {
	t.Helper()
	data, ok := scenarios.Read(name)
	if !ok {
		t.Fatalf("no scenario is called %s", name)
	}
	return parse(t, name, string(data))
}

// sampledNames returns the names of the built-in scenarios. Without RAFTKV_DEEP, it omits three
// that take longer than all others together. Those three have separate tests.
func sampledNames() []string {
	return slices.DeleteFunc(slices.Clone(scenarios.Names()), func(name string) bool {
		return !deeptest.Deep && (name == "bench" || name == "late-heartbeats" || name == "many-queues")
	})
}

// These values of [Lab.Unread] speed up tests that read only part of a result.
var (
	onlyVerdict = Unread{Hash: true, Marks: true}
	withMarks   = Unread{Hash: true, Patterns: true}
	withHash    = Unread{Marks: true}
)

func parse(t testing.TB, name, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse(name+".toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestChecks_EachCanBeDisabledByName checks that a scenario can disable each check by name without
// affecting the others.
func TestChecks_EachCanBeDisabledByName(t *testing.T) {
	var l Lab
	for _, c := range check.Checks() {
		s := parse(t, "off", "[checks]\n"+c.String()+" = false\n")
		r := l.Run(s, 1, nil)
		for _, v := range r.Checks {
			if off := v.Status == check.Off; off != (v.Check == c) {
				t.Errorf("with %v off, %v is %v", c, v.Check, v.Status)
			}
		}
	}
}

// TestStatus_PrecedenceOfOutcomes checks the precedence of violations, inconclusive results, and
// unmet expectations.
func TestStatus_PrecedenceOfOutcomes(t *testing.T) {
	const lossy = "duration = \"2s\"\nsettle = \"off\"\n[network]\nloss = 1.0\n"
	const stuck = "duration = \"2s\"\n[raft]\nelection_timeout = \"off\"\nfirst_leader = \"none\"\n"
	var l Lab
	for _, test := range []struct {
		name, text string
		want       Status
	}{
		{"as expected", "", Pass},
		{"a violation", lossy, Violated},
		{"an expected violation", lossy + "[expect]\nresult = \"fail\"\n", Pass},
		{"the expected check", lossy + "[expect]\nresult = \"fail\"\ncheck = \"finished\"\n", Pass},
		{"another check", lossy + "[expect]\nresult = \"fail\"\ncheck = \"agreement\"\n", Unmet},
		{"no violation where one is expected", "[expect]\nresult = \"fail\"\n", Unmet},
		{"too few leaders", "[expect]\nmin_leaders = 2\n", Unmet},
		{"too many leaders", leaderCrash + "[expect]\nmax_leaders = 1\n", Unmet},
		{"too few responses", leaderCrash + "[expect]\nmin_answered_ratio = 1.0\n", Unmet},
		{"unavailable for too long", lateAnswers + "max_unavailable = \"999999999ns\"\n", Unmet},
		{"as long as allowed", lateAnswers + "max_unavailable = \"1s\"\n", Pass},
		{"a response ratio without clients", "num_clients = 0\nduration = \"1s\"\n[expect]\nmin_answered_ratio = 0.1\n",
			Unmet},
		{"no clients", "num_clients = 0\nduration = \"1s\"\n", Pass},
		{"out of events", "max_events = 50\n", Undecided},
		{"out of events when it has healed", "max_events = 2\n" + stuck, Undecided},
		{"no responses", stuck, Unmet},
		{"no responses, in a case of an older sim shrink",
			"# So it was.\n# This is what vote_once convicts, a lemma. Shrunk from it with seed 1.\n" + stuck, Pass},
		{"stuck, but liveness is not required", stuck + noAnswers, Pass},
		{"a waived check is no violation", stuck + "[expect]\nresult = \"fail\"\n", Unmet},
		{"an expectation is not waived", stuck + noAnswers + "min_leaders = 1\n", Unmet},
		{"isolated permanently", "[[fault]]\nat = \"50ms\"\ndo = \"isolate\"\nnode = \"n5\"\n", Pass},
	} {
		if r := l.Run(parse(t, "test", test.text), 1, nil); r.Status != test.want {
			t.Errorf("%s: %s, want %s (%v %+v)", test.name, r.Status, test.want, r.Unmet, r.Violation)
		}
	}
}

const noAnswers = "[expect]\nmin_answered_ratio = 0\n"

// lateAnswers is a scenario with one request that is outstanding for 1s and never completes.
const lateAnswers = `
duration = "5s"
[[workload.script]]
at = "2s"
client = "c1"
get = "a"
via = "n2"
[[fault]]
at = "1s"
do = "power_loss"
node = "n2"
` + noAnswers

const leaderCrash = "[[fault]]\nat = \"50ms\"\ndo = \"crash\"\nnode = \"leader\"\nfor = \"1s\"\n"

func TestDescribeNamesTheFirstEventThatDiffers(t *testing.T) {
	d := timeline.Difference{
		Position: 17, Through: 17, Event: 4, At: 1_500_000,
		First:  []record.Record{{Event: 4, At: 1_500_000, Kind: record.BecameLeader, Server: 2, Term: 1}},
		Second: []record.Record{{Event: 4, At: 1_500_000, Kind: record.BecameLeader, Server: 3, Term: 1}},
	}
	describe := func(values string) {
		got := Describe(&d)
		if !mentions(got, values) {
			t.Errorf("%q does not name %s", got, values)
		}
		golden.Printf(t, "%s", got)
	}
	describe("4 0.001500 17 n2 n3")
	d.Second = nil
	d.SecondEnds = true
	describe("4 0.001500 16 n2")
}

// TestVerify_PassesOnlyOneRunToSink checks that Verify passes the records of only one run to the
// sink.
func TestVerify_PassesOnlyOneRunToSink(t *testing.T) {
	s := builtIn(t, "leader-crash")
	var seen uint64
	result, difference := Verify(s, 3, func(*record.Record) { seen++ })
	if difference != nil {
		t.Fatal(Describe(difference))
	}
	if want := new(Lab).Run(s, 3, nil); seen != want.Records || result.Hash != want.Hash {
		t.Errorf("the sink received %d records of the run %v, want %d of %v",
			seen, result.Hash, want.Records, want.Hash)
	}
}

// TestSingleServer_CrashDuringSyncIsSafe checks that a single server counts its own vote and log
// entries only once they are durable. Otherwise a crash during a sync would let it become leader
// twice in one term.
func TestSingleServer_CrashDuringSyncIsSafe(t *testing.T) {
	var l Lab
	for at := 1; at <= 40; at++ {
		s := parse(t, "alone", fmt.Sprintf(singleServer, at))
		for seed := range uint64(20) {
			if r := l.Run(s, seed, nil); r.Violation != nil {
				t.Fatalf("crash at %d ms, seed %d: %+v", at, seed, r.Violation)
			}
		}
	}
}

const singleServer = `
num_nodes = 1
storage = {fsync = {dist = "uniform", min = "1ms", max = "15ms"}}
[[fault]]
at = "%dms"
do = "crash"
node = "n1"
for = "20ms"
`
