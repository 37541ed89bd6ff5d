package check

import (
	"maps"
	"math"
	"slices"

	"raftkv/sim/record"
)

// History has the requests of clients to a store, and the answers. It can be any store.
type History struct {
	Requests []record.Operation // in the order in which they were made
	Initial  *string            // what every key held before them; nil if it was missing
	Words    Words              // for the requests

	given  map[*record.Operation]bool // see [window]
	isTorn bool                       // what is left out matters for the order of the rest
}

// KeyVerdict says of a key why it is not known to be linearizable.
type KeyVerdict struct {
	Key string
	// Answer is the first one that no order of the key's requests explains, and Message says why.
	// Both are zero if the search for an order took too long.
	Answer  *record.Operation
	Message string
}

// Judge looks for an order of the requests for each key, as [Checker.Finish] does, and returns a
// verdict for each key without one, in the order of the keys' bytes.
func (h *History) Judge() (verdicts []KeyVerdict) {
	requests := make(map[string][]*record.Operation)
	for i := range h.Requests {
		if o := &h.Requests[i]; showsSomething(o) {
			requests[o.Key] = append(requests[o.Key], o)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(requests)) {
		if v := h.judgeKey(requests[key]); v != nil {
			v.Key = key
			verdicts = append(verdicts, *v)
		}
	}
	return verdicts
}

// judgeKey judges the requests for a key piece by piece. It returns nil if all have an order.
func (h *History) judgeKey(requests []*record.Operation) *KeyVerdict {
	abandonedOne := false
	piece := window{start: h.initial(), words: h.Words, given: h.given}
	heard := piece.hear(requests, math.MaxUint64)
	var unheard []*record.Operation // of earlier pieces
	for len(requests) > 0 {
		end, held := pieceOf(requests, heard)
		piece.requests = append(unheard[:len(unheard):len(unheard)], requests[:end]...)
		piece.budget = budgetFor(len(piece.requests))
		switch piece.order(piece.requests, math.MaxUint64) {
		case impossible:
			culprit := piece.firstImpossible()
			return &KeyVerdict{Answer: culprit, Message: piece.explain(culprit)}
		case abandoned:
			abandonedOne = true
		}
		for _, o := range requests[:end] {
			if _, until := heard.of(o); !returned(o) && until == 0 {
				unheard = append(unheard, o)
			}
		}
		piece.start, piece.before, requests = held, requests[end-1], requests[end:]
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

// pieceOf returns how many of a key's requests, from the first on, can be judged without the rest,
// and what the key held then. Such a piece ends with an answer that shows this, to a request that
// nothing ran beside, and so comes last in each order.
func pieceOf(requests []*record.Operation, heard *heard) (end int, held cell) {
	last := uint64(0) // when the requests so far were certainly done
	for i, o := range requests {
		alone := last < o.Invoked
		if !returned(o) {
			_, until := heard.of(o)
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

// memoryMax is about how many bytes Porcupine may use for the search through one piece.
const memoryMax = 1 << 30

// budgetFor returns how many steps the search for an order of so many requests may take. Each step
// may keep one bit for each request, and what [stepBudget] says.
func budgetFor(requests int) uint64 {
	return min(stepBudget, memoryMax/(200+uint64(requests)/8))
}
