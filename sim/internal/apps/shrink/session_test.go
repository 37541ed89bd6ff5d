package shrink

import (
	"testing"

	"raftkv/sim/internal/lab"
)

// TestRecorded_KeepsLateSessions records a run in which every session opens after give_up. No record
// shows the arrival of such a session.
func TestRecorded_KeepsLateSessions(t *testing.T) {
	s := parsed(t, `num_nodes = 3
		network.latency = "1ms..2ms"
		storage.fsync = "40ms"
		raft.reads = "read_index"
		workload = {start = "1s", think_time = "100ms", mix = {get = 1}, retry = "10ms", give_up = "30ms"}`)
	want := new(lab.Lab).Run(s, 1, nil)
	if want.Ops.Refused != 3 || want.Ops.Answered() != 12 {
		t.Fatalf("got %+v, want 3 rejected and 12 completed", want.Ops)
	}
	h := newShrinker(s, Options{})
	h.best = Case{Scenario: s, Events: want.Events}
	h.first = h.best
	for level := range exactReplay + 1 {
		got := new(lab.Lab).Run(h.recorded(s, 1, level), 1, nil).Ops
		if got.Refused != want.Ops.Refused || got.Answered() != want.Ops.Answered()+1 { // see addFinalRequests
			t.Errorf("level %d: got %+v, want %+v and a final request", level, got, want.Ops)
		}
	}
}
