package cluster_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// logsOf reads the logs in a folder of testdata/logs.
func logsOf(t *testing.T, dir string) *lines.Log {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join("../../../../../testdata/logs", dir, "*.log*"))
	var r lines.Reader
	for _, name := range names {
		file, err := os.Open(name)
		if err == nil {
			err = r.Read(filepath.Base(name), file)
			file.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return r.Log()
}

// withClocks returns the log as it were if each server's clock were ahead by so much.
func withClocks(log *lines.Log, ahead map[string]time.Duration) *lines.Log {
	moved := *log
	moved.Facts = slices.Clone(log.Facts)
	for i := range moved.Facts {
		f := &moved.Facts[i]
		f.At = f.At.Add(ahead[log.Streams[f.Stream].File])
	}
	return &moved
}

// TestClocks: however far clocks are apart, messages show it, and as exactly as is said.
func TestClocks(t *testing.T) {
	log := logsOf(t, "etcd-3.6")
	apart := rapid.Int64Range(-int64(time.Hour), int64(time.Hour))
	rapid.Check(t, func(rt *rapid.T) {
		ahead := map[string]time.Duration{
			"m2.log": time.Duration(apart.Draw(rt, "m2")),
			"m3.log": time.Duration(apart.Draw(rt, "m3")),
		}
		c, err := cluster.Of(withClocks(log, ahead))
		if err != nil {
			rt.Fatal(err)
		}
		first := c.Servers[0].Clock
		for i := range c.Servers {
			s := &c.Servers[i]
			found := s.Clock.Zone + s.Clock.Ahead - first.Zone - first.Ahead
			off, exact := found-ahead[s.Name+".log"], s.Clock.Exact+first.Exact
			if off.Abs() > exact || exact > 4*time.Millisecond {
				rt.Errorf("%s: %+v, and is off by %v", s.Name, s.Clock, off)
			}
		}
	})
}

// clocksOf returns the clocks of m1, m2 and m3.
func clocksOf(t *testing.T, log *lines.Log) []cluster.Clock {
	t.Helper()
	c, err := cluster.Of(log)
	if err != nil || len(c.Servers) != 3 || c.Torn {
		t.Fatalf("%+v, %v", c, err)
	}
	return []cluster.Clock{c.Servers[0].Clock, c.Servers[1].Clock, c.Servers[2].Clock}
}

// TestMostAgree: the clock that differs is wrong, also if it is the first.
func TestMostAgree(t *testing.T) {
	for _, test := range []struct{ apart, zone, ahead time.Duration }{
		{-30 * time.Second, 0, -30 * time.Second},
		{-8 * time.Hour, -8 * time.Hour, 0},
		{-8*time.Hour + 3*time.Second, -8 * time.Hour, 3 * time.Second},
		{-48*time.Hour - 200*time.Second, 0, -48*time.Hour - 200*time.Second}, // no zone
	} {
		log := withClocks(logsOf(t, "etcd-3.6"), map[string]time.Duration{"m1.log": test.apart})
		clocks := clocksOf(t, log)
		if c := clocks[0]; c.Zone != test.zone || (c.Ahead-test.ahead).Abs() > time.Millisecond {
			t.Errorf("%v apart: m1 %+v", test.apart, c)
		}
		if c := clocks[1:]; c[0].Ahead != 0 || c[0].Zone != 0 || c[1].Ahead != 0 || c[1].Zone != 0 {
			t.Errorf("%v apart: m2 and m3 %+v", test.apart, c)
		}
	}
}

// TestSteps: a clock that is set while the server runs is noticed, and only what it then shows is
// wrong.
func TestSteps(t *testing.T) {
	for _, by := range []time.Duration{-30 * time.Second, 30 * time.Second, 2 * time.Hour} {
		log := logsOf(t, "etcd-3.6")
		at := time.Date(2026, 12, 21, 17, 12, 10, 0, time.UTC)
		for i := range log.Facts {
			if f := &log.Facts[i]; log.Streams[f.Stream].File == "m1.log" && f.At.After(at) {
				f.At = f.At.Add(by)
			}
		}
		clocks := clocksOf(t, log)
		m1 := clocks[0]
		if len(m1.Steps) != 1 || m1.Ahead != 0 || len(clocks[1].Steps)+len(clocks[2].Steps) > 0 {
			t.Fatalf("%v: %+v", by, clocks)
		}
		if step := m1.Steps[0]; (step.By-by).Abs() > step.Exact || step.At.Before(at) ||
			step.At.After(at.Add(10*time.Second)) {
			t.Errorf("%v: %+v", by, step)
		}
	}
}

// TestAllJump: each server may set its clock, as after a start without a battery.
func TestAllJump(t *testing.T) {
	log := logsOf(t, "etcd-3.6")
	at := time.Date(2026, 12, 21, 17, 12, 10, 0, time.UTC)
	jumps := map[string]time.Duration{"m1.log": 2 * time.Hour, "m2.log": -40 * time.Second}
	for i := range log.Facts {
		if f := &log.Facts[i]; f.At.After(at) {
			f.At = f.At.Add(jumps[log.Streams[f.Stream].File])
		}
	}
	clocks := clocksOf(t, log)
	if len(clocks[0].Steps) != 1 || len(clocks[1].Steps) != 1 || len(clocks[2].Steps) != 0 {
		t.Errorf("%+v", clocks)
	}
}

// TestDates: some servers' logs have no year, or no date at all, and others have it.
func TestDates(t *testing.T) {
	const toNewYear = 10*24*time.Hour + 6*time.Hour + 47*time.Minute + 50*time.Second
	for _, test := range []struct {
		later time.Duration
		date  bool
	}{{0, true}, {0, false}, {toNewYear, true}} {
		log := logsOf(t, "etcd-3.6")
		for i := range log.Facts {
			f := &log.Facts[i]
			f.At = f.At.Add(test.later)
			if log.Streams[f.Stream].File == "m2.log" {
				f.At = f.At.AddDate(-2026, 0, 0)
				if !test.date {
					f.At = f.At.AddDate(0, 0, 1-f.At.YearDay())
				}
			}
		}
		for i, clock := range clocksOf(t, log) {
			if clock.Ahead != 0 || clock.Zone != 0 || len(clock.Steps) > 0 {
				t.Errorf("%+v: m%d %+v", test, i+1, clock)
			}
		}
	}
}

// TestOwnOrder: the order of a server's own lines is certain, also when summer time ends. Logs that
// end around New Year, without a year, are of the same time.
func TestOwnOrder(t *testing.T) {
	for _, texts := range [][]string{
		{`2026-10-25 02:59:50.100000 I | raft: aaaaaaaaaaaaaaa1 became leader at term 5
2026-10-25 02:00:10.100000 W | raft: aaaaaaaaaaaaaaa1 stepped down to follower since quorum is not active
2026-10-25 02:00:12.100000 I | raft: aaaaaaaaaaaaaaa1 became leader at term 6
`}, {`Dec 31 23:59:50 h1 etcd[1]: raft.node: aaaaaaaaaaaaaaa1 elected leader aaaaaaaaaaaaaaa1 at term 5
Jan  1 00:00:12 h1 etcd[1]: aaaaaaaaaaaaaaa1 became leader at term 6
`, `Jan  1 00:00:12 h2 etcd[1]: raft.node: bbbbbbbbbbbbbbb2 elected leader aaaaaaaaaaaaaaa1 at term 6
`},
	} {
		c, err := cluster.Of(textOf(t, texts...))
		if err != nil {
			t.Fatal(err)
		}
		if lasts := c.Ended.Sub(c.Began); lasts < 20*time.Second || lasts > 30*time.Second {
			t.Errorf("from %v to %v:\n%s", c.Began, c.Ended, texts)
		}
	}
}

// TestPreVotes: a server asks for many in a term. Of a piece of its log, one answer may seem to come
// before the request.
func TestPreVotes(t *testing.T) {
	const asks = " I | raft: aaaaaaaaaaaaaaa1 [logterm: 2, index: 9] sent MsgPreVote request to " +
		"bbbbbbbbbbbbbbb2 at term 2\n"
	const refuses = " I | raft: bbbbbbbbbbbbbbb2 [logterm: 2, index: 10, vote: 0] rejected MsgPreVote " +
		"from aaaaaaaaaaaaaaa1 [logterm: 2, index: 9] at term 2\n"
	c, err := cluster.Of(textOf(t, "2026-03-01 10:00:11.000000"+asks, "2026-03-01 10:00:00.001000"+refuses))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range c.Servers {
		if s.Clock.Ahead != 0 {
			t.Errorf("%s: %+v", s.Name, s.Clock)
		}
	}
}

// TestTorn: if no clocks explain the messages, none is set.
func TestTorn(t *testing.T) {
	log := logsOf(t, "etcd-3.6")
	for i := range log.Facts {
		log.Facts[i].At = log.Facts[i].At.Add(time.Duration(i*i%7) * time.Minute)
	}
	c, err := cluster.Of(log)
	if err != nil {
		t.Fatal(err)
	}
	for i := range c.Servers {
		if clock := c.Servers[i].Clock; !c.Torn || clock.Ahead != 0 || clock.Steps != nil {
			t.Errorf("torn: %t, %+v", c.Torn, clock)
		}
	}
}

// textOf reads logs from their text, each a file a, b, ...
func textOf(t *testing.T, texts ...string) *lines.Log {
	t.Helper()
	var r lines.Reader
	for i, text := range texts {
		if err := r.Read(string(rune('a'+i)), strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
	}
	return r.Log()
}

// TestLateIsNoZone: a log that begins hours later, as logs are rotated, mentions the same term
// first then.
func TestLateIsNoZone(t *testing.T) {
	c, err := cluster.Of(textOf(t,
		`2026-03-01 00:00:00.100000 I | raft: aaaaaaaaaaaaaaa1 became follower at term 5
2026-03-01 00:00:00.200000 I | raft: aaaaaaaaaaaaaaa1 elected leader ccccccccccccccc3 at term 5
`, `2026-03-01 08:00:00.300000 I | raft: bbbbbbbbbbbbbbb2 is starting a new election at term 5
2026-03-01 08:00:00.300100 I | raft: bbbbbbbbbbbbbbb2 became candidate at term 6
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range c.Servers {
		if s.Clock.Zone != 0 || s.Clock.Ahead != 0 {
			t.Errorf("%s: %+v", s.Name, s.Clock)
		}
	}
}

// TestWholeSeconds: where stamps have no more, the order of the messages says what came first.
func TestWholeSeconds(t *testing.T) {
	c, err := cluster.Of(logsOf(t, "etcd-3.4"))
	if err != nil {
		t.Fatal(err)
	}
	asked := make(map[[3]uint64]bool)
	for i := range c.Events {
		e := &c.Events[i]
		request := [3]uint64{uint64(e.Server), uint64(e.Peer), uint64(e.Term)}
		switch e.Kind {
		case lines.Asks:
			asked[request] = true
		case lines.Grants:
			if request[0], request[1] = request[1], request[0]; !asked[request] {
				t.Errorf("%v votes for %v in term %d before it is asked", e.Server, e.Peer, e.Term)
			}
		}
	}
	if len(asked) == 0 {
		t.Error("nobody asks for a vote")
	}
}
