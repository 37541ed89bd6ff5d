package check

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"raftkv/sim/record"
)

// stepBudget is how many steps of the model the search for an order of one key's requests may take.
// Each step may add some 200 bytes to Porcupine's memory of where it has been.
const stepBudget = 2_000_000

// searchMax is the largest number of requests for a key that [Judges.SearchAll] looks for an order
// of, although the log explains the key.
const searchMax = 5_000

// forever is the time at which a request without an answer returns.
const forever = math.MaxInt64

// Finish judges what clients saw of the keys that the log does not explain, and with
// [Judges.SearchAll] of all others too.
//
// Keys do not depend on each other, so each is judged alone (locality: Herlihy and Wing,
// "Linearizability", §3.1), in the order of their bytes. The first key without an order fails the
// run.
func (j *Judges) Finish() {
	if j.off.Has(Linearizability) {
		return
	}
	j.undecided = j.undecided.Without(Linearizability)
	if j.keys.unexplained == 0 && !j.searchAll {
		return
	}
	requests := j.requestsByKey()
	for _, name := range slices.Sorted(maps.Keys(j.keys.places)) {
		key := j.keys.places[name]
		switch s := &j.keys.all[key]; {
		case !s.unexplained && !j.searchAll:
		case s.givenUp:
			j.undecided = j.undecided.With(Linearizability)
		case !j.judgeKey(key, requests[key]):
			return
		}
	}
}

// SearchAll makes the judges look for an order even where the log explains what clients saw, for
// keys with up to searchMax requests. Then two methods that have nothing in common must agree. Call
// it after Reset.
func (j *Judges) SearchAll() { j.searchAll = true }

// Searched returns how many requests were part of a search for an order, including those that the
// log explains.
func (j *Judges) Searched() uint64 { return j.searched }

// requestsByKey returns the known requests for each key, in the order in which they were made.
func (j *Judges) requestsByKey() [][]*request {
	requests := make([][]*request, len(j.keys.all))
	for n := j.requests.first; n < j.requests.next; n++ {
		if req := j.requests.at(n); req.isForKey() && req.Invoked != 0 {
			requests[req.key] = append(requests[req.key], req)
		}
	}
	return requests
}

// window has the requests for a key since a moment at which it held start, in the order in which
// they were made. Requests that show nothing are left out.
type window struct {
	start    cell
	before   *record.Operation // the last request before it, if it is known
	requests []*record.Operation
	budget   uint64
	words    Words
	given    map[*record.Operation]bool // changes that are done whatever they find
}

// window returns all that is known of a key: from the start of the run or, if that is forgotten,
// from the last moment at which it was certain what the key held. It returns false if that is
// forgotten too.
func (j *Judges) window(key uint32, requests []*request) (w window, known bool) {
	s, since := &j.keys.all[key], uint64(0)
	w.budget, w.words = j.budget, wordsOfRun
	if s.forgotten != 0 {
		w.start, since = s.value, s.quietAt
	}
	for _, req := range requests {
		if req.Invoked > since && showsSomething(&req.Operation) && !req.stale {
			w.requests = append(w.requests, &req.Operation)
		}
	}
	return w, s.forgotten <= since
}

// showsSomething reports whether a request has a place in an order. A refused one was never done. A
// get without an answer changed nothing.
func showsSomething(o *record.Operation) bool {
	return !o.Outcome.NotDone() && (o.Action != record.Get || returned(o))
}

// returned reports whether the client has an answer of the store.
func returned(o *record.Operation) bool { return o.Returned != 0 && o.Outcome.Answered() }

