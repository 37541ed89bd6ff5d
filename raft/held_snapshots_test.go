package raft_test

import (
	"runtime"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"raftkv/raft"
)

// A sole voter sends a snapshot to a learner that does not respond, and then takes a newer one.
func TestSnapshot_ReleasedWhenTransferIsAbandoned(t *testing.T) {
	defer failOnPanic(t)
	alone := raft.Membership{Voters: raft.SetOf(1)}
	for name, abandon := range map[string]raft.Input{
		"server_removed": {Type: raft.ChangeMembership, Membership: alone},
		"stepped_down":   receive(t, "n2->n1 AppendEntries term=2 prev=9:2 commit=0 entries=[]"),
	} {
		var n raft.Node
		step := func(in raft.Input) (out raft.Output) {
			n.Step(&in, &out)
			if out.Refusal != 0 {
				t.Fatalf("%s: %v", name, out.Refusal)
			}
			return out
		}
		last := func() raft.LogState { return raft.LogState{Index: n.LastIndex(), Term: 1} }
		persist := func() {
			step(raft.Input{Type: raft.Persisted, Persistence: raft.Persistence{HardState: n.Hard(), LogState: last()}})
		}
		takeSnapshot := func() weak.Pointer[byte] {
			s := raft.Snapshot{LogState: last(), Membership: n.MembershipAt(n.LastIndex())}
			s.Data = strings.Repeat("x", 1024)
			step(raft.Input{Type: raft.SnapshotTaken, Snapshot: s})
			return weak.Make(unsafe.StringData(s.Data))
		}
		n.Init(1, alone, raft.Options{}, new(raft.Output))
		step(timeoutOf(raft.ElectionTimer))
		persist()
		persist()
		old := takeSnapshot()
		withLearner := raft.Membership{Voters: alone.Voters, Learners: raft.SetOf(2)}
		step(raft.Input{Type: raft.ChangeMembership, Membership: withLearner})
		sent := step(raft.Input{Type: raft.Receive, Message: &raft.Message{Type: raft.AppendEntriesResponse,
			From: 2, To: 1, Term: 1, PrevLogIndex: n.LastIndex() - 1, ConflictIndex: 1}}).Messages
		if len(sent) != 1 || sent[0].Type != raft.InstallSnapshot {
			t.Fatalf("%s: got %v, want a chunk", name, sent)
		}
		clear(sent)
		persist()
		takeSnapshot()
		step(abandon)
		runtime.GC()
		if old.Value() != nil {
			t.Errorf("%s: the node still holds the snapshot that it was sending", name)
		}
		runtime.KeepAlive(&n)
	}
}
