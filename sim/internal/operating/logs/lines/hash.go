package lines

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// hashWords adds the words of s to the hash h. It skips what varies between occurrences of one
// message: words with a digit or a slash, quoted strings other than errors, and key=value fields
// other than the message and the error.
func hashWords(h uint64, s []byte) uint64 {
	s = s[:min(len(s), maxKey)]
	done := 0
	for i := nextSymbol(s, 0); i < len(s); i = nextSymbol(s, i+1) {
		c := s[i]
		start := i
		if !marksVariable(s, i) {
			continue
		}
		for start > done && s[start-1] > ' ' {
			start--
		}
		if c == '=' && isMessageKey(s[start:i]) {
			continue
		}
		for h = hashText(h, s[done:start]); i < len(s) && s[i] > ' '; i++ {
			opensString := s[i] == '"' && (i == start || s[i-1] == '=')
			if opensString && !bytes.Contains(stringAt(s[i:]), []byte(": ")) {
				i += len(stringAt(s[i:])) + 1
			}
		}
		done = min(i, len(s))
	}
	return hashText(h, s[done:])
}

// marksVariable reports whether s[i] shows that its word is a number, path, field, or quotation.
func marksVariable(s []byte, i int) bool {
	if s[i] == '"' {
		return i > 0 && s[i-1] <= ' '
	}
	return isDigit(s[i]) || s[i] == '/' || s[i] == '='
}

// nextSymbol returns the first offset from i of a byte between '!' and '@', or len(s).
func nextSymbol(s []byte, i int) int {
	const ones, high = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(s); i += 8 {
		x := binary.LittleEndian.Uint64(s[i:])
		if found := ((x | high) - '!'*ones) &^ ((x | high) - 'A'*ones) &^ x & high; found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for i < len(s) && s[i]-'!' > '@'-'!' {
		i++
	}
	return i
}

// hashText adds s without its surrounding white space to the hash h.
func hashText(h uint64, s []byte) uint64 {
	const prime = 0x9e3779b97f4a7c15
	for s = bytes.TrimSpace(s); len(s) >= 8; s = s[8:] {
		h = (h ^ h>>29 ^ binary.LittleEndian.Uint64(s)) * prime
	}
	for _, c := range s {
		h = (h ^ uint64(c)) * prime
	}
	return h
}

func isMessageKey(key []byte) bool {
	switch string(bytes.TrimPrefix(key, []byte("["))) {
	case "msg", "error", "err", "reason":
		return true
	}
	return false
}
