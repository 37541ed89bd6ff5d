package check

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// The requests of hand-made histories, all for key a: what was asked, and what was told.

func put(value string, o record.Outcome) record.Operation {
	return record.Operation{Action: record.Put, Value: value, Outcome: o}
}

func get(value string) record.Operation {
	return record.Operation{Action: record.Get, Outcome: record.OK, Read: value}
}

func getNone() record.Operation {
	return record.Operation{Action: record.Get, Outcome: record.KeyMissing}
}

func remove(o record.Outcome) record.Operation {
	return record.Operation{Action: record.Delete, Outcome: o}
}

// from places a request of a client in the run. What stays open returns at 0.
func from(client uint32, invoked, returned uint64, o record.Operation) record.Operation {
	o.Client, o.Number, o.Key = client, uint32(invoked), "a"
	o.Invoked, o.Returned = invoked, returned
	o.Event = returned
	o.InvokedAt = vtime.Time(invoked) * vtime.Time(vtime.Millisecond)
	o.ReturnedAt = vtime.Time(returned) * vtime.Time(vtime.Millisecond)
	return o
}

const (
	ok      = record.OK
	exists  = record.KeyExists
	missing = record.KeyMissing
	unknown = record.Unknown
)

var histories = []struct {
	name       string
	good, bad  []record.Operation
	returnedAt uint64
}{
	{
		name: "stale read",
		good: []record.Operation{
			from(1, 1, 2, put("x", ok)), from(1, 3, 6, remove(ok)), from(2, 4, 5, get("x")),
		},
		bad: []record.Operation{
			from(1, 1, 2, put("x", ok)), from(1, 3, 4, remove(ok)), from(2, 5, 6, get("x")),
		},
		returnedAt: 6,
	},
	{
		name:       "lost update",
		good:       []record.Operation{from(1, 1, 2, put("x", ok)), from(1, 3, 4, get("x"))},
		bad:        []record.Operation{from(1, 1, 2, put("x", ok)), from(1, 3, 4, getNone())},
		returnedAt: 4,
	},
	{
		name:       "two puts succeed",
		good:       []record.Operation{from(1, 1, 3, put("x", exists)), from(2, 2, 4, put("y", ok))},
		bad:        []record.Operation{from(1, 1, 3, put("x", ok)), from(2, 2, 4, put("y", ok))},
		returnedAt: 4,
	},
	{
		name:       "a delete misses what is there",
		good:       []record.Operation{from(1, 1, 2, put("x", ok)), from(2, 3, 4, remove(ok))},
		bad:        []record.Operation{from(1, 1, 2, put("x", ok)), from(2, 3, 4, remove(missing))},
		returnedAt: 4,
	},
	{
		name: "a put whose outcome nobody knows",
		good: []record.Operation{
			from(1, 1, 2, put("x", unknown)), from(2, 3, 4, getNone()), from(2, 5, 6, get("x")),
		},
		bad: []record.Operation{
			from(1, 1, 2, put("x", unknown)), from(2, 3, 4, get("x")), from(2, 5, 6, getNone()),
		},
		returnedAt: 6,
	},
	{
		name:       "a put that was refused",
		good:       []record.Operation{from(1, 1, 0, put("x", 0)), from(2, 3, 4, get("x"))},
		bad:        []record.Operation{from(1, 1, 2, put("x", record.Rejected)), from(2, 3, 4, get("x"))},
		returnedAt: 4,
	},
	{
		name:       "a put is read before it is made",
		good:       []record.Operation{from(1, 1, 3, get("x")), from(2, 2, 4, put("x", ok))},
		bad:        []record.Operation{from(1, 1, 2, get("x")), from(2, 3, 4, put("x", ok))},
		returnedAt: 2,
	},
	{
		name: "too many to name",
		good: []record.Operation{
			from(1, 1, 0, put("x", 0)), from(2, 2, 0, put("y", 0)), from(3, 3, 0, remove(0)),
			from(4, 4, 0, put("z", 0)), from(5, 5, 0, remove(0)), from(6, 6, 7, get("z")),
		},
		bad: []record.Operation{
			from(1, 1, 0, put("x", 0)), from(2, 2, 0, put("y", 0)), from(3, 3, 0, remove(0)),
			from(4, 4, 0, put("z", 0)), from(5, 5, 0, remove(0)), from(6, 6, 7, get("w")),
		},
		returnedAt: 7,
	},
}

// clientsOnly is the checks of what no log is told of: all but one.
var clientsOnly = SetOf(Checks()...).Without(Linearizability)

