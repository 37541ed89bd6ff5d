package disk

import (
	"bytes"
	"testing"
)

func TestRotDoesNotRepairABoundary(t *testing.T) {
	var slot boundarySlot
	for flips := 1; flips <= 3; flips++ {
		slot.rot(1 << 63)
		if bytes.Equal(slot.bytes, slot.Append(nil)) {
			t.Errorf("the boundary is intact after %d flips of one bit", flips)
		}
	}
}
