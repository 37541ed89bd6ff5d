package explore

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/guest"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/internal/testutil/golden"
)

// A lateGuest ignores responses until its second timeout. After that, a response makes it panic.
type lateGuest struct {
	id     raft.ServerID
	waited int
}

func init() {
	guest.Register(guest.Protocol{Name: "late", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &lateGuest{id: s.ID}
	}})
	guest.Register(guest.Protocol{Name: "secretive", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &hiddenStateGuest{lateGuest{id: s.ID}}
	}})
	guest.Register(guest.Protocol{Name: "copied", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &copyableGuest{hiddenStateGuest{lateGuest{id: s.ID}}}
	}})
	guest.Register(guest.Protocol{Name: "unequal", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &asymmetricGuest{lateGuest{id: s.ID}}
	}})
}

// A stuckGuest calls leave, which never returns, when a timer fires.
type stuckGuest struct {
	lateGuest
	leave func()
}

func (a *stuckGuest) Step(in *raft.Input, _ *raft.Output) {
	if in.Type == raft.Timeout {
		a.leave()
	}
}

// TestGuestsThatDoNotReturn checks guests whose steps never return. A guest that exits its
// goroutine violates NoPanic. A guest that hangs stops the search when the watchdog or the search's
// time limit expires.
func TestGuestsThatDoNotReturn(t *testing.T) {
	defer func(limit time.Duration) { watchdog.Limit = limit }(watchdog.Limit)
	var round atomic.Int64 // incremented to end a loop
	for _, test := range []struct {
		name           string
		leave          func()
		hangs, overdue bool
	}{
		{name: "quitting", leave: runtime.Goexit},
		{name: "waiting", leave: func() { select {} }, hangs: true},
		{name: "looping", hangs: true, leave: func() {
			for now := round.Load(); now == round.Load(); {
			}
		}},
		{name: "overdue", leave: func() { select {} }, hangs: true, overdue: true},
	} {
		watchdog.Limit = 100 * time.Millisecond
		if !test.hangs {
			watchdog.Limit = time.Hour // a slow machine must not trigger the watchdog
		}
		for _, early := range []bool{false, true} {
			protocol := fmt.Sprint(test.name, early)
			guest.Register(guest.Protocol{Name: protocol, Start: func(s *guest.Start, _ *raft.Output) guest.Guest {
				if early {
					test.leave()
				}
				return &stuckGuest{lateGuest{id: s.ID}, test.leave}
			}})
			calls := 0 // the first call starts the search, unless the guest hangs at startup
			got := Explore(Scope{Protocol: protocol, Servers: 2, Terms: 1}, Options{Continue: func() bool {
				calls++
				return (calls == 1 && !early) || !test.overdue
			}})
			round.Add(1)
			if got.Done == test.hangs || (got.Violation == nil) != test.hangs {
				t.Fatalf("%s: %+v", protocol, got)
			}
			if test.hangs {
				// The message mentions the watchdog's limit only if the watchdog ended the search.
				if !strings.Contains(got.Stuck, protocol) || strings.Contains(got.Stuck, "100ms") == test.overdue {
					t.Errorf("%s: %+v", protocol, got)
				}
				golden.Printf(t, "%s: %s", protocol, got.Stuck)
			} else {
				if got.Violation.Rule != NoPanic || got.Violation.Text != watchdog.PanicMessage(nil, raft.ServerID(1)) {
					t.Errorf("%s: %+v", protocol, got.Violation)
				}
				golden.Printf(t, "%s: %s", protocol, got.Violation.Text)
			}
			if err := got.Write(io.Discard, &Scope{}, 100); err != nil {
				t.Errorf("%s: %v", protocol, err)
			}
		}
	}
}

