package optimizer

import (
	"bytes"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// TestOptimize in package wasm runs a real Go program with and without optimization.

const (
	reloadSP = "\x23\x00\x21\x01"
	growSP   = "\x20\x01\x41\x08\x6b\x22\x01\x24\x00" // SP -= 8
	shrinkSP = "\x20\x01\x41\x08\x6a\x22\x01\x24\x00"
)

// looping is a function in the form that Go's assembler emits. It has a frame of 8 bytes, and calls
// itself until the word in its frame is zero.
const looping = "\x01\x01\x7f" + reloadSP +
	"\x02\x40\x03\x40\x02\x40\x02\x40\x02\x40\x20\x00\x0e\x02\x00\x01\x02\x0b" +
	growSP + "\x0b" +
	growSP + "\x20\x01\x42\x02\x37\x03\x00\x41\x00\x10\x00" + reloadSP + "\x0d\x02\x0b" +
	"\x20\x01\x28\x02\x00\x04\x40\x41\x01\x21\x00\x0c\x01\x0b" +
	shrinkSP + shrinkSP + "\x41\x00\x0f" +
	"\x0b\x00\x0b\x41\x01\x0b"

func optimizeOne(body []byte) []byte {
	m := Module{Types: []Signature{{1, 1}}, Functions: []int{0}, Bodies: [][]byte{body}, Memory: 1 << 16}
	Optimize(&m, func(n int, do func(int)) {
		for i := range n {
			do(i)
		}
	})
	return m.Bodies[0]
}

func TestUnexpectedCodeIsUnchanged(t *testing.T) {
	if got := optimizeOne([]byte(looping)); string(got) == looping {
		t.Fatal("the regular function is unchanged")
	}
	for name, edit := range map[string][2]string{
		"sets SP":          {shrinkSP, "\x41\x00\x24\x00"},
		"unbalanced SP":    {"\x04\x40", "\x04\x40" + growSP},
		"own loop":         {shrinkSP, "\x03\x40\x0b"},
		"grows the memory": {shrinkSP, "\x41\x01\x40\x00\x1a"},
		"large frame":      {growSP, "\x20\x01\x41\x80\x80\x80\x04\x6b\x22\x01\x24\x00"},
		"unknown function": {"\x10\x00", "\x10\x01"},
	} {
		body := bytes.Replace([]byte(looping), []byte(edit[0]), []byte(edit[1]), 1)
		if !bytes.Equal(optimizeOne(body), body) {
			t.Errorf("%s: the function is changed", name)
		}
	}
}

// FuzzOptimize checks that arbitrary bytes are either unchanged or replaced by a complete function.
func FuzzOptimize(f *testing.F) {
	f.Add([]byte(looping))
	f.Add(bytes.Replace([]byte(looping), []byte(shrinkSP), []byte("\x20\x01\x20\x00\x41\x14\xfc\x0a\x00\x00"), 1))
	f.Fuzz(func(t *testing.T, body []byte) {
		got := optimizeOne(body)
		if !bytes.Equal(got, body) && !bytes.HasSuffix(got, []byte{byte(opEnd), byte(opUnreachable), byte(opEnd)}) {
			t.Errorf("the result %x is incomplete", got)
		}
	})
}
