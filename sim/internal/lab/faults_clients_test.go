package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// clientBase has three servers. Every message takes 5ms, so a write takes 21ms.
const clientBase = `num_nodes = 3
network.latency = "5ms"
expect.min_answered_ratio = 0
`

const (
	appendOfC1 = `at = "1s", client = "c1", append = "x", value = "a"`
	getOfC2    = `at = "4s", client = "c2", get = "x"`
	withRetry  = "workload.retry = '50ms'\n"
)

// faults returns the line of a scenario that lists the given faults.
func faults(tables ...string) string { return "fault = [{" + strings.Join(tables, "}, {") + "}]\n" }

// returns describes how each request of a run ended, in order, as in "c1 ok 1.021s".
func (a recordedRun) returns() (all []string) {
	for _, r := range a.of(record.Returned) {
		if r.Action != record.OpenSession {
			text := fmt.Sprintf("c%d %v %v %s", r.Client, r.Outcome, r.At.Sub(0), r.Value)
			all = append(all, strings.TrimSpace(text))
		}
	}
	return all
}

func TestFaultsOfOneClient(t *testing.T) {
	const (
		hasA    = "c2 ok 4.021s a"
		missing = "c2 key missing 4.021s"
		early   = `at = "500ms", for = "1s", `
	)
	for _, test := range []struct{ fault, first, second string }{
		{early + `do = "isolate", node = "c3"`, "c1 ok 1.021s", hasA},
		{early + `do = "isolate", node = "c1"`, "c1 unknown 2s", missing},
		{early + `do = "partition", groups = [["c1"]]`, "c1 unknown 2s", missing},
		{early + `do = "partition", groups = [["n1", "n2", "n3"], ["c1"]]`, "c1 unknown 2s", missing},
		{early + `do = "partition", groups = [["n1", "n2", "c1"]]`, "c1 ok 1.021s", hasA},
		{early + `do = "partition", groups = [["n3", "c1"]]`, "c1 unknown 2s", missing},
		{early + `do = "partition", groups = [["n3", "c1"], ["n1", "n2", "c1"]]`, "c1 ok 1.021s", hasA},
		{early + `do = "cut", link = {from = "c1", to = "n1"}`, "c1 unknown 2s", missing},
		{early + `do = "cut", link = {from = "n1", to = "c1"}`, "c1 unknown 2s", hasA},
		{early + `do = "cut", link = {between = ["n2", "c1"]}`, "c1 ok 1.021s", hasA},
		{early + `do = "loss", rate = 1, node = "c1"`, "c1 unknown 2s", missing},
		{early + `do = "slow_link", by = "100ms", node = "c1"`, "c1 ok 1.221s", hasA},
		{early + `do = "slow_link", by = "100ms", link = {from = "n1", to = "c1"}`, "c1 ok 1.121s", hasA},
		{early + `do = "clog", link = {between = ["c1", "n1"]}`, "c1 ok 1.516s", hasA},
		{early + `do = "clog", link = {from = "n1", to = "c1"}`, "c1 ok 1.5s", hasA},
		{early + `do = "duplicate", rate = 1, node = "c1"`, "c1 ok 1.021s", hasA}, // it has no session
		{early + `do = "crash", node = "c1"`, "c1 ok 1.521s", hasA},
		{early + `do = "pause", node = "c1"`, "c1 ok 1.521s", hasA},

		// These faults begin while the request or the response is in flight.
		{`at = "1002ms", for = "2s", do = "isolate", node = "c1"`, "c1 unknown 2s", missing},
		{`at = "1018ms", for = "2s", do = "isolate", node = "c1"`, "c1 unknown 2s", hasA},
		{`at = "1002ms", for = "2s", do = "crash", node = "c1"`, "c1 unknown 1.002s", hasA},
		{`at = "1002ms", for = "2s", do = "power_loss", nodes = ["n3", "c1"]`, "c1 unknown 1.002s", hasA},
		{`at = "1002ms", for = "2s", do = "pause", node = "c1"`, "c1 ok 3.002s", hasA},
	} {
		// Only a saved scenario may have the duplicate.
		s := parse(t, "s", scenario.VersionLine()+scripted(clientBase+faults(test.fault), appendOfC1, getOfC2))
		want := []string{test.first, test.second}
		if got := recordRun(t, s, 1).returns(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", test.fault, got, want)
		}
		saved := parse(t, "s", string(s.TOML()))
		if got, want := saved.Cluster.Faults[0].String(), s.Cluster.Faults[0].String(); got != want {
			t.Errorf("%q is saved as %q", want, got)
		}
	}
}

