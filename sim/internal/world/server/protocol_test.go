package server

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

var three = raft.Membership{Voters: raft.Servers(3)}

// ticker counts time in heartbeats, whatever it is.
type ticker struct{}

func init() {
	guest.Register(guest.Protocol{Name: "ticker", Start: func(_ *guest.Start, out *raft.Output) guest.Guest {
		out.Arm = 1 << raft.HeartbeatTimer
		return ticker{}
	}})
}

func (ticker) Step(_ *raft.Input, out *raft.Output) { out.Arm = 1 << raft.HeartbeatTimer }
func (ticker) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: three}
}
func (ticker) Entry(raft.Index) raft.Entry { return raft.Entry{} }

// A server's clock ticks with every heartbeat, but not in step with those of other servers.
func TestTicks(t *testing.T) {
	config := testConfig()
	config.Protocol = "ticker"
	first := map[vtime.Time]bool{}
	for seed := range uint64(20) {
		r := newRigOf(t, config)
		r.start(seed)
		due := r.server.Due(raft.HeartbeatTimer)
		if first[due] = true; due < 1 || due > 50 {
			t.Errorf("seed %d: the first tick comes at %d, want 1 to 50", seed, due)
		}
		r.server.Fire(raft.HeartbeatTimer)
		if due := r.server.Due(raft.HeartbeatTimer); due != 50 {
			t.Errorf("seed %d: the second tick comes %d after the first, want 50", seed, due)
		}
	}
	if len(first) < 10 {
		t.Errorf("20 servers have their first ticks at %d different times", len(first))
	}
}

// heir leads as soon as it can, with entry 2 of others in the place of its own, and a new one.
type heir struct {
	log  []raft.Entry
	role raft.Role
}

func init() {
	guest.Register(guest.Protocol{Name: "heir", Start: func(*guest.Start, *raft.Output) guest.Guest {
		return &heir{log: make([]raft.Entry, 1), role: raft.Follower}
	}})
}

func (h *heir) Step(in *raft.Input, out *raft.Output) {
	from := raft.Index(1)
	entries := []raft.Entry{{Term: 1, Kind: raft.NoOp}, {Term: 1, Kind: raft.NoOp}}
	if in.Timer == raft.ElectionTimer {
		h.role, from = raft.Leader, 2
		entries = []raft.Entry{{Term: 2, Kind: raft.NoOp}, {Term: 3, Kind: raft.NoOp}}
	}
	h.log = append(h.log[:from:from], entries...)
	out.SaveFrom, out.Entries = from, entries
}

func (h *heir) View() guest.View {
	last := raft.LogState{Index: raft.Index(len(h.log) - 1), Term: h.log[len(h.log)-1].Term}
	return guest.View{Role: h.role, HardState: raft.HardState{CurrentTerm: 3}, First: 1, Last: last, Membership: three}
}

func (h *heir) Entry(i raft.Index) raft.Entry { return h.log[i] }

// What a new leader takes over from its voters it has before it leads, and what it adds, after.
func TestALeaderInheritsBeforeItLeads(t *testing.T) {
	config := testConfig()
	config.Protocol = "heir"
	r := newRigOf(t, config)
	r.server.Fire(raft.HeartbeatTimer)
	r.carryOut()
	var got []string
	r.clock.Reset(func(e *record.Record) {
		if e.Kind == record.Truncated || e.Kind == record.Appended || e.Kind == record.BecameLeader {
			got = append(got, fmt.Sprintf("%v %d/%d", e.Kind, e.Index, e.EntryTerm))
		}
	})
	r.clock.Next()
	r.server.Fire(raft.ElectionTimer)
	want := []string{"truncated 1/0", "appended 2/2", "became_leader 0/0", "appended 3/3"}
	if !slices.Equal(got, want) {
		t.Errorf("recorded are %q, want %q", got, want)
	}
}

// Who writes a protocol is told at once which rule a step has broken: it panics.
func TestAGuestKeepsToTheRules(t *testing.T) {
	config := testConfig()
	config.Protocol = "ticker"
	r := newRigOf(t, config)
	defer func() {
		s := r.server
		want := s.rules.Broken(&s.in, &s.out, &s.shown)
		if got := recover(); got != want || want == "" || !s.Busy() {
			t.Errorf("the server ends with %v, want %q", got, want)
		}
		golden.Printf(t, "a request that is neither proposed nor rejected\n\t%s", want)
	}()
	r.propose(1)
}

// forgetful arms the election timer when it first gets an input, and never says how long that takes.
type forgetful struct{ ticker }

func init() {
	guest.Register(guest.Protocol{Name: "forgetful", Start: func(*guest.Start, *raft.Output) guest.Guest {
		return forgetful{}
	}})
}

func (forgetful) Step(_ *raft.Input, out *raft.Output) { out.Arm = 1 << raft.ElectionTimer }

// The first election timeout is random, whether the guest asks for that or not.
func TestTheFirstElectionTimeoutIsDrawn(t *testing.T) {
	config := testConfig()
	config.Protocol = "forgetful"
	r := newRigOf(t, config)
	r.server.Fire(raft.HeartbeatTimer)
	if due := r.server.Due(raft.ElectionTimer); due < 1 || due == vtime.Never {
		t.Errorf("the election timer runs out at %d", due)
	}
}
