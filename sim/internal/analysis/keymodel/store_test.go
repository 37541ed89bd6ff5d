package keymodel

import (
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"

	"raftkv/kv"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

const oneKey = "The checker keeps one history per key, and sees only a digest of the store. It would therefore " +
	"report a correct operation on a second key as a violation, and miss its bugs. See \"Adding an operation\" in " +
	"sim/docs/internals.md"

// An applier applies a command to a store, like [kv.Store.Apply].
type applier func(*kv.Store, kv.Command) kv.Result

func apply(s *kv.Store, c kv.Command) kv.Result { return s.Apply(1, c.Encode()) }

// TestStoreAgreesWithTheModel compares package kv with the model, for every row that the store has.
func TestStoreAgreesWithTheModel(t *testing.T) {
	compared := 0
	for op := range kv.Op(math.MaxUint8) {
		if row := operation.Named(op.String()); row.Script != "" {
			compared++
			if err := compare(row, op, apply); err != nil {
				t.Errorf("%s %v", row.Name, err)
			}
		}
	}
	if compared < 6 {
		t.Errorf("only %d rows have the name of a kv.Op", compared)
	}
}

// TestComparisonDetectsWrongStores checks that compare tells a second key from other differences.
func TestComparisonDetectsWrongStores(t *testing.T) {
	for _, test := range []struct {
		name          string
		usesSecondKey bool
		write         applier
	}{
		{"copies to the key in the value", true, func(s *kv.Store, c kv.Command) kv.Result {
			apply(s, kv.Command{Op: kv.Write, Key: c.Value, Value: c.Value})
			return apply(s, c)
		}},
		{"returns the number of keys", true, func(s *kv.Store, c kv.Command) kv.Result {
			return kv.Result{Status: apply(s, c).Status, Value: fmt.Sprint(s.Len())}
		}},
		{"returns its value", false, func(s *kv.Store, c kv.Command) kv.Result {
			return kv.Result{Status: apply(s, c).Status, Value: c.Value}
		}},
		{"writes nothing", false, func(*kv.Store, kv.Command) kv.Result { return kv.Result{Status: kv.OK} }},
	} {
		err := compare(operation.Of(record.Write), kv.Write, test.write)
		if err == nil || strings.Contains(err.Error(), oneKey) != test.usesSecondKey {
			t.Errorf("a write that %s: got %v", test.name, err)
		}
	}
}

// An observation is what a command has returned and left.
type observation struct {
	Outcome, Result string
	After           State
}

// compare returns an error if op uses a second key, or else if it differs from the model of row.
func compare(row *operation.Row, op kv.Op, do applier) (difference error) {
	const key, value, expected = "k", "1", "2"
	c := kv.Command{Op: op, Key: key}
	if row.StoresValue() {
		c.Value = value
	}
	if row.HasExpected() {
		c.Expected = expected
	}
	// These are the keys that the operands could name, and those that a range or a prefix could include.
	others := map[string]string{value: "a", expected: "b", "j": "c", key + "k": "d", "l": "e"}
	for _, s := range []State{{}, Holding(""), Holding(value), Holding(expected), Holding("c1-2")} {
		alone, created := observe(c, s, nil, do)
		got, left := observe(c, s, others, do)
		switch {
		case len(created) > 0 || !maps.Equal(left, others):
			return fmt.Errorf("changes another key than that of its request. %s", oneKey)
		case got != alone:
			return fmt.Errorf("depends on another key than that of its request. %s", oneKey)
		}
		action := record.Action(row.Number)
		after, outcome := Execute(s, action, c.Value, c.Expected)
		want := observation{Outcome: outcome.String(), After: after}
		if outcome == record.OK {
			want.Result = Result(s, after, action)
		}
		if got != want && difference == nil {
			difference = fmt.Errorf("in state %+v: the store gives %+v, but the model %+v", s, got, want)
		}
	}
	return difference
}

// observe applies c to a store in which its key has the state s. It also returns the other keys afterward.
func observe(c kv.Command, s State, others map[string]string, do applier) (observation, map[string]string) {
	var store kv.Store
	for key, value := range others {
		apply(&store, kv.Command{Op: kv.Write, Key: key, Value: value})
	}
	if s.Present {
		apply(&store, kv.Command{Op: kv.Write, Key: c.Key, Value: s.Value})
	}
	result := do(&store, c)
	left := map[string]string{}
	for _, key := range store.Keys() {
		left[key], _ = store.Lookup(key)
	}
	value, isPresent := left[c.Key]
	delete(left, c.Key)
	return observation{result.Status.String(), result.Value, State{isPresent, value}}, left
}
