package fault

import (
	"slices"
	"testing"

	raft "raftkv/raft/api"
)

func TestTargetRename_KeepsTheOrder(t *testing.T) {
	for name, test := range map[string]struct {
		order   []rune
		renamed [5]raft.ServerID // by the old ID
		want    []rune
		inOrder []raft.ServerID
	}{
		"swap":     {[]rune{4, 2, 3}, [5]raft.ServerID{2: 4, 3: 3, 4: 2}, []rune{2, 4, 3}, []raft.ServerID{2, 4, 3}},
		"removal":  {[]rune{4, 2, 3}, [5]raft.ServerID{3: 2, 4: 3}, []rune{3, 2}, []raft.ServerID{3, 2}},
		"renumber": {nil, [5]raft.ServerID{2: 1, 3: 2, 4: 3}, nil, []raft.ServerID{1, 2, 3}},
		"roles": {
			[]rune{ListedFollower, 4, ListedLeader, 3, 2}, [5]raft.ServerID{2: 2, 4: 3},
			[]rune{ListedFollower, 3, ListedLeader, 2}, []raft.ServerID{3, 2},
		},
	} {
		target := Target{Kind: Named, Servers: raft.SetOf(2, 3, 4), Order: string(test.order)}
		target.Rename(func(id raft.ServerID) raft.ServerID { return test.renamed[id] })
		if got := []rune(target.Order); !slices.Equal(got, test.want) {
			t.Errorf("%s: got the order %d, want %d", name, got, test.want)
		}
		if got := target.InOrder(target.Servers); !slices.Equal(got, test.inOrder) {
			t.Errorf("%s: got the servers %v, want %v", name, got, test.inOrder)
		}
	}
}
