package record

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// WholeMax is the length in bytes of the longest value that a record stores in full.
const WholeMax = 1 << 16

// longValueFormat abbreviates a value longer than WholeMax. It is part of the file format and must
// not change.
const longValueFormat = "%s... (%d bytes, %016x)"

// ValueOf returns the form in which records store a value. A value longer than [WholeMax] is
// abbreviated to a prefix, its length, and its digest, which keeps trace files small and still lets
// values be compared. A run with appends stores all values in full instead, because the result of
// an append cannot be computed from an abbreviation.
func ValueOf(value string) string {
	if len(value) <= WholeMax {
		return value
	}
	const beginning = 40
	return fmt.Sprintf(longValueFormat,
		strings.ToValidUTF8(value[:beginning], ""), len(value), Digest(value))
}

// Digest returns the 64-bit FNV-1a hash of a command, or 0 for an empty command. A command longer
// than [WholeMax] is hashed with a variant that consumes eight bytes at a time. The result is the
// same on every platform.
func Digest(command string) uint64 {
	if command == "" {
		return 0
	}
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset)
	if len(command) > WholeMax {
		for ; len(command) >= 8; command = command[8:] {
			h = (h ^ binary.LittleEndian.Uint64([]byte(command[:8]))) * prime
			h ^= h >> 32 // mix the high bytes of the word into the low bits
		}
	}
	for i := 0; i < len(command); i++ {
		h = (h ^ uint64(command[i])) * prime
	}
	return h
}
