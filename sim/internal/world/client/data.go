package client

import (
	"encoding/binary"

	kv "raftkv/kv/api"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/random"
	"raftkv/sim/record"
)

// affixes lists what a binary value can have before and after its unique part. None contains a
// digit, which could make two values equal. The halves of a character can meet in an append.
var affixes = [...]string{
	"", "", "\x00", "\xff", "\x80", "\xc3", "\xa9", "\u00e9", "\ufffd", "\U0001f600", " ", "\n",
	"\r\n", "\"", "\\", "=", ",", "Z", "\x01\x00", "\xed\xa0\x80",
}

// sampleAffixes returns the first and the last bytes of the next value, which are usually none.
func (c *Client) sampleAffixes() (prefix, suffix string) {
	n := uint64(c.begun)
	rate := c.config.BinaryValues
	if rate == 0 || !rate.Hit(c.stream.Draw(n, random.BinaryValue)) {
		return "", ""
	}
	const count = uint64(len(affixes))
	pair := random.Below(c.stream.Draw(n, random.ValueAffixes), count*count)
	return affixes[pair/count], affixes[pair%count]
}

// IsOversized reports whether a request with the given operands exceeds a limit of the store.
func IsOversized(key, value, expected string) bool {
	return len(key) > kv.MaxKey || max(len(value), len(expected)) > kv.MaxValue
}

// encodeOversized encodes a request that package kv refuses to encode, as a client would that does
// not know the limits. It replaces the empty fields at the end of a valid command.
func (r *Request) encodeOversized() string {
	o := &r.Operation
	fields := []string{o.Key}
	if row := operation.Of(o.Action); row.HasExpected() {
		fields = append(fields, o.Value, o.Expected)
	} else if row.StoresValue() {
		fields = append(fields, o.Value)
	}
	empty := commandOf(&record.Operation{Action: o.Action})
	empty.Session = uint64(r.Session)
	empty.Sequence = r.Sequence
	encoded := []byte(empty.Encode())
	encoded = encoded[:len(encoded)-len(fields)]
	for _, field := range fields {
		encoded = append(binary.AppendUvarint(encoded, uint64(len(field))), field...)
	}
	return string(encoded)
}
