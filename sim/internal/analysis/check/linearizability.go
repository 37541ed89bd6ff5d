package check

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A linearizabilityChecker checks that the history of each key is linearizable. It first tries the
// order of the log (keys.go), and searches with Porcupine only if that order is not a valid
// linearization.
type linearizabilityChecker struct {
	family
	keys      keyTable
	budget    uint64 // the maximum number of model steps per key
	searchAll bool   // see [Checker.SearchAll]
	searched  uint64 // see [Checker.Searched]
}

func (c *linearizabilityChecker) reset(f family) {
	c.family, c.budget, c.searchAll, c.searched = f, stepBudget, false, 0
	c.keys.reset()
}

// stepBudget is the maximum number of model steps in the search for one key. Each step may add
// about 200 bytes to Porcupine's cache of visited states.
const stepBudget = 2_000_000

// maxSearchRequests limits the extra searches enabled by [Checker.SearchAll]. A key with more
// requests than this is not searched if its log order is already a valid linearization.
const maxSearchRequests = 5_000

// forever is the return time of a pending request.
const forever = math.MaxInt64

// finish runs a full search for each key whose log order is not a valid linearization. If searchAll
// is set, it searches the other keys too.
//
// Keys are independent, so each is checked separately (locality: Herlihy and Wing,
// "Linearizability", §3.1), in sorted order. The first key that is not linearizable fails the run.
func (c *linearizabilityChecker) finish() {
	if c.off.Has(Linearizability) {
		return
	}
	c.undecided = c.undecided.Without(Linearizability)
	if c.keys.unexplained == 0 && !c.searchAll {
		return
	}
	requests := c.requestsByKey()
	for _, name := range slices.Sorted(maps.Keys(c.keys.indexes)) {
		key := c.keys.indexes[name]
		switch s := &c.keys.all[key]; {
		case !s.unexplained && !c.searchAll:
		case s.givenUp:
			c.undecided = c.undecided.With(Linearizability)
		case !c.checkKey(key, requests[key]):
			return
		}
	}
}

// abandonHistory ends the history of every key, after checking the keys whose log order is not a
// valid linearization. It is called when committed entries are lost, even though clients may
// already have seen their effects. The argument kept is the last index that survives.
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
		key.highestAnswered, key.forgotten = min(key.highestAnswered, kept), c.records
	}
}

// requestsByKey returns the retained requests for each key, in order of invocation.
func (c *linearizabilityChecker) requestsByKey() [][]*request {
	requests := make([][]*request, len(c.keys.all))
	for n := c.requests.first; n < c.requests.next; n++ {
		if req := c.requests.at(n); req.isForKey() && req.Invoked != 0 {
			requests[req.key] = append(requests[req.key], req)
		}
	}
	return requests
}

// A window is a contiguous part of the history of one key, in order of invocation. The start field
// holds the key's state at the beginning of the window. A window omits requests that do not affect
// linearizability; see [affectsHistory].
type window struct {
	start    cell
	before   *record.Operation // last request before the window, if known
	requests []*record.Operation
	budget   uint64
	label    LabelFunc
	assumed  map[*record.Operation]bool // changes that take effect regardless of the key's state
	// clears holds the invocation times, in order, of pending clears that are not among the
	// requests. Each explains one read that finds that the key has gone missing.
	clears []uint64

	aliases map[record.Action]record.Action // the actions that messages give another name
}

// window returns the history of a key since the start of the run. If some requests have been
// discarded, the history starts instead at the last time when the key's value was certain. window
// returns false if requests after that time have been discarded too.
func (c *linearizabilityChecker) window(key uint32, requests []*request) (w window, known bool) {
	s, since := &c.keys.all[key], uint64(0)
	w.budget, w.label = c.budget, labelInRun
	if s.forgotten != 0 {
		w.start, since = s.value, s.quietAt
	}
	for _, req := range requests {
		if req.Invoked > since && affectsHistory(&req.Operation) && !req.stale {
			w.requests = append(w.requests, &req.Operation)
		}
	}
	return w, s.forgotten <= since
}

// affectsHistory reports whether o must be considered in a linearization. A rejected request never
// took effect, and a get without a response neither changed nor revealed anything.
func affectsHistory(o *record.Operation) bool {
	return !o.Outcome.NotDone() && (o.Action != record.Get || returned(o))
}

