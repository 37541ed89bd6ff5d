package vtime

import "testing"

// TestDropFirst_MovesFewElements drains lists in steps of several sizes, and counts the elements that move.
func TestDropFirst_MovesFewElements(t *testing.T) {
	for _, length := range []int{1, 100, 10_000} {
		for _, step := range []int{1, 7, 5000} {
			list := make([]int, length)
			for i := range list {
				list[i] = i
			}
			moved := 0
			for dropped := 0; len(list) > 0; {
				n := min(step, len(list))
				front := &list[0]
				list = DropFirst(list, n)
				dropped += n
				hasWrongEnds := len(list) > 0 && (list[0] != dropped || list[len(list)-1] != length-1)
				if len(list) != length-dropped || hasWrongEnds {
					t.Fatalf("after dropping %d of %d elements: got %v", dropped, length, list)
				}
				if len(list) > 0 && &list[0] == front {
					moved += len(list)
				}
			}
			if moved > 128*length {
				t.Errorf("dropping %d elements in steps of %d moved %d", length, step, moved)
			}
		}
	}
}

func TestDropFirst_ReusesAShortList(t *testing.T) {
	list := make([]int, 3, 4)
	if allocs := testing.AllocsPerRun(10, func() {
		for range 100 {
			list = DropFirst(append(list, 1), 1)
		}
	}); allocs != 0 {
		t.Errorf("got %v allocations, want 0", allocs)
	}
}
