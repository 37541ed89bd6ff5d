package check

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/record"
)

// A workloadLog classifies the wrong responses in the history of a workload.
type workloadLog struct {
	requestLog
	parsed *history.History
	notes  []record.Record // by line
	writes map[keyValue]int
}

func newWorkloadLog(h *history.History, v *workloadView) *workloadLog {
	l := &workloadLog{newRequestLog(h.Tokens), h, v.history, map[keyValue]int{}}
	for _, o := range h.Requests {
		r := wholeRequest{Operation: o}
		line, _ := h.Lines(&o)
		r.isFenced = r.reads() && v.signaledAt != 0 && l.notes[line-1].At >= v.signaledAt
		if r.overwrites() {
			l.writes[keyValue{o.Key, o.Value}]++
		}
		l.addRequest(r)
	}
	return l
}

// wrongReads returns a violation for each kind of anomaly, given the first failure of each key.
func (l *workloadLog) wrongReads(failures []linearizability.KeyVerdict) (all []Violation) {
	survey := l.survey()
	isSeen := map[AnomalyKind]bool{}
	add := func(v *linearizability.KeyVerdict) {
		if a := l.anomalyOf(v, &survey); !isSeen[a.Kind] {
			isSeen[a.Kind] = true
			note := &l.notes[a.Line-1]
			all = append(all, Violation{
				Check: Linearizability, Event: note.Event, At: note.At, Record: record.Finished,
				Message: "in the workload's history, " + v.Message, anomaly: a,
			})
		}
	}

	for _, v := range withLaterReads(failures) {
		add(&v)
	}

	for _, first := range failures {
		for _, r := range survey.byKey[first.Key] {
			if !r.isRead() || r.Returned <= first.Answer.Returned {
				continue
			}
			kind := l.anomalyOf(&linearizability.KeyVerdict{Answer: &r.Operation}, &survey).Kind
			if !kind.IsDefinite() || isSeen[kind] {
				continue
			}
			if v := l.checkAlone(&r.Operation); v != nil && v.Answer.Number == r.Number {
				add(v)
			}
		}
	}
	return all
}

// checkAlone returns the first failure of the key of a read if all other reads are ignored, or nil.
func (l *workloadLog) checkAlone(read *record.Operation) *linearizability.KeyVerdict {
	h := l.parsed.History
	h.Requests = slices.DeleteFunc(slices.Clone(h.Requests), func(o record.Operation) bool {
		return o.Key != read.Key || (h.Model.Row(o.Action).IsRead() && o.Number != read.Number)
	})
	first, _ := h.FirstFailure()
	return first
}

// anomalyOf returns the anomaly of a verdict.
func (l *workloadLog) anomalyOf(v *linearizability.KeyVerdict, s *survey) Anomaly {
	_, line := l.parsed.Lines(v.Answer)
	a := Anomaly{Line: line}
	// The old value of a read shows its source only if no other write has that value.
	if v.Answer.Outcome != record.OK || l.writes[keyValue{v.Answer.Key, v.Answer.Read}] <= 1 ||
		l.isComposite[v.Answer.Key] {
		classified, _ := l.classifyVerdict(v, s)
		a.Kind = classified.Kind
	}
	if a.Kind != Unwritten && a.Kind != WrongHolder {
		a.FormerKind = cmp.Or(listKinds[v.List.Error], Unclassified)
	}
	return a
}
