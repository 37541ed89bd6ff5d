package guest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A script defines a black box for a test. Each function may be nil.
type script struct {
	boot, synced, describe func(b *scripted)
	deliver, lost          func(b *scripted, peer raft.ServerID, data string)
	submit                 func(b *scripted, request uint64, command string)
	alarm                  func(b *scripted, timer uint64)
	roles                  bool
}

// A scripted is one incarnation of a script.
type scripted struct {
	guest.Host
	*guest.Start
	script *script
	last   raft.Index
}

func (b *scripted) run(f func(*scripted)) {
	if f != nil {
		f(b)
	}
}

func (b *scripted) Deliver(from raft.ServerID, data string) { b.script.deliver(b, from, data) }
func (b *scripted) Lost(to raft.ServerID, data string)      { b.script.lost(b, to, data) }
func (b *scripted) Alarm(timer uint64)                      { b.script.alarm(b, timer) }
func (b *scripted) Synced()                                 { b.run(b.script.synced) }
func (b *scripted) Describe()                               { b.run(b.script.describe) }
func (b *scripted) Close()                                  {}

func (b *scripted) Submit(request uint64, command string) {
	if b.script.submit != nil {
		b.script.submit(b, request, command)
	}
}

// applyNext applies a command at the next index.
func (b *scripted) applyNext(command string) {
	b.last++
	b.Applied(b.last, command)
}

var scripts int

// runScript runs a script in a scenario, and returns the result and the trace.
func runScript(t *testing.T, s script, text string) (result lab.Result, trace []record.Record) {
	t.Helper()
	scripts++
	name := fmt.Sprint("script", scripts)
	guest.Register(guest.Protocol{
		Name: name, Roles: s.roles, Losses: s.lost != nil,
		Boot: func(start *guest.Start, host guest.Host) guest.BlackBox {
			b := &scripted{Host: host, Start: start, script: &s}
			b.run(s.boot)
			return b
		},
	})
	parsed, err := scenario.Parse("test.toml", []byte(fmt.Sprintf("protocol = %q\n%s", name, text)))
	if err != nil {
		t.Fatal(err)
	}
	result = new(lab.Lab).Run(parsed, 1, func(r *record.Record) { trace = append(trace, *r) })
	return result, trace
}

// printed returns the lines that the servers printed, each with its time.
func printed(trace []record.Record) (lines []string) {
	for _, r := range trace {
		if r.Kind == record.Printed {
			lines = append(lines, fmt.Sprintf("%dms %s", r.At.Sub(0)/vtime.Millisecond, r.Text))
		}
	}
	return lines
}

func wantPrinted(t *testing.T, trace []record.Record, want ...string) {
	t.Helper()
	if got := printed(trace); !slices.Equal(got, want) {
		t.Errorf("printed %q, want %q", got, want)
	}
}

const (
	ms        = int64(vtime.Millisecond)
	idle      = "num_clients = 0\nduration = \"1s\"\nsettle = \"off\"\n"
	crashOnce = "[[fault]]\nat = \"100ms\"\ndo = \"crash\"\nnode = \"n1\"\nfor = \"100ms\"\n"
)

func TestCrashLosesUnsyncedWrites(t *testing.T) {
	s := script{boot: func(b *scripted) {
		if b.Again {
			b.Print(b.Load("log") + " " + b.Load("vote") + " " + b.Load("missing") + ".")
			return
		}
		b.Append("log", "a")
		b.Replace("vote", "1")
		b.Append("log", "b")
		b.Replace("vote", "2")
		b.Sync()
		b.Append("log", "c")
		b.Replace("vote", "3")
		b.Print(b.Load("log"))
	}}
	for storage, want := range map[string][]string{
		`fsync = "10ms"`:                          {"10ms abc", "200ms ab 2 ."},
		`fsync = "150ms"`:                         {"200ms   ."}, // the crash interrupts the sync
		"fsync = \"10ms\"\nlose_unsynced = false": {"10ms abc", "200ms abc 3 ."},
	} {
		_, trace := runScript(t, s, "num_nodes = 1\n"+idle+"[storage]\n"+storage+"\n"+crashOnce)
		wantPrinted(t, trace, want...)
	}
}

func TestSyncBlocksAndBeginSyncDoesNot(t *testing.T) {
	for _, c := range []struct {
		sync func(guest.Host)
		want []string
	}{
		{guest.Host.Sync, []string{"10ms after", "10ms timer"}},
		{guest.Host.BeginSync, []string{"0ms after", "3ms timer", "10ms synced"}},
	} {
		_, trace := runScript(t, script{
			boot: func(b *scripted) {
				b.SetTimer(7, 3*ms)
				b.Append("log", "a")
				c.sync(b.Host)
				b.Print("after")
			},
			alarm:  func(b *scripted, _ uint64) { b.Print("timer") },
			synced: func(b *scripted) { b.Print("synced") },
		}, "num_nodes = 1\n"+idle+"[storage]\nfsync = \"10ms\"")
		wantPrinted(t, trace, c.want...)
	}
}

