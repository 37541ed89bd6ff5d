package check

import (
	"reflect"
	"testing"
)

func TestEveryCheckHasACompleteRow(t *testing.T) {
	for c := Check(1); c < checkCount; c++ {
		for field, value := range reflect.ValueOf(table[c]).Fields() {
			if value.IsZero() {
				t.Errorf("check %d (%v) does not set %s", c, c, field.Name)
			}
		}
	}
	if checkCount > 64 || Assertion != checkCount-1 {
		t.Errorf("the checks must fit in a Set, and Assertion must be the last one")
	}
}

func TestLacksProgress(t *testing.T) {
	for _, c := range []struct {
		v    Violation
		want bool
	}{
		{Violation{Check: Liveness}, true},
		{Violation{Check: Finished}, true},
		{Violation{Check: AppendGoesOn}, true},
		{Violation{Check: IdleRepair}, true},
		{Violation{Check: Sessions, category: Progress}, true},
		{Violation{Check: Sessions}, false},
		{Violation{Check: Agreement}, false},
	} {
		if got := LacksProgress(&c.v); got != c.want {
			t.Errorf("LacksProgress(%v, %v) = %v, want %v", c.v.Check, c.v.Category(), got, c.want)
		}
	}
}
