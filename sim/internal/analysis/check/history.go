package check

import (
	"maps"
	"math"
	"slices"

	"raftkv/sim/record"
)

// A History is a sequence of client requests and their responses. It may come from any key-value
// store.
type History struct {
	Requests []record.Operation // in order of invocation
	Initial  *string            // initial value of every key; nil means missing
	Label    LabelFunc          // labels the requests in messages

	assumed     map[*record.Operation]bool      // see [window]
	clears      map[string][]uint64             // by key; see [window]
	aliases     map[record.Action]record.Action // see [window]
	isTruncated bool                            // omitted requests affect linearizability
}

// A KeyVerdict explains why the history of a key is not known to be linearizable.
type KeyVerdict struct {
	Key string
	// Answer is the first request whose response cannot be linearized, and Message explains why.
	// Both are zero if the search exceeded its budget.
	Answer  *record.Operation
	Message string
}

// CheckKeys searches for a linearization of the requests for each key, as [Checker.Finish] does. It
// returns a verdict for each key for which it finds none, sorted by key.
func (h *History) CheckKeys() (verdicts []KeyVerdict) {
	requests := make(map[string][]*record.Operation)
	for i := range h.Requests {
		if o := &h.Requests[i]; affectsHistory(o) {
			requests[o.Key] = append(requests[o.Key], o)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(requests)) {
		if v := h.checkKey(requests[key]); v != nil {
			v.Key = key
			verdicts = append(verdicts, *v)
		}
	}
	return verdicts
}

// checkKey checks the requests for one key, segment by segment. It returns nil if every segment is
// linearizable.
func (h *History) checkKey(requests []*record.Operation) *KeyVerdict {
	abandonedOne := false
	segment := window{start: h.initial(), label: h.Label, assumed: h.assumed}
	segment.clears, segment.aliases = h.clears[requests[0].Key], h.aliases
	observed := segment.gatherEvidence(requests, math.MaxUint64)
	var unobserved []*record.Operation // unobserved pending requests of earlier segments
	for len(requests) > 0 {
		end, held := nextSegment(requests, observed)
		segment.requests = append(unobserved[:len(unobserved):len(unobserved)], requests[:end]...)
		segment.budget = budgetFor(len(segment.requests))
		switch segment.linearize(segment.requests, math.MaxUint64) {
		case impossible:
			culprit := segment.firstImpossible()
			return &KeyVerdict{Answer: culprit, Message: segment.explain(culprit)}
		case abandoned:
			abandonedOne = true
		}
		if end < len(requests) {
			segment.clears = segment.clears[segment.clearsNeeded():]
		}
		for _, o := range requests[:end] {
			if _, until := observed.resolve(o); !returned(o) && until == 0 {
				unobserved = append(unobserved, o)
			}
		}
		segment.start, segment.before, requests = held, requests[end-1], requests[end:]
	}
	if abandonedOne {
		return new(KeyVerdict)
	}
	return nil
}

func (h *History) initial() cell {
	if h.Initial == nil {
		return cell{}
	}
	return cell{present: true, value: *h.Initial}
}

// nextSegment returns the length of the first segment of requests, and the state of the key after
// that segment. A segment can be checked independently of the rest of the history. Its last request
// overlaps no other request, so it comes last in every linearization of the segment, and its
// response reveals the state of the key.
func nextSegment(requests []*record.Operation, observed *evidence) (end int, held cell) {
	last := uint64(0) // time by which all requests so far have taken effect
	for i, o := range requests {
		alone := last < o.Invoked
		if !returned(o) {
			_, until := observed.resolve(o)
			last = max(last, until)
			continue
		}
		last = max(last, o.Returned)
		if i+1 < len(requests) && requests[i+1].Invoked <= last {
			continue
		}
		if held, shown := valueLeft(o); alone && shown {
			return i + 1, held
		}
	}
	return len(requests), cell{}
}

// maxSearchBytes is the approximate memory limit for Porcupine's search of one segment.
const maxSearchBytes = 1 << 30

// budgetFor returns the step limit for a search over the given number of requests. Each step may
// store one bit per request, plus about 200 bytes (see [stepBudget]).
func budgetFor(requests int) uint64 {
	return min(stepBudget, maxSearchBytes/(200+uint64(requests)/8))
}
