package operation

import (
	"slices"
	"testing"
)

func TestRowsAreComplete(t *testing.T) {
	names := map[string]bool{}
	for i, r := range All() {
		if r == nil {
			t.Fatalf("operation %d has no row", i+1)
		}
		if int(r.Number) != i+1 || r.Name == "" || names[r.Name] {
			t.Errorf("row %d has the number %d and the name %q", i+1, r.Number, r.Name)
		}
		names[r.Name] = true
		if r.Operands == 0 || r.Effect == 0 || r.Condition == 0 {
			t.Errorf("%s has a zero field: %+v", r.Name, r)
		}
		if (r.Operands == KeyExpectedValue) != (r.Condition == IfExpected) {
			t.Errorf("%s must have both an expected value and the condition IfExpected, or neither", r.Name)
		}
		isSimple := r.Operands == Key || r.Operands == KeyValue
		if (r.Request != nil || r.Script != "") && !isSimple && !r.HasExpected() {
			t.Errorf("%s has operands that scripts or templates cannot hold", r.Name)
		}
		if q := r.Request; q != nil && (q.About == "" || !slices.Contains(Described(), r)) {
			t.Errorf("the request of %s is incomplete, or its key is not one of scripts: %+v", r.Name, q)
		}
	}
}

// TestReleasedNumbersAndNames checks what traces and their hashes contain.
func TestReleasedNumbersAndNames(t *testing.T) {
	for i, want := range []string{
		"", "put", "get", "delete", "open session", "write", "clear", "cas", "acquire", "release",
		"append",
	} {
		if got := Of(uint8(i)).Name; got != want {
			t.Errorf("operation %d is %q, want %q", i, got, want)
		}
	}
	if r := Of(uint8(Count)); r.Number != 0 || r.IsRead() || r.IsChange() {
		t.Errorf("an unknown number has the row %+v", r)
	}
}
