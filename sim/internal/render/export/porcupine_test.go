package export_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestPorcupine_SkipsTheSearchIfTheRunIsLinearizable makes that claim about a run with a late
// failure, which only a search can find.
func TestPorcupine_SkipsTheSearchIfTheRunIsLinearizable(t *testing.T) {
	s, err := scenario.Parse("late.toml", []byte(`num_nodes = 3
		duration = "25s"
		fault = [{at = "24s", do = "crash", node = "leader", for = "500ms"}]
		workload = {retry = "100ms", sessions = false, arrivals.rate = 100, stop = "end"}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, claim := range []bool{false, true} {
		page := write(t, "porcupine", &export.Run{
			Play:           trace.FromRun(func(sink record.Sink) { new(lab.Lab).Run(s, 1, sink) }),
			IsLinearizable: func() bool { return claim },
		})
		if bars := strings.Count(page, `"Description":`); (bars >= 2000) != claim {
			t.Errorf("IsLinearizable = %v: got %d bars, want 2,000 only without a search", claim, bars)
		}
	}
}
