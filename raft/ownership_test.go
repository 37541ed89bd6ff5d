package raft_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
)

// The log is truncated and rewritten in place while a message is in flight. A message that was
// copied, as the doc comment of raft.Output requires, does not change. One that was not copied
// does. (If the second half ever fails, entries are no longer shared, and the comment can promise
// more.)
func TestOwnership_ARewrittenLogDoesNotReachACopiedMessage(t *testing.T) {
	s := leaderIn(t, 2, 1)
	s.proposes("x") // n2 is still being probed, so it gets both entries when it responds
	s.receives("n2->n1 AppendEntriesResponse term=2 prev=1 accepted match=1:1")
	shared := s.out.Messages[0]
	copied := s.left[0]
	const before = "n1->n2 AppendEntries term=2 prev=1:1 commit=0 entries=[2:2 noop, 3:2 x]"
	same(t, "the message", messageText(shared), before)
	s.receives("n3->n1 AppendEntries term=3 prev=1:1 commit=0 entries=[2:3 noop, 3:3 y]")
	same(t, "the copy", messageText(copied), before)
	same(t, "the original", messageText(shared),
		"n1->n2 AppendEntries term=2 prev=1:1 commit=0 entries=[2:3 noop, 3:3 y]")
}

// The same holds for entries that the disk has yet to write.
func TestOwnership_ARewrittenLogDoesNotReachACopiedWrite(t *testing.T) {
	s := followerIn(t, 2)
	s.receives("n2->n1 AppendEntries term=2 prev=0:0 commit=0 entries=[1:2 old]")
	shared := s.out.Entries
	s.receives("n3->n1 AppendEntries term=3 prev=0:0 commit=0 entries=[1:3 new]")
	same(t, "the pending write", s.disk.pending[0].String(), "1: 1:2 old")
	same(t, "the original", entriesText(1, shared), "1:3 new")
}

// The entries of a message have no spare capacity, so appending to them does not write into the
// log.
func TestOwnership_AMessageHasNoRoomBehindItsEntries(t *testing.T) {
	part := leaderInBatchesOf(t, 1)
	whole := leaderInBatchesOf(t, 9)
	for _, s := range []*subject{part, whole} {
		s.proposes("x")
		s.proposes("y") // the log has grown, so it has spare capacity
		s.timesOut(raft.HeartbeatTimer)
		if entries := s.out.Messages[0].Entries; cap(entries) != len(entries) {
			t.Errorf("%d entries, and room for %d", len(entries), cap(entries))
		}
	}
}

// The node keeps nothing that an input points to, so the caller may reuse the memory of a message.
func TestOwnership_TheNodeKeepsNothingOfAnInput(t *testing.T) {
	s := followerIn(t, 2)
	m, err := parseMessage("n2->n1 AppendEntries term=2 prev=0:0 commit=0 entries=[1:2 x, 2:2 y]")
	if err != nil {
		t.Fatal(err)
	}
	s.happens(raft.Input{Type: raft.Receive, Message: &m})
	for i := range m.Entries {
		m.Entries[i] = raft.Entry{Term: 9, Kind: raft.Command, Command: "intruder"}
	}
	m = raft.Message{}
	s.hasLog("2 2")
	same(t, "log", entriesText(1, logEntries(s.testServer)), "1:2 x, 2:2 y")
}

// Restart copies the entries, so neither the node nor its caller changes the other's.
func TestOwnership_RestartCopies(t *testing.T) {
	durable := raft.Durable{HardState: raft.HardState{CurrentTerm: 2}, Entries: logOf(1, 1, 2)}
	kept := slices.Clone(durable.Entries)
	s := startOf(t, 3, durable)
	s.receives("n2->n1 AppendEntries term=3 prev=1:1 commit=0 entries=[2:3 new, 3:3 new]")
	if !slices.Equal(durable.Entries, kept) {
		t.Errorf("the node wrote %s to its caller's entries", entriesText(1, durable.Entries))
	}
	durable.Entries[0].Command = "intruder"
	same(t, "entry 1", entryText(1, s.Entry(1)), "1:1")
}

// A reinitialized node keeps none of its earlier state.
func TestOwnership_InitUsesANodeAgain(t *testing.T) {
	var used, fresh raft.Node
	var out raft.Output
	used.CopyFrom(&leaderIn(t, 7, 1, 2, 3).Node)
	three := raft.Membership{Voters: raft.Servers(3)}
	used.Init(2, three, raft.Options{}, &out)
	fresh.Init(2, three, raft.Options{}, &out)
	for _, n := range []*raft.Node{&used, &fresh} {
		same(t, "state", stateText(n), "follower term=0 vote=none leader=none commit=0")
		same(t, "log", logTerms(n), "")
		n.Step(&raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer}, &out)
		same(t, "messages", texts(out.Messages),
			"n2->n1 RequestVote term=1 last=0:0\nn2->n3 RequestVote term=1 last=0:0")
	}
}

