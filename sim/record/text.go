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
	h := uint64(fnvOffset)
	if len(command) > WholeMax {
		for ; len(command) >= 8; command = command[8:] {
			h = (h ^ binary.LittleEndian.Uint64([]byte(command[:8]))) * fnvPrime
			h ^= h >> 32 // mix the high bytes of the word into the low bits
		}
	}
	for len(command) >= shortBlock {
		size := shortBlock
		switch {
		case strings.HasPrefix(command, longPadding.dots):
			h, size = longPadding.addTo(h), longBlock
		case strings.HasPrefix(command, shortPadding.dots):
			h = shortPadding.addTo(h)
		default:
			h = addBytes(h, command[:size])
		}
		command = command[size:]
	}
	return addBytes(h, command)
}

const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211

// addBytes extends the FNV-1a hash h with the bytes of s.
func addBytes(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * fnvPrime
	}
	return h
}

// A padding is a block of the dots that make up most of a long generated value. XOR with a dot
// changes only the low six bits of a hash, and in a product no higher bit affects those. The effect
// of the whole block is therefore a factor, and a term that depends only on those bits.
type padding struct {
	dots   string
	factor uint64
	terms  [64]uint64
}

const shortBlock, longBlock = 64, 1024

var shortPadding, longPadding = newPadding(shortBlock), newPadding(longBlock)

func newPadding(size int) *padding {
	p := &padding{dots: strings.Repeat(".", size), factor: 1}
	for range size {
		p.factor *= fnvPrime
	}
	for h := range uint64(len(p.terms)) {
		p.terms[h] = addBytes(h, p.dots) - h*p.factor
	}
	return p
}

// addTo returns addBytes(h, p.dots) in constant time.
func (p *padding) addTo(h uint64) uint64 { return h*p.factor + p.terms[h%64] }
