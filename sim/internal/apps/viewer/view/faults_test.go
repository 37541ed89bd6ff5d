package view

import (
	"encoding/json"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestWhatAViewKnowsOfFaults checks the targets and the start and end times recorded for each
// fault.
func TestWhatAViewKnowsOfFaults(t *testing.T) {
	var s faultIntervals
	for i, r := range []record.Record{
		{Kind: record.FaultBegan, Number: 1, Verb: record.Crash, Servers: raft.SetOf(2).With(3),
			Success: true, Text: "crash minority"},
		{Kind: record.FaultBegan, Number: 2, Verb: record.Heal, Success: true, Text: "heal"},
		{Kind: record.FaultBegan, Number: 3, Verb: record.Pause, Text: "pause candidate: nobody to strike"},
		{Kind: record.FaultBegan, Number: 4, Verb: record.Cut, Success: true, Text: "cut n1 -> n2"},
		{Kind: record.FaultEnded, Number: 1, Verb: record.Crash},
		{Kind: record.FaultBegan, Number: 5, Verb: record.Partition, Success: true,
			Text: "partition n1 n3 | n2 n3, bridged by n3"},
	} {
		r.Event, r.At = uint64(i+1), vtime.Time(10*i)
		s.observe(&r)
		if r.Kind != record.FaultBegan {
			continue
		}
		added := &s[len(s)-1]
		if want := vocabulary.FaultText(r.Text); added.Text != want {
			t.Errorf("fault %d: got text %q, want %q", r.Number, added.Text, want)
		}
		added.Text = ""
	}
	got, err := json.Marshal(s)
	const want = `[{"event":1,"verb":"crash","text":"","servers":["n2","n3"],"from_ns":0,"to_ns":40},` +
		`{"event":2,"verb":"heal","text":"","servers":[],"from_ns":10,"to_ns":10},` +
		`{"event":3,"verb":"pause","text":"","servers":[],"from_ns":20,"to_ns":20},` +
		`{"event":4,"verb":"cut","text":"","groups":[["n1","n2"]],"servers":[],"from_ns":30,"to_ns":-1},` +
		`{"event":6,"verb":"partition","text":"","groups":[["n1","n3"],["n2","n3"]],"servers":[],` +
		`"from_ns":50,"to_ns":-1}]`
	if err != nil || string(got) != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}