// judgeHistory judges what clients saw, and nothing else: there is no log to explain it.
func judgeHistory(operations []record.Operation) *Checker {
	var j Checker
	j.Reset(clientsOnly)
	observe(&j, asSeen(operations))
	j.Finish()
	return &j
}

// asSeen returns the records of the clients: who asks at a moment asks before others are told.
func asSeen(operations []record.Operation) []record.Record {
	type happening struct {
		moment uint64
		record.Record
	}
	var all []happening
	for _, o := range operations {
		r := record.Record{Kind: record.Invoked, Client: o.Client, Operation: o.Number}
		invoked, returned := r, r
		invoked.Action, invoked.Key, invoked.Value = o.Action, o.Key, o.Value
		invoked.Event, invoked.At = o.Invoked, o.InvokedAt
		invoked.Digest = record.Digest(o.String())
		all = append(all, happening{2 * o.Invoked, invoked})
		if o.Returned == 0 {
			continue
		}
		returned.Kind, returned.Outcome, returned.Value = record.Returned, o.Outcome, o.Read
		returned.Event, returned.At, returned.Digest = o.Event, o.ReturnedAt, invoked.Digest
		returned.Index, returned.EntryTerm = o.Position.Index, o.Position.Term
		all = append(all, happening{2*o.Returned + 1, returned})
	}
	slices.SortStableFunc(all, func(a, b happening) int { return cmp.Compare(a.moment, b.moment) })
	var records []record.Record
	for _, h := range all {
		records = append(records, h.Record)
	}
	return records
}

func TestHistories(t *testing.T) {
	for _, h := range histories {
		t.Run(h.name, func(t *testing.T) {
			good := judgeHistory(h.good)
			if s := good.Status(Linearizability); s != OK {
				t.Errorf("the good twin is %v: %+v", s, good.First())
			}
			bad := judgeHistory(h.bad)
			want := Violation{
				Check:  Linearizability,
				Event:  h.returnedAt,
				At:     vtime.Time(h.returnedAt) * vtime.Time(vtime.Millisecond),
				Record: record.Finished,
			}
			first := bad.First()
			if first == nil {
				t.Fatal("the bad twin has no violation")
			}
			golden.Printf(t, "%s", first.Message)
			if want.Message = first.Message; *first != want {
				t.Errorf("violation\n%+v, want\n%+v", first, want)
			}
			if s := bad.Status(Linearizability); s != Violated {
				t.Errorf("the bad twin is %v", s)
			}
		})
	}
}

// TestTheSearchNeedsNoDoubt: a judge that searches for an order of all requests also fails a run where the
// witness has no doubts, as if it were broken; without the search that would pass.
func TestTheSearchNeedsNoDoubt(t *testing.T) {
	for _, h := range histories {
		for _, all := range []bool{false, true} {
			var j Checker
			j.Reset(clientsOnly)
			if all {
				j.SearchAll()
			}
			observe(&j, asSeen(h.bad))
			for i := range j.linearizability.keys.all {
				j.linearizability.keys.all[i].unexplained = false
			}
			j.linearizability.keys.unexplained = 0
			j.Finish()
			if got := j.Status(Linearizability) == Violated; got != all || (j.Searched() > 0) != all {
				t.Errorf("%s: failed %t, %d requests searched; want %t", h.name, got, j.Searched(), all)
			}
		}
	}
}

// What comes later does not change who is to blame, even if it is wrong too.
func TestTheFirstImpossibleAnswerIsNamed(t *testing.T) {
	operations := []record.Operation{
		from(1, 1, 2, put("x", ok)), from(1, 3, 4, get("x")), from(1, 5, 8, remove(ok)),
		from(2, 6, 7, get("y")), from(2, 9, 10, get("x")), from(2, 11, 12, put("z", ok)),
	}
	j := judgeHistory(operations)
	if first := j.First(); first == nil || first.Event != 7 || !strings.Contains(first.Message, `"y"`) {
		t.Errorf("%+v", first)
	}
}