// returned reports whether o's client received a result from the store.
func returned(o *record.Operation) bool { return o.Returned != 0 && o.Outcome.Answered() }

// checkKey searches for a linearization of the requests for a key. It returns false if it finds a
// violation.
func (c *linearizabilityChecker) checkKey(key uint32, requests []*request) bool {
	w, known := c.window(key, requests)
	unexplained := c.keys.all[key].unexplained
	result := abandoned
	if known && (unexplained || len(w.requests) <= maxSearchRequests) {
		result = w.linearize(w.requests, math.MaxUint64)
		c.searched += uint64(len(w.requests))
	}
	if result != impossible {
		if result == abandoned && unexplained {
			c.undecided = c.undecided.With(Linearizability)
		}
		return true
	}
	culprit := w.firstImpossible()
	current := c.recordPosition
	c.recordPosition = recordPosition{culprit.Event, culprit.ReturnedAt, record.Finished}
	c.fail(Linearizability, "%s", w.explain(culprit))
	c.recordPosition = current
	return false
}

// firstImpossible returns the first request, in order of return, whose response cannot be
// linearized together with the earlier responses. Every prefix of a linearizable history is
// linearizable, so binary search can find that request. A prefix whose search exceeds the budget is
// treated as linearizable. The result may then be later than the first such request, but a correct
// history never fails.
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
		return w.linearize(w.requests, answers[i].Returned) == impossible
	})]
}

// A searchResult is the result of a search for a linearization.
type searchResult uint8

const (
	found searchResult = iota + 1
	impossible
	abandoned // the search exceeded its budget
)

// linearize searches for a linearization of requests, considering only the responses that arrived
// at or before cutoff.
//
// A pending request may take effect at any time after its invocation, or never. Modeling it as a
// call that never returns and accepts any result covers both cases, because the search can place it
// after all other requests, where it has no observable effect. A request invoked after cutoff can
// be placed only there. The responses to other requests narrow the search; see [evidence].
func (w *window) linearize(requests []*record.Operation, cutoff uint64) searchResult {
	calls := make([]porcupine.Operation, 0, len(requests))
	observed := w.gatherEvidence(requests, cutoff)
	for _, o := range requests {
		known, until := effectReturned, o.Returned
		if !returned(o) || o.Returned > cutoff {
			known, until = observed.resolve(o)
			if o.Action == record.Get || until == 0 {
				continue
			}
		}
		if w.assumed[o] {
			known = effectAssumed
		} else if known == effectReturned && observed.isUnwrittenValue(o) {
			return impossible // a search would find this only after trying every order
		}
		begin := porcupineTime(o.Invoked)
		calls = append(calls, porcupine.Operation{
			Input: o, Output: known, Call: begin, Return: max(begin, porcupineTime(until)),
		})
	}
	s := search{start: w.start, budget: w.budget, clears: w.clears}
	return s.run(calls)
}

// porcupineTime converts a logical time to a Porcupine timestamp.
func porcupineTime(cutoff uint64) int64 { return int64(min(cutoff, forever)) }

// A search is one run of Porcupine. It is limited by steps rather than by time, so its result is
// the same on every machine.
type search struct {
	start         cell
	steps, budget uint64
	turns         turns
	clears        []uint64 // see [window]
}

func (s *search) run(calls []porcupine.Operation) searchResult {
	model := porcupine.Model{
		Init: func() any { return s.start },
		Step: s.step,
	}
	if s.turns = turnsIn(calls); len(s.turns) > 0 {
		model.Init = func() any { return lockState{cell: s.start} }
		model.Step = s.lockStep
	}
	if len(s.clears) > 0 {
		model.Init = func() any { return clearState{cell: s.start} }
		model.Step = s.clearStep
	}
	const noTimeout = 0
	if porcupine.CheckOperationsTimeout(model, calls, noTimeout) == porcupine.Ok {
		return found
	}
	// Once the budget is exhausted, every step fails, which quickly ends the search. That does not
	// prove that no linearization exists, because valid steps were rejected too. A linearization
	// that is found is always valid, because all its steps were within the budget.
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
	after, ok := state.(cell).step(o)
	switch output.(certainty) {
	case effectReturned:
		return ok, after
	case effectAssumed:
		return true, leftBy(o)
	case effectObserved:
		return after == cell{present: true, value: o.Value}, after
	}
	return true, after
}
