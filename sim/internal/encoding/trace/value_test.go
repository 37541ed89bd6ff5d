package trace

import (
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/record"
)

// TestEnumerationsAreWhole guards against adding an enum value without adding it to the file
// format. It checks that the number after the last listed value of each enumeration has no name.
func TestEnumerationsAreWhole(t *testing.T) {
	for _, next := range []string{
		raft.MessageTypeCount.String(), (raft.Configuration + 1).String(),
		record.OutcomeCount.String(), (record.Stormed + 1).String(), record.ActionCount.String(),
		record.KindCount.String(),
	} {
		known := []string{"pending", "it has not ended"}
		if !strings.Contains(next, "(") && !slices.Contains(known, next) {
			t.Errorf("%s has a name that files do not know", next)
		}
	}
}
