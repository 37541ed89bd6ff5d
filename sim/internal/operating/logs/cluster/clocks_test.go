package cluster_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/lines"
)

// logsOf reads the logs in a directory of testdata/logs.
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

// withClocks returns log with each server's clock advanced by the given duration.
func withClocks(log *lines.Log, ahead map[string]time.Duration) *lines.Log {
	moved := *log
	moved.Facts = slices.Clone(log.Facts)
	for i := range moved.Facts {
		f := &moved.Facts[i]
		f.At = f.At.Add(ahead[log.Streams[f.Stream].File])
	}
	return &moved
}

// TestClocks checks that any offset is detected, within the reported uncertainty.
func TestClocks(t *testing.T) {
	log := logsOf(t, "etcd-3.6")
	apart := rapid.Int64Range(-int64(time.Hour), int64(time.Hour))
	rapid.Check(t, func(rt *rapid.T) {
		ahead := map[string]time.Duration{
			"m2.log": time.Duration(apart.Draw(rt, "m2")),
			"m3.log": time.Duration(apart.Draw(rt, "m3")),
		}
		c, err := cluster.New(withClocks(log, ahead))
		if err != nil {
			rt.Fatal(err)
		}
		first := c.Servers[0].Clock
		for i := range c.Servers {
			s := &c.Servers[i]
			found := s.Clock.Zone + s.Clock.Offset - first.Zone - first.Offset
			off := found - ahead[s.Name+".log"]
			exact := s.Clock.Uncertainty + first.Uncertainty
			if off.Abs() > exact || exact > 4*time.Millisecond {
				rt.Errorf("%s: %+v, and is off by %v", s.Name, s.Clock, off)
			}
		}
	})
}

// clocksOf returns the clocks of m1, m2 and m3.
func clocksOf(t *testing.T, log *lines.Log) []cluster.Clock {
	t.Helper()
	c, err := cluster.New(log)
	if err != nil || len(c.Servers) != 3 || c.ClocksInconsistent {
		t.Fatalf("%+v, %v", c, err)
	}
	return []cluster.Clock{c.Servers[0].Clock, c.Servers[1].Clock, c.Servers[2].Clock}
}

// TestMostAgree checks that the clock in the minority is corrected, even if it is the first.
func TestMostAgree(t *testing.T) {
	for _, test := range []struct{ apart, zone, ahead time.Duration }{
		{-30 * time.Second, 0, -30 * time.Second},
		{-8 * time.Hour, -8 * time.Hour, 0},
		{-8*time.Hour + 3*time.Second, -8 * time.Hour, 3 * time.Second},
		{-48*time.Hour - 200*time.Second, 0, -48*time.Hour - 200*time.Second}, // not a time zone
	} {
		log := withClocks(logsOf(t, "etcd-3.6"), map[string]time.Duration{"m1.log": test.apart})
		clocks := clocksOf(t, log)
		if c := clocks[0]; c.Zone != test.zone || (c.Offset-test.ahead).Abs() > time.Millisecond {
			t.Errorf("%v apart: m1 %+v", test.apart, c)
		}
		if c := clocks[1:]; c[0].Offset != 0 || c[0].Zone != 0 || c[1].Offset != 0 || c[1].Zone != 0 {
			t.Errorf("%v apart: m2 and m3 %+v", test.apart, c)
		}
	}
}

// TestJumps checks that a clock jump is reported and that no time is changed because of it.
func TestJumps(t *testing.T) {
	for _, by := range []time.Duration{-30 * time.Second, 30 * time.Second, 2 * time.Hour} {
		log := logsOf(t, "etcd-3.6")
		at := time.Date(2026, 12, 21, 17, 12, 10, 0, time.UTC)
		for i := range log.Facts {
			if f := &log.Facts[i]; log.Streams[f.Stream].File == "m1.log" && f.At.After(at) {
				f.At = f.At.Add(by)
			}
		}
		c, err := cluster.New(log)
		if err != nil || !c.ClocksInconsistent || c.Servers[0].Clock.Offset != 0 {
			t.Errorf("%v: got %+v, %v; want inconsistent and uncorrected clocks", by, c.Servers, err)
		}
	}
}

// TestDates mixes logs that have a year with logs that lack the year or the whole date.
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
			if clock.Offset != 0 || clock.Zone != 0 {
				t.Errorf("%+v: m%d %+v", test, i+1, clock)
			}
		}
	}
}

// TestOwnOrder checks that a server's lines keep their order when daylight saving time ends.
func TestOwnOrder(t *testing.T) {
	c, err := cluster.New(textOf(t, `2026-10-25 02:59:50.1 I | raft: 1a became leader at term 5
2026-10-25 02:00:10.1 W | raft: 1a stepped down to follower since quorum is not active
2026-10-25 02:00:12.1 I | raft: 1a became leader at term 6
2026-10-25 02:00:14.1 W | raft: 1a stepped down to follower since quorum is not active
`))
	if err != nil {
		t.Fatal(err)
	}
	byLine := func(a, b cluster.Event) int { return a.Line - b.Line }
	if !c.ClocksInconsistent || !slices.IsSortedFunc(c.Events, byLine) {
		t.Errorf("got %+v, want the order of the lines and inconsistent clocks", c.Events)
	}
}

