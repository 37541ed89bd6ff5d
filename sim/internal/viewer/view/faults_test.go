package view

import (
	"encoding/json"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestWhatAViewKnowsOfFaults: which servers each struck, and from when to when.
func TestWhatAViewKnowsOfFaults(t *testing.T) {
	var s spans
	for i, r := range []record.Record{
		{Kind: record.FaultBegan, Number: 1, Verb: record.Crash, Servers: raft.SetOf(2).With(3),
			Success: true, Text: "crash minority"},
		{Kind: record.FaultBegan, Number: 2, Verb: record.Heal, Success: true, Text: "heal"},
		{Kind: record.FaultBegan, Number: 3, Verb: record.Pause, Text: "pause candidate: nobody to strike"},
		{Kind: record.FaultBegan, Number: 4, Verb: record.Cut, Success: true, Text: "cut n1 -> n2"},
		{Kind: record.FaultEnded, Number: 1, Verb: record.Crash},
	} {
		r.Event, r.At = uint64(i+1), vtime.Time(10*i)
		s.observe(&r)
	}
	got, err := json.Marshal(s)
	const want = `[{"event":1,"text":"crash minority","servers":["n2","n3"],"from_ns":0,"to_ns":40},` +
		`{"event":2,"text":"heal","servers":[],"from_ns":10,"to_ns":10},` +
		`{"event":3,"text":"pause candidate: nobody to strike","servers":[],"from_ns":20,"to_ns":20},` +
		`{"event":4,"text":"cut n1 -\u003e n2","servers":[],"from_ns":30,"to_ns":-1}]`
	if err != nil || string(got) != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}
