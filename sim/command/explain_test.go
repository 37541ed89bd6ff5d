package command

import (
	"slices"
	"strings"
	"testing"

	"raftkv/scenarios"
)

// TestDescriptionsAreWholeSentences checks the descriptions that sim list extracts from the scenarios.
func TestDescriptionsAreWholeSentences(t *testing.T) {
	for _, name := range slices.Concat(scenarios.Names(), scenarios.Studies()) {
		about := about(name)
		if !strings.HasSuffix(about, ".") && !strings.HasSuffix(about, "?") || strings.Count(about, " ") < 5 {
			t.Errorf("%s is described as %q", name, about)
		}
	}
}
