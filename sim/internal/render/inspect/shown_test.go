package inspect

import (
	"strings"
	"testing"
)

func TestChangeText_ShowsTheDifferenceOfLongValues(t *testing.T) {
	for length := range 3 * shownInStep {
		same := strings.Repeat("é", length)
		old, now, _ := strings.Cut(changeText(same+"1"+same, same+"2"+same), " -> ")
		if !strings.Contains(old, "1") || !strings.Contains(now, "2") || len(now) > shownInStep+len("...") {
			t.Fatalf("after %d equal characters, got %q and %q", length, old, now)
		}
	}
}