func TestKeysAreJudgedApart(t *testing.T) {
	a := []record.Operation{from(1, 1, 2, put("x", ok)), from(1, 5, 6, get("x"))}
	b := []record.Operation{from(2, 3, 4, put("y", ok)), from(2, 7, 8, get("y"))}
	for i := range b {
		b[i].Key = "b"
	}
	mixed := []record.Operation{b[1], a[0], b[0], a[1]}
	if j := judgeHistory(mixed); j.First() != nil || j.Exercised(Linearizability) != 4 {
		t.Errorf("%+v, %d answers compared", j.First(), j.Exercised(Linearizability))
	}
	mixed[0].Read, mixed[3].Read = "-", "-"
	j := judgeHistory(mixed)
	if first := j.First(); first == nil || first.Event != 6 || !strings.Contains(first.Message, `"a"`) {
		t.Errorf("%+v, want the violation of the first key", first)
	}
}

func TestALongSearchIsUndecided(t *testing.T) {
	var operations []record.Operation
	for i := range uint64(12) {
		operations = append(operations, from(uint32(i+1), i+1, 0, put(fmt.Sprint(i), unknown)),
			from(uint32(i+101), i+1, 0, remove(unknown)))
	}
	last := len(operations)
	operations = append(operations, from(50, 50, 51, get("")), from(50, 52, 53, get("7")), from(50, 54, 55, get("")))
	for _, test := range []struct {
		read string
		off  Set
		want Status
	}{
		{"6", 0, Undecided}, // and again, although it was put once
		{"7", 0, OK},
		{"6", SetOf(Linearizability), Off},
	} {
		operations[last].Read, operations[last+2].Read = test.read, test.read
		var j Checker
		j.Reset(test.off | clientsOnly)
		j.linearizability.budget = 5000
		observe(&j, asSeen(operations))
		j.Finish()
		if s := j.Status(Linearizability); s != test.want || j.First() != nil {
			t.Errorf("%q is read: %v, %+v, want %v", test.read, s, j.First(), test.want)
		}
	}
}

// orderable is the definition of linearizability, word for word: it tries every order, and for each
// request without an answer also that it was never done. It takes the store for a map.
func orderable(operations []record.Operation) bool {
	return tryNext(operations, 0, map[string]string{})
}

func tryNext(operations []record.Operation, done uint, store map[string]string) bool {
	finished := true
	for i := range operations {
		o := &operations[i]
		if done>>i&1 == 1 {
			continue
		}
		finished = finished && !o.Outcome.Answered()
		if o.Outcome == record.Rejected || !mayBeNext(operations, done, o) {
			continue
		}
		after := make(map[string]string, 1)
		for k, v := range store {
			after[k] = v
		}
		if outcome, read := naive(after, o); o.Outcome.Answered() &&
			(outcome != o.Outcome || read != o.Read) {
			continue
		}
		if tryNext(operations, done|1<<i, after) {
			return true
		}
	}
	return finished // the rest was never done
}

// mayBeNext: no other that is still to be done had returned before o was made.
func mayBeNext(operations []record.Operation, done uint, o *record.Operation) bool {
	for i := range operations {
		other := &operations[i]
		if done>>i&1 == 0 && other.Outcome.Answered() && other.Returned < o.Invoked {
			return false
		}
	}
	return true
}

func naive(store map[string]string, o *record.Operation) (record.Outcome, string) {
	value, present := store[o.Key]
	switch o.Action {
	case record.Put:
		if present {
			return exists, ""
		}
		store[o.Key] = o.Value
		return ok, ""
	case record.Get:
		if present {
			return ok, value
		}
		return missing, ""
	case record.Delete:
		if present {
			delete(store, o.Key)
			return ok, ""
		}
	case record.Write:
		store[o.Key] = o.Value
		return ok, ""
	case record.Clear:
		delete(store, o.Key)
		return ok, ""
	case record.CompareAndSet:
		if !present || value != o.Expected {
			return record.Differs, ""
		}
		store[o.Key] = o.Value
		return ok, ""
	case record.Acquire:
		if present {
			return record.Rejected, ""
		}
		store[o.Key] = o.Value
		return ok, ""
	case record.Release:
		if !present || value != o.Value {
			return record.Rejected, ""
		}
		delete(store, o.Key)
		return ok, ""
	}
	return missing, ""
}

// What the store of a run is asked for, and other stores too.
var (
	ofRuns   = []record.Action{record.Put, record.Get, record.Delete}
	ofOthers = append(ofRuns, record.Get, record.Write, record.Clear, record.CompareAndSet,
		record.Acquire, record.Release)
)