func TestFaultRecordsNameClients(t *testing.T) {
	file := scripted(clientBase+faults(
		`at = "100ms", do = "crash", nodes = ["c3", "n2", "c1"]`,
		`at = "200ms", do = "restart", nodes = ["n2", "c2", "c3"]`,
		`at = "300ms", do = "restart", node = "c2"`,
		`at = "1500ms", do = "restart", node = "c1"`), appendOfC1)
	var got []string
	all, result := recordsOf(t, file, 1, record.FaultBegan, record.FaultEnded, record.Invoked)
	for _, r := range all {
		got = append(got, fmt.Sprintf("%v %q %q %v", r.At.Sub(0), r.Text, r.Value, r.Success))
	}
	want := []string{
		`100ms "crash n2 c1 c3" "c1 c3" true`, `200ms "restart n2 c2 c3" "c3" true`,
		`300ms "restart c2` + frozen.FaultMissed + `" "" false`, `1.5s "restart c1" "c1" true`,
		`1.5s "crash n2 c1 c3" "" false`, `1.5s "" "a" false`,
	}
	if !slices.Equal(got, want) || len(result.Spared) != 1 {
		t.Errorf("got %q and skipped %q, want %q", got, result.Spared, want)
	}
}

func TestRefusedConnection_DoesNotCrossCutLink(t *testing.T) {
	const crash = `at = "500ms", do = "crash", node = "n2", for = "3s"`
	for _, test := range []struct{ cut, want string }{
		{`at = "500ms", link = {from = "n3", to = "c1"}`, "c1 ok 1.041s"},
		{`at = "500ms", link = {from = "n2", to = "c1"}`, "c1 unknown 2s"},
		{`at = "1007ms", link = {from = "n2", to = "c1"}`, "c1 unknown 2s"},
	} {
		file := scripted(clientBase+faults(crash, `do = "cut", `+test.cut), appendOfC1+`, via = "n2"`)
		if got := recordRun(t, parse(t, "s", file), 1).returns(); !slices.Equal(got, []string{test.want}) {
			t.Errorf("%s: got %q, want %q", test.cut, got, test.want)
		}
	}
}

func TestClientCrash_OpensNewSession(t *testing.T) {
	// The session opens from 1s to 1.021s, and the append is open until 1.042s.
	for at, want := range map[string]string{"1010ms": "b", "1030ms": "ab"} {
		crash := faults(`do = "crash", node = "c1", for = "1s", at = "` + at + `"`)
		file := scripted(clientBase+withRetry+crash, appendOfC1+`, expect = "unknown"`,
			`at = "1s", client = "c1", append = "x", value = "b", expect = "ok"`,
			getOfC2+`, expect_value = "`+want+`"`)
		all, result := recordsOf(t, file, 1, record.Invoked)
		opens := recordedRun(all).where(func(r *record.Record) bool {
			return r.Client == 1 && r.Action == record.OpenSession
		})
		if result.Status != Pass || len(opens) != 2 || opens[1].At < instant(2*vtime.Second) {
			t.Errorf("crash at %s: got %s %q with the sessions %v, want a pass with a second session after the restart",
				at, result.Status, result.Unmet, opens)
		}
	}
}

func TestClientCrash_KeepsQueuedRequests(t *testing.T) {
	const load = "num_clients = 1\nworkload = {arrivals = {rate = 1000}, lanes_max = 2, requests_per_client = 50}\n"
	file := clientBase + load + faults(`at = "100ms", do = "crash", node = "c1", for = "1s"`)
	all, result := recordsOf(t, file, 1, record.Invoked)
	if sent := recordedRun(all).during(100*ms, 1100*ms); sent != nil || result.Ops.Unknown != 2 ||
		result.Ops.Answered() != 48 {
		t.Errorf("got %+v, and %d requests while c1 was down; want 2 unknown, 48 completed, and 0",
			result.Ops, len(sent))
	}
}

func TestDuplicatedRequestsOfASession(t *testing.T) {
	duplicate := faults(`at = "0s", do = "duplicate", rate = 1, link = {from = "c1", to = "n1"}`)
	file := scripted(clientBase+withRetry+duplicate, appendOfC1, getOfC2+`, expect_value = "a"`)
	all, result := recordsOf(t, file, 1, record.Proposed)
	ofC1 := recordedRun(all).where(func(r *record.Record) bool { return r.Client == 1 })
	if result.Status != Pass || len(ofC1) != 4 || len(all) != 6 {
		t.Errorf("got %s with %d entries, %d of them from c1; want a pass with 6 and 4",
			result.Status, len(all), len(ofC1))
	}
}

func TestEachClientUsesTheLeaderThatItReaches(t *testing.T) {
	shows(t, "minority-read-index", func(all recordedRun, _ *Result) string {
		during := all.during(2*vtime.Second, 5*vtime.Second)
		for _, r := range slices.Concat(during.of(record.Invoked), during.of(record.Retried)) {
			if (r.Client == 1 && r.Server != 1) || (r.Client == 2 && r.Server < 3) {
				return fmt.Sprintf("c%d sent a request to %v, across the partition", r.Client, r.Server)
			}
		}
		return ""
	})
}

