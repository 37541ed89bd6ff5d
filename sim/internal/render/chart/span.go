package chart

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// span is something that lasted, or happened at once: then from == to.
type span struct {
	from, to vtime.Time
	server   raft.ServerID // concerned, or None
	term     raft.Term     // in which the server led
	text     string        // the display text of a fault
	stored   string        // the stored description of a fault, for CSV output
}

// inOrder returns spans that are over, and those that are open as if they ended now, in the order
// in which they began.
func inOrder(over, open []span, now vtime.Time) []span {
	all := slices.Clone(over)
	for _, one := range open {
		one.to = now
		all = append(all, one)
	}
	slices.SortStableFunc(all, func(a, b span) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.server, b.server))
	})
	return all
}