// A copy and its original are independent in both directions, whatever memory the copy had.
func TestOwnership_CopiesAreIndependent(t *testing.T) {
	for _, memory := range []*subject{followerIn(t, 1), followerIn(t, 9, 5, 5, 5, 5, 5, 5)} {
		original := followerIn(t, 2, 1, 2, 2)
		twin := memory
		twin.CopyFrom(&original.Node)
		same(t, "the copy", stateText(&twin.Node)+logTerms(&twin.Node),
			stateText(&original.Node)+logTerms(&original.Node))
		original.receives("n2->n1 AppendEntries term=3 prev=1:1 commit=0 entries=[2:3 x]")
		twin.hasLog("1 2 2")
		twin.receives("n3->n1 AppendEntries term=4 prev=0:0 commit=1 entries=[1:4 y]")
		twin.hasLog("4")
		original.hasLog("1 3")
		original.is("follower term=3 vote=none leader=n2 commit=0")
	}
}

// CopyFrom copies what a leader knows about its followers.
func TestOwnership_ACopiedLeaderLeads(t *testing.T) {
	original := leaderIn(t, 2, 1)
	original.receives("n2->n1 AppendEntriesResponse term=2 prev=1 accepted match=2:2")
	twin := followerIn(t, 0)
	twin.CopyFrom(&original.Node)
	for _, s := range []*subject{original, twin} {
		s.timesOut(raft.HeartbeatTimer)
		s.owes(
			"n1->n2 AppendEntries term=2 prev=2:2 commit=0 entries=[]",
			"n1->n3 AppendEntries term=2 prev=1:1 commit=0 entries=[]",
		)
	}
}

// A reinitialized node equals a new one, except for its allocated memory. So does a node that
// restarts with an empty disk.
func TestOwnership_ANodeIsUsedAgain(t *testing.T) {
	for _, used := range []*subject{
		settledLeader(t, raft.Options{BatchMax: 1}), followerIn(t, 9, 5, 5, 5), leaderIn(t, 2, 1),
	} {
		var fresh raft.Node
		var out raft.Output
		begin := func(n *raft.Node) string {
			n.Init(2, raft.Membership{Voters: raft.Servers(3)}, raft.Options{}, &out)
			return fmt.Sprintf("%+v", *n)
		}
		same(t, "a node that is used again", begin(&used.Node), begin(&fresh))
	}
	restarted := leaderIn(t, 2, 1)
	fresh := followerIn(t, 0)
	restarted.Restart(raft.Durable{}, &restarted.out)
	fresh.Restart(raft.Durable{}, &fresh.out)
	same(t, "a node that restarts", fmt.Sprintf("%+v", restarted.Node), fmt.Sprintf("%+v", fresh.Node))
}

// A reused output contains nothing from the previous step.
func TestOwnership_AnOutputIsUsedAgain(t *testing.T) {
	s := leaderIn(t, 2, 1)
	fill(reflect.ValueOf(&s.out).Elem())
	nothing := raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer} // a leader ignores it
	s.Node.Step(&nothing, &s.out)
	s.doesNothing()
	s.out.Messages = nil // empty, but not nil
	if !reflect.ValueOf(s.out).IsZero() {
		t.Errorf("the output still says %+v", s.out)
	}
}

// fill sets everything in a value to something other than zero.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("x")
	default:
		v.SetUint(1)
	}
}

// A copied leader has its own record of requests in flight. An acknowledgment to the original does
// not change it.
func TestOwnership_ACopiedPipelineIsItsOwn(t *testing.T) {
	original := settledLeader(t, raft.Options{BatchMax: 1})
	for _, command := range []string{"a", "bb", "ccc"} {
		original.proposes(command)
	}
	twin := followerIn(t, 0)
	twin.CopyFrom(&original.Node)
	original.receives("n2->n1 AppendEntriesResponse term=1 prev=1 accepted match=3:1")
	original.proposes("dddd")
	original.progresses(2, raft.Progress{
		NextIndex: 6, MatchIndex: 3, Replicating: true, Inflight: 2, InflightBytes: 7,
	})
	twin.progresses(2, raft.Progress{
		NextIndex: 5, MatchIndex: 1, Replicating: true, Inflight: 3, InflightBytes: 6,
	})
	twin.receives("n2->n1 AppendEntriesResponse term=1 prev=1 accepted match=2:1")
	twin.progresses(2, raft.Progress{
		NextIndex: 5, MatchIndex: 2, Replicating: true, Inflight: 2, InflightBytes: 5,
	})
}

// A copied follower has a buffer of its own for requests that arrived early.
func TestOwnership_ACopiedBufferIsItsOwn(t *testing.T) {
	original := ahead(t, raft.Options{}) // entry 4 waits for entry 3
	for _, next := range []string{"4:1 commit=0 entries=[5:1 d]", "5:1 commit=0 entries=[6:1 e]"} {
		original.receives("n2->n1 AppendEntries term=1 prev=" + next)
	}
	var twin raft.Node
	var out raft.Output
	twin.CopyFrom(&original.Node)
	original.receives("n2->n1 AppendEntries term=1 prev=6:1 commit=0 entries=[7:1 f]")
	m, err := parseMessage("n2->n1 AppendEntries term=1 prev=6:1 commit=0 entries=[7:1 intruder]")
	if err != nil {
		t.Fatal(err)
	}
	twin.Step(&raft.Input{Type: raft.Receive, Message: &m}, &out)
	original.receives("n2->n1 AppendEntries term=1 prev=2:1 commit=0 entries=[3:1 b]")
	same(t, "the log", entriesText(1, logEntries(original.testServer)),
		"1:1 noop, 2:1 a, 3:1 b, 4:1 c, 5:1 d, 6:1 e, 7:1 f")
}