// TestNewYear checks that logs without a year can span the new year.
func TestNewYear(t *testing.T) {
	for _, texts := range [][]string{
		{`Dec 31 23:59:50 h1 etcd[1]: raft.node: aaaaaaaaaaaaaaa1 elected leader aaaaaaaaaaaaaaa1 at term 5
Jan  1 00:00:12 h1 etcd[1]: aaaaaaaaaaaaaaa1 became leader at term 6
`, `Jan  1 00:00:12 h2 etcd[1]: raft.node: bbbbbbbbbbbbbbb2 elected leader aaaaaaaaaaaaaaa1 at term 6
`},
	} {
		c, err := cluster.New(textOf(t, texts...))
		if err != nil {
			t.Fatal(err)
		}
		if lasts := c.End.Sub(c.Start); lasts < 20*time.Second || lasts > 30*time.Second {
			t.Errorf("from %v to %v:\n%s", c.Start, c.End, texts)
		}
	}
}

// TestPreVotes checks a partial log in which a pre-vote response seems to precede its request.
func TestPreVotes(t *testing.T) {
	const asks = " I | raft: aaaaaaaaaaaaaaa1 [logterm: 2, index: 9] sent MsgPreVote request to " +
		"bbbbbbbbbbbbbbb2 at term 2\n"
	const refuses = " I | raft: bbbbbbbbbbbbbbb2 [logterm: 2, index: 10, vote: 0] rejected MsgPreVote " +
		"from aaaaaaaaaaaaaaa1 [logterm: 2, index: 9] at term 2\n"
	c, err := cluster.New(textOf(t, "2026-03-01 10:00:11.000000"+asks, "2026-03-01 10:00:00.001000"+refuses))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range c.Servers {
		if s.Clock.Offset != 0 {
			t.Errorf("%s: %+v", s.Name, s.Clock)
		}
	}
}

// TestInconsistentClocks checks that no clock is corrected if no offsets explain the messages.
func TestInconsistentClocks(t *testing.T) {
	log := logsOf(t, "etcd-3.6")
	for i := range log.Facts {
		log.Facts[i].At = log.Facts[i].At.Add(time.Duration(i*i%7) * time.Minute)
	}
	c, err := cluster.New(log)
	if err != nil {
		t.Fatal(err)
	}
	for i := range c.Servers {
		if clock := c.Servers[i].Clock; !c.ClocksInconsistent || clock.Offset != 0 {
			t.Errorf("torn: %t, %+v", c.ClocksInconsistent, clock)
		}
	}
}

// textOf reads each text as a file, named a, b, and so on.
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

// TestLateIsNoZone checks that a rotated log that starts hours later is not put in another time
// zone.
func TestLateIsNoZone(t *testing.T) {
	c, err := cluster.New(textOf(t,
		`2026-03-01 00:00:00.100000 I | raft: aaaaaaaaaaaaaaa1 became follower at term 5
2026-03-01 00:00:00.200000 I | raft: aaaaaaaaaaaaaaa1 elected leader ccccccccccccccc3 at term 5
`, `2026-03-01 08:00:00.300000 I | raft: bbbbbbbbbbbbbbb2 is starting a new election at term 5
2026-03-01 08:00:00.300100 I | raft: bbbbbbbbbbbbbbb2 became candidate at term 6
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range c.Servers {
		if s.Clock.Zone != 0 || s.Clock.Offset != 0 {
			t.Errorf("%s: %+v", s.Name, s.Clock)
		}
	}
}

// TestWholeSeconds checks that messages order the events within one second.
func TestWholeSeconds(t *testing.T) {
	c, err := cluster.New(logsOf(t, "etcd-3.4"))
	if err != nil {
		t.Fatal(err)
	}
	asked := make(map[[3]uint64]bool)
	for i := range c.Events {
		e := &c.Events[i]
		request := [3]uint64{uint64(e.Server), uint64(e.Peer), uint64(e.Term)}
		switch e.Kind {
		case lines.VoteRequested:
			asked[request] = true
		case lines.VoteGranted:
			request[0], request[1] = request[1], request[0]
			if !asked[request] {
				t.Errorf("%v votes for %v in term %d before it is asked", e.Server, e.Peer, e.Term)
			}
		}
	}
	if len(asked) == 0 {
		t.Error("nobody asks for a vote")
	}
}

// TestParseTime checks that a time of day refers to its first occurrence in the logs.
func TestParseTime(t *testing.T) {
	c, err := cluster.New(textOf(t, `2021-02-03 22:00:00 I | raft: 1a became leader at term 2
2021-02-04 23:30:00 I | raft: 1a became leader at term 3
`))
	if err != nil {
		t.Fatal(err)
	}
	for text, day := range map[string]int{"23:00": 3, "01:00": 4} {
		if got, err := c.ParseTime(text); err != nil || got.Day() != day {
			t.Errorf("ParseTime(%q) = %v, %v; want February %d", text, got, err, day)
		}
	}
	c.End = c.Start.Add(time.Minute)
	if got, _ := c.ParseTime("21:00"); got.Day() != 3 {
		t.Errorf("got %v for a time before the logs, want February 3", got)
	}
}
