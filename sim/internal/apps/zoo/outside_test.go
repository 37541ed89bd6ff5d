package zoo

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
)

var outsideSeeds = flag.Uint64("outside", 0, "the number of seeds with which to search for each bug from the outside")

// TestDetectionFromTheOutside measures, on demand, how many safety bugs stress detects with only the
// checks that apply to a black box:
//
//	go test ./sim/internal/apps/zoo -run TestDetectionFromTheOutside -v -timeout 0 -outside 20000
//
// It logs the result for each bug, and then the rate. It fails if correct code fails one of the seeds.
func TestDetectionFromTheOutside(t *testing.T) {
	if *outsideSeeds == 0 {
		t.Skip("the rate is measured with -outside SEEDS")
	}
	if r := built(t, new(Bug{Name: "correct"})).searchFromOutside(t); r != nil {
		t.Fatalf("correct code: %v", r)
	}
	bugs, _ := loadZoo(t)
	var missed []string
	total, panics := 0, 0
	for _, b := range slices.DeleteFunc(bugs, func(b Bug) bool { return !b.isSafetyBug() }) {
		t.Run(b.Name, func(t *testing.T) {
			total++
			r := built(t, &b).searchFromOutside(t)
			if r == nil {
				missed = append(missed, b.Name)
				t.Log("missed")
				return
			}
			if r.Violation.Check == check.NoPanic.String() {
				panics++
			}
			t.Log(r)
		})
	}
	t.Logf("%d of %d bugs detected, %d of them by a panic; missed: %s", total-len(missed), total, panics,
		strings.Join(missed, ", "))
}

// isSafetyBug reports whether b is a harmful bug outside the guests that neither a check of progress nor an
// expectation is meant to detect.
func (b *Bug) isSafetyBug() bool {
	ofProgress := func(name string) bool {
		return name == check.Liveness.String() || name == check.Finished.String() || name == expectation
	}
	return b.Harmless == "" && !b.isInGuest() && !slices.ContainsFunc(b.Judges, ofProgress)
}

// A detection is a run of stress that violates a check.
type detection struct {
	runResult
	seed int
}

func (d *detection) String() string {
	return fmt.Sprintf("seed %d violates %s", d.seed, d.Violation.Check)
}

// searchFromOutside sweeps stress without the checks that read logs and votes, and returns the first run that
// violates another check, or nil.
func (p Program) searchFromOutside(t *testing.T) *detection {
	t.Helper()
	file := filepath.Join(t.TempDir(), "lines.jsonl")
	arguments := []string{Stress, "-seeds", fmt.Sprint("1-", *outsideSeeds), "-max-failures", "1", "-jsonl", file}
	for _, c := range check.Checks() {
		if c.NeedsLog() {
			arguments = append(arguments, "-set", "checks."+c.String()+"=false")
		}
	}
	report, _, err := p.sweep(t.Context(), arguments...)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := readLines(file)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(lines, func(r runResult) bool { return r.Status == string(lab.Violated) }); i >= 0 {
		return &detection{lines[i], i + 1}
	}
	if uint64(len(lines)) < *outsideSeeds {
		t.Fatalf("the sweep stopped after %d runs without a violation: %s", len(lines), report)
	}
	return nil
}