func TestSyncWaitsOnlyForUnsyncedWrites(t *testing.T) {
	// The letters stand for a write, a Sync, a BeginSync, and printing "after".
	run := func(b *scripted, calls string) {
		for _, call := range calls {
			map[rune]func(){
				'w': func() { b.Append("log", "a") }, 'S': b.Sync, 'B': b.BeginSync, 'p': func() { b.Print("after") },
			}[call]()
		}
	}
	for _, c := range []struct {
		atBoot, at3ms string
		want          []string
	}{
		{"Sp", "", []string{"0ms after"}},
		{"Bp", "", []string{"0ms after", "0ms synced"}},
		{"wSSSp", "", []string{"10ms after"}},
		{"wSBp", "", []string{"10ms after", "10ms synced"}},
		{"wSwSp", "", []string{"20ms after"}},
		{"w", "Sp", []string{"13ms after"}},
		{"wB", "Sp", []string{"10ms after", "10ms synced"}},
		{"wB", "Bp", []string{"3ms after", "10ms synced", "10ms synced"}},
		{"wB", "wSp", []string{"20ms after", "20ms synced"}},
		{"wB", "wBB", []string{"10ms synced", "20ms synced", "20ms synced"}},
	} {
		t.Run(c.atBoot+"-"+c.at3ms, func(t *testing.T) {
			_, trace := runScript(t, script{
				boot: func(b *scripted) {
					b.SetTimer(0, 3*ms)
					run(b, c.atBoot)
				},
				alarm:  func(b *scripted, _ uint64) { run(b, c.at3ms) },
				synced: func(b *scripted) { b.Print("synced") },
			}, "num_nodes = 1\n"+idle+"[storage]\nfsync = \"10ms\"")
			wantPrinted(t, trace, c.want...)
		})
	}
}

func TestSyncAfterCrashDoesNotWaitForLostWrites(t *testing.T) {
	_, trace := runScript(t, script{boot: func(b *scripted) {
		if !b.Again {
			b.Append("log", "a")
		}
		b.Sync()
		b.Print(b.Load("log") + ".")
	}}, "num_nodes = 1\n"+idle+"[storage]\nfsync = \"150ms\"\ntorn = 0\nreorder = 0\n"+crashOnce)
	wantPrinted(t, trace, "200ms .")
}

func TestLoopOfEmptySyncsLetsTimeAdvance(t *testing.T) {
	_, trace := runScript(t, script{
		boot: func(b *scripted) {
			b.SetTimer(0, 500*ms)
			b.BeginSync()
		},
		synced: func(b *scripted) { b.BeginSync() },
		alarm:  func(b *scripted, _ uint64) { b.Print("timer") },
	}, "num_nodes = 1\n"+idle+"[storage]\nfsync = \"10ms\"")
	wantPrinted(t, trace, "500ms timer")
}

func TestTimersCanBeResetAndCanceled(t *testing.T) {
	_, trace := runScript(t, script{
		boot: func(b *scripted) {
			if b.Again {
				return
			}
			b.SetTimer(1, 5*ms)
			b.SetTimer(1, 30*ms)
			b.SetTimer(2, 10*ms)
			b.SetTimer(2, -1)
			b.SetTimer(3, 0)
			b.SetTimer(4, 500*ms) // the crash cancels it
		},
		alarm: func(b *scripted, timer uint64) { b.Print(fmt.Sprint(timer)) },
	}, "num_nodes = 1\n"+idle+crashOnce)
	wantPrinted(t, trace, "0ms 3", "30ms 1")
}

func TestSenderLearnsOfLostMessages(t *testing.T) {
	s := script{
		boot: func(b *scripted) {
			if b.ID == 1 {
				b.Send(2, "Ping", "x\ny")
			}
		},
		deliver: func(b *scripted, from raft.ServerID, data string) { b.Print(fmt.Sprintf("from %v %q", from, data)) },
		lost:    func(b *scripted, to raft.ServerID, data string) { b.Print(fmt.Sprintf("to %v %q", to, data)) },
	}
	for loss, want := range map[string]string{"0": `5ms from n1 "x\ny"`, "1": `0ms to n2 "x\ny"`} {
		_, trace := runScript(t, s, "num_nodes = 2\n"+idle+"[network]\nlatency = \"5ms\"\nloss = "+loss)
		wantPrinted(t, trace, want)
	}
}

