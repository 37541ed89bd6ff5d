package check

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"raftkv/raft"
	"raftkv/sim/record"
)

// A linearizabilityChecker checks that the history of each key is linearizable. It first tries the
// order of the log (keys.go), and searches with Porcupine only if that order does not explain the
// responses.
type linearizabilityChecker struct {
	family
	keys      keys
	budget    uint64 // the maximum number of model steps per key
	searchAll bool   // see [Checker.SearchAll]
	searched  uint64 // see [Checker.Searched]
}

func (c *linearizabilityChecker) reset(f family) {
	c.family, c.budget, c.searchAll, c.searched = f, stepBudget, false, 0
	c.keys.reset()
}

// stepBudget is how many steps of the model the search for an order of one key's requests may take.
// Each step may add some 200 bytes to Porcupine's memory of where it has been.
const stepBudget = 2_000_000

// searchMax is the largest number of requests for a key that [Checker.SearchAll] looks for an order
// of, although the log explains the key.
const searchMax = 5_000

// forever is the time at which a request without an answer returns.
const forever = math.MaxInt64

// finish checks the keys that the log does not explain, or all keys if searchAll is set.
//
// Keys are independent, so each is checked separately (locality: Herlihy and Wing,
// "Linearizability", §3.1), in byte order. The first key that is not linearizable fails the run.
func (c *linearizabilityChecker) finish() {
	if c.off.Has(Linearizability) {
		return
	}
	c.undecided = c.undecided.Without(Linearizability)
	if c.keys.unexplained == 0 && !c.searchAll {
		return
	}
	requests := c.requestsByKey()
	for _, name := range slices.Sorted(maps.Keys(c.keys.places)) {
		key := c.keys.places[name]
		switch s := &c.keys.all[key]; {
		case !s.unexplained && !c.searchAll:
		case s.givenUp:
			c.undecided = c.undecided.With(Linearizability)
		case !c.checkKey(key, requests[key]):
			return
		}
	}
}

// abandonHistory ends the history of every key when the entries after kept are lost, because
// clients may have seen their effects. It first checks the keys that the log does not explain.
func (c *linearizabilityChecker) abandonHistory(kept raft.Index) {
	var requests [][]*request
	if c.keys.unexplained > 0 {
		requests = c.requestsByKey()
	}
	for i := range c.keys.all {
		key := &c.keys.all[i]
		if key.unexplained && !key.givenUp {
			c.checkKey(uint32(i), requests[i])
			key.givenUp = true
		}
		key.highestTold, key.forgotten = min(key.highestTold, kept), c.records
	}
}

// requestsByKey returns the known requests for each key, in the order in which they were made.
func (c *linearizabilityChecker) requestsByKey() [][]*request {
	requests := make([][]*request, len(c.keys.all))
	for n := c.requests.first; n < c.requests.next; n++ {
		if req := c.requests.at(n); req.isForKey() && req.Invoked != 0 {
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
func (c *linearizabilityChecker) window(key uint32, requests []*request) (w window, known bool) {
	s, since := &c.keys.all[key], uint64(0)
	w.budget, w.words = c.budget, wordsOfRun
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

// checkKey checks what clients saw of a key. It returns false if the check fails.
func (c *linearizabilityChecker) checkKey(key uint32, requests []*request) bool {
	w, known := c.window(key, requests)
	doubted := c.keys.all[key].unexplained
	finding := abandoned
	if known && (doubted || len(w.requests) <= searchMax) {
		finding = w.order(w.requests, math.MaxUint64)
		c.searched += uint64(len(w.requests))
	}
	if finding != impossible {
		if finding == abandoned && doubted {
			c.undecided = c.undecided.With(Linearizability)
		}
		return true
	}
	culprit := w.firstImpossible()
	current := c.position
	c.position = position{culprit.Event, culprit.ReturnedAt, record.Finished}
	c.fail(Linearizability, "%s", w.explain(culprit))
	c.position = current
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
