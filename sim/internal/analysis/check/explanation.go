package check

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// namedMax is how many concurrent requests an explanation names, and valueMax how many characters
// of a key or a value. They keep messages short whatever clients write.
const (
	namedMax = 4
	valueMax = 40
)

// Words return the client of a request, as in "c2", and how to find the request, as in "request 5,
// at 0.153042s".
type Words func(*record.Operation) (client, place string)

// wordsOfRun are the words for a request of a run.
func wordsOfRun(o *record.Operation) (client, place string) {
	return record.ClientName(o.Client), fmt.Sprintf("request %d, at %v", o.Number, o.InvokedAt)
}

// explain says that no order of the requests explains the answer that culprit got, although the
// answers before it can be explained.
func (w *window) explain(culprit *record.Operation) string {
	var b strings.Builder
	b.WriteString("no linearization of the requests")
	if culprit.Key != "" {
		fmt.Fprintf(&b, " for key %.*q", valueMax, culprit.Key)
	}
	fmt.Fprintf(&b, " explains that %s", w.sentence(culprit))
	if possible := w.possible(culprit); len(possible) > 0 {
		fmt.Fprintf(&b, "; while that request was outstanding, %s", stateIn(possible, culprit))
	}
	before, beside := neighbours(culprit, w.requests)
	if before == nil {
		before = w.before
	}
	if before != nil {
		fmt.Fprintf(&b, "; most recently before it, %s", w.sentence(before))
	}
	if len(beside) == 0 {
		b.WriteString("; no other request was concurrent")
		return b.String()
	}
	named := beside[:min(len(beside), namedMax)]
	separator := "; concurrently, "
	for _, o := range named {
		b.WriteString(separator + w.sentence(o))
		separator = ", "
	}
	if more := len(beside) - len(named); more > 0 {
		fmt.Fprintf(&b, " and %d more", more)
	}
	return b.String()
}

// probesMax is how many values an explanation tries.
const probesMax = 8

// possible returns the values that the key can have had while culprit was open, given all other
// requests and what their clients knew when culprit was answered. A value is possible if a get that
// reads it fits into an order of the other requests. It returns none if the search takes too long.
func (w *window) possible(culprit *record.Operation) []cell {
	others := make([]*record.Operation, 0, len(w.requests))
	candidates := []cell{{}}
	if w.start.present {
		candidates = append(candidates, w.start)
	}
	for _, o := range slices.Backward(w.requests) {
		if o == culprit {
			continue
		}
		others = append(others, o)
		if c := (cell{true, o.Value}); o.Action.SetsValue() && o.Invoked < culprit.Returned &&
			!slices.Contains(candidates, c) {
			candidates = append(candidates, c)
		}
	}
	slices.Reverse(others)
	if len(candidates) > probesMax {
		return nil
	}
	var possible []cell
	for _, c := range candidates {
		probe := *culprit
		probe.Action, probe.Outcome, probe.Read = record.Get, record.KeyMissing, ""
		if c.present {
			probe.Outcome, probe.Read = record.OK, c.value
		}
		switch w.order(append(others[:len(others):len(others)], &probe), culprit.Returned) {
		case found:
			possible = append(possible, c)
		case abandoned:
			return nil
		}
	}
	return possible
}

// stateIn lists, in words, the possible values of a key, or the possible holders of a lock.
func stateIn(possible []cell, o *record.Operation) string {
	if o.Action != record.Acquire && o.Action != record.Release {
		return "the key can only have been " + states(possible)
	}
	var texts []string
	for _, c := range possible {
		if c.present {
			texts = append(texts, fmt.Sprintf("held by %.*s", valueMax, text.Line(c.value)))
		} else {
			texts = append(texts, "free")
		}
	}
	return "the lock can only have been " + strings.Join(texts, " or ")
}

// states returns in words what a key held: missing or "c2-1".
func states(cells []cell) string {
	var texts []string
	for _, c := range cells {
		if c.present {
			texts = append(texts, fmt.Sprintf("%.*q", valueMax, c.value))
		} else {
			texts = append(texts, "missing")
		}
	}
	return strings.Join(texts, " or ")
}

// neighbours returns the last request that was answered before o was made, if any, and the requests
// that may have been done while o was open, latest first.
func neighbours(o *record.Operation, requests []*record.Operation) (
	before *record.Operation, beside []*record.Operation,
) {
	for _, other := range slices.Backward(requests) {
		switch {
		case other == o || other.Invoked > o.Returned:
		case !returned(other) || other.Returned > o.Invoked:
			beside = append(beside, other)
		case before == nil || other.Returned > before.Returned:
			before = other
		}
	}
	return before, beside
}

// sentence describes a request: the client, the request as in the story, its time and its result.
func (w *window) sentence(o *record.Operation) string {
	asked := vocabulary.Action(o.Action)
	if o.Action == record.CompareAndSet {
		asked += fmt.Sprintf(" from %.*q to %.*q", valueMax, o.Expected, valueMax, o.Value)
	} else if o.Action.SetsValue() && o.Action != record.Acquire {
		asked += fmt.Sprintf(" of %.*q", valueMax, o.Value)
	}
	client, place := w.words(o)
	return fmt.Sprintf("%s's %s (%s) %s", client, asked, place, told(o))
}

func told(o *record.Operation) string {
	switch {
	case !returned(o):
		return "had an unknown outcome"
	case o.Outcome == record.KeyExists:
		return "found that the key exists"
	case o.Outcome == record.KeyMissing:
		return "found the key missing"
	case o.Outcome == record.Differs:
		return "found a different value"
	case o.Action == record.Get:
		return fmt.Sprintf("read %.*q", valueMax, o.Read)
	}
	return "succeeded"
}
