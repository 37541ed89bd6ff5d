package zoo

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

var shrunkBugs = flag.Int("shrunk", 8, "the number of bugs that TestFromSweepToCase takes")

// TestFromSweepToCase follows a user who sweeps, shrinks, fixes the bug, and keeps the case.
// RAPID_SEED selects the bugs and the seeds.
func TestFromSweepToCase(t *testing.T) {
	deeptest.Only(t, "it sweeps and shrinks each bug")
	bugs, _ := loadZoo(t)
	bugs = slices.DeleteFunc(bugs, func(b Bug) bool { return b.Expects() || !b.isInCore() })
	first, _ := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 63)
	for n, i := range rand.New(rand.NewPCG(first, 0)).Perm(len(bugs))[:min(*shrunkBugs, len(bugs))] {
		t.Run(bugs[i].Name, func(t *testing.T) {
			t.Parallel()
			const seeds = 2000
			p := built(t, &bugs[i])
			from := first + uint64(n)*seeds
			found := p.violations(t, "stress", "-max-failures", "1", "-seeds", fmt.Sprint(from, "-", from+seeds-1))
			if len(found) == 0 {
				t.Skip("stress does not find the bug")
			}
			p.checkShrunk(t, "stress@"+found[0])
		})
	}
}

// isInCore reports whether b changes only raft/ and kv/.
func (b *Bug) isInCore() bool {
	return !slices.ContainsFunc(b.Changes, func(c Change) bool {
		return !strings.HasPrefix(c.File, "raft/") && !strings.HasPrefix(c.File, "kv/")
	})
}

// A runOutcome is the part of a result that is the same in a sweep and in a single run.
type runOutcome struct {
	Seed   string
	Status lab.Status
	Hash   string `json:"trace_hash"`
}

// outcomes returns the runs of a sweep.
func (p Program) outcomes(t *testing.T, arguments ...string) (runs []runOutcome) {
	file := filepath.Join(t.TempDir(), "runs.jsonl")
	if _, _, err := p.sweep(t.Context(), append(arguments, "-jsonl", file)...); err != nil {
		t.Fatal(err)
	}
	lines, _ := os.ReadFile(file)
	for line := range strings.Lines(string(lines)) {
		var run runOutcome
		if json.Unmarshal([]byte(line), &run) == nil && run.Seed != "" {
			runs = append(runs, run)
		}
	}
	return runs
}

// violations returns the seeds with which a sweep violates a check.
func (p Program) violations(t *testing.T, arguments ...string) (seeds []string) {
	for _, run := range p.outcomes(t, arguments...) {
		if run.Status == lab.Violated {
			seeds = append(seeds, run.Seed)
		}
	}
	return seeds
}

// checkShrunk checks that the cases of a run fail with the bug of p, and pass without it.
func (p Program) checkShrunk(t *testing.T, run string) {
	for _, budget := range [][]string{nil, {"-events", "1200000"}, {"-events", "20000"}} {
		file := filepath.Join(t.TempDir(), "case.toml")
		shrink := p.command(t.Context(), append([]string{"shrink", run, "-q", "-o", file}, budget...)...)
		if output, err := shrink.CombinedOutput(); err != nil {
			t.Fatalf("shrink %s: %v\n%s", run, err, output)
		}
		text, _ := os.ReadFile(file)
		s, err := scenario.Parse("case.toml", text)
		if err != nil {
			t.Fatal(err)
		}
		seeds := []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}
		if s.Seed != nil {
			seeds = []uint64{*s.Seed}
		}
		if budget == nil {
			lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(l string) bool {
				return l == "" || l[0] == '#'
			})
			cpu := shrink.ProcessState.UserTime() + shrink.ProcessState.SystemTime()
			t.Logf("%s %s: %d lines, %.1f CPU seconds, %d seeds", t.Name(), run, len(lines), cpu.Seconds(), len(seeds))
		}
		for _, seed := range seeds {
			var r struct{ Status lab.Status }
			output, _ := p.command(t.Context(), "run", file, "-json", "-seed", fmt.Sprint(seed)).Output()
			json.Unmarshal(output, &r)
			if r.Status != lab.Violated {
				t.Fatalf("%s %v: with the bug, seed %d has the status %q:\n%s", run, budget, seed, r.Status, text)
			}
			if r := new(lab.Lab).Run(s, seed, nil); r.Status != lab.Pass {
				t.Fatalf("%s %v: without the bug, seed %d has the status %q (%+v):\n%s", run, budget, seed, r.Status,
					r.Violation, text)
			}
		}
	}
}

// TestALongCaseComesFromAnotherSeed has a run whose own case has over 100 lines.
func TestALongCaseComesFromAnotherSeed(t *testing.T) {
	deeptest.Only(t, "it shrinks several runs")
	p := builtBug(t, "whole-again-unnoticed")
	saved := filepath.Join(t.TempDir(), "run")
	if p.command(t.Context(), "stress@70257", "-q", "-out", saved).Run() == nil {
		t.Fatal("the run passes")
	}
	text, err := p.command(t.Context(), "shrink", saved, "-q").Output()
	s, _ := scenario.Parse("case.toml", text)
	seeds := regexp.MustCompile(`stress@70257|seed[\s#]+7\d{4}`).FindAllSubmatch(text, -1)
	if err != nil || bytes.Count(s.Short(), []byte("\n")) > 40 || len(seeds) != 2 {
		t.Errorf("want a short case that names two seeds; got %v:\n%s", err, text)
	}
}
