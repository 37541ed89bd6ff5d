package chart

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// A span is a time interval. For an instantaneous event, from == to.
type span struct {
	from, to vtime.Time
	server   raft.ServerID // the server involved, or raft.None
	term     raft.Term     // the term in which the server was leader
	text     string        // the display text of a fault
	stored   string        // a fault's description as stored in the trace, for CSV output
}

// mergeSpans returns the finished and open spans, ordered by start time. Open spans end at now.
func mergeSpans(finished, open []span, now vtime.Time) []span {
	all := slices.Clone(finished)
	for _, s := range open {
		s.to = now
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b span) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.server, b.server))
	})
	return all
}
