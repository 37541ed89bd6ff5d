package trace

import (
	"fmt"
	"math/bits"

	"raftkv/raft"
	"raftkv/sim/record"
)

// Hash names a run by its records: two runs with the same hash are the same run. It guards against
// accidents, not against an adversary.
type Hash uint64

// String returns the hash as results show it: 16 hexadecimal digits.
func (h Hash) String() string { return fmt.Sprintf("%016x", uint64(h)) }

// Add returns the hash of the records so far, followed by r. Every field of r counts.
//
// Fields are taken in pairs, each with keys of its own: no pair has to wait for another, and only
// the last step needs the hash of the records before.
func (h Hash) Add(r *record.Record) Hash {
	kinds := uint64(r.Kind) | uint64(r.Message)<<8 | uint64(r.Entry)<<16 | uint64(r.Outcome)<<24 |
		uint64(r.Server)<<32 | uint64(r.Peer)<<40 | uint64(r.Ending)<<48 | uint64(r.Action)<<56
	counts := flag(r.Success) | uint64(r.Verb)<<8 | uint64(r.Count)<<32
	request := uint64(r.Client) | uint64(r.Operation)<<32
	h = h.word(pair(kinds, 0xe220a8397b1dcdaf, counts, 0x6e789e6aa1b965f4) ^
		pair(request, 0x06c45d188009454f, r.Event, 0xf88bb8a8724c81ec) ^
		pair(uint64(r.At), 0x1b39896a51a8749b, uint64(r.Term), 0x53cb9f0c747ea2ea) ^
		pair(uint64(r.Index), 0x2c829abe1f4532e1, uint64(r.EntryTerm), 0xc584133ac916ab3c) ^
		pair(uint64(r.Commit), 0x3ee5789041c98ac3, r.Number, 0xf3b8488c368cb0a6) ^
		pair(r.Digest, 0x657eecdd3cb13d09, r.State, 0xc2d326e0055bdef6))
	if hasRest(r) {
		h = h.rest(r)
	}
	return h
}

// hasRest reports whether the record has any of what few have.
func hasRest(r *record.Record) bool {
	m := &r.Membership
	return uint64(len(r.Key)|len(r.Value)|len(r.Text))|uint64(r.Servers)|uint64(r.Bound)|
		uint64(m.Voters|m.Outgoing|m.Learners) != 0
}

// rest adds what few records have, each with a word that no other begins with.
func (h Hash) rest(r *record.Record) Hash {
	h = h.text(r.Key).text(r.Value).text(r.Text)
	if r.Servers != 0 || r.Bound != 0 {
		h = h.word(uint64(r.Servers)).word(uint64(r.Bound))
	}
	if m := &r.Membership; *m != (raft.Membership{}) {
		h = h.word(1).word(uint64(m.Voters)).word(uint64(m.Outgoing)).word(uint64(m.Learners))
	}
	return h
}

// pair folds the product of two words. It is 0 if one of them is, whatever the other: so they come
// with a key, which nothing that is counted or timed will ever equal. The keys are the first
// numbers of SplitMix64.
func pair(a, keyA, b, keyB uint64) uint64 {
	high, low := bits.Mul64(a^keyA, b^keyB)
	return high ^ low
}

func flag(yes bool) uint64 {
	if yes {
		return 1
	}
	return 0
}

// word is a step of a multiplicative hash; the shift brings the high bits, in which every bit of
// the word has a part, to where the next multiplication spreads them.
func (h Hash) word(w uint64) Hash {
	const odd = 0x9fb21c651e98df25
	x := (uint64(h) ^ w) * odd
	return Hash(x ^ x>>32)
}

// text adds a string and, so that no two neighbours can be cut apart differently, its length.
func (h Hash) text(s string) Hash {
	h = h.word(uint64(len(s)))
	for len(s) > 0 {
		var w uint64
		n := min(len(s), 8)
		for i := range n {
			w |= uint64(s[i]) << (8 * i)
		}
		h = h.word(w)
		s = s[n:]
	}
	return h
}
