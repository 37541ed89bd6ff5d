package faultverb

import (
	"reflect"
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