func TestSettingsArePassedAsText(t *testing.T) {
	_, trace := runScript(t, script{boot: func(b *scripted) { b.Print(fmt.Sprint(b.Settings)) }},
		"num_nodes = 1\n"+idle+"[guest.settings]\nmode = \"fast\"\nbatch = 1_000\ndebug = true")
	wantPrinted(t, trace, "0ms [{batch 1000} {debug true} {mode fast}]")
}

// primary returns a correct protocol for a reliable network: n1 orders the commands, and n2 follows.
// It skips the even indexes. If follow is not nil, it replaces what n2 does with each command.
func primary(follow func(b *scripted, command string)) script {
	next := func(b *scripted, command string) {
		b.applyNext(command)
		b.applyNext("")
	}
	if follow == nil {
		follow = next
	}
	return script{
		roles: true,
		boot: func(b *scripted) {
			if b.ID == 1 {
				b.ReportRole(raft.Leader, 1)
			}
		},
		submit: func(b *scripted, request uint64, command string) {
			if b.ID != 1 {
				b.Reject(request)
				return
			}
			next(b, command)
			b.Send(2, "Command", command)
		},
		deliver: func(b *scripted, _ raft.ServerID, command string) { follow(b, command) },
	}
}

func with(s script, edit func(*script)) script {
	edit(&s)
	return s
}

// TestChecksOfBlackBoxes runs a faulty script for each check that applies, and correct scripts that
// resemble the faulty ones.
func TestChecksOfBlackBoxes(t *testing.T) {
	var snapshot string
	for _, c := range []struct {
		name, check string
		script
	}{
		{"correct", "", primary(nil)},
		{"correct without roles", "", with(primary(nil), func(s *script) { s.roles, s.boot = false, nil })},
		{"restores an old snapshot and applies again", "", primary(func(b *scripted, command string) {
			snapshot = b.Snapshot()
			b.Applied(b.last+1, command)
			b.Restore(snapshot)
			b.Applied(b.last+1, command)
			b.last += 2
		})},
		{"every server applies each command twice", "", with(primary(nil), func(s *script) {
			once := s.submit
			s.submit = func(b *scripted, request uint64, command string) {
				once(b, request, command)
				once(b, request, command)
			}
		})},
		{"two leaders in different terms", "", with(primary(nil), func(s *script) {
			s.boot = func(b *scripted) { b.ReportRole(raft.Leader, 3-raft.Term(b.ID)) }
		})},
		{"two leaders in one term", "election_safety", with(primary(nil), func(s *script) {
			s.boot = func(b *scripted) { b.ReportRole(raft.Leader, 1) }
		})},
		{"term decreases", "monotonic", with(primary(nil), func(s *script) {
			s.boot = func(b *scripted) {
				b.ReportRole(raft.Follower, 2)
				b.ReportRole(raft.Follower, 1)
			}
		})},
		{"index repeats", "monotonic", primary(func(b *scripted, command string) {
			b.Applied(1, command)
			b.Applied(1, command)
		})},
		{"applies where another skipped", "state_machine_safety", primary((*scripted).applyNext)},
		{"skips a command", "state_machine_safety", primary(func(b *scripted, command string) {
			if b.last += 2; b.last > 2 {
				b.Applied(b.last-1, command)
			}
		})},
		{"restores a truncated snapshot", "state_machine_safety", primary(func(b *scripted, _ string) {
			snapshot = b.Snapshot()
			b.Restore(snapshot[:len(snapshot)-1])
		})},
		{"invents a command", "validity", with(primary(nil), func(s *script) {
			s.submit = func(b *scripted, _ uint64, command string) { b.applyNext(command + "x") }
		})},
		{"applies a rejected command", "acknowledged", with(primary(nil), func(s *script) {
			accept := s.submit
			s.submit = func(b *scripted, request uint64, command string) {
				b.Reject(request)
				accept(b, request, command)
			}
		})},
		{"follower stops applying", "liveness", primary(func(*scripted, string) {})},
		{"nothing is applied", "liveness", with(primary(nil), func(s *script) { s.submit = nil })},
		{"fails an assertion", "assertion", primary(func(*scripted, string) {
			panic(guest.Failure{Name: "in_order", Message: "no"})
		})},
		{"sends to no server", "no_panic", primary(func(b *scripted, _ string) { b.Send(3, "", "") })},
		{"applies index 0", "no_panic", primary(func(b *scripted, command string) { b.Applied(0, command) })},
		{"sends without end", "no_panic", primary(func(b *scripted, _ string) {
			for {
				b.Send(1, "", "")
			}
		})},
	} {
		r, _ := runScript(t, c.script, "num_nodes = 2\nduration = \"2s\"\n[network]\nlatency = \"1ms\"")
		switch {
		case c.check == "" && r.Status != lab.Pass:
			t.Errorf("%s: %s %+v %v, want a pass", c.name, r.Status, r.Violation, r.Unmet)
		case c.check != "" && (r.Violation == nil || r.Violation.Check.String() != c.check):
			t.Errorf("%s: violation %+v, want %s", c.name, r.Violation, c.check)
		case c.check == "assertion" && r.Violation.Assertion != "in_order":
			t.Errorf("%s: the assertion is named %q", c.name, r.Violation.Assertion)
		}
	}
}

