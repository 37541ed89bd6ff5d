package zoo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// fakeSweepEnv is the environment variable that makes the test binary act as "sim sweep". Its value
// holds one JSONL line per seed, starting at seed 1. The same lines are used for every scenario. On
// reaching a line that is not the result of a run, the process prints it to standard output and
// exits.
const fakeSweepEnv = "ZOO_PUPPET"

func TestMain(m *testing.M) {
	if verdicts := os.Getenv(fakeSweepEnv); verdicts != "" {
		fakeSweep(strings.Split(verdicts, "\n"))
	}
	code := m.Run()
	os.RemoveAll(combinedDir)
	os.Exit(code)
}

func fakeSweep(verdicts []string) {
	after := func(flag string) string { return os.Args[slices.Index(os.Args, flag)+1] }
	first, last := 0, 0
	fmt.Sscanf(after("-seeds"), "%d-%d", &first, &last)
	file, err := os.Create(after("-jsonl"))
	if err != nil {
		panic(err)
	}
	fmt.Fprintln(file, `{"format":"raftkv-sweep"}`)
	for _, argument := range os.Args {
		for seed := first; seed <= last && filepath.Ext(argument) == extension; seed++ {
			verdict := verdicts[(seed-1)%len(verdicts)]
			if !strings.Contains(verdict, `"events"`) {
				fmt.Println(verdict)
				os.Exit(70)
			}
			fmt.Fprintln(file, verdict)
		}
	}
	os.Exit(0)
}

// Abbreviated output lines of a sweep.
const (
	passes     = `{"status":"pass","events":100}`
	namedFails = `{"status":"violation","events":50,"violated":["vote_once"],` +
		`"violation":{"check":"vote_once","event":30}}`
	otherFails = `{"status":"violation","events":50,"violated":["log_matching"],"violation":{"check":"log_matching"}}`
	bothFail   = `{"status":"violation","events":50,"violated":["log_matching","vote_once"],` +
		`"violation":{"check":"log_matching"}}`
	clientsFail = `{"status":"violation","events":50,"violated":["linearizability"],` +
		`"violation":{"check":"linearizability"}}`
	panicked  = `{"status":"violation","events":50,"violated":["no_panic"],"violation":{"check":"no_panic"}}`
	unmet     = `{"status":"unmet","events":100}`
	undecided = `{"status":"undecided","events":100}`
	aborted   = `{"error":"a step before all was carried out"}`
	crashed   = `panic: out of memory`
)

// fakeProgram returns a Program whose sweeps cycle through the given verdicts.
func fakeProgram(t *testing.T, verdicts ...string) Program {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p := Program{root: newTree(t, validBug), dir: t.TempDir()}
	if err := os.Symlink(self, filepath.Join(p.dir, programName)); err != nil {
		t.Skipf("no program can be linked: %v", err)
	}
	t.Setenv(fakeSweepEnv, strings.Join(verdicts, "\n"))
	return p
}

// TestAHuntGoesOnUntilANamedJudgeConvicts checks that a failure counts as a detection only if the
// bug's file lists the failed check.
func TestAHuntGoesOnUntilANamedJudgeConvicts(t *testing.T) {
	for name, verdicts := range map[string][]string{
		"at once":                   {namedFails},
		"later":                     {passes, passes, namedFails},
		"another judge":             {otherFails, namedFails},
		"after another judge":       {otherFails, bothFail},
		"a panic is no proof":       {panicked, namedFails},
		"nor is a crash":            {aborted, crashed, namedFails},
		"nor a run without verdict": {unmet, undecided, namedFails},
	} {
		t.Run(name, func(t *testing.T) {
			b := Bug{Name: "bug", Judges: []string{"vote_once"}, Scenario: "hunts/calm.toml"}
			last := uint64(len(verdicts))
			seed, err := b.Seek(t.Context(), fakeProgram(t, verdicts...), 1, last)
			if err != nil || seed != last {
				t.Errorf("caught with seed %d, %v; want %d", seed, err, last)
			}
		})
	}
}

// TestAHuntEndsWithItsSeeds checks that a search runs no seed beyond its range.
func TestAHuntEndsWithItsSeeds(t *testing.T) {
	b := Bug{Judges: []string{"vote_once"}, Scenario: "hunts/calm.toml"}
	if seed, err := b.Seek(t.Context(), fakeProgram(t, passes, passes, namedFails), 1, 2); err == nil {
		t.Errorf("caught with seed %d", seed)
	}
}

// TestAHuntInVain checks that a search without a detection describes its inconclusive runs.
func TestAHuntInVain(t *testing.T) {
	for name, c := range map[string]struct {
		verdicts []string
		want     []string
	}{
		"nothing":    {[]string{passes, passes}, nil},
		"others":     {[]string{otherFails, panicked}, []string{"violation log_matching", "violation no_panic"}},
		"crashes":    {[]string{aborted, crashed}, []string{"a step before all was carried out", ""}},
		"no verdict": {[]string{unmet, undecided}, []string{"unmet expect", "undecided"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := Bug{Name: "bug", Judges: []string{"vote_once"}, Scenario: "hunts/calm.toml"}
			p := fakeProgram(t, c.verdicts...)
			h := b.search(1, uint64(len(c.verdicts)))
			var trail Progress
			if err := p.Search(t.Context(), &h, &trail); err != nil || len(trail.Inconclusive) != len(c.want) {
				t.Fatalf("the odd runs are %q, %v; want %d", trail.Inconclusive, err, len(c.want))
			}
			_, err := b.Seek(t.Context(), p, 1, h.Seeds)
			golden.Error(t, strings.Join(c.verdicts, "\n"), err)
			if !errors.Is(err, ErrNotDetected) || !strings.Contains(err.Error(), "testdata/zoo/bug.toml") {
				t.Errorf("the error is %v", err)
			}
			for i, odd := range trail.Inconclusive {
				if !strings.Contains(odd, c.want[i]) || !strings.Contains(odd, fmt.Sprint(i+1)) ||
					!strings.Contains(err.Error(), odd) {
					t.Errorf("want seed %d and %q in %q, and that in %q", i+1, c.want[i], odd, err)
				}
			}
		})
	}
}

