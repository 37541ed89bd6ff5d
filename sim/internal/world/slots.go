package world

import "slices"

// slots stores the payloads of queued events, which refer to them by handle. Released slots are
// reused.
type slots[T any] struct {
	used []T
	free []uint32
}

func (s *slots[T]) reset() {
	const keptMax = 1 << 16
	s.used = emptied(s.used, keptMax)
	s.free = emptied(s.free, keptMax)
}

// emptied returns s truncated to length 0 for reuse. If the capacity of s exceeds keptMax, which
// only an overloaded run needs, it returns nil to free the memory.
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

// add stores a copy of value and returns a handle, which is valid until [slots.release].
func (s *slots[T]) add(value *T) uint32 {
	if len(s.free) == 0 {
		s.used = append(s.used, *value)
		return uint32(len(s.used) - 1)
	}
	handle := s.free[len(s.free)-1]
	s.free = s.free[:len(s.free)-1]
	s.used[handle] = *value
	return handle
}

func (s *slots[T]) at(handle uint32) *T { return &s.used[handle] }

func (s *slots[T]) release(handle uint32) { s.free = append(s.free, handle) }
