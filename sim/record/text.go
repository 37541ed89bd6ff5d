package record

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// WholeMax is how long a text can be, in bytes, and still stand in records as it is.
const WholeMax = 1 << 16

// longValueFormat abbreviates a value longer than WholeMax. It is file format and must not change.
const longValueFormat = "%s... (%d bytes, %016x)"

// ValueOf returns a value as records have it. Of a very long one that is its beginning, its length
// and its digest: so two are equal there if they are, and files of records stay small.
func ValueOf(value string) string {
	if len(value) <= WholeMax {
		return value
	}
	const beginning = 40
	return fmt.Sprintf(longValueFormat,
		strings.ToValidUTF8(value[:beginning], ""), len(value), Digest(value))
}

// Digest returns the digest of a command: FNV-1a, the same on every machine; of a very long one
// eight bytes at a time. It is 0 for no command.
func Digest(command string) uint64 {
	if command == "" {
		return 0
	}
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset)
	if len(command) > WholeMax {
		for ; len(command) >= 8; command = command[8:] {
			h = (h ^ binary.LittleEndian.Uint64([]byte(command[:8]))) * prime
			h ^= h >> 32 // else the high bytes of the words would count for little
		}
	}
	for i := 0; i < len(command); i++ {
		h = (h ^ uint64(command[i])) * prime
	}
	return h
}
