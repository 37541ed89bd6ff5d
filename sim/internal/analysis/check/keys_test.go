package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/record"
)

// logged is a request, and the moment at which a leader commits an entry of it; 0 if none does.
type logged struct {
	record.Operation
	commits uint64
}

// tellLogged returns the records of one server, which leads and commits, and of its clients.
func tellLogged(requests []logged) []record.Record {
	var s story
	s.starts(n1)
	s.leads(n1, 1)
	s.appends(n1, 1, 1, "")
	s.commits(1, n1)
	type happening struct {
		moment uint64
		tell   func()
	}
	var all []happening
	index := raft.Index(1)
	for i := range requests {
		o := &requests[i]
		for _, r := range asSeen([]record.Operation{o.Operation}) {
			moment := o.Invoked
			if r.Kind == record.Returned {
				moment = o.Returned
			}
			all = append(all, happening{moment, func() { s.put(r) }})
		}
		if o.commits == 0 {
			continue
		}
		all = append(all, happening{o.commits, func() {
			index++
			s.makes(n1, o.Client, o.Number, index)
			s.appends(n1, index, 1, o.String())
			s.commits(index, n1)
		}})
	}
	slices.SortStableFunc(all, func(a, b happening) int { return cmp.Compare(a.moment, b.moment) })
	for _, h := range all {
		h.tell()
	}
	return s.records
}

// judgeLogged judges what clients saw beside a log, and knows so many requests at the least.
func judgeLogged(requests []logged, least uint64) *Checker {
	var j Checker
	j.Reset(clientsOnly)
	j.view.requests.keep = least
	observe(&j, tellLogged(requests))
	return &j
}

// drawLogged returns requests for a key that are told what the log makes of them: the i-th is done at
// the moment 10*(i+1), by an entry or by a read without one. Some hear nothing, or never make it.
func drawLogged(t *rapid.T, count int) (requests []logged) {
	var c cell
	index := raft.Index(1)
	for i := range count {
		o := drawRequest(t, i)
		lost := rapid.IntRange(0, 9).Draw(t, "lost")
		switch {
		case lost == 0:
			o.commits, o.Outcome = 0, []record.Outcome{record.Unknown, record.Rejected}[i%2]
			requests = append(requests, o)
			continue
		case o.Action == record.Get && i%2 == 0:
			o.commits = 0
			o.Position = raft.LogState{Index: index}
		default:
			index++
			o.Position = raft.LogState{Index: index, Term: 1}
		}
		c, o.Outcome, o.Read = c.do(o.Action, o.Value)
		if lost == 1 && o.commits != 0 {
			o.Outcome, o.Read, o.Position = record.Unknown, "", raft.LogState{}
		}
		requests = append(requests, o)
	}
	return requests
}

// drawRequest returns the i-th request; its time reaches over its neighbours'.
func drawRequest(t *rapid.T, i int) logged {
	point := uint64(10 * (i + 1))
	o := logged{commits: point, Operation: record.Operation{
		Client: uint32(i + 1), Number: 1, Key: "k",
		Action:   record.Action(rapid.IntRange(int(record.Put), int(record.Delete)).Draw(t, "action")),
		Invoked:  point - uint64(rapid.IntRange(1, 9).Draw(t, "before")),
		Returned: point + uint64(rapid.IntRange(1, 25).Draw(t, "after")),
	}}
	if o.Action == record.Put {
		o.Value = fmt.Sprint("v", i)
	}
	return o
}

// spoil changes what a client was told, or when.
func spoil(t *rapid.T, o *logged, others int) {
	switch rapid.IntRange(0, 4).Draw(t, "spoil") {
	case 0:
		o.Outcome, o.Read = record.KeyMissing, ""
	case 1:
		o.Outcome, o.Read = record.OK, fmt.Sprint("v", rapid.IntRange(0, others).Draw(t, "read"))
	case 2:
		o.Invoked += 30
		o.Returned += 30
	case 3:
		o.Position.Index = raft.Index(rapid.IntRange(1, others+1).Draw(t, "index"))
	case 4:
		o.Outcome, o.Read = record.Rejected, ""
	}
}

