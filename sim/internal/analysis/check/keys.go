package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// The order of the log nearly always explains what clients were told of a key, and one such order
// is all that linearizability asks for. Requests have the places of their entries, and reads
// without an entry come after the last entry that they saw. The log explains a key as long as
//
//   - each answer is the result that the request has at its place in the log;
//   - each change of the key was made by one request, whose client was not told that it never would
//     be done;
//   - no client had an answer from further on in the log when a request was made. For requests with
//     entries this is always so: their entries are committed after everything that clients were
//     told before.
//
// All of this shows while the run goes on. If the log does not explain a key, the search decides.

// keyHistory summarises the requests for a key, and their answers.
type keyHistory struct {
	key         string
	known       uint32     // how many requests for it are known
	open        uint32     // how many of them are open
	lastInvoked uint64     // when the last of them was made
	highestTold raft.Index // the highest index that an answer for the key has referred to

	// At quietAt no request for the key was open, and it held value, as the last answer had shown.
	// This is no longer known once the key is uncertain: a client has asked for a change of it and
	// never heard the outcome, so the change may still happen.
	quietAt   uint64
	value     cell
	uncertain bool

	forgotten   uint64 // when the last forgotten request for it was made; 0 if none
	unexplained bool   // the log does not explain it
	givenUp     bool   // it was judged before its first requests were forgotten
}

// keys are the keys that clients have asked for, each with its place in all.
type keys struct {
	all         []keyHistory
	free        []uint32 // places that are not in use
	places      map[string]uint32
	unexplained int // how many keys the log does not explain
}

func (k *keys) reset() {
	if k.places == nil {
		k.places = make(map[string]uint32)
	}
	clear(k.places)
	k.all, k.free, k.unexplained = k.all[:0], k.free[:0], 0
}

// place returns the place of a key, and gives it one if it has none.
func (k *keys) place(key string) uint32 {
	place, known := k.places[key]
	if known {
		return place
	}
	if last := len(k.free) - 1; last >= 0 {
		place = k.free[last]
		k.free = k.free[:last]
	} else {
		place = uint32(len(k.all))
		k.all = append(k.all, keyHistory{})
	}
	k.all[place] = keyHistory{key: key}
	k.places[key] = place
	return place
}

// markUnexplained notes that the log does not explain the key at a place.
func (k *keys) markUnexplained(place uint32) {
	if s := &k.all[place]; !s.unexplained {
		s.unexplained = true
		k.unexplained++
	}
}

func (req *request) isForKey() bool {
	return req.Action != 0 && req.Action != record.OpenSession
}

// noteKeyInvoked handles a new request for a key.
func (c *linearizabilityChecker) noteKeyInvoked(req *request) {
	req.key = c.keys.place(req.Key)
	s := &c.keys.all[req.key]
	req.toldBefore, req.alone = s.highestTold, s.open == 0
	s.known++
	s.open++
	s.lastInvoked = req.Invoked
}

// noteKeyReturned handles the end of a request for a key: its client knows the outcome, or gives
// up.
func (c *linearizabilityChecker) noteKeyReturned(req *request, r *record.Record) {
	if !req.open || !req.isForKey() {
		return
	}
	req.End(r, c.records)
	s := &c.keys.all[req.key]
	s.open--
	switch {
	case req.Outcome == record.Unknown, c.isFromBefore(req):
		s.uncertain = s.uncertain || req.Action != record.Get
	case req.stale && req.Outcome.Answered(): // it says nothing of this moment: see checkStale
	case req.Outcome.Answered():
		c.checkKeyAnswer(req, r, s)
	case req.doneAt != 0:
		c.keys.markUnexplained(req.key) // it was done, but its client is told that it was not
	}
}

// checkKeyAnswer checks an answer of the store. The answer also shows what the key held, if no
// other request for the key was open.
func (c *linearizabilityChecker) checkKeyAnswer(req *request, r *record.Record, s *keyHistory) {
	if !c.off.Has(Linearizability) {
		c.exercised[Linearizability]++
	}
	at, explained := c.explains(req, r)
	if !explained {
		c.keys.markUnexplained(req.key)
	}
	s.highestTold = max(s.highestTold, at)
	alone := req.alone && s.lastInvoked == req.Invoked
	if held, tells := valueLeft(&req.Operation); tells && alone && !s.unexplained && !s.uncertain {
		s.quietAt, s.value = req.Returned, held
	}
}

// explains reports whether an answer is the result that the request has in the log, and at which
// index.
func (c *linearizabilityChecker) explains(
	req *request, r *record.Record,
) (at raft.Index, explained bool) {
	if isRead(&req.Operation) {
		at = req.Position.Index
		held, known := c.valueAt(req, at)
		_, ok := held.answers(&req.Operation)
		return at, known && ok && at >= req.toldBefore
	}
	expected := c.expected(r)
	if expected.outcome != req.Outcome || expected.value != req.Read || req.doneAt == 0 {
		return 0, false
	}
	return req.doneAt, req.repeatable || req.doneAt == req.Position.Index
}

// isRead reports whether the answer comes from a store alone, without an entry for the request.
func isRead(o *record.Operation) bool { return o.Position.Index != 0 && o.Position.Term == 0 }

// checkEffect checks that a change in the log comes from a request that is done once.
func (c *linearizabilityChecker) checkEffect(cmd *command, expected reply, req *request) {
	changes := expected.outcome == record.OK &&
		(cmd.action.SetsValue() || cmd.action == record.Delete)
	if changes && (req.Invoked == 0 || req.doneAt != 0 || req.notDone != 0) {
		c.keys.markUnexplained(c.keys.place(cmd.key))
	}
}

// valueLeft returns what a key held after a request for it, by what the client was told; false if
// that does not show it.
func valueLeft(o *record.Operation) (c cell, tells bool) {
	switch {
	case o.Outcome == record.KeyExists || o.Outcome == record.Differs:
		return cell{}, false
	case o.Outcome == record.KeyMissing || o.Action == record.Delete || o.Action == record.Clear,
		o.Action == record.Release:
		return cell{}, true
	case o.Action == record.Get:
		return cell{present: true, value: o.Read}, true
	}
	return cell{present: true, value: o.Value}, true
}

// forgetKeyRequest handles a request for a key that is being forgotten. If the log does not explain
// the key, it is judged now, and given up. A key that is certainly missing is forgotten along with
// its last request.
func (c *linearizabilityChecker) forgetKeyRequest(req *request) {
	s := &c.keys.all[req.key]
	if s.unexplained && !s.givenUp {
		c.checkKey(req.key, c.requestsByKey()[req.key])
		s.givenUp = true
	}
	s.known--
	s.forgotten = req.Invoked
	missing := s.quietAt > s.forgotten && !s.value.present && !s.uncertain && !s.unexplained
	if s.known > 0 || !missing || c.model.cells[s.key].present {
		return
	}
	delete(c.model.cells, s.key)
	delete(c.keys.places, s.key)
	c.keys.free = append(c.keys.free, req.key)
}
