package vtime

import (
	"cmp"
	"fmt"
)

// Class is the category of an event. It orders events that occur at the same instant.
type Class uint8

// The classes, in the order in which events at the same instant occur.
const (
	ClassFault Class = iota + 1
	ClassTimer
	ClassDisk
	ClassMessage
	ClassClient
)

// Key.order holds the class, source, and ordinal, from most to least significant bits.
const (
	ordinalBits = 40
	sourceBits  = 20
)

// MaxSource is the largest source number. A source is the origin of an event, such as a server,
// link, or client.
const MaxSource = 1<<sourceBits - 1

// MaxOrdinal is the largest ordinal of an event.
const MaxOrdinal = 1<<ordinalBits - 1

// Key defines the total order of the events in a run: by time, then class, then source, then
// ordinal. The ordinal counts the source's own events of that class, so a key identifies one event
// and does not depend on when the event was scheduled. A run is therefore independent of the order
// in which events are pushed and of the queue implementation.
type Key struct {
	At    Time
	order uint64 // class<<60 | source<<40 | ordinal, so that one comparison covers all three
}

// MakeKey returns the key with the given components. It panics if class is unknown, source exceeds
// [MaxSource], or ordinal exceeds [MaxOrdinal], because a truncated key would silently reorder a
// run.
func MakeKey(at Time, class Class, source uint32, ordinal uint64) Key {
	if class-1 >= ClassClient || source > MaxSource || ordinal > MaxOrdinal {
		panic(keyRangeError{class, source, ordinal})
	}
	order := uint64(class)<<(sourceBits+ordinalBits) | uint64(source)<<ordinalBits | ordinal
	return Key{At: at, order: order}
}

// keyRangeError is the panic value of MakeKey. It formats its message lazily, so that MakeKey stays
// small enough to be inlined.
type keyRangeError struct {
	class   Class
	source  uint32
	ordinal uint64
}

func (k keyRangeError) Error() string {
	return fmt.Sprintf("vtime: key out of range: class %d, source %d, ordinal %d",
		k.class, k.source, k.ordinal)
}

// Class returns the class of k.
func (k Key) Class() Class { return Class(k.order >> (sourceBits + ordinalBits)) }

// Source returns the source number of k.
func (k Key) Source() uint32 { return uint32(k.order>>ordinalBits) & MaxSource }

// Ordinal returns the ordinal of k.
func (k Key) Ordinal() uint64 { return k.order & MaxOrdinal }

// Compare returns -1 if k is before other, +1 if k is after other, and 0 if they are equal.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.At, other.At), cmp.Compare(k.order, other.order))
}

// Before reports whether k is ordered before other.
func (k Key) Before(other Key) bool {
	return k.At < other.At || (k.At == other.At && k.order < other.order)
}
