package sweep

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
)

func TestPassingReportIsShort(t *testing.T) {
	var runs []Line
	for seed := range uint64(10) {
		runs = append(runs, lineWithStatus(seed+1, lab.Pass))
	}
	r := reportOf(t, 0, calm, runs...)
	short := render(t, r, TextOptions{})
	verbose := render(t, r, TextOptions{Verbose: true})
	if lines := strings.Split(strings.TrimSpace(short), "\n"); !strings.HasPrefix(lines[len(lines)-1], "PASS:") {
		t.Errorf("the report does not end with the verdict:\n%s", short)
	}
	for _, detail := range []string{r.plan.Canary.String(), r.scenarios[0].trace.String()} {
		if strings.Contains(short, detail) || !strings.Contains(verbose, detail) {
			t.Errorf("want %q only in the verbose report:\n%s\n%s", detail, short, verbose)
		}
	}
	golden.Printf(t, "%s\n%s", short, verbose)
}

func TestFailingReportEndsWithCommands(t *testing.T) {
	p := planOf(t, "1-4,23,49,70", 0) // the failing scenario is not the last one
	r := New(p)
	sweepAll(t, r, 2)
	r.Rerun()
	advice := func(s *Subject, _, _ uint64) string { return "  reproduce  sim " + s.Name + "\n" }
	for _, o := range []TextOptions{{}, {Quiet: true}, {Verbose: true}} {
		o.Advice = advice
		got := render(t, r, o)
		before, after, _ := strings.Cut(got, "\nVIOLATION:")
		if strings.Contains(before, "sim mixed") || !strings.HasSuffix(after, " sim mixed\n") {
			t.Errorf("%+v: want the failures last, after the verdict:\n%s", o, got)
		}
		if !o.Quiet && !o.Verbose {
			golden.Printf(t, "%s", got)
		}
	}
}