func (l *lateGuest) Step(in *raft.Input, out *raft.Output) {
	switch {
	case in.Type == raft.Timeout:
		l.waited = min(l.waited+1, 2)
		if l.waited == 1 {
			out.Messages = append(out.Messages, raft.Message{
				Type: raft.AppendEntries, From: l.id, To: l.id%2 + 1,
			})
		}
	case in.Type == raft.Receive && in.Message.Type == raft.AppendEntries:
		out.Messages = append(out.Messages, raft.Message{
			Type: raft.AppendEntriesResponse, From: l.id, To: in.Message.From,
		})
	case in.Type == raft.Receive && l.waited == 2:
		panic("too late")
	}
}

func (l *lateGuest) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(2)}}
}

func (l *lateGuest) Entry(raft.Index) raft.Entry { panic("it has no log") }

// TestWrongGuesses checks that the search still finds a violation after wrongly assuming that a
// message will never have an effect.
func TestWrongGuesses(t *testing.T) {
	got := Explore(Scope{Protocol: "late", Servers: 2, Terms: 1}, Options{})
	if got.Violation == nil || got.Violation.Text != "too late" || len(got.History) != 4 {
		t.Errorf("%+v", got)
	}
}

// A hiddenStateGuest is a lateGuest that omits its count of timeouts from its reported state.
type hiddenStateGuest struct{ lateGuest }

func (s *hiddenStateGuest) AppendState(b []byte) []byte { return append(b, byte(s.id)) }

// A copyableGuest is a hiddenStateGuest that can be copied.
type copyableGuest struct{ hiddenStateGuest }

func (c *copyableGuest) Copy() guest.Guest {
	other := *c
	return &other
}

// TestWhatAStateLeavesOut checks that the search still finds a violation that depends on memory
// outside a server's reported state.
func TestWhatAStateLeavesOut(t *testing.T) {
	for _, protocol := range []string{"secretive", "copied"} {
		got := Explore(Scope{Protocol: protocol, Servers: 2, Terms: 1}, Options{})
		if got.Violation == nil || got.Violation.Text != "too late" || len(got.History) != 4 {
			t.Errorf("%s: %+v", protocol, got)
		}
	}
}

// An asymmetricGuest panics at its second timeout, but only on n2.
type asymmetricGuest struct{ lateGuest }

func (u *asymmetricGuest) Step(in *raft.Input, _ *raft.Output) {
	if in.Type == raft.Timeout {
		u.waited++
	}
	if u.waited == 2 && u.id == 2 {
		panic("it is n2")
	}
	u.waited = min(u.waited, 2)
}

// TestNamesThatMatter checks that the search restarts and finds the violation when the servers are
// not symmetric.
func TestNamesThatMatter(t *testing.T) {
	var why []string
	got := Explore(Scope{Protocol: "unequal", Servers: 3, Terms: 1}, Options{
		Restarted: func(reason string) { why = append(why, reason) },
	})
	if got.Violation == nil || got.Violation.Text != "it is n2" || len(got.History) != 2 ||
		!slices.Equal(why, []string{asymmetry}) {
		t.Errorf("%+v, %q", got, why)
	}
}

// TestGuests checks that an unmodified guest can be explored to completion.
func TestGuests(t *testing.T) {
	got := Explore(Scope{Protocol: "multipaxos", Servers: 2, Terms: 1, Commands: 1, Crashes: 1}, Options{})
	if !got.Done || got.Violation != nil || got.States < 300 {
		t.Errorf("%+v", got)
	}
}

// A countingGuest counts its steps but never uses the count.
type countingGuest struct {
	hiddenStateGuest
	count int
}

func (c *countingGuest) Step(*raft.Input, *raft.Output) { c.count++ }

// TestMemoryWithoutEnd checks that a search terminates even if the memory outside a server's
// reported state takes unboundedly many values.
func TestMemoryWithoutEnd(t *testing.T) {
	guest.Register(guest.Protocol{Name: "counting", Start: func(s *guest.Start, _ *raft.Output) guest.Guest {
		return &countingGuest{hiddenStateGuest: hiddenStateGuest{lateGuest{id: s.ID}}}
	}})
	if got := Explore(Scope{Protocol: "counting", Servers: 2, Terms: 1}, Options{}); !got.Done || got.Violation != nil {
		t.Errorf("%+v", got)
	}
}
