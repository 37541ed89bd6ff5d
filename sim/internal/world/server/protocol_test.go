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

// tickingGuest is a tick-driven guest that rearms the heartbeat timer on every input.
type tickingGuest struct{}

func init() {
	guest.Register(guest.Protocol{Name: "ticker", Start: func(_ *guest.Start, out *raft.Output) guest.Guest {
		out.Arm = 1 << raft.HeartbeatTimer
		return tickingGuest{}
	}})
}

func (tickingGuest) Step(_ *raft.Input, out *raft.Output) { out.Arm = 1 << raft.HeartbeatTimer }
func (tickingGuest) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: three}
}
func (tickingGuest) Entry(raft.Index) raft.Entry { return raft.Entry{} }

// TestTicks checks that a tick-driven guest ticks once per heartbeat interval, with a random phase.
func TestTicks(t *testing.T) {
	config := testConfig()
	config.Protocol = "ticker"
	first := map[vtime.Time]bool{}
	for seed := range uint64(20) {
		r := newHarnessWith(t, config)
		r.start(seed)
		due := r.server.Deadline(raft.HeartbeatTimer)
		first[due] = true
		if due < 1 || due > 50 {
			t.Errorf("seed %d: the first tick comes at %d, want 1 to 50", seed, due)
		}
		r.server.Fire(raft.HeartbeatTimer)
		if due := r.server.Deadline(raft.HeartbeatTimer); due != 50 {
			t.Errorf("seed %d: the second tick comes %d after the first, want 50", seed, due)
		}
	}
	if len(first) < 10 {
		t.Errorf("got %d distinct times of the first tick in 20 seeds, want at least 10", len(first))
	}
}

// inheritingGuest is a guest that becomes leader at its first election timeout. It then replaces
// entry 2 with one inherited from its voters, and appends a new entry.
type inheritingGuest struct {
	log  []raft.Entry
	role raft.Role
}

func init() {
	guest.Register(guest.Protocol{Name: "heir", Start: func(*guest.Start, *raft.Output) guest.Guest {
		return &inheritingGuest{log: make([]raft.Entry, 1), role: raft.Follower}
	}})
}

func (h *inheritingGuest) Step(in *raft.Input, out *raft.Output) {
	from := raft.Index(1)
	entries := []raft.Entry{{Term: 1, Kind: raft.NoOp}, {Term: 1, Kind: raft.NoOp}}
	if in.Timer == raft.ElectionTimer {
		h.role = raft.Leader
		from = 2
		entries = []raft.Entry{{Term: 2, Kind: raft.NoOp}, {Term: 3, Kind: raft.NoOp}}
	}
	h.log = append(h.log[:from:from], entries...)
	out.SaveFrom = from
	out.Entries = entries
}

func (h *inheritingGuest) View() guest.View {
	last := raft.LogState{Index: raft.Index(len(h.log) - 1), Term: h.log[len(h.log)-1].Term}
	return guest.View{Role: h.role, HardState: raft.HardState{CurrentTerm: 3}, First: 1, Last: last, Membership: three}
}

func (h *inheritingGuest) Entry(i raft.Index) raft.Entry { return h.log[i] }

// TestInheritedEntries_AreRecordedBeforeBecameLeader checks that inherited entries are recorded
// before the server becomes leader, and entries of the new term afterward.
func TestInheritedEntries_AreRecordedBeforeBecameLeader(t *testing.T) {
	config := testConfig()
	config.Protocol = "heir"
	r := newHarnessWith(t, config)
	r.server.Fire(raft.HeartbeatTimer)
	r.actAll()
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
		t.Errorf("got records %q, want %q", got, want)
	}
}

// TestStep_PanicsIfGuestViolatesRules checks that the server panics as soon as a guest's step
// violates guest.Rules. The panic must describe the violated rule.
func TestStep_PanicsIfGuestViolatesRules(t *testing.T) {
	config := testConfig()
	config.Protocol = "ticker"
	r := newHarnessWith(t, config)
	defer func() {
		s := r.server.asGuest()
		want := s.rules.Broken(&s.in, &s.out, s.view())
		if got := recover(); got != contractError(want) || want == "" || !s.Busy() {
			t.Errorf("got panic %v and Busy() = %v, want %q and true", got, s.Busy(), want)
		}
		golden.Printf(t, "a request that is neither proposed nor rejected\n\t%s", want)
	}()
	r.propose(1)
}

// noDrawGuest is a guest that arms the election timer on every input but never requests a new
// timeout.
type noDrawGuest struct{ tickingGuest }

func init() {
	guest.Register(guest.Protocol{Name: "forgetful", Start: func(*guest.Start, *raft.Output) guest.Guest {
		return noDrawGuest{}
	}})
}

func (noDrawGuest) Step(_ *raft.Input, out *raft.Output) { out.Arm = 1 << raft.ElectionTimer }

// TestElectionTimeout_FirstIsSampledWithoutGuestRequest checks that the first election timeout is
// drawn even if the guest does not request it.
func TestElectionTimeout_FirstIsSampledWithoutGuestRequest(t *testing.T) {
	config := testConfig()
	config.Protocol = "forgetful"
	r := newHarnessWith(t, config)
	r.server.Fire(raft.HeartbeatTimer)
	if due := r.server.Deadline(raft.ElectionTimer); due < 1 || due == vtime.Never {
		t.Errorf("the election timer expires at %d, want a positive, finite time", due)
	}
}
