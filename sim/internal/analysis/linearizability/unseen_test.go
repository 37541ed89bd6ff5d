package linearizability

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

// TestMergedValuesAgreeWithTheDefinition compares the search with brute force, on values that are
// empty, are prefixes of each other, or equal the first candidates for the unseen value.
func TestMergedValuesAgreeWithTheDefinition(t *testing.T) {
	actions := []record.Action{
		record.Append, record.Append, record.Append, record.Get, record.Get, record.Write,
		record.CompareAndSet, record.Put, record.Delete, oracle.Replace,
	}
	tokens := []string{"", "0", "1", "00", "01", "2", "x"}
	counts := map[bool]int{}
	for seed := range deeptest.Of[uint64](3000, 100_000) {
		random := rand.New(rand.NewPCG(seed, 6))
		token := func() string { return tokens[random.IntN(len(tokens))] }
		rename := strings.NewReplacer("v0", token(), "v1", token(), "v2", token()).Replace
		operations := randomHistory(random, actions)
		for i := range operations {
			o := &operations[i]
			o.Value, o.Expected, o.Read = rename(o.Value), rename(o.Expected), rename(o.Read)
		}
		want := oracle.IsLinearizable(operations)
		counts[want]++
		h := History{Model: oracle.Model, Requests: slices.Clone(operations), Label: label}
		first, isDecided := h.FirstFailure()
		if (first == nil) != want || !isDecided ||
			(!want && !oracle.FailsFirstAt(operations, first.Answer.Returned)) {
			t.Fatalf("seed %d: verdict %+v, by the definition %t:\n%+v", seed, first, want, operations)
		}
	}
	if min(counts[true], counts[false]) < 100 {
		t.Errorf("histories by linearizability: %v; want many of each", counts)
	}
}

// TestConcurrentAppendsStayTractable has a read that shows the last of 12! orders.
func TestConcurrentAppendsStayTractable(t *testing.T) {
	h := History{Model: keymodel.Standard, Label: label}
	value := ""
	for i := range uint64(12) {
		o := record.Operation{Action: record.Append, Value: fmt.Sprintf("<%d>", i), Outcome: ok}
		h.Requests = append(h.Requests, from(uint32(i+1), i+1, 100+i, o))
		value = o.Value + value
	}
	h.Requests = append(h.Requests, from(1, 200, 201, get(value)))
	if first, isDecided := h.FirstFailure(); first != nil || !isDecided {
		t.Errorf("verdict %+v, decided %t", first, isDecided)
	}
	last := &h.Requests[len(h.Requests)-1]
	last.Read = strings.Replace(value, "<5>", "", 1)
	if first, _ := h.FirstFailure(); first == nil || first.Answer != last {
		t.Errorf("the verdict on a lost append is %+v", first)
	}
}

// TestUnseenValuesThatMatter checks the requests that depend on a value that no read returns.
func TestUnseenValuesThatMatter(t *testing.T) {
	change := func(action record.Action, value string, outcome record.Outcome) record.Operation {
		return record.Operation{Action: action, Value: value, Outcome: outcome}
	}
	for name, requests := range map[string][]record.Operation{
		"limit": {change(record.Append, strings.Repeat("v", keymodel.MaxValue), ok),
			change(record.Append, "a", record.TooLong)},
		"release":  {change(record.Append, "ab", ok), change(record.Release, "ab", ok)},
		"modifier": {change(record.Append, "ab", ok), change(oracle.Trim, "c", ok), get("bc")},
	} {
		h := History{Model: oracle.Model, Label: label}
		for i, o := range requests {
			h.Requests = append(h.Requests, from(1, uint64(2*i+1), uint64(2*i+2), o))
		}
		if verdicts := h.CheckKeys(); len(verdicts) != 0 {
			t.Errorf("%s: %+v", name, verdicts)
		}
	}
}
