package scenario

import (
	"cmp"
	"fmt"
	"slices"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/record"
)

// featureMarks maps inclusive ranges of coverage points to features. A protocol can reach the
// points in a range only if it supports at least one of the range's features.
var featureMarks = []struct {
	first, last coverage.Mark
	words       []string
}{
	{coverage.OfKind(record.BecamePreCandidate), coverage.OfKind(record.BecamePreCandidate),
		[]string{"pre_vote"}},
	{coverage.PreVoteRefused, coverage.AskedAgain, []string{"pre_vote"}},
	{coverage.ReadAnswered, coverage.ReadDropped, []string{"read_index", "lease"}},
	{coverage.HandedOver, coverage.TransferRefused, []string{"transfer_leader"}},
	{coverage.SnapshotSent, coverage.CrashInSnapshot, []string{"snapshot_every"}},
	{coverage.ChangeBegun, coverage.LeaderLeft,
		faultverb.Names(faultverb.Effect.ChangesMembership)},
}

// Never explains why no run of the protocol can reach the coverage point m. The result starts with
// a semicolon, to be appended to a message about the missing point. It is "" if the protocol can
// reach m.
func Never(protocol string, m coverage.Mark) string {
	p, isGuest := guest.Named(protocol)
	switch {
	case !isGuest:
		return ""
	case p.Boot != nil:
		return neverClause(&p, fitterOf(&p).hiddenReason(m))
	}
	return neverClause(&p, missingFeature(&p, m))
}

// missingFeature returns the reason why the features of p cannot lead to m, or "" if they can.
func missingFeature(p *guest.Protocol, m coverage.Mark) string {
	why := p.Words.Never[m.String()]
	for _, a := range featureMarks {
		if why == "" && a.first <= m && m <= a.last && !slices.ContainsFunc(a.words, p.CanFollow) {
			why = "it does not support " + a.words[0]
		}
	}
	lost := m == coverage.OfKind(record.LogLost) || m == coverage.OfKind(record.LogRegained)
	if lost && !p.Repairs {
		why = "a server that loses part of its log cannot restart"
	}
	return why
}

// neverClause formats a result of [Never].
func neverClause(p *guest.Protocol, why string) string {
	if why == "" {
		return ""
	}
	return fmt.Sprintf("; this never occurs with %s: %s", p.Name, why)
}

// Pointless returns the reason why a built-in scenario is not worth running with its protocol, or
// "" if it is worth running. A scenario is not worth running if more than a third of the coverage
// points that it expects are unreachable for the protocol. General stress scenarios stay below that
// threshold. Points that a black box merely does not show do not count, because the scenario's
// faults still test it.
func (s *Scenario) Pointless() (why string) {
	p, isGuest := guest.Named(s.Cluster.Server.Protocol)
	never := 0
	for _, m := range s.Expect.Sometimes {
		if words := neverClause(&p, missingFeature(&p, m)); isGuest && words != "" {
			never++
			why = cmp.Or(why, fmt.Sprintf("%s: the scenario expects %v%s", s.Name, m, words))
		}
	}
	if 3*never <= len(s.Expect.Sometimes) {
		return ""
	}
	return why
}

// dropRaftSpecific removes a built-in scenario's expectations that were calibrated for raftkv/raft,
// such as the number of elections, the counts of coverage points, and the staleness of reads.
// Coverage points move from expect.at_least to expect.sometimes, so that a sweep still reports any
// that it misses. Expectations set by assignment are kept.
func (e *Expect) dropRaftSpecific(n *toml.Node) {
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