// TestShowOmitsCommands checks that the output of a failing run keeps its verdict and omits the
// commands for the temporary binary.
func TestShowOmitsCommands(t *testing.T) {
	bugs, _ := loadZoo(t)
	b := &bugs[slices.IndexFunc(bugs, func(b Bug) bool { return b.Name == "promise-of-an-earlier-sync" })]
	p := built(t, b)
	full, _ := p.command(t.Context(), "run", "-scenario", b.Scenario, "-seed", "1").Output()
	got, err := p.Show(t.Context(), b.Scenario, "1", "")
	if err != nil || !strings.Contains(got, "\nVIOLATION: ") || strings.Contains(got, programName) ||
		!strings.Contains(string(full), programName) {
		t.Errorf("%v; got\n%s\nfrom\n%s", err, got, full)
	}
}

// TestAHuntInAnInvalidScenario checks that an invalid scenario is reported as an error, not as a
// search without a detection.
func TestAHuntInAnInvalidScenario(t *testing.T) {
	b := Bug{Judges: []string{"vote_once"}, Scenario: "hunts/calm.toml"}
	_, err := b.Seek(t.Context(), fakeProgram(t, `{"status":"invalid","error":"calm.toml:1: what?"}`), 1, 5)
	if err == nil || err.Error() != "calm.toml:1: what?" {
		t.Errorf("the error is %v", err)
	}
}

// TestSearchResumes checks that interruptions do not change the results of a search, and that
// detections are counted under each criterion.
func TestSearchResumes(t *testing.T) {
	p := fakeProgram(t, passes, namedFails, otherFails, clientsFail, bothFail, unmet)
	h := Search{Stages: []Stage{{Scenarios: []string{"hunts/calm.toml"}, First: 1}}, Checks: []string{"vote_once"},
		Detections: 5, Seeds: 1000}
	var whole, pieces Progress
	if err := p.Search(t.Context(), &h, &whole); err != nil {
		t.Fatal(err)
	}
	for seeds := uint64(1); seeds <= 40; seeds += 3 {
		part := h
		part.Seeds = seeds
		if err := p.Search(t.Context(), &part, &pieces); err != nil {
			t.Fatal(err)
		}
	}
	for _, trail := range []*Progress{&whole, &pieces} {
		got := fmt.Sprint(trail.Runs, trail.Events, trail.Detected, trail.First, trail.By)
		if want := "14 890 [5 6 2] 2 map[vote_once:5]"; got != want {
			t.Errorf("the trail is %s, want %s", got, want)
		}
	}
}

// TestAnUnmetExpectation checks that an unmet expectation counts as a detection if the bug's file
// lists "expect" among its checks. A violation that the scenario expects must not count.
func TestAnUnmetExpectation(t *testing.T) {
	asExpected := strings.Replace(namedFails, `"status":"violation"`, `"status":"pass"`, 1)
	b := Bug{Judges: []string{expectation}, Scenario: "hunts/calm.toml"}
	if seed, err := b.Seek(t.Context(), fakeProgram(t, passes, asExpected, unmet), 1, 5); seed != 3 || err != nil {
		t.Errorf("caught with seed %d, %v; want 3", seed, err)
	}
}

// TestAHuntInSeveralScenarios checks that scenarios run in rotation, and that a crash in one does
// not skip the runs of the others.
func TestAHuntInSeveralScenarios(t *testing.T) {
	p := fakeProgram(t, passes, aborted, namedFails)
	h := Search{Stages: []Stage{{Scenarios: []string{"hunts/calm.toml", "hunts/calm.toml"}, First: 1}},
		Checks: []string{"vote_once"}, Detections: 3, Seeds: 1000}
	var trail Progress
	if err := p.Search(t.Context(), &h, &trail); err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(trail.Runs, trail.Events, trail.Detected, trail.First, len(trail.Inconclusive))
	if want := "11 490 [3 0 0] 3 4"; got != want {
		t.Errorf("the trail is %s, want %s", got, want)
	}
}

// TestOdds checks the estimated median and its confidence interval for several detection rates.
func TestOdds(t *testing.T) {
	for _, c := range []struct {
		caught, runs uint64
		want         Estimate
	}{
		{20, 20, Estimate{Median: 1, Low: 1, High: 1}},
		{20, 40, Estimate{Median: 1, Low: 1, High: 2}},
		{20, 2000, Estimate{Median: 69, Low: 48, High: 100}},
		{0, 1000, Estimate{Low: 257}},
		{0, 0, Estimate{}},
	} {
		trail := Progress{Runs: c.runs, Detected: [criterionCount]uint64{c.caught}}
		if got := trail.estimate(Named); got != c.want {
			t.Errorf("%d catches in %d runs: %+v, want %+v", c.caught, c.runs, got, c.want)
		}
	}
}
