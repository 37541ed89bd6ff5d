package lab

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

const yardstickFile = "../../testdata/golden/bench.txt"

// TestTheYardstickNeverChanges: a figure of bench.toml can be compared with an older one only if a seed
// still makes the servers deliver as many messages, and answer as many requests.
func TestTheYardstickNeverChanges(t *testing.T) {
	s := builtIn(t, "bench")
	var l Lab
	var got strings.Builder
	got.WriteString("# seed, messages delivered between servers, requests answered\n")
	for seed := uint64(1); seed <= 10; seed++ {
		r := l.Run(s, seed, nil)
		fmt.Fprintln(&got, seed, r.Marks[delivered], r.Ops.Answered())
	}
	if golden.Rebaseline() {
		if err := os.WriteFile(yardstickFile, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(yardstickFile)
	if err != nil {
		t.Fatal(err)
	}
	compareLines(t, got.String(), string(want))
}
