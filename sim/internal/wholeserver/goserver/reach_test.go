package goserver_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/guest"
	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

const localGet = "local_get = 'GET localhost:800{i}/{key}?local'\n"

func TestChoices(t *testing.T) {
	t.Parallel()
	description := describe(t, "{pid} -bug={bug}", "choices = {pid = ['', '-pidfile'], bug = ['none', 'panic']}")
	if r, verdict := verdictOf(load(t, description, small())); r.Status != lab.Pass {
		t.Errorf("want a pass with the defaults, got\n%s", verdict)
	}
	s := load(t, description, small()+"choices = {pid = '-pidfile', bug = 'panic'}")
	c, ok := shrink.Shrink(s, 1, shrink.Options{Events: 2_000_000})
	if !ok {
		t.Fatal("the chosen bug does not fail")
	}
	if got := c.Scenario.Cluster.Server.Choices; !slices.Equal(got, []guest.Setting{{Name: "bug", Value: "panic"}}) {
		t.Errorf("the shrunk case has the choices %v, want only the bug", got)
	}

	stress := load(t, description, "generate = true\nchoices.bug = 'other'")
	seen := map[guest.Setting]bool{}
	for seed := range uint64(10) {
		for _, choice := range stress.ForSeed(seed).Cluster.Server.Choices {
			seen[choice] = true
		}
	}
	if len(seen) != 3 || !seen[guest.Setting{Name: "bug", Value: "other"}] {
		t.Errorf("stress chooses %v, want the fixed value and both alternatives of the other choice", seen)
	}
	_, err := scenario.Find("default", scenario.Assignment{Key: "protocol", Value: description},
		scenario.Assignment{Key: "choices.bugs", Value: "1"})
	if err == nil || !strings.Contains(err.Error(), `"bug"`) {
		t.Errorf("error %v, want one that suggests the name", err)
	}
}

func TestReplicasAreCompared(t *testing.T) {
	const text = `num_nodes = 2
duration = "4s"
workload.script = [{at = "2s", client = "c1", write = "k", value = "v"},
  {at = "3s", client = "c1", delete = "k", via = "n1"}]
fault = [{at = "2.5s", do = "isolate", node = "n2"}]`
	for _, c := range []struct{ name, flags, keys, want string }{
		{"a backup that lags", "", localGet, ""},
		{"a backup that ignores deletes", "-bug diverge", localGet, `it has "v" for key "k"`},
		{"no local get", "-bug diverge", "", ""},
		{"a wrong path", "", "local_get = 'GET localhost:800{i}/typo/{key}'", "it has no value"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, verdict := verdictOf(load(t, describe(t, c.flags, c.keys), text))
			if (r.Status == lab.Pass) != (c.want == "") || !strings.Contains(verdict, c.want) {
				t.Errorf("want %q, got\n%s", c.want, verdict)
			}
		})
	}
}

// TestRecoveryLimit checks that the reported time is the one that the limit applies to.
func TestRecoveryLimit(t *testing.T) {
	t.Parallel()
	run := func(bug string, limit vtime.Duration) lab.Result {
		description := describe(t, "-bug "+bug, "limits.recovery = '"+limit.String()+"'")
		return new(lab.Lab).Run(load(t, description, small(`{do = "crash", at = "2.9s", node = "n1"}`)), 1, nil)
	}
	took := run("slow-restart", vtime.Minute).Recovery
	for limit, want := range map[vtime.Duration]string{took * 11 / 10: "", took * 9 / 10: "liveness"} {
		if r := run("slow-restart", limit); violated(&r) != want || took < 5*vtime.Second {
			t.Errorf("recovery takes %v; with the limit %v, the violation is %v", took, limit, r.Violation)
		}
	}
	if r := run("reject", 2*vtime.Second); r.Status != lab.Pass {
		t.Errorf("the wait for a backup that serves no reads counts: %v", r.Violation)
	}
}

// firstSeed returns the first seed of a generated scenario that matches.
func firstSeed(t *testing.T, s *scenario.Scenario, match func(*scenario.Scenario) bool) uint64 {
	for seed := range uint64(500) {
		if match(s.ForSeed(seed)) {
			return seed
		}
	}
	t.Fatal("no seed matches")
	return 0
}

