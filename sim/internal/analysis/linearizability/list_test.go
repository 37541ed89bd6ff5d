package linearizability

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

func letters(value string) []string { return strings.Split(value, "") }

// randomList returns a short history of a list whose tokens are letters. It may not be linearizable.
func randomList(random *rand.Rand) []record.Operation {
	count := 2 + random.IntN(6)
	operations := make([]record.Operation, count)
	times := random.Perm(2 * count)
	value := ""
	for i := range operations {
		begin := min(times[2*i], times[2*i+1])
		end := max(times[2*i], times[2*i+1])
		operations[i] = record.Operation{Invoked: uint64(begin + 1), Returned: uint64(end + 1), Outcome: record.OK}
	}
	slices.SortFunc(operations, func(a, b record.Operation) int { // by the time at which each takes effect
		return int(a.Invoked+a.Returned) - int(b.Invoked+b.Returned)
	})
	for i := range operations {
		o := &operations[i]
		if random.IntN(2) == 0 && i > 0 {
			o.Action, o.Read = record.Get, mutateList(random, value)
			if o.Read == "" {
				o.Outcome = record.KeyMissing
			}
			continue
		}
		o.Action, o.Value = record.Append, string(rune('a'+i))
		o.Outcome = []record.Outcome{record.OK, record.OK, record.OK, record.Unknown, record.Rejected}[random.IntN(5)]
		if o.Outcome == record.OK || random.IntN(3) == 0 {
			value += o.Value
		}
	}
	return inOrder(operations)
}

func mutateList(random *rand.Rand, value string) string {
	tokens := letters(value)
	if len(tokens) == 0 {
		return value
	}
	switch i, j := random.IntN(len(tokens)), random.IntN(len(tokens)); random.IntN(8) {
	case 0:
		tokens = tokens[:i]
	case 1:
		tokens = slices.Delete(tokens, i, i+1)
	case 2:
		tokens[i], tokens[j] = tokens[j], tokens[i]
	case 3:
		tokens = slices.Insert(tokens, i, string(rune('a'+random.IntN(5))))
	}
	return strings.Join(tokens, "")
}

// TestListsAgreeWithTheDefinition compares the check of lists with brute force.
func TestListsAgreeWithTheDefinition(t *testing.T) {
	counts := map[ListError]int{}
	for seed := range deeptest.Of[uint64](10_000, 300_000) {
		operations := randomList(rand.New(rand.NewPCG(seed, 9)))
		h := History{Model: oracle.Model, Requests: slices.Clone(operations), Label: label, Tokens: letters}
		first, isDecided := h.FirstFailure()
		if want := oracle.IsLinearizable(operations); (first == nil) != want || !isDecided {
			t.Fatalf("seed %d: got %+v, but linearizable is %t:\n%+v", seed, first, want, operations)
		}
		if first == nil {
			counts[0]++
			continue
		}
		counts[first.List.Error]++
		if first.List.Error == 0 || !oracle.FailsFirstAt(operations, first.Answer.Returned) {
			t.Fatalf("seed %d: %s: not the first error of a list:\n%+v", seed, first.Message, operations)
		}
	}
	for kind := range Missing + 1 {
		if counts[kind] < 20 {
			t.Errorf("histories by error: %v; want many of each", counts)
		}
	}
}

// TestListsNeedNoSearch checks a list whose pending appends would exhaust the budget of a search.
func TestListsNeedNoSearch(t *testing.T) {
	var operations []record.Operation
	for i := range uint64(40) {
		o := record.Operation{Action: record.Append, Value: string(rune('A' + i)), Invoked: i + 1}
		operations = append(operations, o)
	}
	var read string
	for _, o := range slices.Backward(operations) {
		read += o.Value
	}
	for value, want := range map[string]ListError{read: 0, read + "A": Repeated} {
		last := record.Operation{Action: record.Get, Read: value, Outcome: record.OK, Invoked: 50, Returned: 51}
		h := History{Model: keymodel.Standard, Requests: append(operations, last), Label: label, Tokens: letters}
		first, isDecided := h.FirstFailure()
		if !isDecided || (first == nil) != (want == 0) || (first != nil && first.List.Error != want) {
			t.Errorf("%s: got %+v, decided %t; want the error %d", value, first, isDecided, want)
		}
	}
}
