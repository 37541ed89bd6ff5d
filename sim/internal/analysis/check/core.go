package check

import (
	"slices"
	"sort"

	"raftkv/sim/record"
)

// allMax is how many requests for a key are shown without a choice.
const allMax = 50

// Explaining returns the part of the history that explains a verdict with an answer, and how many
// other requests for its key there are. No order explains the answer in this part either: it has
// what is necessary for that, and what the verdict's message is about. That is a handful of
// thousands of requests.
func (h *History) Explaining(v *KeyVerdict) (part *History, others int) {
	w := window{start: h.initial(), words: h.Words, budget: stepBudget}
	total := 0
	for i := range h.Requests {
		if o := &h.Requests[i]; o.Key == v.Key && showsSomething(o) {
			if total++; o.Invoked <= v.Answer.Returned {
				w.requests = append(w.requests, o)
			}
		}
	}
	isWhole := len(w.requests) <= allMax || w.keepCore(v.Answer)
	if !isWhole {
		w.requests = w.requests[len(w.requests)-allMax:]
	}
	part = &History{
		Requests: make([]record.Operation, len(w.requests)),
		Initial:  h.Initial, Words: h.Words, given: make(map[*record.Operation]bool),
		isTorn: !isWhole,
	}
	for i, o := range w.requests {
		part.Requests[i] = *o
		part.given[&part.Requests[i]] = w.given[o]
	}
	return part, total - len(part.Requests)
}

// keepCore leaves the requests in a window that explain why no order explains an answer. It returns
// false, and leaves all, if they are many.
func (w *window) keepCore(culprit *record.Operation) bool {
	const candidatesMax = 200
	candidates := slices.Clone(w.requests[max(0, len(w.requests)-candidatesMax):])
	slices.Reverse(candidates)
	before, beside := neighbours(culprit, w.requests)
	kept := append([]*record.Operation{culprit}, beside[:min(len(beside), namedMax)]...)
	if before != nil {
		kept = append(kept, before)
	}
	isEnough := func(more int) bool {
		part := w.only(culprit, append(kept[:len(kept):len(kept)], candidates[:more]...))
		return part.order(part.requests, culprit.Returned) == impossible
	}
	for !isEnough(0) {
		// With one request less there is an order: so this one is necessary.
		more := sort.Search(len(candidates), isEnough)
		if !isEnough(more) {
			return false
		}
		kept, candidates = append(kept, candidates[more-1]), candidates[:more-1]
	}
	*w = w.only(culprit, kept)
	return true
}

// only returns a window with those requests that are kept, and with the changes that each of them
// can have found. What a change found itself does not matter, unless it is kept. So if all requests
// have an order, these have one too.
//
// The last change that fits the culprit's answer is always there, and the one that came after it.
func (w *window) only(culprit *record.Operation, kept []*record.Operation) window {
	isKept, isGiven := make(map[*record.Operation]bool), make(map[*record.Operation]bool)
	give := lastFitting(culprit, w.requests)
	for _, o := range kept {
		isKept[o] = true
		give = append(give, sources(o, w.requests)...)
	}
	for _, o := range give {
		isGiven[o] = !isKept[o]
	}
	part := window{start: w.start, words: w.words, budget: w.budget, given: isGiven}
	alike := make(map[record.Operation]int) // without an answer: each request kept needs one
	for _, o := range w.requests {
		if isGiven[o] && !returned(o) {
			kind := record.Operation{Action: o.Action, Value: o.Value, Expected: o.Expected}
			alike[kind]++
			isGiven[o] = alike[kind] <= len(kept)
		}
		if isKept[o] || isGiven[o] {
			part.requests = append(part.requests, o)
		}
	}
	return part
}

// sources returns the changes that a request can have found: its answer fits them, and no other
// change was certainly done between them and the request. Of one without an answer they are those
// with which it succeeds.
func sources(of *record.Operation, requests []*record.Operation) (found []*record.Operation) {
	o := *of
	if !returned(of) {
		o.Outcome, o.Returned = record.OK, forever
	}
	since := uint64(0) // when the last change began that was done before the request
	for _, c := range requests {
		if isChange(c) && returned(c) && c.Returned < o.Invoked {
			since = max(since, c.Invoked)
		}
	}
	for _, c := range requests {
		if c != of && fits(&o, c) && c.Invoked <= o.Returned &&
			(!returned(c) || c.Returned >= since) {
			found = append(found, c)
		}
	}
	return found
}

// lastFitting returns the last change that the answer of a request fits, and the change after it.
func lastFitting(o *record.Operation, requests []*record.Operation) (found []*record.Operation) {
	for i, c := range slices.Backward(requests) {
		if c == o || !fits(o, c) {
			continue
		}
		found = append(found, c)
		for _, next := range requests[i+1:] {
			if isChange(next) && next != o && next.Invoked > c.Returned {
				return append(found, next)
			}
		}
		break
	}
	return found
}

// isChange reports whether a request may have changed its key.
func isChange(o *record.Operation) bool {
	return o.Action != record.Get && (o.Outcome == record.OK || !returned(o))
}

// fits reports whether the answer of a request shows that it may have found what a change left.
func fits(o, change *record.Operation) bool {
	_, ok := leftBy(change).answers(o)
	return ok && isChange(change) && o.Action != record.Write && o.Action != record.Clear
}

// leftBy returns the value of a key after a change.
func leftBy(o *record.Operation) cell {
	if o.Action.SetsValue() {
		return cell{present: true, value: o.Value}
	}
	return cell{}
}
