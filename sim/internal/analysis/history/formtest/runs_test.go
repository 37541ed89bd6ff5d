package formtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/encoding/trace"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/record"
)

// simulatorFile encodes ops as the history.jsonl of a saved run.
func simulatorFile(ops []record.Operation) []byte {
	var b bytes.Buffer
	if err := trace.WriteHistory(&b, trace.Header{Nodes: 1}, ops, 0); err != nil {
		panic(err)
	}
	return b.Bytes()
}

// minimalFile encodes ops with only the fields that a user's own client would write.
func minimalFile(ops []record.Operation) []byte {
	var b bytes.Buffer
	for _, o := range ops {
		line := map[string]any{
			"client": fmt.Sprint("worker ", o.Client), "action": o.Action.String(), "key": o.Key,
			"invoked_ns": o.Invoked,
		}
		if o.Action.SetsValue() {
			line["value"] = o.Value
		}
		if o.Action == record.CompareAndSet {
			line["expected"] = o.Expected
		}
		if o.Outcome != record.OK {
			line["outcome"] = o.Outcome.String()
		} else if o.Action == record.Get {
			line["read"] = o.Read
		}
		if o.Returned != 0 {
			line["returned_ns"] = o.Returned
		}
		data, _ := json.Marshal(line)
		b.Write(append(data, '\n'))
	}
	return b.Bytes()
}

// jepsenFile encodes ops as a Jepsen history with one register per key. The only information lost
// is the key's state after a failed put or cas, which Jepsen does not record.
func jepsenFile(ops []record.Operation) []byte {
	type event struct {
		seq  uint64
		text string
	}
	var events []event
	for i, o := range ops {
		f := "write"
		invoked := fmt.Sprintf("%q", o.Value)
		returned := ""
		switch {
		case o.Action == record.Put:
			f, invoked = "cas", fmt.Sprintf("[nil %q]", o.Value)
		case o.Action == record.CompareAndSet:
			f, invoked = "cas", fmt.Sprintf("[%q %q]", o.Expected, o.Value)
		case o.Action == record.Get || o.Outcome == record.KeyMissing:
			f = "read"
			invoked = "nil"
			returned = "nil"
			if o.Outcome == record.OK {
				returned = fmt.Sprintf("%q", o.Read)
			}
		case o.Action == record.Delete || o.Action == record.Clear:
			invoked = "nil"
		}
		if returned == "" {
			returned = invoked
		}
		end := "fail"
		if o.Outcome == record.OK || o.Outcome == record.KeyMissing {
			end = "ok"
		} else if o.Outcome == record.Unknown {
			end = "info"
		}
		const op = "{:type :%s, :f :%s, :value [%q %s], :process %d, :time %d}\n"
		events = append(events, event{o.Invoked, fmt.Sprintf(op, "invoke", f, o.Key, invoked, i, o.InvokedAt)})
		if o.Returned != 0 {
			events = append(events, event{o.Returned, fmt.Sprintf(op, end, f, o.Key, returned, i, o.ReturnedAt)})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return int(int64(a.seq) - int64(b.seq)) })
	var b bytes.Buffer
	for _, e := range events {
		b.WriteString(e.text)
	}
	return b.Bytes()
}

// sameVerdicts checks that ops get the same verdict in all three encodings and returns its status.
func sameVerdicts(t rapid.TB, ops []record.Operation) history.Status {
	var status history.Status
	var keys []string
	for i, data := range [][]byte{simulatorFile(ops), minimalFile(ops), jepsenFile(ops)} {
		h, err := history.Read(data)
		if err != nil {
			t.Fatalf("%v\n%s", err, data)
		}
		v := h.Verdict()
		var violated []string
		for _, u := range v.Unexplained {
			violated = append(violated, string(u.Key))
		}
		if i == 0 {
			status = v.Status
			keys = violated
		} else if v.Status != status || !slices.Equal(violated, keys) {
			t.Fatalf("%s, keys %q; in another form it is %s, %q:\n%s", status, keys, v.Status, violated, data)
		}
	}
	return status
}

// TestRegistersInEveryForm checks that random register histories, some with wrong responses, get
// the same verdict in every encoding.
func TestRegistersInEveryForm(t *testing.T) {
	seen := map[history.Status]int{}
	key := rapid.SampledFrom([]string{"x", "y z"})
	action := rapid.SampledFrom([]record.Action{record.Get, record.Write, record.Clear, record.CompareAndSet})
	rapid.Check(t, func(t *rapid.T) {
		store := map[string]string{}
		var ops []record.Operation
		value := rapid.SampledFrom([]string{"0", "1", `a "b" c`, "nil"})
		for i := range rapid.IntRange(1, 30).Draw(t, "requests") {
			o := record.Operation{
				Client: uint32(i%3 + 1), Number: uint32(i + 1),
				Key: key.Draw(t, "key"), Action: action.Draw(t, "action"),
				Invoked: uint64(20*i + rapid.IntRange(2, 40).Draw(t, "before")), Outcome: record.OK,
			}
			o.Returned = uint64(20*i + 41 + rapid.IntRange(0, 40).Draw(t, "after"))
			o.Invoked, o.Returned = 100*o.Invoked+uint64(i), 100*o.Returned+uint64(i) // make all times distinct
			execute(t, store, &o, value)
			ops = append(ops, o)
		}
		ops = append(ops, record.Operation{Client: 9, Number: 9, Key: "z", Action: record.Clear,
			Invoked: 1, Returned: 2, Outcome: record.OK})
		slices.SortFunc(ops, func(a, b record.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
		seen[sameVerdicts(t, ops)]++
	})
	if !testing.Short() && (seen[history.Linearizable] == 0 || seen[history.Violated] == 0) {
		t.Errorf("%v: the test tests little", seen)
	}
}

// execute applies o to store and sets its result. Occasionally the result is wrong or unknown.
func execute(t *rapid.T, store map[string]string, o *record.Operation, value *rapid.Generator[string]) {
	if o.Action.SetsValue() {
		o.Value = value.Draw(t, "value")
	}
	held, present := store[o.Key]
	switch o.Action {
	case record.Get:
		o.Read = held
		if !present {
			o.Outcome = record.KeyMissing
		}
		if rapid.IntRange(0, 29).Draw(t, "lie") == 29 {
			o.Outcome = record.OK
			o.Read = "1"
		}
	case record.Write:
		store[o.Key] = o.Value
	case record.Clear:
		delete(store, o.Key)
	case record.CompareAndSet:
		if o.Expected = value.Draw(t, "expected"); !present || o.Expected != held {
			o.Outcome = record.Rejected // Differs would reveal more than Jepsen records
		} else {
			store[o.Key] = o.Value
		}
	}
	if rapid.IntRange(0, 9).Draw(t, "lost") == 9 && o.Outcome == record.OK {
		o.Outcome = record.Unknown
		o.Read = ""
	}
}
