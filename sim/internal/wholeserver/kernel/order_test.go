package kernel

import (
	"slices"
	"strings"
	"testing"
)

func TestPollReportsEventsInAnyOrder(t *testing.T) {
	newFixture(t).run(func(f *fixture) {
		var subscriptions string
		for id := range uint64(3) {
			subscriptions += words(id, onWrite, 1, 0, 0, 0)
		}
		in := f.alloc(subscriptions)
		out := f.alloc(strings.Repeat(" ", 3*eventSize))
		orders := map[[3]byte]bool{}
		for range 100 {
			f.call("poll_oneoff", int(in), int(out), 3, result)
			ids := [3]byte{f.memory[out], f.memory[out+eventSize], f.memory[out+2*eventSize]}
			orders[ids] = true
			slices.Sort(ids[:])
			if ids != [3]byte{0, 1, 2} {
				t.Errorf("the events have the IDs %v", ids)
			}
		}
		if len(orders) != 6 {
			t.Errorf("got the orders %v, want all 6", orders)
		}
	})
}

func TestDirectoryOrderIsStableButNotSorted(t *testing.T) {
	f := newFixture(t)
	names := strings.Split("abcdefghij", "")
	all := f.inHashOrder(slices.Clone(names))
	fewer := f.inHashOrder(slices.Clone(names[1:]))
	if slices.IsSorted(all) || strings.Join(fewer, "") != strings.Replace(strings.Join(all, ""), "a", "", 1) {
		t.Errorf("the order is %v, and %v without a", all, fewer)
	}
}

func TestLargeWriteArrivesInPieces(t *testing.T) {
	newFixture(t).run(func(f *fixture) {
		const size = 200_000
		client, server := f.connect()
		f.do("fd_write", client, vector(strings.Repeat("x", size)), result)
		for read := 0; read < size; {
			piece, _ := f.call("fd_read", server, input(size), result)
			if len(piece) == 0 || len(piece) > pieceMax {
				t.Errorf("a read returns %d bytes after %d", len(piece), read)
				return
			}
			read += len(piece)
		}
	})
}