// judgeKey judges what clients saw of a key. It returns false if the check fails.
func (j *Judges) judgeKey(key uint32, requests []*request) bool {
	w, known := j.window(key, requests)
	doubted := j.keys.all[key].unexplained
	finding := abandoned
	if known && (doubted || len(w.requests) <= searchMax) {
		finding = w.order(w.requests, math.MaxUint64)
		j.searched += uint64(len(w.requests))
	}
	if finding != impossible {
		if finding == abandoned && doubted {
			j.undecided = j.undecided.With(Linearizability)
		}
		return true
	}
	culprit := w.firstImpossible()
	event, at, kind := j.event, j.at, j.kind
	j.event, j.at, j.kind = culprit.Event, culprit.ReturnedAt, record.Finished
	j.fail(Linearizability, "%s", w.explain(culprit))
	j.event, j.at, j.kind = event, at, kind
	return false
}

// firstImpossible returns the first answer, in the order in which they returned, that cannot be
// explained together with those before it. A linearizable history is also linearizable at every
// earlier moment, so a binary search finds this answer. A moment that takes too long to judge
// counts as explained. Then a later answer than the first may be named, but a correct history never
// fails.
func (w *window) firstImpossible() *record.Operation {
	var answers []*record.Operation
	for _, o := range w.requests {
		if returned(o) {
			answers = append(answers, o)
		}
	}
	slices.SortFunc(answers, func(a, b *record.Operation) int {
		return cmp.Compare(a.Returned, b.Returned)
	})
	return answers[sort.Search(len(answers)-1, func(i int) bool {
		return w.order(w.requests, answers[i].Returned) == impossible
	})]
}

// finding is the result of a search for an order of requests.
type finding uint8

const (
	found finding = iota + 1
	impossible
	abandoned // the search went past its budget
)

// order looks for an order of the requests that explains what clients knew at a moment, including
// an answer that came at that moment.
//
// A request without an answer may have been done at any time after it was made, or never. One
// branch of the search covers both: the request never returns and shows nothing, so it can come
// after all others, where it makes no difference whether it is done. A request made after the
// moment can only come there. What the answers of others tell of such a request makes the search
// shorter, see [heard].
func (w *window) order(requests []*record.Operation, moment uint64) finding {
	calls := make([]porcupine.Operation, 0, len(requests))
	heard := w.hear(requests, moment)
	for _, o := range requests {
		known, until := answered, o.Returned
		if !returned(o) || o.Returned > moment {
			known, until = heard.of(o)
			if o.Action == record.Get || until == 0 {
				continue
			}
		}
		if w.given[o] {
			known = given
		} else if known == answered && heard.isFromNowhere(o) {
			return impossible // A search would try all orders of the rest first.
		}
		begin := instant(o.Invoked)
		calls = append(calls, porcupine.Operation{
			Input: o, Output: known, Call: begin, Return: max(begin, instant(until)),
		})
	}
	s := search{start: w.start, budget: w.budget}
	return s.run(calls)
}

// instant is a moment as Porcupine expects it.
func instant(moment uint64) int64 { return int64(min(moment, forever)) }

// search is one run of Porcupine. Its limit is a number of steps, not time, so the finding is the
// same on every machine.
type search struct {
	start         cell
	steps, budget uint64
	turns         turns
}

func (s *search) run(calls []porcupine.Operation) finding {
	model := porcupine.Model{
		Init: func() any { return s.start },
		Step: s.step,
	}
	if s.turns = turnsIn(calls); len(s.turns) > 0 {
		model.Init = func() any { return lock{cell: s.start} }
		model.Step = s.lockStep
	}
	const noTimeout = 0
	if porcupine.CheckOperationsTimeout(model, calls, noTimeout) == porcupine.Ok {
		return found
	}
	// Past the budget every step is refused, which soon ends the search without an order. This does
	// not prove that there is none, since possible steps were refused. (An order that is found is
	// valid: it consists of steps within the budget.)
	if s.steps > s.budget {
		return abandoned
	}
	return impossible
}

func (s *search) step(state, input, output any) (bool, any) {
	if s.steps++; s.steps > s.budget {
		return false, state
	}
	o := input.(*record.Operation)
	after, ok := state.(cell).answers(o)
	switch output.(certainty) {
	case answered:
		return ok, after
	case given:
		return true, leftBy(o)
	case done:
		return after == cell{present: true, value: o.Value}, after
	}
	return true, after
}
