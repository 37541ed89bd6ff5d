package lines

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// flooded returns the facts of a log of n lines, one per second, and the number that were dropped.
func flooded(t *testing.T, n int, line func(i int) string) (facts []Fact, omitted int) {
	t.Helper()
	start := time.Date(2021, 2, 3, 4, 5, 6, 0, time.UTC)
	r := Reader{patterns: known}
	err := r.Read("n1.log", &endless{n: n, line: func(i int) string {
		return start.Add(time.Duration(i)*time.Second).Format("2006-01-02 15:04:05 ") + line(i) + "\n"
	}})
	if err != nil {
		t.Fatal(err)
	}
	if r.flood.facts > minFlood+(n-minFlood)/8 {
		t.Errorf("parsed %d of %d lines", r.flood.facts, n)
	}
	log := r.Log()
	return log.Facts, log.Omitted
}

// A flood of warnings hides neither an election within it nor its own last line.
func TestFloodOfStalls(t *testing.T) {
	const n, election = 2 * minFlood, minFlood * 3 / 2
	facts, omitted := flooded(t, n, func(i int) string {
		if i == election {
			return "I | raft: 1a became leader at term 2"
		}
		return "W | wal: sync duration of 1.5s, expected less than 1s"
	})
	elections := 0
	for i, f := range facts {
		if f.Kind == BecameLeader && f.Line == election+1 && facts[i+1].Line == f.Line+1 {
			elections++
		}
	}
	if last := facts[len(facts)-1]; elections != 1 || last.Line != n || omitted == 0 {
		t.Errorf("got %d elections, line %d last, and %d dropped; want 1, %d, and some", elections, last.Line,
			omitted, n)
	}
}

// A flood of elections leaves the last ones, without a gap.
func TestFloodOfElections(t *testing.T) {
	const n = 2 * minFlood
	facts, omitted := flooded(t, n, func(i int) string {
		return fmt.Sprintf("I | raft: 1a became leader at term %d", i+1)
	})
	if len(facts) < 100 || len(facts)+omitted != n {
		t.Errorf("kept %d facts and dropped %d, want %d in all", len(facts), omitted, n)
	}
	for i, f := range facts {
		if want := n - len(facts) + i + 1; int(f.Term) != want {
			t.Fatalf("fact %d has term %d, want %d", i, f.Term, want)
		}
	}
}

// A flood of distinct warnings hides no error, and a stop after it cites no stale warning.
func TestFloodOfDistinctWarnings(t *testing.T) {
	const n, stop = 2 * minFlood, minFlood * 3 / 2
	r := Reader{patterns: known}
	err := r.Read("n1.log", &endless{n: n, line: func(i int) string {
		word := strings.Map(func(c rune) rune { return c - '0' + 'a' }, strconv.Itoa(i))
		return "2021-02-03 04:05:06 " + cmp.Or(map[int]string{
			stop - 9: "E | etcdserver: the teapot is empty",
			stop:     "N | pkg/osutil: received terminated signal, shutting down...",
		}[i], "W | etcdserver: cannot brew "+word) + "\n"
	}})
	if err != nil {
		t.Fatal(err)
	}
	log := r.Log()
	if !slices.ContainsFunc(log.Warnings, func(g WarningGroup) bool { return g.First.Level == Error }) {
		t.Error("the error was dropped")
	}
	if got := len(log.Warnings) + log.Evicted; got != n-1 || r.flood.skipped == 0 {
		t.Errorf("counted %d warnings and skipped line %d last, want %d and some line", got, r.flood.skipped, n-1)
	}
	if prior := log.Facts[0].Prior; prior != nil && prior.Line != stop {
		t.Errorf("the stop cites line %d, want %d or none", prior.Line, stop)
	}
}

// TestFloodExceptions checks the lines that are read even in a flood.
func TestFloodExceptions(t *testing.T) {
	const fact = "sync duration of 1.5s, expected less than 1s"
	for _, test := range []struct {
		name, line string
		latest     *stream
		skips      bool
	}{
		{"a repeated fact", fact, &stream{}, true},
		{"the first fact of a file", fact, nil, false},
		{"many records on one line", strings.Repeat(fact, 50), &stream{}, false},
		{"a sign of another program", "org.apache.kafka.raft", &stream{}, false},
	} {
		n := len(known.matchers)
		r := Reader{patterns: known, latest: test.latest, rest: []byte(strings.Repeat(test.line, keptTail/4))}
		r.flood = floodGate{facts: minFlood, repeats: slices.Repeat([]int{keptRepeats}, n), last: make([]int, n)}
		line := []byte(test.line)
		if got := r.skips(line[known.anchors.find(line, 0):]); got != test.skips {
			t.Errorf("%s: skipped: %v, want %v", test.name, got, test.skips)
		}
	}
	for level, want := range map[Level]bool{Warn: true, Fatal: false} {
		r := Reader{warnings: warningTable{evicted: 2 * minFlood, level: level}, rest: make([]byte, 2*keptTail)}
		if got := r.skipsWarning(level); got != want {
			t.Errorf("a line of level %s is skipped: %v, want %v", level, got, want)
		}
	}
}
