package shrink

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// racy runs raftkv/raft on one thread, which executes the same statements before every input. It
// has a planted race: a candidate stalls at racyLine while it handles a vote, and a message from a
// later term arrives before it resumes. The line alone does not identify such a stall.
type racy struct {
	raft.Node
	deadlocks bool // the race blocks the thread forever instead of causing a panic

	stalls     guest.Stalls
	waiting    []raft.Input
	statement  int              // the next statement for the first waiting input
	ran        map[string]int64 // the time at which each line last ran
	now, until int64            // until is the end of the current stall
	exposed    bool             // the current stall can cause the race
	blocked    bool
	requests   uint64
	answers    []guest.Answer
}

const racyLine = "loop.go:2"

func init() {
	for name, deadlocks := range map[string]bool{"panicking": false, "deadlocking": true} {
		guest.Register(guest.Protocol{
			Name: name, Follows: []string{"stall", "pre_vote", "check_quorum"}, Threads: true,
			Start: func(s *guest.Start, out *raft.Output) guest.Guest {
				g := &racy{deadlocks: deadlocks, stalls: s.Stalls, ran: map[string]int64{}}
				g.Init(s.ID, s.Founders, s.Options, out)
				if s.Again {
					g.Restart(s.Disk, out)
				}
				return g
			},
		})
	}
}

func (g *racy) Step(in *raft.Input, out *raft.Output) {
	g.answers = nil
	if in.Type == raft.Persisted {
		g.Node.Step(in, out)
		return
	}
	if in.Type != 0 {
		g.enqueue(*in)
	}
	if !g.HasMore() || g.stall() {
		return
	}
	next := &g.waiting[0]
	g.Node.Step(next, out)
	if next.Type == raft.Propose {
		g.requests++
		g.answers = []guest.Answer{{Request: g.requests, Proposed: out.Proposed, Refusal: out.Refusal}}
		out.Proposed = raft.LogState{}
		out.Refusal = 0
	}
	g.statement = 0
	g.waiting = slices.DeleteFunc(g.waiting[1:], func(in raft.Input) bool {
		return in.Type == raft.Timeout && out.Arm.Has(in.Timer) // that timer was rearmed
	})
}

func (g *racy) enqueue(in raft.Input) {
	if in.Message != nil {
		m := *in.Message
		m.Entries = slices.Clone(m.Entries)
		in.Message = &m
		if g.exposed && g.now < g.until && m.Type == raft.AppendEntries && m.Term > g.View().CurrentTerm {
			g.blocked = true
			if !g.deadlocks {
				panic("race")
			}
		}
	}
	g.waiting = append(g.waiting, in)
}

// stall executes the statements before the first waiting input, and reports whether one stalls.
func (g *racy) stall() bool {
	for g.stalls != nil && g.statement < 5 {
		g.statement++
		line := fmt.Sprint("loop.go:", g.statement)
		last, again := g.ran[line]
		g.ran[line] = g.now
		if d := g.stalls.Hold(guest.Statement{At: line, Again: again && last == g.now}); d > 0 {
			m := g.waiting[0].Message
			g.until = g.now + d
			g.exposed = line == racyLine && g.View().Role == raft.Candidate &&
				m != nil && m.Type == raft.RequestVoteResponse
			return true
		}
	}
	return false
}

func (g *racy) Wake() int64 {
	if g.now < g.until {
		return g.until
	}
	return 0
}

func (g *racy) HasMore() bool              { return len(g.waiting) > 0 && g.now >= g.until && !g.blocked }
func (g *racy) View() guest.View           { return guest.ViewOf(&g.Node) }
func (g *racy) Holds(m *raft.Message) bool { return !g.Keeps(m.Promise()) }
func (g *racy) SetClock(now, _ int64)      { g.now = now }
func (g *racy) Answers() []guest.Answer    { return g.answers }
func (g *racy) Unwritten(uint64)           {}
func (g *racy) Printed() string            { return "" }
func (g *racy) Close()                     {}

// lateRace returns a stress scenario for the protocol, and a seed with which it violates the given
// check after at least 30 faults. The scenario lists one stall, so that such a seed is easy to find.
func lateRace(t *testing.T, protocol string, want check.Check) (*scenario.Scenario, uint64) {
	t.Helper()
	s, err := scenario.Parse("races", fmt.Appendf(nil, `protocol = %q
num_nodes = 3
duration = "5s"
guest.stalls = {every = 100, lasts = "5ms..100ms"}
workload = {requests_per_client = 200, timeout = "300ms", retry = "20ms"}
nemesis = {every = "400ms", lasts = "200ms..600ms", kinds = {isolate = 1}}
expect.min_answered_ratio = 0
fault = [{do = "stall", when = "became_candidate #3", node = "candidate", at_line = %q, for = "1s"}]
`, protocol, racyLine))
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(200) {
		faults := 0
		r := new(lab.Lab).Run(s, seed, func(r *record.Record) {
			if r.Kind == record.FaultBegan {
				faults++
			}
		})
		if r.Violation != nil && r.Violation.Check == want && faults >= 30 {
			return s, seed
		}
	}
	t.Fatalf("no seed violates %v", want)
	return nil, 0
}

