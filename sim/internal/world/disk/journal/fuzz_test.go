package journal

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
)

// separator separates the payloads of records in the fuzzer's input.
var separator = []byte{0xfe, 0xff, 0xfe}

// framed adds a valid header to each payload, so that the checksums do not reject all fuzzed input.
func framed(payloads []byte) (records []byte) {
	for payload := range bytes.SplitSeq(payloads, separator) {
		at := len(records)
		records = append(append(records, make([]byte, headerBytes)...), payload...)
		records = finishFrame(records, at)
	}
	return records
}

// FuzzRecover runs Recover on arbitrary bytes, with and without valid checksums. It checks that the
// result is deterministic and that a node can restart from it.
func FuzzRecover(f *testing.F) {
	entries := []raft.Entry{
		{Term: 1, Kind: raft.NoOp}, {Term: 1, Kind: raft.Command, Command: "x"},
		{Term: 1, Kind: raft.Configuration, Command: raft.Membership{Voters: raft.Servers(3)}.Encode()},
	}
	last := raft.LogState{Index: 3, Term: 1}
	hard := raft.HardState{CurrentTerm: 1, VotedFor: 2}
	snapshot := raft.Snapshot{LogState: last, Membership: raft.Membership{Voters: 14}, Data: "store"}
	var payloads [][]byte
	for _, r := range []Record{
		{Number: 1, HardState: hard, Last: last, Entries: entries},
		{Number: 2, Previous: 1, HardState: hard, Last: last, Snapshot: &snapshot},
		{Number: 3, Previous: 2, HardState: hard, Base: last, Last: last},
	} {
		payloads = append(payloads, r.Append(nil)[headerBytes:])
	}
	first := Boundary{Sequence: 1}
	second := Boundary{
		Sequence: 2, First: 1, Number: 3, HardState: hard, Last: last,
	}
	f.Add(first.Append(nil)[headerBytes:], second.Append(nil)[headerBytes:], bytes.Join(payloads, separator))
	f.Fuzz(func(t *testing.T, one, two, records []byte) {
		checkRecover(t, [2][]byte{one, two}, records)
		checkRecover(t, [2][]byte{framed(one), framed(two)}, framed(records))
		checkRecover(t, [2][]byte{first.Append(nil), second.Append(nil)}, framed(records))
	})
}

func checkRecover(t *testing.T, boundaries [2][]byte, records []byte) {
	read := func(uint64) []byte { return records }
	first, err := Recover(boundaries, 0, read)
	again, againErr := Recover(boundaries, 0, read)
	if !reflect.DeepEqual(first, again) || err != againErr {
		t.Fatalf("second Recover() = %+v, %v; want %+v, %v again", again, againErr, first, err)
	}
	if err != nil {
		return
	}
	before := slices.Clone(first.Entries)
	var node raft.Node
	var out raft.Output
	node.Init(1, raft.Membership{Voters: raft.Servers(3)}, raft.Options{}, &out)
	node.Restart(first.Durable, &out)
	if !slices.Equal(before, first.Entries) {
		t.Fatalf("Restart changed the recovered entries to %+v, want %+v", first.Entries, before)
	}
}
