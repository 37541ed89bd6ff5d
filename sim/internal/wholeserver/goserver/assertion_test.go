package goserver_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
)

func TestAntithesisAssertions(t *testing.T) {
	deeptest.Only(t, "compiles the server with assertions")
	t.Parallel()
	const keys = "antithesis = true"
	text := small(stop("crash", "answered n1 #9"))
	r, verdict := verdictOf(load(t, describe(t, "-bug assertion", keys), text))
	if r.Status != lab.Violated || r.Violation.Assertion != "starts empty" ||
		!strings.Contains(verdict, `at main.go:7, with {"id": 1}`) {
		t.Errorf("want the failed assertion with its location and details, got\n%s", verdict)
	}
	if r, verdict := verdictOf(load(t, describe(t, "-bug assertion", ""), text)); r.Status != lab.Pass {
		t.Errorf("want a pass without the key, got\n%s", verdict)
	}

	s := load(t, describe(t, "", keys), text)
	if r, _ = verdictOf(s); r.Status != lab.Pass || !slices.Equal(r.Reached, []string{"recovers records"}) {
		t.Errorf("status %v, violation %v, reached %q", r.Status, r.Violation, r.Reached)
	}
	seeds, _ := campaign.ParseSeeds("1-2")
	report := sweep.New(sweep.Plan{
		Common:   campaign.Common{Seeds: seeds, Shard: campaign.Unsharded},
		Subjects: []sweep.Subject{sweep.NewSubject(s, "test", nil)},
	})
	var shown strings.Builder
	if err := report.Run(campaign.Options{Workers: 1}); err != nil {
		t.Fatal(err)
	}
	report.WriteText(&shown, sweep.TextOptions{})
	if !strings.Contains(shown.String(), "recovers records: 2 runs") {
		t.Errorf("the sweep does not count the assertion:\n%s", &shown)
	}
}
