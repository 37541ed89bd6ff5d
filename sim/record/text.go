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
	for ; len(command) >= len(padding); command = command[len(padding):] {
		if block := command[:len(padding)]; block == padding {
			h = h*paddingFactor + paddingTerms[h%64]
		} else {
			h = addBytes(h, block)
		}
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

// padding is a block of the dots that make up most of a long generated value.
const padding = "................................................................"

// XOR with a dot changes only the low six bits of a hash, and in a product no higher bit affects
// those. Therefore addBytes(h, padding) == h*paddingFactor + paddingTerms[h%64] for every h.
var paddingFactor, paddingTerms = paddingCoefficients()

func paddingCoefficients() (factor uint64, terms [64]uint64) {
	factor = 1
	for range len(padding) {
		factor *= fnvPrime
	}
	for h := range uint64(len(terms)) {
		terms[h] = addBytes(h, padding) - h*factor
	}
	return factor, terms
}
