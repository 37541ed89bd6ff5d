package timeline

import (
	"strings"
	"testing"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

func TestDescribeEvent(t *testing.T) {
	for want, records := range map[string][]record.Record{
		"learns that n2 is down": {{Kind: record.Unreachable, Peer: 2}},
		"gets a randomly injected report that n2 is unreachable": {
			{Kind: record.Unreachable, Peer: 2, Success: true},
		},
		"applies entries 3-4": {{Kind: record.Applied, Index: 3}, {Kind: record.Applied, Index: 4}},
		"reads entries 1-2 from its disk": {
			{Kind: record.Recovered, Index: 1}, {Kind: record.Recovered, Index: 2},
		},
	} {
		if got := DescribeEvent(vocabulary.Of("raft"), records, 100); !strings.HasSuffix(got, "  "+want+"\n") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
