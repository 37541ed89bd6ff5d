package linearizability

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

const ok, unknown = record.OK, record.Unknown

var (
	from       = oracle.Timed
	withExtras = append(slices.Clone(oracle.AllActions), record.Append, record.Append, oracle.Replace)
)

func put(value string, o record.Outcome) record.Operation {
	return record.Operation{Action: record.Put, Value: value, Outcome: o}
}

func get(value string) record.Operation {
	return record.Operation{Action: record.Get, Outcome: ok, Read: value}
}

func getNone() record.Operation {
	return record.Operation{Action: record.Get, Outcome: record.KeyMissing}
}

func remove(o record.Outcome) record.Operation {
	return record.Operation{Action: record.Delete, Outcome: o}
}

func label(o *record.Operation) (client, location string) {
	return record.ClientName(o.Client), fmt.Sprintf("request %d, at %v", o.Number, o.InvokedAt)
}

func inOrder(operations []record.Operation) []record.Operation {
	slices.SortStableFunc(operations, func(a, b record.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	return operations
}

// TestHistoriesAgreeWithTheDefinition checks that the segmented search of a History agrees with a
// brute-force search, both in its verdict and in the first response that it blames.
func TestHistoriesAgreeWithTheDefinition(t *testing.T) {
	accepted, rejected := 0, 0
	for seed := range uint64(4000) {
		random := rand.New(rand.NewPCG(seed, 1))
		operations := oracle.Generate(random, 1+random.IntN(7), 1+random.IntN(4), oracle.AllActions)
		for range random.IntN(3) {
			oracle.Mutate(random, operations)
		}
		h := History{Model: oracle.Model, Requests: inOrder(operations), Label: label}
		want := oracle.IsLinearizable(operations)
		verdicts := h.CheckKeys()
		if got := len(verdicts) == 0; got != want {
			t.Fatalf("seed %d: linearizable %t, by the definition %t:\n%+v", seed, got, want, operations)
		}
		if want {
			accepted++
			continue
		}
		rejected++
		last := verdicts[0].Answer.Returned
		if !oracle.FailsFirstAt(operations, last) {
			t.Fatalf("seed %d: %s: not the first:\n%+v", seed, verdicts[0].Message, operations)
		}
	}
	if accepted < 500 || rejected < 500 {
		t.Errorf("%d accepted, %d refused: the test tests little", accepted, rejected)
	}
}

// TestLongHistories checks that a long history is split at quiescent points, so that its length
// does not limit the search.
func TestLongHistories(t *testing.T) {
	var operations []record.Operation
	for i := range uint64(50_000) {
		write := record.Operation{Action: record.Write, Value: fmt.Sprint(i), Outcome: ok}
		operations = append(operations, from(1, 4*i+1, 4*i+2, write), from(2, 4*i+3, 4*i+4, get(fmt.Sprint(i))))
	}
	h := History{Model: oracle.Model, Requests: operations, Label: label}
	if verdicts := h.CheckKeys(); len(verdicts) != 0 {
		t.Errorf("%+v", verdicts)
	}
	operations[77_777].Read = "7"
	verdicts := h.CheckKeys()
	if len(verdicts) != 1 || verdicts[0].Answer != &operations[77_777] {
		t.Fatalf("%+v", verdicts)
	}
	if !strings.Contains(verdicts[0].Message, `"38888"`) {
		t.Errorf("%q does not name the value that was written", verdicts[0].Message)
	}
	golden.Printf(t, "%s", verdicts[0].Message)
}

// TestKeysThatHoldSomethingFromTheStart checks that a get may read the value in History.Initial.
func TestKeysThatHoldSomethingFromTheStart(t *testing.T) {
	h := History{Model: oracle.Model, Requests: []record.Operation{from(1, 1, 2, get("x"))}, Label: label}
	if len(h.CheckKeys()) != 1 {
		t.Error("a value that nobody wrote can be read")
	}
	initial := "x"
	h.Initial = &initial
	if len(h.CheckKeys()) != 0 {
		t.Error("the initial value cannot be read")
	}
}

// TestValuesFromNowhere checks that reading a never-written value is detected without a search, no
// matter how many other requests are concurrent.
func TestValuesFromNowhere(t *testing.T) {
	unwritten := map[string]record.Operation{
		"get": get("ghost"), "cas": {Action: record.CompareAndSet, Expected: "ghost", Value: "x", Outcome: ok},
	}
	for name, answer := range unwritten {
		var operations []record.Operation
		for i := range uint64(300) { // 30 writes are outstanding at any time
			write := record.Operation{Action: record.Write, Value: fmt.Sprint(i), Outcome: ok}
			operations = append(operations, from(uint32(i%30+1), 10*i+1, 10*i+300, write))
			if i%3 == 0 {
				operations = append(operations, from(40, 10*i+2, 10*i+25, get(fmt.Sprint(i-i%9))))
			}
		}
		operations = append(operations, from(50, 2005, 2007, answer))
		h := History{Model: oracle.Model, Requests: inOrder(operations), Label: label}
		if verdicts := h.CheckKeys(); len(verdicts) != 1 || verdicts[0].Answer == nil ||
			verdicts[0].Answer.Client != 50 {
			t.Errorf("%s: %+v", name, verdicts)
		}
	}
}

// TestSilenceHidesNothing checks that many pending requests do not exhaust the search budget if
// other responses reveal their outcomes.
func TestSilenceHidesNothing(t *testing.T) {
	var operations []record.Operation
	for i := range uint64(100) {
		write := record.Operation{Action: record.Write, Value: fmt.Sprint(i)}
		operations = append(operations, from(1, 10*i+1, 0, write))
		if i%2 == 0 { // this write took effect
			operations = append(operations, from(2, 10*i+2, 10*i+3, get(fmt.Sprint(i))))
		}
	}
	h := History{Model: oracle.Model, Requests: operations, Label: label}
	if verdicts := h.CheckKeys(); len(verdicts) != 0 {
		t.Errorf("%+v", verdicts)
	}
	last := &operations[len(operations)-2]
	last.Read = "40"
	if verdicts := h.CheckKeys(); len(verdicts) != 1 || verdicts[0].Answer != last {
		t.Errorf("%+v, want a verdict on %+v", verdicts, last)
	}
}

// TestLocksAgreeWithTheDefinition checks that the search agrees with a brute-force search on lock
// histories with many interchangeable pending requests.
func TestLocksAgreeWithTheDefinition(t *testing.T) {
	accepted, rejected := 0, 0
	for seed := range uint64(6000) {
		random := rand.New(rand.NewPCG(seed, 3))
		operations := oracle.Generate(random, 3+random.IntN(6), 1+random.IntN(4),
			[]record.Action{record.Acquire, record.Release})
		for i := range operations {
			operations[i].Value = record.Somebody
			if operations[i].Returned != 0 {
				operations[i].Outcome = []record.Outcome{unknown, ok, operations[i].Outcome}[random.IntN(3)]
			}
		}
		h := History{Model: oracle.Model, Requests: inOrder(operations), Label: label}
		want := oracle.IsLinearizable(operations)
		verdicts := h.CheckKeys()
		if got := len(verdicts) == 0; got != want {
			t.Fatalf("seed %d: linearizable %t, by the definition %t:\n%+v", seed, got, want, operations)
		}
		if want {
			accepted++
		} else {
			rejected++
		}
	}
	if accepted < 500 || rejected < 500 {
		t.Errorf("%d accepted, %d refused: the test tests little", accepted, rejected)
	}
}
