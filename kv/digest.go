package kv

// Digest returns a fingerprint of the whole store, including the sessions and the order of their
// use. Equal stores have equal digests, whichever commands led to them, on every platform and in
// every release. The empty store has 0. Each command updates the digest, at the cost of hashing one
// pair and one session, so reading it is free.
//
// Two different stores have the same digest with a probability of about 2^-64. That detects
// accidents (a command lost, applied twice or out of order), but not an adversary, who can
// construct such stores.
func (s *Store) Digest() uint64 { return s.digest }

// FNV-1a, 64 bits.
const (
	fnvOffset = 0xcbf29ce484222325
	fnvPrime  = 0x100000001b3
)

// digestPair returns one pair's contribution to the digest: FNV-1a over the length-prefixed key and
// value, followed by mix. Without the lengths, ("ab", "c") and ("a", "bc") would have the same
// digest.
func digestPair(key, value string) uint64 {
	return mix(hashField(hashField(fnvOffset, key), value))
}

// digestSession returns one session's contribution to the digest. It hashes the session's numbers,
// in eight bytes each, and its last result. It uses a different initial value than digestPair, so
// that a session cannot be mistaken for a pair.
func digestSession(c *session) uint64 {
	h := hashNumber(mix(fnvOffset), c.id)
	h = hashNumber(h, c.sequence)
	h = hashNumber(h, c.used)
	h = hashNumber(h, uint64(c.result.Status))
	return mix(hashField(h, c.result.Value))
}

// digestBase returns the contribution of the sessions' base to the digest. It is 0 for the base 0.
func digestBase(base uint64) uint64 { return mix(base) }

// updateDigest updates the store's digest after the session c has changed.
func (s *Store) updateDigest(c *session) {
	s.digest -= c.digest
	c.digest = digestSession(c)
	s.digest += c.digest
}

// hashNumber adds a number to the hash h, as eight little-endian bytes.
func hashNumber(h, number uint64) uint64 {
	for shift := 0; shift < 64; shift += 8 {
		h = (h ^ number>>shift&0xff) * fnvPrime
	}
	return h
}

// hashField adds a field to the hash h, prefixed with its length as four little-endian bytes, which
// is enough for MaxValue.
func hashField(h uint64, field string) uint64 {
	length := uint64(len(field))
	h = (h ^ length&0xff) * fnvPrime
	h = (h ^ length>>8&0xff) * fnvPrime
	h = (h ^ length>>16&0xff) * fnvPrime
	h = (h ^ length>>24&0xff) * fnvPrime
	for i := range len(field) {
		h = (h ^ uint64(field[i])) * fnvPrime
	}
	return h
}

// mix is the finalizer of SplitMix64, a bijection. FNV-1a alone is not enough for a sum. Its last
// step is (h ^ byte) * prime, so if two keys swap values that differ only in the last byte, the two
// changes often cancel out.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}
