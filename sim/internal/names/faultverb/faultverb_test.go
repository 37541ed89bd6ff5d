package faultverb

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

func TestEveryVerbHasOneCompleteRow(t *testing.T) {
	if len(rows) != Count-1 {
		t.Errorf("there are %d rows for %d verbs", len(rows), Count-1)
	}
	for number := uint8(1); number < Count; number++ {
		row := Of(number)
		for field, value := range reflect.ValueOf(row).Fields() {
			if value.IsZero() {
				t.Errorf("verb %d (%v) does not set %s", number, row, field.Name)
			}
		}
		if named, _ := Named(row.Name); named.Number != number {
			t.Errorf("verbs %d and %d are both named %q", number, named.Number, row.Name)
		}
		if row.Nemesis != Never && (row.Safety == Unsafe || row.Span == Ending) {
			t.Errorf("the nemesis generates %v, which is unsafe or only ends other faults", row)
		}
		golden.Printf(t, "%d %v\n", number, row) // both are file format
	}
}

func TestUnknownVerbsHaveNoRow(t *testing.T) {
	_, known := Named("")
	if known || Of(uint8(0)).Number != 0 || Of(uint8(Count)).Number != 0 {
		t.Error("a verb that does not exist has a row")
	}
}

func TestClockFaults(t *testing.T) {
	for _, c := range []struct {
		verb                             uint8
		disturbs, withoutRho, despiteRho bool
	}{
		{Pause, false, false, false},
		{ClockDrift, true, true, false},
		{ClockJump, true, true, true},
	} {
		r := Of(c.verb)
		if r.DisturbsClock() != c.disturbs || r.BreaksLeases(0) != c.withoutRho || r.BreaksLeases(1) != c.despiteRho {
			t.Errorf("%v: DisturbsClock, BreaksLeases(0), BreaksLeases(1) = %v, %v, %v", r,
				r.DisturbsClock(), r.BreaksLeases(0), r.BreaksLeases(1))
		}
	}
	for _, r := range rows {
		if (r.Clock == BoundedDrift) != slices.Contains(r.Required, "drift") {
			t.Errorf("%v: a verb has BoundedDrift exactly if it requires the key drift", r)
		}
	}
}

// TestBrowserListsLinkVerbs checks the one list of verbs that cannot be derived from the table.
func TestBrowserListsLinkVerbs(t *testing.T) {
	script, err := os.ReadFile("../../learning/play/browser/acts.js")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(script), "const linkVerbs = ")
	var got []string
	if err := json.NewDecoder(strings.NewReader(list)).Decode(&got); err != nil {
		t.Fatal(err)
	}
	want := Names(func(e Effect) bool { return e == Links || e == Messages })
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("linkVerbs = %q, want %q", got, want)
	}
}