// TestRaces checks that a race late in a run shrinks to the stall that causes it, whether the race
// is detected at once or only at the end of the run. The case's file must reproduce the failure.
func TestRaces(t *testing.T) {
	for protocol, want := range map[string]check.Check{"panicking": check.NoPanic, "deadlocking": check.Liveness} {
		t.Run(protocol, func(t *testing.T) {
			s, seed := lateRace(t, protocol, want)
			small, fails := Shrink(s, seed, Options{Events: 2_000_000})
			text := small.TOML("a test", 100)
			faults := small.Scenario.Cluster.Faults
			if !fails || small.Lines() > goalLines || len(faults) > 2 ||
				!slices.ContainsFunc(faults, func(f fault.Fault) bool { return f.Line == racyLine }) {
				t.Fatalf("seed %d: %d lines:\n%s", seed, small.Lines(), text)
			}
			read, err := scenario.Parse("case.toml", text)
			if err != nil {
				t.Fatal(err)
			}
			if v := new(lab.Lab).Run(read, *read.Seed, nil).Violation; v == nil || v.Check != want {
				t.Errorf("the violation is %+v in\n%s", v, text)
			}
			if !deeptest.Deep && protocol != "panicking" {
				return
			}
			again, _ := Shrink(s, seed, Options{Events: 2_000_000})
			if other := again.TOML("a test", 100); string(other) != string(text) {
				t.Errorf("first\n%s, then\n%s", text, other)
			}
		})
	}
}

// TestInterruptedRaces checks that an interrupted search returns a failing case that is no larger
// than the last one that it reported.
func TestInterruptedRaces(t *testing.T) {
	s, seed := lateRace(t, "panicking", check.NoPanic)
	for _, limit := range []int{1, 10, 50, 100}[:deeptest.Of(3, 4)] {
		runs, reported := 0, 0
		small, fails := Shrink(s, seed, Options{
			Events:   2_000_000,
			Continue: func() bool { runs++; return runs < limit },
			Progress: func(c *Case) { reported = c.Lines() },
		})
		small.Pinned = nil
		v := new(lab.Lab).Run(small.Scenario, small.Seed, nil).Violation
		if !fails || v == nil || v.Check != check.NoPanic || runs > limit+3 ||
			(reported != 0 && small.Lines() > reported) {
			t.Errorf("limit %d: %d runs, %d lines, %d reported, %+v", limit, runs, small.Lines(), reported, v)
		}
	}
}

// TestStallContexts checks that a stall gets the context of the input that its thread was handling
// or, if there was no input, of the thread's next action.
func TestStallContexts(t *testing.T) {
	var log stepLog
	for i, r := range []record.Record{
		{Kind: record.BecameCandidate, Server: 1, Term: 2},
		{Kind: record.Delivered, Server: 2, Peer: 1, Term: 2, Message: raft.RequestVoteResponse},
		{Kind: record.Stalled, Server: 1},
		{Kind: record.Delivered, Server: 3, Peer: 1, Term: 3, Message: raft.AppendEntries},
		{Kind: record.Sent, Server: 1, Peer: 2, Term: 2, Message: raft.RequestVote},
	} {
		r.Event, r.At = uint64(i+1), vtime.Time(i+1)
		log.observe(&r)
	}
	for event, want := range map[uint64]stepContext{
		2: {raft.Candidate, record.Delivered, raft.RequestVoteResponse, "", 0},
		3: {raft.Candidate, record.Sent, raft.RequestVote, "", 0},
		4: {raft.Candidate, record.Delivered, raft.AppendEntries, "", +1},
	} {
		got := log.contextOf(&injection{
			actual: fault.Fault{Node: fault.On(1), At: vtime.Time(event), For: 2},
			event:  event, context: stepContext{role: raft.Candidate},
		})
		if steps := log.matching(got); got != want || len(steps) != 1 {
			t.Errorf("event %d: got %+v, which matches %+v; want %+v", event, got, steps, want)
		}
	}
}

func init() {
	guest.Register(guest.Protocol{
		Name: "cannot-start", Threads: true,
		Boot: func(s *guest.Start, host guest.Host) guest.BlackBox {
			return &loneBox{Host: host, Start: s}
		},
	})
}

func TestFailureWithoutFaultsNeedsNoSearch(t *testing.T) {
	s, err := scenario.Parse("", []byte(strings.Replace(loneScenario, "lone-box", "cannot-start", 1)))
	if err != nil {
		t.Fatal(err)
	}
	c, ok := Shrink(s, 1, Options{Events: DefaultEvents, Continue: func() bool { return false }})
	if !ok || len(c.Scenario.Cluster.Faults) != 0 {
		t.Errorf("after one run, got %+v, want a case without faults", c)
	}
}
