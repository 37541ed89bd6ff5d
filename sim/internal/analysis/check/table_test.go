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
