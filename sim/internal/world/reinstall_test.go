package world

import (
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestReinstall_StartsWithEmptyLogAndTermZero checks that a reinstalled server starts with an empty
// log and term 0, whether it was up or down. Detecting the consequences is left to the checkers.
func TestReinstall_StartsWithEmptyLogAndTermZero(t *testing.T) {
	for _, before := range []record.Verb{record.Reinstall, record.Crash, record.PowerLoss, record.LoseDisk} {
		records, _ := run(t, defaultWorld(lasting(3*vtime.Second), with(on(before, 2, vtime.Second, 0),
			on(record.Reinstall, 2, 2*vtime.Second, 0))), 1)
		starts := records.of(record.Restarted)
		last := starts[len(starts)-1]
		if last.At != instant(2*vtime.Second) || last.Index != 0 || last.Term != 0 {
			t.Errorf("after %v: n2 started at %v with %d entries and term %d, want 2s, 0, and 0",
				before, last.At, last.Index, last.Term)
		}
	}
}
