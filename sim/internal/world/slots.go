package world

import "slices"

// slots hold what events of the queue refer to by a handle. Free ones are used again.
type slots[T any] struct {
	used []T
	free []uint32
}

func (s *slots[T]) reset() {
	const keptMax = 1 << 16
	s.used, s.free = emptied(s.used, keptMax), emptied(s.free, keptMax)
}

// emptied returns the slice without its elements, to be used again. It is nil if the slice has room
// for more than keptMax: only a flood needs that.
func emptied[T any](s []T, keptMax int) []T {
	if cap(s) > keptMax {
		return nil
	}
	return s[:0]
}

// zeroed returns a slice of n zero elements. It reuses the memory of s if possible.
func zeroed[T any](s []T, n int) []T {
	s = slices.Grow(s[:0], n)[:n]
	clear(s)
	return s
}

// add keeps a copy until [slots.release], and returns its handle.
func (s *slots[T]) add(what *T) uint32 {
	if len(s.free) == 0 {
		s.used = append(s.used, *what)
		return uint32(len(s.used) - 1)
	}
	handle := s.free[len(s.free)-1]
	s.free = s.free[:len(s.free)-1]
	s.used[handle] = *what
	return handle
}

func (s *slots[T]) at(handle uint32) *T { return &s.used[handle] }

func (s *slots[T]) release(handle uint32) { s.free = append(s.free, handle) }