// drawn is a history that is linearizable by construction: the requests are done one after the
// other on a store, and each was made some time before and returns some time after, so that about
// overlap of them are under way together. Of some nobody hears; some of those are never done.
func drawn(random *rand.Rand, count, overlap int, actions []record.Action) []record.Operation {
	operations := make([]record.Operation, count)
	store := map[string]string{}
	for i := range operations {
		point := uint64(10 * (i + overlap))
		reach := func() uint64 { return uint64(random.IntN(5 * overlap)) }
		o := record.Operation{
			Action: actions[random.IntN(len(actions))],
			Value:  fmt.Sprintf("v%d", random.IntN(3)),
		}
		if o.Action == record.CompareAndSet {
			o.Expected = fmt.Sprintf("v%d", random.IntN(3))
		}
		operations[i] = from(uint32(i+1), point-reach(), point+reach(), o)
		resolve(random, store, &operations[i])
	}
	random.Shuffle(count, func(i, k int) {
		operations[i], operations[k] = operations[k], operations[i]
	})
	return operations
}

func resolve(random *rand.Rand, store map[string]string, o *record.Operation) {
	if !o.Action.SetsValue() && o.Action != record.Release {
		o.Value = ""
	}
	switch random.IntN(8) {
	case 0: // never done, and nobody knows
		o.Outcome = unknown
	case 1: // done, and nobody knows
		naive(store, o)
		o.Outcome = unknown
	case 2: // the same, and still open at the end
		naive(store, o)
		o.Outcome = record.Unknown
		o.Returned, o.ReturnedAt = 0, 0
	case 3:
		o.Outcome = record.Rejected
	default:
		o.Outcome, o.Read = naive(store, o)
	}
}

// mutate changes one answer to another that the store could give.
func mutate(random *rand.Rand, operations []record.Operation) {
	o := &operations[random.IntN(len(operations))]
	if o.Outcome == record.Rejected && (o.Action == record.Acquire || o.Action == record.Release) {
		o.Outcome = ok
	}
	if !o.Outcome.Answered() {
		return
	}
	o.Read = ""
	switch o.Action {
	case record.Put:
		o.Outcome = []record.Outcome{ok, exists}[random.IntN(2)]
	case record.Get:
		if o.Outcome = []record.Outcome{ok, missing}[random.IntN(2)]; o.Outcome == ok {
			o.Read = fmt.Sprintf("v%d", random.IntN(3))
		}
	case record.Delete:
		o.Outcome = []record.Outcome{ok, missing}[random.IntN(2)]
	case record.CompareAndSet:
		o.Outcome = []record.Outcome{ok, record.Differs}[random.IntN(2)]
	}
}

func drawnRandom(t *rapid.T) *rand.Rand {
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
}

func TestWhatIsLinearizableIsAccepted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		random := drawnRandom(t)
		operations := drawn(random, rapid.IntRange(1, 100).Draw(t, "count"), 4, ofRuns)
		if j := judgeHistory(operations); j.Status(Linearizability) != OK {
			t.Fatalf("%v: %+v\n%+v", j.Status(Linearizability), j.First(), operations)
		}
	})
}

// The judge agrees with the definition, both when it accepts and when it fails a run; and the answer
// it names is the first that the definition has trouble with.
func TestTheJudgeAgreesWithTheDefinition(t *testing.T) {
	accepted, refused := 0, 0
	for seed := range uint64(4000) {
		random := rand.New(rand.NewPCG(seed, 0))
		operations := drawn(random, 1+random.IntN(6), 4, ofRuns)
		for range random.IntN(4) {
			mutate(random, operations)
		}
		want := orderable(operations)
		j := judgeHistory(operations)
		if got := j.Status(Linearizability) == OK; got != want {
			t.Fatalf("seed %d: the judge says %v, the definition %v:\n%+v", seed, got, want, operations)
		}
		if want {
			accepted++
			continue
		}
		refused++
		last := uint64(j.First().At / vtime.Time(vtime.Millisecond))
		if !orderable(knownBefore(operations, last-1)) || orderable(knownBefore(operations, last)) {
			t.Fatalf("seed %d: %s: not the first:\n%+v", seed, j.First().Message, operations)
		}
	}
	if accepted < 500 || refused < 500 {
		t.Errorf("%d accepted, %d refused: the test tests little", accepted, refused)
	}
}

// knownBefore is what clients knew at the moment. What was rejected is left out by then already.
func knownBefore(operations []record.Operation, moment uint64) []record.Operation {
	var known []record.Operation
	for _, o := range operations {
		if o.Invoked > moment {
			continue
		}
		if o.Returned > moment && o.Outcome != record.Rejected {
			o.Outcome, o.Returned, o.Read = 0, 0, ""
		}
		known = append(known, o)
	}
	return known
}