// TestProbeAtALostIndexIsProgress checks that a server that loses its log violates safety, but not
// liveness, if it then applies a probe at an index that another command had.
func TestProbeAtALostIndexIsProgress(t *testing.T) {
	r, _ := runScript(t, script{submit: func(b *scripted, _ uint64, command string) { b.applyNext(command) }},
		"num_nodes = 1\nnum_clients = 1\nduration = \"1s\"\n"+strings.Replace(crashOnce, "100ms", "500ms", 1))
	var failed []string
	for _, v := range r.Violations {
		failed = append(failed, v.Check.String())
	}
	if !slices.Contains(failed, "state_machine_safety") || slices.Contains(failed, "liveness") {
		t.Errorf("the run violates %v, want state_machine_safety but not liveness", failed)
	}
}

// TestProbesTestLiveness checks a cluster whose clients never send a request. It passes only if it
// applies a probe after healing, and otherwise describes itself.
func TestProbesTestLiveness(t *testing.T) {
	const text = "num_nodes = 2\nnum_clients = 0\nduration = \"1s\"\nsettle = \"20s\"\n"
	if r, _ := runScript(t, primary(nil), text); r.Status != lab.Pass || r.Ending != record.Mended {
		t.Errorf("the correct protocol ends with %s, %v", r.Status, r.Ending)
	}
	r, trace := runScript(t, with(primary(func(*scripted, string) {}), func(s *script) {
		s.describe = func(b *scripted) { b.Print(b.ID.String() + " waits") }
	}), text)
	if r.Violation == nil || !strings.Contains(r.Violation.Message, "n2") {
		t.Errorf("violation %+v, want one that names n2", r.Violation)
	}
	wantPrinted(t, trace, "21000ms n1 waits", "21000ms n2 waits") // the leader, and the server that is behind
}

// TestProbesFollowRecovery checks that a generous time limit does not delay the probes, and that a
// stuck cluster is not flooded with them.
func TestProbesFollowRecovery(t *testing.T) {
	const text = "num_nodes = 2\nnum_clients = 0\nduration = \"1s\"\nsettle = \"600s\"\n" +
		"[raft]\nelection_timeout = \"150ms..300ms\"\n"
	late := with(primary(nil), func(s *script) {
		submit := s.submit
		s.submit = func(b *scripted, request uint64, command string) {
			if now, _ := b.Host.Now(); now >= 1500*ms {
				submit(b, request, command)
			}
		}
	})
	r, trace := runScript(t, late, text)
	if end := trace[len(trace)-1].At.Sub(0); r.Ending != record.Mended || end > 2*vtime.Second {
		t.Errorf("a cluster that recovers at 1.5s ends with %v at %v", r.Ending, end)
	}
	_, trace = runScript(t, script{}, text)
	probes := 0
	for _, r := range trace {
		if r.Kind == record.Submitted && r.Server == 1 {
			probes++
		}
	}
	if probes < 8 || probes > 64 {
		t.Errorf("a stuck server receives %d probes, want 8 to 64", probes)
	}
}

// TestShortTimeoutsExcuseOnlyElections runs clusters that apply nothing, with an election timeout
// that is too short for the network. That can explain failing elections, but not a stuck leader.
func TestShortTimeoutsExcuseOnlyElections(t *testing.T) {
	const text = "num_nodes = 2\nnum_clients = 0\nduration = \"1s\"\nsettle = \"60s\"\n" +
		"[raft]\nelection_timeout = \"150ms..300ms\"\n[network]\nlatency = \"100ms\"\n"
	elect := func(b *scripted, _ uint64) {
		now, _ := b.Host.Now()
		b.ReportRole(raft.Leader, raft.Term(now/ms)+raft.Term(b.ID))
		b.SetTimer(0, 200*ms)
	}
	for _, c := range []struct {
		name   string
		stuck  bool
		script script
	}{
		{"stable leader", true, with(primary(nil), func(s *script) { s.submit = nil })},
		{"changing leaders", false, script{roles: true, alarm: elect, boot: func(b *scripted) { elect(b, 0) }}},
		{"no leader", false, script{roles: true}},
		{"no roles", false, script{}},
	} {
		r, _ := runScript(t, c.script, text)
		if stuck := r.Violation != nil && r.Violation.Check.String() == "liveness"; stuck != c.stuck ||
			(!stuck && r.Status != lab.Pass) {
			t.Errorf("%s: %s %+v, want a violation of liveness: %v", c.name, r.Status, r.Violation, c.stuck)
		}
	}
}
