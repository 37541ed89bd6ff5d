package timelimit

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

func init() {
	register := func(name string, g guest.Guest) {
		start := func(*guest.Start, *raft.Output) guest.Guest { return g }
		guest.Register(guest.Protocol{Name: name, Start: start})
	}
	register("sleeper", sleeper{})
	register("broken", broken{})
	register("blind", blind{})
	register("quitter", quitter{})
	register("talker", talker{})
}

// sleeper never returns from a step.
type sleeper struct{ guest.Guest }

func (sleeper) Step(*raft.Input, *raft.Output) { select {} }
func (sleeper) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(3)}}
}

// broken panics in its first step.
type broken struct{ sleeper }

func (broken) Step(*raft.Input, *raft.Output) { panic("no idea") }

// quitter ends its goroutine in its first step, as the FailNow of a test does.
type quitter struct{ sleeper }

func (quitter) Step(*raft.Input, *raft.Output) { runtime.Goexit() }

// talker panics with a long story.
type talker struct{ sleeper }

func (talker) Step(*raft.Input, *raft.Output) { panic(strings.Repeat("é", 250_000)) }

// blind panics where no server is at work.
type blind struct{ sleeper }

func (blind) Step(*raft.Input, *raft.Output) {}
func (blind) Entry(raft.Index) raft.Entry    { panic("no log") }
func (blind) View() guest.View {
	view := sleeper{}.View()
	view.Last.Index = 1
	return view
}

func of(t *testing.T, protocol string) *scenario.Scenario {
	text := "heal = [\"n1\", \"n2\", \"n3\"]\nprotocol = \"" + protocol + "\""
	s, err := scenario.Parse("f.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAGuestThatDoesNotReturnIsUndecided(t *testing.T) {
	defer func(limit time.Duration) { watchdog.Limit = limit }(watchdog.Limit)
	watchdog.Limit = 10 * time.Millisecond
	var l Lab
	for range 2 {
		r := l.Run(of(t, "sleeper"), 1, nil)
		if r.Status != lab.Undecided || !strings.Contains(r.Stuck, "sleeper") || !strings.Contains(r.Stuck, "10ms") {
			t.Errorf("%s, %q", r.Status, r.Stuck)
		}
		golden.Printf(t, "%s", r.Stuck)
	}
}

// TestAGuestThatPanicsIsConvicted: also one that ends its goroutine, with words that can be printed, and with the
// place. The same holds without patience, and the lab goes on.
func TestAGuestThatPanicsIsConvicted(t *testing.T) {
	var l Lab
	long := strings.Repeat("é", 2048)
	for _, test := range []struct{ protocol, value string }{
		{"broken", "no idea"}, {"quitter", "runtime.Goexit"}, {"talker", long + "..."},
	} {
		protocol := test.protocol
		r := l.Run(of(t, protocol), 1, nil)
		if r.Status != lab.Violated || r.Violation.Check.String() != "no_panic" {
			t.Fatalf("%s is %s: %+v", protocol, r.Status, r.Violation)
		}
		message := r.Violation.Message
		if !strings.Contains(message, "n1") || !strings.Contains(message, test.value) ||
			strings.Contains(message, long+"é") {
			t.Errorf("%s: got %q, want the server and %q", protocol, message, test.value)
		}
		golden.Printf(t, "%s\n\t%s", protocol, strings.Replace(message, long, "(é 2048 times)", 1))
		if !strings.HasPrefix(r.Where, "timelimit/timelimit_test.go:") || strings.Contains(r.Where, ",") {
			t.Errorf("%s is said to panic at %q", protocol, r.Where)
		}
		if again := new(lab.Lab).Run(of(t, protocol), 1, nil); again.Hash != r.Hash {
			t.Errorf("%s has another run in another lab", protocol)
		}
		if r := l.Run(of(t, "raft"), 1, nil); r.Status != lab.Pass {
			t.Errorf("after %s, raft is %s", protocol, r.Status)
		}
	}
}

// A panic outside of a step is one of the simulator, and keeps its stack.
func TestAPanicKeepsItsStack(t *testing.T) {
	defer func() {
		said, stack := watchdog.Details(recover())
		if said != "no log" || !strings.Contains(string(stack), "blind.Entry") {
			t.Errorf("the panic says %v, with the stack\n%s", said, stack)
		}
	}()
	new(Lab).Run(of(t, "blind"), 1, nil)
}
