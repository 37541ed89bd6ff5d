package explore

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestHistoriesBecomeScenarios checks that the scenario for an execution reproduces it up to its
// last event.
func TestHistoriesBecomeScenarios(t *testing.T) {
	states := deeptest.Of[uint64](500, 20_000)
	for _, scope := range append([]Scope{
		{Servers: 3, Terms: 1, Commands: 1, Crashes: 1},
		{Servers: 3, Terms: 2, Commands: 1, Snapshots: 1},
		{Servers: 2, Terms: 2, Commands: 1, Crashes: 1, SlowDisks: true},
		{Servers: 3, Terms: 1, Snapshots: 1, Heartbeats: 1, SnapshotChunk: 3},
		{Servers: 2, Terms: 1, Commands: 2, Snapshots: 2, Crashes: 1, SlowDisks: true},
		{Protocol: "multipaxos", Servers: 2, Terms: 1, Commands: 1, Snapshots: 1, Crashes: 1, SlowDisks: true},
		{Servers: 2, Terms: 1, Crashes: 1, Changes: changes("n1,n3")},
		{Protocol: "multipaxos", Servers: 2, Terms: 2, Commands: 1, Crashes: 1},
	}, smallScopes...) {
		t.Run(scope.String(), func(t *testing.T) { compareRuns(t, &scope, states, deeptest.Of(30, 1500)) })
	}
}

// compareRuns searches the given number of states and compares a sample of the executions with runs
// of their scenarios.
func compareRuns(t *testing.T, scope *Scope, states uint64, samples int) {
	t.Helper()
	if violation := scope.checkStart(nil); violation != nil {
		t.Fatalf("at once: %+v", violation)
	}
	s := &search{stepTable: &stepTable{assumptions: assumptions{refuted: "there is no search yet"}}}
	for s.refuted != "" {
		for s = newSearch(scope, s.assumptions); s.advance(sequentially) && s.states() < states; {
		}
		s.testAssumptions(nil)
	}
	if s.violation != nil {
		events, violation := s.history(&s.violation.searchNode)
		t.Fatalf("%+v after %v", violation, events)
	}
	l := lab.Lab{Unread: lab.Unread{Hash: true, Marks: true}}
	seen := 0
	each := 1 + int(s.states())/samples
	for i := range s.shards {
		for j := range s.shards[i].states {
			if seen++; seen%each == 0 {
				events, _ := s.history(&s.shards[i].states[j])
				compareRun(t, &l, scope, events)
			}
		}
	}
}

// compareRun checks that an execution and a run of its scenario have the same leaders, commits,
// crashes, and messages.
func compareRun(t *testing.T, l *lab.Lab, scope *Scope, events []event) {
	t.Helper()
	if len(events) == 0 {
		return
	}
	text := scenarioOf(scope, events, &Violation{ValidState, "it is said"}, "")
	run, err := scenario.Parse("history", []byte(text))
	if err != nil || !marker.IsExplore([]byte(text)) {
		t.Fatalf("%v\n%s", err, text)
	}
	run.Cluster.ByHand.MayEnd = false
	got := map[record.Kind][]string{}
	want := map[record.Kind][]string{}
	note := func(in map[record.Kind][]string, kind record.Kind, values ...any) {
		if entry := fmt.Sprintln(values...); kind == record.Sent || !slices.Contains(in[kind], entry) {
			in[kind] = append(in[kind], entry)
		}
	}
	seed := uint64(1)
	if run.Seed != nil {
		seed = *run.Seed
	}
	result := l.Run(run, seed, func(r *record.Record) {
		switch r.Kind {
		case record.Sent:
			if scope.allServers().Has(r.Peer) {
				note(got, r.Kind, r.Server, r.Peer, r.Message, r.Term)
			}
		case record.BecameLeader, record.Committed, record.Crashed:
			note(got, r.Kind, r.Server, r.Index)
		}
	})
	for _, e := range events {
		for _, m := range e.sent {
			note(want, record.Sent, m.From, m.To, m.Type, m.Term)
		}
		switch id := e.after.ID(); {
		case e.action == crash:
			note(want, record.Crashed, id, 0)
		case e.after.Role != e.before.Role && e.after.Role == raft.Leader:
			note(want, record.BecameLeader, id, 0)
		case e.after.Commit.Index > max(e.before.Commit.Index, e.after.Snapshot.Index):
			note(want, record.Committed, id, e.after.Commit.Index)
		}
	}
	isSame := result.Status == lab.Pass
	sent := got[record.Sent][max(0, len(got[record.Sent])-len(want[record.Sent])):] // after the start state
	isSame = isSame && slices.Equal(slices.Sorted(slices.Values(sent)), slices.Sorted(slices.Values(want[record.Sent])))
	for kind := range want {
		for _, entry := range want[kind] {
			isSame = isSame && slices.Contains(got[kind], entry)
		}
	}
	if !isSame {
		t.Fatalf("%v %v: sent %q, in the history %q\n%s", result.Violation, result.Unmet, sent, want, text)
	}
}
