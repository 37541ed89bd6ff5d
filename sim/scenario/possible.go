package scenario

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/record"
)

// abilities are the marks, from the first to the last, that only a protocol shows which follows one
// of these words.
var abilities = []struct {
	first, last coverage.Mark
	words       []string
}{
	{coverage.OfKind(record.BecamePreCandidate), coverage.OfKind(record.BecamePreCandidate),
		[]string{"pre_vote"}},
	{coverage.PreVoteRefused, coverage.AskedAgain, []string{"pre_vote"}},
	{coverage.ReadAnswered, coverage.ReadDropped, []string{"read_index", "lease"}},
	{coverage.HandedOver, coverage.TransferRefused, []string{"transfer_leader"}},
	{coverage.SnapshotSent, coverage.CrashInSnapshot, []string{"snapshot_every"}},
	{coverage.ChangeBegun, coverage.LeaderLeft, []string{"add_node", "remove_node", "replace_node",
		"promote", "demote"}},
}

// Never ends a sentence about a mark that did not occur: it says why no run of the protocol has it.
// It is "" if one can.
func Never(protocol string, m coverage.Mark) string {
	p, isGuest := guest.Named(protocol)
	if !isGuest {
		return ""
	}
	why := p.Words.Never[m.String()]
	for _, a := range abilities {
		if why == "" && a.first <= m && m <= a.last && !slices.ContainsFunc(a.words, p.CanFollow) {
			why = "it does not support " + a.words[0]
		}
	}
	lost := m == coverage.OfKind(record.LogLost) || m == coverage.OfKind(record.LogRegained)
	if lost && !p.Repairs {
		why = "a server that loses part of its log cannot restart"
	}
	if why == "" {
		return ""
	}
	return fmt.Sprintf("; this never occurs with %s: %s", p.Name, why)
}

// Pointless says why runs of the scenario's protocol do not show what a built-in scenario is there
// for: more than a third of the marks that it expects never occur. It is "" if they do. Storms of
// everything lose fewer, and the rest of them is worth a run.
func (s *Scenario) Pointless() (why string) {
	never := 0
	for _, m := range s.Expect.Sometimes {
		if words := Never(s.Cluster.Server.Protocol, m); words != "" {
			never++
			why = cmp.Or(why, fmt.Sprintf("%s: the scenario expects %v%s", s.Name, m, words))
		}
	}
	if 3*never <= len(s.Expect.Sometimes) {
		return ""
	}
	return why
}

// ofOthers leaves out what a built-in scenario expects because raftkv/raft showed it: how many
// elections are won, how often marks occur, and how soon followers hear of a commit. Of another
// protocol a sweep tells which marks it did not see. What was set besides the file stays.
func (e *Expect) ofOthers(n *toml.Node) {
	isOwn := func(keys ...string) bool {
		at := n
		for _, key := range keys {
			at = at.Child(key)
		}
		return at != nil && at.At.InFile()
	}
	e.AtLeast = slices.DeleteFunc(e.AtLeast, func(m MarkTimes) bool {
		own := isOwn("at_least", m.Mark.String())
		if own && !slices.Contains(e.Sometimes, m.Mark) {
			e.Sometimes = append(e.Sometimes, m.Mark)
		}
		return own
	})
	e.AtMost = slices.DeleteFunc(e.AtMost, func(m MarkTimes) bool {
		return isOwn("at_most", m.Mark.String())
	})
	if isOwn("max_stale") {
		e.MaxStale = 0
		n.Child("max_stale").Remark = "applies only to protocol raft"
	}
	if isOwn("max_change_time") {
		e.MaxChangeTime = 0
	}
	if isOwn("max_cost") {
		e.MaxCost = nil
	}
	for _, bound := range []struct {
		key     string
		leaders *int
	}{{"min_leaders", &e.MinLeaders}, {"max_leaders", &e.MaxLeaders}} {
		if isOwn(bound.key) {
			*bound.leaders = 0
			n.Child(bound.key).Remark = "applies only to protocol raft"
		}
	}
}
