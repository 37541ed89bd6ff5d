package timeline_test

import (
	"fmt"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

func TestSimilarOutputCollapses(t *testing.T) {
	emit := func(sink record.Sink) {
		for id := range raft.ServerID(2) {
			sink(&record.Record{
				Event: 1, Kind: record.Started, Server: id + 1, Success: true, Text: frozen.WholeServer,
			})
		}
		for i := range uint64(41) {
			line := fmt.Sprintf("sent snapshot %d", i)
			if i == 20 {
				line = "stepping down"
			}
			sink(&record.Record{Event: 2 + i, Kind: record.Printed, Server: 1, Text: line})
		}
	}
	for collapse, want := range map[bool]int{false: 40, true: 10} {
		text := render(t, timeline.Options{Servers: 2, Collapse: collapse}, emit)
		if got := strings.Count(text, "sent snapshot"); got != want {
			t.Errorf("Collapse is %v: %d lines are shown, want %d", collapse, got, want)
		}
		if collapse {
			golden.Printf(t, "%s", text)
		}
	}
}