func TestHealingEndsTheFaultsOfClients(t *testing.T) {
	const settings = clientBase + withRetry + "duration = '2s'\nheal = ['n1', 'n2']\n"
	for _, f := range []string{
		`do = "pause", node = "c1"`, `do = "isolate", node = "c1"`, `do = "clog", node = "c1"`,
		`do = "partition", groups = [["n3", "c1"]]`, `do = "pause", nodes = ["n3", "c1"]`,
	} {
		file := scripted(settings+faults(`at = "1023ms", `+f), appendOfC1+`, expect = "ok"`)
		all, result := recordsOf(t, file, 1, record.Returned)
		if result.Status != Pass || all[len(all)-1].At < instant(2*vtime.Second) {
			t.Errorf("%s: got %s %q with %q, want a pass whose last response follows the healing at 2s",
				f, result.Status, result.Unmet, recordedRun(all).returns())
		}
	}
}

func TestRetriesWithoutASession(t *testing.T) {
	const settings = clientBase + withRetry + "workload.sessions = false\n"
	for _, test := range []struct {
		link, request string
		want          []check.Check
	}{
		{`from = "n1", to = "c1"`, appendOfC1, []check.Check{check.Sessions, check.Linearizability}},
		{`from = "c1", to = "n1"`, appendOfC1, nil},
		{`from = "n1", to = "c1"`, `at = "1s", client = "c1", get = "x"`, nil},
	} {
		rule := `message = [{nth = 1, do = "drop", link = {` + test.link + "}}]"
		r := new(Lab).Run(parse(t, "s", scripted(settings+rule, test.request, getOfC2)), 1, nil)
		var got []check.Check
		for _, v := range r.Violations {
			got = append(got, v.Check)
		}
		if !slices.Equal(got, test.want) || r.Ops.Answered() != 2 {
			t.Errorf("%s, %s: violations %v with %+v, want %v", test.link, test.request, got, r.Ops, test.want)
		}
	}
}

func TestMessageRule_MatchesRequestType(t *testing.T) {
	const toC1, toN1 = `link = {from = "n1", to = "c1"}, `, `link = {from = "c1", to = "n1"}, `
	// Request 1 opens the session, request 2 is the get, and requests 3 and 4 are the appends.
	for rule, want := range map[string]uint32{
		toC1 + `nth = 1`:                     1,
		toC1 + `nth = 1, request = "append"`: 3,
		toN1 + `nth = 2, request = "append"`: 4,
		toC1 + `nth = 3, request = "append"`: 0,
		toC1 + `nth = 1, request = "put"`:    0,
		toC1 + `nth = 20`:                    0,
	} {
		file := scripted(clientBase+withRetry+`message = [{do = "drop", `+rule+"}]",
			`at = "1s", client = "c1", get = "x"`, appendOfC1, appendOfC1)
		missed, r := recordsOf(t, string(parse(t, "s", file).TOML()), 1, record.Missed)
		got := uint32(0)
		warnings := 1
		if len(missed) == 1 {
			got = missed[0].Operation
			warnings = 0
		}
		if got != want || len(r.NeverBegun) != warnings || len(r.Unapplied) != warnings {
			t.Errorf("%s: drops request %d, want %d; warnings %q and %q", rule, got, want,
				r.NeverBegun, r.Unapplied)
		}
	}
}

func hasClientFaults(s *scenario.Scenario) bool {
	return slices.ContainsFunc(s.Cluster.Faults, func(f fault.Fault) bool { return len(f.NamedClients()) > 0 })
}

// TestStressHasFaultsOfClients also checks that such runs pass and replay from their files, and that
// client_faults = false removes nothing else.
func TestStressHasFaultsOfClients(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: withHash}
	stress := builtIn(t, "stress")
	without := builtInWith(t, "stress", "client_faults=false")
	found := 0
	seeds := uint64(deeptest.Of(120, 3000))
	for seed := uint64(1); seed <= seeds; seed++ {
		s := stress.ForSeed(seed)
		if !hasClientFaults(s) {
			continue
		}
		found++
		run := goldenRun(&l, s, seed)
		expectSameRun(t, &l, s, seed, run)
		spared := without.ForSeed(seed)
		if run.status != Pass || hasClientFaults(spared) || spared.Cluster.Duration != s.Cluster.Duration {
			t.Errorf("seed %d: got %s, want a pass, and the same duration without client faults in\n%s",
				seed, run.status, spared.Short())
		}
	}
	if found < int(seeds)/30 {
		t.Errorf("%d of %d seeds have client faults, want at least 1 in 30", found, seeds)
	}
}
