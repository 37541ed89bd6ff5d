package lab

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

const benchGoldenFile = "../../../testdata/golden/bench.txt"

// TestBenchScenario_WorkloadNeverChanges pins the number of delivered messages and completed
// requests in bench.toml. Benchmark results are comparable over time only if these stay the same.
func TestBenchScenario_WorkloadNeverChanges(t *testing.T) {
	s := builtIn(t, "bench")
	l := Lab{Blind: true, Unread: onlyVerdict}
	var got strings.Builder
	got.WriteString("# seed, messages delivered between servers, requests answered\n")
	for seed := uint64(1); seed <= 10; seed++ {
		r := l.Run(s, seed, nil)
		fmt.Fprintln(&got, seed, r.Marks[delivered], r.Ops.Answered())
	}
	if golden.Rebaseline() {
		if err := os.WriteFile(benchGoldenFile, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(benchGoldenFile)
	if err != nil {
		t.Fatal(err)
	}
	compareLines(t, got.String(), string(want))
}
