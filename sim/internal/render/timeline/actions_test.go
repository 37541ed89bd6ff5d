package timeline

import (
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

func TestActionsCountEqualMessages(t *testing.T) {
	var records []record.Record
	for number := range uint64(8) {
		records = append(records,
			record.Record{Kind: record.Sent, Server: 1, Peer: 2, Message: raft.AppendEntries, Number: number})
	}
	if got := Actions(vocabulary.Of(""), records); len(got) != 1 || !strings.Contains(got[0], "8") {
		t.Errorf("got %q, want one action that occurs 8 times", got)
	}
}

func TestActions_PaxosWriteNamesItsSlots(t *testing.T) {
	got := Actions(vocabulary.Of("multipaxos"), []record.Record{
		{Kind: record.Accepted, Server: 1, Index: 7, Term: 1},
		{Kind: record.Accepted, Server: 1, Index: 8, Term: 1},
		{Kind: record.Written, Server: 1, Number: 4},
	})
	if write := got[len(got)-1]; !strings.Contains(write, "7-8") {
		t.Errorf("got %q, want a write of slots 7 and 8", write)
	}
}
