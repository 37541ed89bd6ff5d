package goserver_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/caveat"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

func caveatKinds(r *lab.Result) string {
	var kinds []string
	for _, c := range r.Caveats {
		kinds = append(kinds, c.Kind)
	}
	return strings.Join(slices.Compact(kinds), ", ")
}

// TestAPassHidesNothing checks that each defect violates a check, or else appears as a caveat.
func TestAPassHidesNothing(t *testing.T) {
	const (
		crash   = `{do = "crash", at = "2.9s", node = "n1", for = "1ms"}`
		restart = `{do = "restart", at = "2.9s", node = "n1", for = "1s"}`
		rot     = `{do = "rot", at = "2.9s", node = "n3"}, {do = "crash", at = "2.9s", node = "n3", for = "1ms"}`
		full    = `{do = "disk_full", at = "0s", node = "n3", for = "2s"}`
		exact   = `value = '^200 {"value": "(.*)"}$'`
	)
	long := strings.Replace(small(`{do = "heal", at = "44s"}`), `"3s"`, `"45s"`, 1)
	// The load outlasts the faults, however quickly the clients' requests are rejected.
	starting := small(`{do = "crash", at = "2s", node = "n1", for = "800ms"}`, restart)
	starting = strings.Replace(starting, "requests_per_client = 15", "requests_per_client = 50", 1)
	for _, c := range []struct{ name, flags, keys, scenario, violated, caveats string }{
		{"a correct server", "", exact + "\nforbidden_output = 'panic'", small(restart), "", ""},
		{"a crash loop", "-bug crash-loop", "", small(crash), "liveness", "exits"},
		{"a slow crash loop", "-bug slow-crash-loop", "", long, "liveness", "exits"},
		{"one exit", "-bug exit-once", "", small(crash), "assertion", "exits"},
		{"a forbidden line", "-bug exit-once", "forbidden_output = 'inconsist'", small(crash), "assertion", ""},
		{"a deadlock", "-bug deadlock", "", "", "liveness", ""},
		{"a deadlock of writes", "-bug write-deadlock", "", "", "liveness", ""},
		{"a backup that rejects requests", "-bug reject", "", "", "", "not read"},
		{"a recovered runtime error", "-bug recover", "", "", "", "recovered"},
		{"a forbidden recovery", "-bug recover", "forbidden_output = 'panic'", "", "assertion", "recovered"},
		{"a panic in a handler", "-bug handler-panic", "", "", "no_panic", "recovered"},
		{"a tolerated panic in a handler", "-bug handler-panic", "restart_panics = true", "", "", "recovered"},
		{"a deadlock of deletes", "-bug delete-deadlock", "", "", "liveness", ""},
		{"a deadlock of one key", "-bug key-lock", "", strings.Replace(small(), "mix", "keys = {count = 1}, mix", 1),
			"liveness", ""},
		{"no new keys", "-bug no-new-keys", "", "", "", "rejected"},
		{"a backup that serves only reads", "-bug read-only", "", "", "", "rejected"},
		{"a slow backup", "-bug slow", "", "", "", "slow"},
		{"a recovery of package fmt", "-bug nil-stringer", "forbidden_output = 'panic'", "", "", ""},
		{"a crash loop on a slow network", "-bug crash-loop", "", small(crash) + "network.latency = '90ms'",
			"liveness", "exits"},
		{"an endless recursion", "-bug recursion", "", "", "no_panic", "computing, spinning"},
		{"a deep recursion", "-bug finite-recursion", "", "", "", ""},
		{"a leak", "-bug leak", "", "", "", "descriptors"},
		{"garbage with a pattern", "-bug garbage", exact, "", "no_panic", ""},
		{"a shutdown that hangs", "-drain 1h", "", small(restart), "", "killed"},
		{"no handler for SIGTERM", "-bug no-handler", "", small(restart), "", "no handler"},
		{"a handler for another signal", "-bug other-handler", "", small(restart), "", "no handler"},
		{"a handler that raises SIGTERM again", "-reraise", "", small(restart), "", ""},
		{"SIGTERM during a start", "-bug no-handler", "", starting, "", ""},
		{"a damaged server", "-bug panic-at-restart", allDiskFaults, three(rot), "", "exits, not read, waived"},
		{"damage that is over", "-bug panic-at-restart", allDiskFaults + "restart_panics = true",
			three(full, crash), "liveness", "exits, waived"},
		{"a majority", "", "", three() + "heal = ['n1', 'n2']", "", "not healed"},
		{"no healing", "", "", small() + "settle = 'off'", "", "not read"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, verdict := verdictOf(load(t, describe(t, c.flags, c.keys), cmp.Or(c.scenario, small())))
			if violated(&r) != c.violated || (c.violated == "" && r.Status != lab.Pass) ||
				caveatKinds(&r) != c.caveats {
				t.Errorf("want the violation %q and the caveats %q, got\n%s", c.violated, c.caveats, verdict)
			}
			for _, caveat := range r.Caveats {
				if !strings.Contains(verdict, caveat.Text) {
					t.Errorf("the verdict lacks %q:\n%s", caveat.Text, verdict)
				}
			}
		})
	}
}

