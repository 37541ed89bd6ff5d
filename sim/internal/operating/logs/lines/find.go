package lines

import (
	"encoding/binary"
	"math/bits"
)

// A finder searches for many fixed strings at once. Each has at least minWord bytes.
//
// It samples four bytes of the text at every stride-th position. Any occurrence of a word has one
// such sample within its first minWord bytes, and a table gives the offsets at which a sample
// occurs there. Most samples occur in no word.
type finder struct {
	words   []string
	offsets [1 << hashBits]uint8  // by sampleHash: a bit for each offset
	first   [1 << hashBits]uint16 // by prefixHash: 1 + the index of the first word, or 0
	next    []uint16              // by word: 1 + the index of the next word with that hash, or 0
	// probes has, by prefixHash, a bit for each byte that such a word can have at offset probe.
	probes [1 << hashBits]uint32
}

const (
	minWord  = 8
	stride   = minWord - 3
	hashBits = 14
	probe    = len("failed to ") // many words and many warnings share this prefix
)

func sampleHash(s []byte) uint32 {
	return binary.LittleEndian.Uint32(s) * 0x9e3779b1 >> (32 - hashBits)
}

func prefixHash(s []byte) uint64 {
	return binary.LittleEndian.Uint64(s) * 0x9e3779b97f4a7c15 >> (64 - hashBits)
}

func newFinder(words []string) *finder {
	f := &finder{words: words, next: make([]uint16, len(words))}
	for i := len(words) - 1; i >= 0; i-- {
		word := []byte(words[i])
		for offset := range stride {
			f.offsets[sampleHash(word[offset:])] |= 1 << offset
		}
		h := prefixHash(word)
		f.next[i] = f.first[h]
		f.first[h] = uint16(i + 1)
		if len(word) > probe {
			f.probes[h] |= 1 << (word[probe] % 32)
		} else {
			f.probes[h] = 1<<32 - 1
		}
	}
	return f
}

// find returns the offset of the first word in text at or after from, or -1.
func (f *finder) find(text []byte, from int) int {
	for at := from + stride - 1; at+4 <= len(text); at += stride {
		for offsets := f.offsets[sampleHash(text[at:at+4])]; offsets != 0; {
			offset := bits.Len8(offsets) - 1
			offsets &^= 1 << offset
			if start := at - offset; start+minWord <= len(text) && f.match(text[start:], 0) >= 0 {
				return start
			}
		}
	}
	return -1
}

// match returns the index of the first word at or after index from that text starts with, or -1.
func (f *finder) match(text []byte, from int) int {
	h := prefixHash(text)
	if len(text) > probe && f.probes[h]>>(text[probe]%32)&1 == 0 {
		return -1
	}
	for i := f.first[h]; i > 0; i = f.next[i-1] {
		word := f.words[i-1]
		if n := len(word); int(i) > from && len(text) >= n && text[n-1] == word[n-1] &&
			string(text[:n]) == word {
			return int(i - 1)
		}
	}
	return -1
}
