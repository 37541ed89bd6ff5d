package command

import (
	"strings"
	"testing"

	"raftkv/scenarios"
)

// TestDescriptionsAreWholeSentences checks the descriptions that sim list extracts from the scenarios.
func TestDescriptionsAreWholeSentences(t *testing.T) {
	for _, name := range scenarios.All() {
		about := describeScenario(name)
		if !strings.HasSuffix(about, ".") && !strings.HasSuffix(about, "?") || strings.Count(about, " ") < 5 {
			t.Errorf("%s is described as %q", name, about)
		}
	}
}

// TestEveryScenarioHasOneGroup checks that sim list shows each built-in scenario exactly once.
func TestEveryScenarioHasOneGroup(t *testing.T) {
	groups := map[string]int{}
	for _, g := range scenarioGroups {
		for name := range strings.FieldsSeq(g.names) {
			groups[name]++
			if _, exists := scenarios.Read(name); !exists {
				t.Errorf("scenarioGroups lists %s, which is not a built-in scenario", name)
			}
		}
	}
	for _, name := range scenarios.All() {
		if groups[name] != 1 {
			t.Errorf("%s is in %d groups, want 1; edit scenarioGroups in list.go", name, groups[name])
		}
	}
}

// TestQuietListIsUngrouped checks the output that scripts read.
func TestQuietListIsUngrouped(t *testing.T) {
	code, stdout, _ := typed("list -q")
	if want := strings.Join(scenarios.Names(), "\n") + "\n"; code != exitPass || stdout != want {
		t.Errorf("sim list -q: exit code %d, output %q, want 0 and %q", code, stdout, want)
	}
}
