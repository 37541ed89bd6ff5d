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
