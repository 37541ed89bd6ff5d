package against

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"raftkv/sim/internal/analysis/cost"
)

// TestOldDefinitions compares the counters that an old caller gets with the current ones.
func TestOldDefinitions(t *testing.T) {
	for name, want := range map[string][]string{
		"failover-p99": {"p50", "p99"}, "idle-restore": {"p50", "p99", "leaderless"},
	} {
		text, err := os.ReadFile("../../../../testdata/figures/" + name + ".toml")
		if err != nil {
			t.Fatal(err)
		}
		var pair [2]batch
		c := Comparison{Scenarios: []*Scenario{{Now: text, batches: []*[2]batch{&pair}}}}
		for side, args := range [][]string{{"1-10", "3"}, {"1-10", "3", "1"}} {
			var out bytes.Buffer
			if err := Serve(args, bytes.NewReader(text), &out); err != nil {
				t.Fatal(err)
			}
			file, err := parse(out.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			c.Seeds = file.Seeds
			if pair[side], err = file.Scenarios[0].batch(c.Seeds); err != nil {
				t.Fatal(err)
			}
		}
		sameP99 := func(a, b Run) bool { return a.Counts[cost.P99] == b.Counts[cost.P99] }
		if name == "failover-p99" && slices.EqualFunc(pair[baseline].runs, pair[current].runs, sameP99) {
			t.Error("an old caller gets latencies from the due time")
		}
		r := c.Report(0, nil)
		if p := r.Parts[0]; r.Status() != Same || p.Differ > 0 || !slices.Equal(p.Redefined, want) ||
			len(p.Changes)+len(want) != len(cost.Metrics()) {
			t.Errorf("%s: got %v with %d metrics, without %q", name, r.Status(), len(p.Changes), p.Redefined)
		}
		pair[baseline] = pair[current]
		if p := c.Report(0, nil).Parts[0]; p.Redefined != nil {
			t.Errorf("%s: equal definitions omit %q", name, p.Redefined)
		}
	}
}