// TestUpgradesOutlastHealing checks that slow servers are all upgraded, one at a time.
func TestUpgradesOutlastHealing(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-drain 8s", sameVersion(t)), small(
		`{do = "upgrade", at = "2s", node = "n1", for = "1s", as = "first"}`,
		`{do = "upgrade", after = "first", wait = "2s", node = "n2", for = "1s"}`))
	var got []string
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.FaultBegan {
			got = append(got, r.Server.String()+" at "+(r.At.Sub(0)/1e9*1e9).String())
		}
	})
	if want := []string{"n1 at 10s", "n2 at 20s"}; r.Status != lab.Pass || !slices.Equal(got, want) {
		t.Errorf("status %v, violation %v, and upgrades %q; want %q", r.Status, r.Violation, got, want)
	}
}

func TestDate(t *testing.T) {
	t.Parallel()
	first := ""
	new(lab.Lab).Run(load(t, describe(t, "", "date = '2027-03-04'"), small()), 1, func(r *record.Record) {
		if r.Kind == record.Printed && !r.Success {
			first = cmp.Or(first, r.Text)
		}
	})
	if !strings.HasPrefix(first, "2027/03/04 ") {
		t.Errorf("the first line of output is %q", first)
	}
}

type sweepSummary struct {
	Status                lab.Status
	Requests              []lab.RequestCount
	Caveats               []caveat.Group
	Unreached, Uninjected []string
}

func summaryOf(t *testing.T, s *scenario.Scenario, seedRange string) sweepSummary {
	seeds, _ := campaign.ParseSeeds(seedRange)
	report := sweep.New(sweep.Plan{
		Common:   campaign.Common{Seeds: seeds, Shard: campaign.Unsharded},
		Subjects: []sweep.Subject{sweep.NewSubject(s, "test", nil)},
	})
	var decoded struct{ Scenarios []sweepSummary }
	if err := cmp.Or(report.Run(campaign.Options{Workers: 1}), json.Unmarshal(report.JSON(nil), &decoded)); err != nil {
		t.Fatal(err)
	}
	return decoded.Scenarios[0]
}

func TestARequestThatNeverSucceeds(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]lab.Status{"": lab.Pass, "-bug no-delete": lab.Undecided} {
		got := summaryOf(t, load(t, describe(t, flags, ""), small()), "1-5")
		if deletes := got.Requests[2]; got.Status != want || (deletes.Succeeded > 0) != (want == lab.Pass) {
			t.Errorf("flags %q: got %+v, want the status %v", flags, got, want)
		}
	}
}

func TestRecoveredPanicNamesItsSite(t *testing.T) {
	t.Parallel()
	r := new(lab.Lab).Run(load(t, describe(t, "-bug recover", ""), small()), 1, nil)
	pattern := regexp.MustCompile(`closed channel, in main\.[\w.(*)]+ \(health\.go:(\d+)\)`)
	site := pattern.FindStringSubmatch(fmt.Sprint(r.Caveats))
	if site == nil {
		t.Fatalf("the caveats %v name no function and line", r.Caveats)
	}
	source, err := os.ReadFile("testdata/server/health.go")
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(source), "closed <- requests")
	if want := fmt.Sprint(strings.Count(before, "\n") + 1); site[1] != want {
		t.Errorf("got line %s, want %s", site[1], want)
	}
}

// TestLoggedRuntimeErrorCountsOnce checks a panic that both the machine and net/http report.
func TestLoggedRuntimeErrorCountsOnce(t *testing.T) {
	t.Parallel()
	r := new(lab.Lab).Run(load(t, describe(t, "-bug handler-error", "restart_panics = true"), small()), 1, nil)
	if got := fmt.Sprint(r.Caveats); !strings.Contains(got, "once: runtime error: makeslice") {
		t.Errorf("got the caveats %s, want one runtime error", got)
	}
}

func TestSweepAddsUpCaveats(t *testing.T) {
	t.Parallel()
	description := describe(t, "-bug recover", "antithesis = true")
	got := summaryOf(t, load(t, description, small(stop("crash", "answered n1 #9"))), "1-2")
	if len(got.Caveats) != 1 || got.Caveats[0].Runs != 2 ||
		!slices.Equal(got.Unreached, []string{"drops a torn record"}) {
		t.Errorf("got %+v, want recovered panics in both runs, and one assertion that is never true", got)
	}
}

func TestOneServerGetsDiskErrors(t *testing.T) {
	t.Parallel()
	got := summaryOf(t, load(t, describe(t, "", allDiskFaults+"servers = 1"), "generate = true"), "1-6")
	if got.Status != lab.Pass || !slices.Equal(got.Uninjected, []string{"rot", "lose_write"}) {
		t.Errorf("got %+v, want a pass with both errors and without corruption", got)
	}
}

func TestAWorkloadThatGetsNoResponse(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{"": "", "-bug deadlock": "not read"} {
		if r, verdict := verdictOf(load(t, describeAlone(t, flags, ""), alone())); caveatKinds(&r) != want {
			t.Errorf("flags %q: want the caveats %q, got\n%s", flags, want, verdict)
		}
	}
}
