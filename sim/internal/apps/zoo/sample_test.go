package zoo

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/scenario"
)

// This file measures how many mutants of a random sample the scenario stress detects; see TestMutants.

var (
	sampleSize  = flag.Int("sample", 0, "test only this many mutants, chosen at random; 0 means all")
	sampleSeed  = flag.Uint64("sample-seed", 1, "the seed that chooses and orders the mutants")
	searchSeeds = flag.Uint64("stress", 0, "test each mutant only with stress, with this many seeds")
)

// sampleMutants returns the numbers of size mutants out of total, or of all if size is 0. Their order is random, so
// that even a partial run samples all of the code. A larger sample with the same seed extends a smaller one.
func sampleMutants(total, size int, seed uint64) []int {
	numbers := rand.New(rand.NewPCG(seed, 0)).Perm(total)
	for i := range numbers {
		numbers[i]++
	}
	if size > 0 {
		return numbers[:min(size, total)]
	}
	return numbers
}

// stressRuns returns the first seeds of stress. It generates each scenario once, for all mutants.
func stressRuns(t *testing.T) (runs []*baselineRun) {
	s, err := scenario.Find(scenarios.Stress)
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= *searchSeeds; seed++ {
		runs = append(runs, &baselineRun{scenario: s.ForSeed(seed), seed: seed})
	}
	return runs
}

// summary returns the detection rate of the given mutants, and lists those that no check has detected.
func (h *mutationRun) summary(numbers []int) string {
	var survived, stopped []string
	for _, number := range slices.Sorted(slices.Values(numbers)) {
		m := &h.mutants[number-1]
		result := h.result(number)
		entry := fmt.Sprintf("%s:%d, in %s\n\tline:   %s\n\tchange: %s\n\tresult: %s\n",
			m.file, m.line, m.within, m.text, strings.Join(strings.Fields(m.change), " "), result)
		switch {
		case strings.HasPrefix(result, undetected):
			survived = append(survived, entry)
		case strings.HasPrefix(result, abortedResult):
			stopped = append(stopped, entry)
		}
	}
	detected := len(numbers) - len(survived) - len(stopped)
	return fmt.Sprintf("%d of %d mutants detected (%.1f%%), %d aborted, %d survived; sampled from %d\n%s",
		detected, len(numbers), 100*float64(detected)/float64(len(numbers)), len(stopped), len(survived),
		len(h.mutants), strings.Join(slices.Concat(stopped, survived), ""))
}

func TestSampleDependsOnlyOnItsSeed(t *testing.T) {
	all := sampleMutants(5, 0, 1)
	if !slices.Equal(slices.Sorted(slices.Values(all)), []int{1, 2, 3, 4, 5}) {
		t.Errorf("all mutants are %v, want each of 1 to 5 once", all)
	}
	for _, size := range []int{3, 9} {
		if got, want := sampleMutants(5, size, 1), all[:min(size, 5)]; !slices.Equal(got, want) {
			t.Errorf("a sample of %d is %v, want %v", size, got, want)
		}
	}
	if slices.Equal(sampleMutants(100, 10, 1), sampleMutants(100, 10, 2)) {
		t.Error("two seeds give the same sample")
	}
}

func TestSummaryListsWhatNoCheckDetected(t *testing.T) {
	var h mutationRun
	for i, result := range []string{"stress 7: liveness", unreached, abortedResult + "exit status 1"} {
		h.mutants = append(h.mutants, mutant{file: "raft/a.go", line: i + 1})
		h.known += fmt.Sprintf("%v\t%s\n", &h.mutants[i], result)
	}
	got := h.summary([]int{3, 1, 2})
	for part, want := range map[string]bool{"1 of 3": true, "a.go:1": false, "a.go:2": true, "a.go:3": true} {
		if strings.Contains(got, part) != want {
			t.Errorf("contains %q = %t, want %t:\n%s", part, !want, want, got)
		}
	}
}
