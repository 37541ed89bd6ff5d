package sweep

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

func canary(t *testing.T) *scenario.Scenario {
	data, ok := scenarios.Read("canary")
	if !ok {
		t.Fatal("there is no canary")
	}
	return parse(t, "canary", string(data))
}

// TestCanary checks that the canary violates both properties and invariants, and that the result
// lists the violated checks.
func TestCanary(t *testing.T) {
	s := canary(t)
	c := RunCanary(s)
	if len(c.Missed) > 0 || c.Scenario != "canary" || c.Seed != CanarySeed {
		t.Errorf("got %+v", c)
	}
	kinds := map[check.Kind]int{}
	for _, req := range requiredCanaryChecks() {
		kinds[req.Kind()]++
		if !slices.Contains(c.Checks, req.String()) {
			t.Errorf("%v is not among %q", req, c.Checks)
		}
	}
	if kinds[check.Property] < 1 || kinds[check.Invariant] < 1 {
		t.Errorf("what must convict it are %v", requiredCanaryChecks())
	}
	r := new(lab.Lab).Run(s, CanarySeed, nil)
	if r.Hash.String() != c.Trace {
		t.Errorf("the canary had trace %s, want %v", c.Trace, r.Hash)
	}
	for _, v := range r.Checks {
		if want := v.Status == check.Violated; slices.Contains(c.Checks, v.Check.String()) != want {
			t.Errorf("%v is %v, the checks are %q", v.Check, v.Status, c.Checks)
		}
	}
}

// TestEverySeedOfTheCanaryIsConvicted checks that the canary violates all required checks with many
// seeds. A canary that depended on one seed could break with any change to the simulator.
func TestEverySeedOfTheCanaryIsConvicted(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs many seeds, on one thread")
	}
	s := canary(t)
	sim := new(lab.Lab)
	for seed := uint64(1); seed <= 300; seed++ {
		r := sim.Run(s, seed, nil)
		for _, v := range r.Checks {
			if slices.Contains(requiredCanaryChecks(), v.Check) && v.Status != check.Violated {
				t.Fatalf("with seed %d %v is %v", seed, v.Check, v.Status)
			}
		}
	}
}

// TestASilentJudgeIsNamed checks that if the canary violates only some of the required checks, the
// message names both the violated checks and the missed ones.
func TestASilentJudgeIsNamed(t *testing.T) {
	var required []string
	for _, req := range requiredCanaryChecks() {
		required = append(required, req.String())
	}
	for _, name := range required {
		s := canary(t)
		s.ChecksOff = []string{name}
		c := RunCanary(s)
		if !c.Detected() || !slices.Equal(c.Missed, []string{name}) ||
			!containsAll(c.String(), slices.Concat(c.Checks, required)...) {
			t.Errorf("without %s: got %+v: %v", name, c, &c)
		}
		golden.Printf(t, "without %s\n\t%v", name, &c)
	}
	c := RunCanary(parse(t, "calm", calm))
	if c.Detected() || !slices.Equal(c.Missed, required) || !containsAll(c.String(), required...) {
		t.Errorf("a canary that passes: got %+v: %v", c, &c)
	}
	golden.Printf(t, "a canary that passes\n\t%v", &c)
}

// TestWhatACanaryIsWorth checks when a sweep has the status [lab.Void], which means that its
// checker is not known to work. A sweep is void only if neither the canary (the checker's
// self-test) nor any other run has a violation. Merging the sweep's file must give the same report.
func TestWhatACanaryIsWorth(t *testing.T) {
	// The "finished" check reports unanswered requests only if the network never heals.
	calm := "settle = \"off\"\n" + calm
	detected := []string{"finished"}
	missed := []string{"durability"}
	none := []string{}
	for _, test := range []struct {
		silent, checks []string
		scenario       string
		want           lab.Status
	}{
		{checks: detected, scenario: calm, want: lab.Pass},
		{checks: detected, silent: missed, scenario: calm, want: lab.Pass},
		{checks: none, scenario: calm, want: lab.Void},
		{checks: none, scenario: calm + "[expect]\nmin_leaders = 2\n", want: lab.Void},
		{checks: none, scenario: calm + "[network]\nloss = 1.0\n", want: lab.Violated},
		{checks: detected, silent: missed, scenario: calm + "[network]\nloss = 1.0\n",
			want: lab.Violated},
	} {
		p := planOf(t, "1-3", 0)
		p.Canary.Checks = test.checks
		p.Canary.Missed = test.silent
		p.Subjects = []Subject{subject(t, "one", test.scenario)}
		r := New(p)
		file := append(header(&p), inOrder(t, &p, sweepAll(t, r, 2))...)
		out := textOf(t, r)
		if got := r.Status(); got != test.want || !strings.Contains(flatReport(t, r), p.Canary.String()) {
			t.Errorf("%+v: %s\n%s", test, got, out)
		}
		golden.Printf(t, "violated %v, silent %v\n\t%v", test.checks, test.silent, &p.Canary)
		_, merged, err := merge(file)
		if err != nil || textOf(t, merged) != out {
			t.Errorf("%+v: merged it says another thing: %v", test, err)
		}
	}
}
