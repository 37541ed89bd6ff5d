package journal

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
)

// between parts the texts of records in what the fuzzer is given.
var between = []byte{0xfe, 0xff, 0xfe}

// sealed gives each text a valid header, so that checksums do not reject everything.
func sealed(texts []byte) (records []byte) {
	for text := range bytes.SplitSeq(texts, between) {
		at := len(records)
		records = append(append(records, make([]byte, headerBytes)...), text...)
		records = seal(records, at)
	}
	return records
}

// FuzzRecover recovers from any bytes, with and without valid checksums. Recovery must return the same result each
// time, and a server must be able to start with it.
func FuzzRecover(f *testing.F) {
	entries := []raft.Entry{
		{Term: 1, Kind: raft.NoOp}, {Term: 1, Kind: raft.Command, Command: "x"},
		{Term: 1, Kind: raft.Configuration, Command: raft.Membership{Voters: raft.Servers(3)}.Encode()},
	}
	last := raft.LogState{Index: 3, Term: 1}
	hard := raft.HardState{CurrentTerm: 1, VotedFor: 2}
	snapshot := raft.Snapshot{LogState: last, Membership: raft.Membership{Voters: 14}, Data: "store"}
	var texts [][]byte
	for _, r := range []Record{
		{Number: 1, HardState: hard, Last: last, Entries: entries},
		{Number: 2, Previous: 1, HardState: hard, Last: last, Snapshot: &snapshot},
		{Number: 3, Previous: 2, HardState: hard, Base: last, Last: last},
	} {
		texts = append(texts, r.Append(nil)[headerBytes:])
	}
	first, second := Boundary{Sequence: 1}, Boundary{
		Sequence: 2, First: 1, Number: 3, HardState: hard, Last: last,
	}
	f.Add(first.Append(nil)[headerBytes:], second.Append(nil)[headerBytes:], bytes.Join(texts, between))
	f.Fuzz(func(t *testing.T, one, two, records []byte) {
		try(t, [2][]byte{one, two}, records)
		try(t, [2][]byte{sealed(one), sealed(two)}, sealed(records))
		try(t, [2][]byte{first.Append(nil), second.Append(nil)}, sealed(records))
	})
}

func try(t *testing.T, boundaries [2][]byte, records []byte) {
	read := func(uint64) []byte { return records }
	first, err := Recover(boundaries, 0, read)
	again, twice := Recover(boundaries, 0, read)
	if !reflect.DeepEqual(first, again) || err != twice {
		t.Fatalf("%+v %v, then %+v %v", first, err, again, twice)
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
		t.Fatal("a server rewrites what its disk gives back")
	}
}
