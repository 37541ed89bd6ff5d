package check

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

// randomWholeHistory returns overlapping requests for one key, many of them without a response. Its last request is
// the operator's final read.
func randomWholeHistory(r *rand.Rand) (ops []record.Operation) {
	const requests = 8
	var values []string
	for i := range uint64(requests) {
		o := record.Operation{Client: uint32(i + 1), Number: 100, Key: "k", Outcome: record.OK, Invoked: 10 * (i + 1)}
		o.Returned = o.Invoked + 1 + i + 10*r.Uint64N(2)*r.Uint64N(5)
		kind := r.IntN(4)
		if i == requests-1 {
			kind = 2 + r.IntN(2)
			o.Client = 0
			o.Invoked = 1000
			o.Returned = 1001
		}
		switch {
		case kind == 0 || i == 0:
			o.Action, o.Value = record.Write, fmt.Sprint(r.IntN(10))
			o.Outcome = []record.Outcome{record.OK, record.OK, record.OK, record.Unknown, record.Rejected}[r.IntN(5)]
			values = append(values, o.Value)
		case kind == 1:
			o.Action, o.Outcome = record.Clear, []record.Outcome{record.Unknown, record.Unknown, record.OK}[r.IntN(3)]
		case kind == 2:
			o.Action = record.Get
			o.Outcome = record.KeyMissing
		default:
			o.Action, o.Read = record.Get, values[max(0, len(values)-1-r.IntN(4)/3)]
		}
		ops = append(ops, o)
	}
	return ops
}

// runWith returns the records of a run with the requests of [randomWholeHistory].
func runWith(text string, ops []record.Operation) []record.Record {
	var requests []record.Record
	for _, o := range ops {
		begin := record.Record{
			Kind: record.Invoked, Event: o.Invoked, Server: n1, Client: o.Client, Operation: o.Number,
			Action: o.Action, Key: o.Key, Value: o.Value,
		}
		end := begin
		end.Kind = record.Returned
		end.Event = o.Returned
		end.Outcome = o.Outcome
		end.Value = o.Read
		if o.Client == 0 {
			begin.Kind, end.Kind = record.Submitted, record.Answered
		}
		requests = append(requests, begin, end)
	}
	slices.SortFunc(requests, func(a, b record.Record) int { return cmp.Compare(a.Event, b.Event) })
	frame := wholeRun(text, "heal, probe p, fence 1 p")
	final := len(requests) - 2
	all := slices.Concat(frame[:2], requests[:final], frame[2:len(frame)-1], requests[final:], frame[len(frame)-1:])
	for i := range all {
		all[i].Event = uint64(i + 1)
		all[i].At = 0
	}
	return all
}

// TestWholeHistoriesAgreeWithBruteForce passes records to the checker as a run does, so it covers every shortcut.
func TestWholeHistoriesAgreeWithBruteForce(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	counts := map[bool]int{}
	var checker Checker
	accepts := func(text string, ops []record.Operation) bool {
		resetWhole(&checker, text)
		observe(&checker, runWith(text, ops))
		checker.Finish()
		return checker.First() == nil
	}
	for range deeptest.Of(3000, 20_000) {
		ops := randomWholeHistory(r)
		want := oracle.IsLinearizable(ops)
		counts[want]++
		if got := accepts(frozen.WholeServer, ops); got != want {
			t.Fatalf("accepted %v, brute force %v: %+v", got, want, ops)
		}
		for i := range ops { // a stale read may return the state of any earlier time
			if o := &ops[i]; o.Action == record.Get && o.Client != 0 {
				o.Invoked = 0
			}
		}
		want = oracle.IsLinearizable(ops)
		for i := range ops {
			ops[i].Invoked = cmp.Or(ops[i].Invoked, 10*uint64(i+1))
		}
		if got := accepts(frozen.WholeServerStale, ops); got != want {
			t.Fatalf("with stale reads: accepted %v, brute force %v: %+v", got, want, ops)
		}
	}
	if min(counts[true], counts[false]) < 500 {
		t.Errorf("histories by linearizability: %v; want many of each", counts)
	}
}
