package vocabulary

import (
	"strings"
	"testing"

	"raftkv/sim/record"
)

func TestLargeValuesShowTheirSize(t *testing.T) {
	for size, want := range map[int]string{
		5: "c1-2.", 900: "c1-2...", 5000: "c1-2... (5000 bytes)", 100_000: "c1-2... (100000 bytes)",
	} {
		value := record.ValueOf("c1-2" + strings.Repeat(".", size-4))
		if got := Value(value); got != want || ValueSize(value) != size {
			t.Errorf("a value of %d bytes is shown as %q, with the size %d", size, got, ValueSize(value))
		}
	}
}
