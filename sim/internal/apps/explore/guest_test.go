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
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/watchdog"
)

// late is a guest whose leader ignores an answer until it has waited once more, and then fails.
type late struct {
	id     raft.ServerID
	waited int
}

func init() {
	guest.Register(guest.Protocol{Name: "late", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &late{id: s.ID}
	}})
	guest.Register(guest.Protocol{Name: "secretive", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &secretive{late{id: s.ID}}
	}})
	guest.Register(guest.Protocol{Name: "copied", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &copied{secretive{late{id: s.ID}}}
	}})
	guest.Register(guest.Protocol{Name: "unequal", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return &unequal{late{id: s.ID}}
	}})
}

// absent is a guest whose code does not return when it times out, or does not even start.
type absent struct {
	late
	leave func()
}

func (a *absent) Step(in *raft.Input, _ *raft.Output) {
	if in.Type == raft.Timeout {
		a.leave()
	}
}

// A guest that ends its goroutine violates a rule. A guest that hangs ends the search when the watchdog gives up or
// when the time for the search runs out.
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
		if watchdog.Limit = 100 * time.Millisecond; !test.hangs {
			watchdog.Limit = time.Hour // it returns when it gets its turn
		}
		for _, early := range []bool{false, true} {
			protocol := fmt.Sprint(test.name, early)
			guest.Register(guest.Protocol{Name: protocol, Start: func(s *guest.Start, _ *raft.Output) guest.Guest {
				if early {
					test.leave()
				}
				return &absent{late{id: s.ID}, test.leave}
			}})
			asked := 0 // first for a batch, unless no server starts
			got := Explore(Scope{Protocol: protocol, Servers: 2, Terms: 1}, Options{GoOn: func() bool {
				asked++
				return asked == 1 && !early || !test.overdue
			}})
			round.Add(1)
			if got.Ended == test.hangs || (got.Broken == nil) != test.hangs {
				t.Fatalf("%s: %+v", protocol, got)
			}
			if test.hangs {
				// The message gives the watchdog's limit only if that ended the search.
				if !strings.Contains(got.Stuck, protocol) || strings.Contains(got.Stuck, "100ms") == test.overdue {
					t.Errorf("%s: %+v", protocol, got)
				}
				golden.Printf(t, "%s: %s", protocol, got.Stuck)
			} else {
				if got.Broken.Rule != NoPanic || got.Broken.Text != watchdog.Said(nil, raft.ServerID(1)) {
					t.Errorf("%s: %+v", protocol, got.Broken)
				}
				golden.Printf(t, "%s: %s", protocol, got.Broken.Text)
			}
			if err := got.Write(io.Discard, &Scope{}, 100); err != nil {
				t.Errorf("%s: %v", protocol, err)
			}
		}
	}
}

func (l *late) Step(in *raft.Input, out *raft.Output) {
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

func (l *late) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(2)}}
}

func (l *late) Entry(raft.Index) raft.Entry { panic("it has no log") }

// A message that has no effect now is taken to have none later. Where that is wrong, nothing is missed.
func TestWrongGuesses(t *testing.T) {
	got := Explore(Scope{Protocol: "late", Servers: 2, Terms: 1}, Options{})
	if got.Broken == nil || got.Broken.Text != "too late" || len(got.History) != 4 {
		t.Errorf("%+v", got)
	}
}

// secretive is a guest that has to wait, too, and does not count that as its state.
type secretive struct{ late }

func (s *secretive) AppendState(b []byte) []byte { return append(b, byte(s.id)) }

// copied is the same, and can be copied.
type copied struct{ secretive }

func (c *copied) Copy() guest.Guest {
	other := *c
	return &other
}

// What a server does not count as its state is taken to decide nothing. Where that is wrong, nothing is missed.
func TestWhatAStateLeavesOut(t *testing.T) {
	for _, protocol := range []string{"secretive", "copied"} {
		got := Explore(Scope{Protocol: protocol, Servers: 2, Terms: 1}, Options{})
		if got.Broken == nil || got.Broken.Text != "too late" || len(got.History) != 4 {
			t.Errorf("%s: %+v", protocol, got)
		}
	}
}

// unequal is a guest of which n2 alone fails, when it has waited twice.
type unequal struct{ late }

func (u *unequal) Step(in *raft.Input, _ *raft.Output) {
	if in.Type == raft.Timeout {
		u.waited++
	}
	if u.waited == 2 && u.id == 2 {
		panic("it is n2")
	}
	u.waited = min(u.waited, 2)
}

// A server's name is taken to make no difference. Where that is wrong, nothing is missed.
func TestNamesThatMatter(t *testing.T) {
	var why []string
	got := Explore(Scope{Protocol: "unequal", Servers: 3, Terms: 1}, Options{
		Restarted: func(reason string) { why = append(why, reason) },
	})
	if got.Broken == nil || got.Broken.Text != "it is n2" || len(got.History) != 2 ||
		!slices.Equal(why, []string{asymmetry}) {
		t.Errorf("%+v, %q", got, why)
	}
}

// Guests are explored as they are.
func TestGuests(t *testing.T) {
	got := Explore(Scope{Protocol: "multipaxos", Servers: 2, Terms: 1, Commands: 1, Crashes: 1}, Options{})
	if !got.Ended || got.Broken != nil || got.States < 300 {
		t.Errorf("%+v", got)
	}
}

// counting is a guest that counts its timeouts, and has no use for that.
type counting struct {
	secretive
	count int
}

func (c *counting) Step(*raft.Input, *raft.Output) { c.count++ }

// What a server holds besides its state may have no end. The search has one.
func TestMemoryWithoutEnd(t *testing.T) {
	guest.Register(guest.Protocol{Name: "counting", Start: func(s *guest.Start, _ *raft.Output) guest.Guest {
		return &counting{secretive: secretive{late{id: s.ID}}}
	}})
	if got := Explore(Scope{Protocol: "counting", Servers: 2, Terms: 1}, Options{}); !got.Ended || got.Broken != nil {
		t.Errorf("%+v", got)
	}
}