func describe(requests []logged) (words []string) {
	for _, o := range requests {
		words = append(words, fmt.Sprintf("\n%v [%d,%d] at %d, %v: %v %s",
			&o.Operation, o.Invoked, o.Returned, o.commits, o.Position, o.Outcome, o.Read))
	}
	return words
}

// TestTheWitnessIsAProof: what the log's order explains, the search finds an order for too; and a
// history that really was made in the order of the log is explained.
func TestTheWitnessIsAProof(t *testing.T) {
	explained, refused := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		requests := drawLogged(t, rapid.IntRange(1, 8).Draw(t, "requests"))
		if j := judgeLogged(requests, keptMin); j.linearizability.keys.unexplained != 0 {
			t.Fatalf("a history made in the order of the log is not explained: %v", describe(requests))
		}
		spoil(t, &requests[rapid.IntRange(0, len(requests)-1).Draw(t, "spoilt")], len(requests))
		j := judgeLogged(requests, keptMin)
		if j.linearizability.keys.unexplained != 0 {
			refused++
			return
		}
		explained++
		w, _ := j.linearizability.window(0, j.linearizability.requestsByKey()[0])
		if w.order(w.requests, math.MaxUint64) != found {
			t.Fatalf("explained, but there is no order: %v", describe(requests))
		}
	})
	if explained == 0 || refused == 0 {
		t.Errorf("%d spoilt histories were explained, %d not", explained, refused)
	}
}

// TestAForgottenBeginningChangesNoVerdict: who has forgotten how it began says the same, or that it
// cannot tell.
func TestAForgottenBeginningChangesNoVerdict(t *testing.T) {
	same, cannotTell := map[Status]int{}, 0
	rapid.Check(t, func(t *rapid.T) {
		requests := drawLogged(t, rapid.IntRange(5, 30).Draw(t, "requests"))
		for range rapid.IntRange(0, 2).Draw(t, "spoilt") {
			o := &requests[rapid.IntRange(0, len(requests)-1).Draw(t, "which")]
			spoil(t, o, len(requests))
		}
		whole := judgeLogged(requests, keptMin)
		whole.Finish()
		j := judgeLogged(requests, uint64(rapid.IntRange(0, 8).Draw(t, "least")))
		forgotten := j.view.requests.first > 0
		j.Finish()
		want, got := whole.Status(Linearizability), j.Status(Linearizability)
		switch {
		case got == Undecided:
			cannotTell++
		case got != want:
			t.Fatalf("%v, but of the whole %v: %+v, %+v %v", got, want, j.First(), whole.First(),
				describe(requests))
		case forgotten:
			same[got]++
		}
	})
	enough := !testing.Short() // which lets rapid try a fifth of the cases
	if enough && (same[Violated] == 0 || same[OK] == 0 || cannotTell == 0) {
		t.Errorf("after something was forgotten: %v; undecided: %d", same, cannotTell)
	}
}

// TestAHundredRequestsAtATimeAreDecided: the search alone would never come to an end here.
func TestAHundredRequestsAtATimeAreDecided(t *testing.T) {
	const count = 100
	var requests []logged
	for i := range uint64(count) {
		o := record.Operation{
			Client: uint32(i + 1), Number: 1, Key: "k", Action: record.Put, Value: fmt.Sprint(i),
			Invoked: i + 1, Returned: 3*count + i, Outcome: record.KeyExists,
			Position: raft.LogState{Index: raft.Index(count - i + 1), Term: 1},
		}
		if i == count-1 {
			o.Outcome = record.OK
		}
		requests = append(requests, logged{o, 2*count - i})
	}
	j := judgeLogged(requests, keptMin)
	j.Finish()
	if got := j.Status(Linearizability); got != OK || j.linearizability.keys.unexplained != 0 {
		t.Errorf("linearizability is %v", got)
	}
}
