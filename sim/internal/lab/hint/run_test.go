package hint_test

import (
	"slices"
	"strings"
	"testing"

	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/world"
	"raftkv/sim/scenario"
)

const leaderCrash = "[[fault]]\nat = \"50ms\"\ndo = \"crash\"\nnode = \"leader\"\nfor = \"1s\"\n"

func parse(t *testing.T, name, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse(name+".toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func assignments(t *testing.T, overrides []string) (set []scenario.Assignment) {
	t.Helper()
	for _, text := range overrides {
		a, err := scenario.ParseAssignment(text, "-set")
		if err != nil {
			t.Fatal(err)
		}
		set = append(set, a)
	}
	return set
}

// find returns a scenario of the top-level testdata directory with the given overrides.
func find(t *testing.T, name string, overrides ...string) *scenario.Scenario {
	t.Helper()
	found, err := scenario.Find("../../../../testdata/"+name+".toml", assignments(t, overrides)...)
	if err != nil {
		t.Fatal(err)
	}
	return found.Scenario
}

func recoveryCase(t *testing.T, name string, overrides ...string) *scenario.Scenario {
	t.Helper()
	return find(t, "recovery/"+name, overrides...)
}

func worldOf(l *lab.Lab) *world.World {
	w, _ := l.InProgress()
	return w
}

// caveat returns the caveat of r that has the given kind, or nil.
func caveat(r *lab.Result, kind string) *lab.Caveat {
	for i := range r.Caveats {
		if r.Caveats[i].Kind == kind {
			return &r.Caveats[i]
		}
	}
	return nil
}

func hasCaveat(r *lab.Result, kind string) bool { return caveat(r, kind) != nil }

func kindsOf(r *lab.Result) (kinds []string) {
	for _, c := range r.Caveats {
		kinds = append(kinds, c.Kind)
	}
	return kinds
}

// containsAll reports whether message contains each of the parts.
func containsAll(message string, parts ...string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(message, part) })
}