// TestLargeValues searches the seeds with large values, which the correct server must pass, until
// each bug has caused a violation.
func TestLargeValues(t *testing.T) {
	deeptest.Only(t, "runs stress with values of more than 64 KB")
	t.Parallel()
	stress := func(flags string) *scenario.Scenario { return load(t, describe(t, flags, localGet), "generate = true") }
	correct := stress("")
	missed := []string{"short-length", "repeated-block"}
	for seed := uint64(0); seed < 500 && len(missed) > 0; seed++ {
		if correct.ForSeed(seed).Cluster.Client.ValueSize.Max <= 1<<16 {
			continue
		}
		if r := new(lab.Lab).Run(correct, seed, nil); r.Status != lab.Pass {
			t.Fatalf("seed %d without a bug: status %v, violation %v", seed, r.Status, r.Violation)
		}
		missed = slices.DeleteFunc(missed, func(bug string) bool {
			return new(lab.Lab).Run(stress("-bug "+bug), seed, nil).Status == lab.Violated
		})
	}
	if len(missed) > 0 {
		t.Errorf("no seed with large values finds the bugs %q", missed)
	}
}

// TestUnreadBodies checks the responses of servers that redirect or reject a large value without
// reading it.
func TestUnreadBodies(t *testing.T) {
	t.Parallel()
	const scenario = `num_nodes = 2
num_clients = 2
duration = "10s"
expect = {min_answered_ratio = 0}
workload = {requests_per_client = 2, value_size = "1MB", timeout = "400ms", mix = {write = 1}}
`
	for flags, accepted := range map[string]int{"": 4, "-bug reject-large": 0} {
		r := new(lab.Lab).Run(load(t, describe(t, flags, ""), scenario), 1, nil)
		warns := slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == "large values" })
		if r.Status != lab.Pass || r.Requests[0].Succeeded != accepted || warns != (accepted == 0) {
			t.Errorf("flags %q: status %v, requests %v, caveats %v", flags, r.Status, r.Requests, r.Caveats)
		}
	}
}

func TestLargeRuns(t *testing.T) {
	deeptest.Only(t, "simulates minutes, and thousands of requests")
	t.Parallel()
	s := load(t, describe(t, "", localGet+"limits.servers = 5"), "generate = true")
	var missed int
	run := func(match func(*scenario.Scenario) bool) lab.Result {
		hasCrashed, hasRestarted := false, false
		missed = 0
		r := new(lab.Lab).Run(s, firstSeed(t, s, match), func(r *record.Record) {
			hasCrashed = hasCrashed || r.Kind == record.Crashed
			hasRestarted = hasRestarted || r.Kind == record.Restarted
			if hasCrashed && !hasRestarted && r.Kind == record.Returned && r.Outcome == record.OK {
				missed++
			}
		})
		if r.Status != lab.Pass {
			t.Errorf("seed %d: status %v, violation %v", r.Seed, r.Status, r.Violation)
		}
		return r
	}
	run(func(s *scenario.Scenario) bool { return s.Cluster.Servers == 5 })
	quiet := run(func(s *scenario.Scenario) bool { return s.Cluster.Client.BurstPause > 0 })
	run(func(s *scenario.Scenario) bool { return s.Cluster.Clients > 10 })
	if quiet.Simulated < 2*vtime.Minute || missed < 2000 {
		t.Errorf("the quiet run takes %v, and the lagging server misses %d writes", quiet.Simulated, missed)
	}
}

// TestResumedServerReadsInAnyOrder checks that a request can overtake the messages that arrived before it.
func TestResumedServerReadsInAnyOrder(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "", ""), `num_nodes = 2
fault = [{at = "2s", do = "pause", node = "n2", for = "1s"}]
workload.script = [{at = "2.1s", client = "c1", write = "k", value = "v", via = "n1"},
  {at = "2.9s", client = "c2", get = "k", via = "n2"}]`)
	first := map[record.Kind]int{}
	for seed := range uint64(8) {
		hasResumed := false
		new(lab.Lab).Run(s, seed, func(r *record.Record) {
			hasResumed = hasResumed || r.Kind == record.Resumed
			if hasResumed && (r.Kind == record.Submitted || r.Kind == record.Delivered) {
				hasResumed = false
				first[r.Kind]++
			}
		})
	}
	if first[record.Submitted] == 0 || first[record.Delivered] == 0 {
		t.Errorf("the first inputs are %v, want both kinds", first)
	}
}
