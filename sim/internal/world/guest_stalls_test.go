package world

import (
	"testing"

	"raftkv/sim/internal/world/server"
)

// TestPerLineFavorsRareLines compares a line that is considered 1,000 times in a run with one that
// is considered once. Their expected numbers of stalls differ by the harmonic number, about 7.5.
func TestPerLineFavorsRareLines(t *testing.T) {
	config := Config{Stalls: Stalls{Every: 20, PerLine: true}}
	rare, common := 0, 0
	for run := range uint64(1000) {
		s := threadStalls{stalls: &stalls{environment: &environment{config: config, seed: run}}, id: 1}
		for range 1000 {
			if s.favors(server.Statement{At: "common.go:1"}) {
				common++
			}
		}
		if s.favors(server.Statement{At: "rare.go:1"}) {
			rare++
		}
	}
	if rare < 70 || rare > 130 || common < 650 || common > 850 {
		t.Errorf("got %d stalls of the rare line and %d of the common one, want about 100 and 750",
			rare, common)
	}
}
