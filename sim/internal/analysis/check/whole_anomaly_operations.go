package check

import (
	"fmt"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/record"
)

// This file classifies the wrong responses of lists and of compare-and-set.

// classifyList is like [requestLog.classify] for a verdict on a list. The anomaly of any other
// verdict is zero.
func (l *requestLog) classifyList(v *linearizability.KeyVerdict) (Anomaly, string) {
	if v.List.Error == 0 {
		return Anomaly{}, ""
	}

	read := l.requestOf(v.Answer)
	a := Anomaly{Kind: listKinds[v.List.Error], Read: read.id()}
	a.Newer = l.requestOf(v.List.Evidence).id()
	switch v.List.Error {
	case linearizability.Missing:
	case linearizability.Replaced:
		a.Kind = StaleOrLost
		a.FormerKind = WriteLost
	default:
		return a, fmt.Sprintf("%s: %s", a.Kind, v.Message)
	}

	for i := range l.history {
		later := &l.history[i]
		if later.Key != read.Key || !later.isRead() || later.Invoked < read.Invoked {
			continue
		}
		tokens := l.tokens(later.Read)
		if slices.Contains(tokens, v.List.Token) {
			a.Kind = StaleRead
			a.Later = later.id()
			break
		}
		if later.isFenced {
			a.Kind = WriteLost
			a.Later = later.id()
		}
	}

	isFinal := func(r *wholeRequest) bool { return r.isFenced && r.server != raft.None }
	if a.Kind == StaleRead && isFinal(read) && isFinal(l.requestOf(v.List.Evidence)) {
		a.Kind = Diverged
	}
	return a, fmt.Sprintf("%s: %s", a.Kind, v.Message)
}

// listKinds holds the kind of anomaly that each error of a list suggests. Later reads decide
// whether a token is lost.
var listKinds = [...]AnomalyKind{
	linearizability.Repeated: AppliedTwice, linearizability.Unsent: Unwritten,
	linearizability.Reordered: Reordered, linearizability.Replaced: WriteLost,
	linearizability.Missing: StaleOrLost,
}

// classifyComparison is like [requestLog.classify] for a compare-and-set. One that has succeeded
// has read the value that it expected.
func classifyComparison(r *wholeRequest, s *survey) (Anomaly, string) {
	read := *r
	read.Action = record.Get
	read.Read = r.Expected
	w := wrongRead{wholeRequest: &read, all: s.byKey[r.Key]}
	w.findConflicts()

	a := Anomaly{Kind: WrongComparison, Read: r.id(), Source: w.source.id()}
	if r.Outcome != record.OK {
		return a, ""
	}

	for _, other := range w.all {
		isSameComparison := other.Action == r.Action && other.Expected == r.Expected
		if other != r && isSameComparison && other.Outcome == record.OK {
			a.Newer = other.id()
			return a, fmt.Sprintf("%s: two cas of key %.*q succeeded that both expected %s", a.Kind,
				maxValueLen, r.Key, formatState(read.state()))
		}
	}

	if len(w.newer) == 0 {
		return a, ""
	}
	newer := w.lastNewer()
	a.Newer = newer.id()
	return a, fmt.Sprintf("%s: %v accepted a cas of key %.*q that expected %s, after %v had %s",
		a.Kind, r.responder(), maxValueLen, r.Key, formatState(read.state()),
		newer.responder(), newer.effectText())
}

// withLaterReads returns the verdicts on some keys, followed by those on their later reads.
func withLaterReads(verdicts []linearizability.KeyVerdict) []linearizability.KeyVerdict {
	all := slices.Clone(verdicts)
	for _, v := range verdicts {
		all = append(all, v.Later...)
	}
	return all
}
