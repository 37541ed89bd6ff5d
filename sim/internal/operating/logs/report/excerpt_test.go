package report

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/operating/logs/cases"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

func linesOfFile(t *testing.T, path string) []string {
	data, err := os.ReadFile(path)
	if z, notGzip := gzip.NewReader(bytes.NewReader(data)); err == nil && notGzip == nil {
		data, err = io.ReadAll(z)
	}
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(strings.Lines(string(data)))
}

// TestExcerpts checks that any excerpts of real logs, up to any time, give a well-formed report and a valid
// scenario.
func TestExcerpts(t *testing.T) {
	var recordings [][][]string
	forEachRecording(t, func(t *testing.T, _ string, paths []string) {
		var logs [][]string
		for _, path := range paths {
			logs = append(logs, linesOfFile(t, path))
		}
		recordings = append(recordings, logs)
	})
	rapid.Check(t, func(t *rapid.T) {
		var reader lines.Reader
		for i, log := range recordings[rapid.IntRange(0, len(recordings)-1).Draw(t, "recording")] {
			var excerpt strings.Builder
			for range rapid.IntRange(0, 4).Draw(t, "pieces") {
				from := rapid.IntRange(0, len(log)).Draw(t, "from")
				excerpt.WriteString(strings.Join(log[from:rapid.IntRange(from, len(log)).Draw(t, "to")], ""))
			}
			if err := reader.Read(fmt.Sprint("log", i), strings.NewReader(excerpt.String())); err != nil {
				t.Fatal(err)
			}
		}
		c, err := cluster.New(reader.Log())
		if err != nil {
			return
		}
		early := c.End.Sub(c.Start) / 8 * time.Duration(rapid.IntRange(0, 4).Draw(t, "eighths"))
		in := incident.Analyze(c, c.Start, c.End.Add(-early))
		if out := render(New(in)); strings.Contains(out, "%!") {
			t.Errorf("the report has a formatting error:\n%s", out)
		}
		if lost, err := cases.New(in); err == nil {
			var file bytes.Buffer
			_ = lost.Write(&file) // writes to memory
			if _, err := scenario.Parse("case.toml", file.Bytes()); err != nil {
				t.Errorf("%v\n%s", err, &file)
			}
		}
	})
}

// pasteOf joins short excerpts of some logs as a bug report might, and returns the text.
func pasteOf(random *rand.Rand, logs [][]string) string {
	var b strings.Builder
	style := random.IntN(4)
	near := random.IntN(100)
	for _, i := range random.Perm(len(logs))[:1+random.IntN(len(logs))] {
		log := logs[i]
		name := fmt.Sprint("host", i)
		prefix := ""
		if style == 0 {
			prefix = name + " | "
		} else {
			b.WriteString([...]string{1: "\n" + name + ":\n", 2: "\nHere is another.\n", 3: "```\n\n```\n"}[style])
		}
		from := max(0, len(log)*near/100-random.IntN(20))
		for _, line := range log[from:min(len(log), from+3+random.IntN(25))] {
			b.WriteString(prefix + line)
		}
	}
	return b.String()
}

// TestPastedExcerpts checks that short excerpts of real logs show no leader in another's term, and no loss of
// leadership before the running servers reported it.
func TestPastedExcerpts(t *testing.T) {
	checked := 0
	forEachRecording(t, func(t *testing.T, truth string, paths []string) {
		var logs [][]string
		for _, path := range paths {
			logs = append(logs, linesOfFile(t, path))
		}
		whole := readFiles(t, paths).Cluster
		random := rand.New(rand.NewPCG(1, 2))
		leaders := readTruth(t, truth, whole.Start)
		for range deeptest.Of(10, 40) {
			paste := pasteOf(random, logs)
			var reader lines.Reader
			_ = reader.Read("paste.log", strings.NewReader(paste)) // reads from memory
			c, err := cluster.New(reader.Log())
			if err != nil {
				continue
			}
			for _, l := range incident.Analyze(c, c.Start, c.End).Leaderships {
				is := func(id string) bool { return slices.Contains(c.Server(l.Leader).IDs, id) }
				who := slices.IndexFunc(whole.Servers, func(s cluster.Server) bool {
					return slices.ContainsFunc(s.IDs, is)
				})
				if who < 0 || l.Term == 0 {
					continue
				}
				checked++
				if !slices.ContainsFunc(leaders, func(want trueLeader) bool {
					early := l.End != nil && l.End.Resolution > 0 && l.Cause != incident.Unheard &&
						l.End.At.Add(time.Second).Before(cmp.Or(want.until, whole.End))
					return want.name == whole.Servers[who].Name && want.term == l.Term && !early
				}) {
					t.Errorf("got %s in term %d, lost by %q; want one of %v\n%s", whole.Servers[who].Name, l.Term,
						l.Cause, leaders, paste)
				}
			}
		}
	})
	if checked < deeptest.Of(25, 100) {
		t.Errorf("only %d leaderships were checked", checked)
	}
}

// TestExcerptOrder checks what follows from lines whose context is missing.
func TestExcerptOrder(t *testing.T) {
	const at, hclog = "2021-02-03 04:05:0", "2021/02/03 04:05:0"
	for _, test := range []struct{ name, log, want string }{
		{"a step-down follows the election of another excerpt",
			"n1 | " + at + "8.000 W | raft: 1a stepped down to follower since quorum is not active\n" +
				"n1 | " + at + "8.000 I | raft: 1a became follower at term 3\n" +
				"n2 | " + at + "1.000 I | raft: 2b became leader at term 2\n",
			"led n2 2 to 04:05:08.000 replaced\nled n1 3 to 04:05:08.000 quorum_lost"},
		{"a lost leader precedes the leader of that term",
			"n1 | " + at + "1.000 I | raft: 1a elected leader 3c at term 3\n" +
				"n2 | " + at + "1.500 I | raft: 2b lost leader 4d at term 3\n",
			"led 4d 0 to 04:05:01.000 replaced\nled 3c 3 to end"},
		{"the term before a gap is not that of a lost leader",
			at + "1.000 I | raft: 1a is starting a new election at term 1\n...\n" +
				at + "5.000 I | raft: 1a lost leader 2b at term 4\n", "led 2b 0 to 04:05:05.000 unheard"},
		{"the candidacy before a gap is not the one that won",
			hclog + "1 [INFO] raft: Node at n1:8300 [Candidate] entering Candidate state in term 4\n...\n" +
				hclog + "5 [INFO] raft: Node at n1:8300 [Leader] entering Leader state\n", "led n1 0 to end"},
		{"a candidacy within the second of its win",
			"n1 | " + hclog + "1 INFO: 1a elected leader 2b at term 2\n" +
				"n2 | " + hclog + "1 INFO: 2b became candidate at term 2\n", "led n2 2 to end"},
		{"a late timeout does not depose a new leader",
			"n1 | " + hclog + "1 [INFO] raft: Node at n1:8300 [Leader] entering Leader state\n" +
				"n2 | " + hclog + `3 [WARN] raft: Heartbeat timeout from "n3:8300" reached, starting election` + "\n",
			"led n1 0 to end"},
		{"leadership is acquired again", "2021/02/03 04:05:01 [INFO] cluster leadership lost\n" +
			"2021/02/03 04:09:00 [INFO] cluster leadership acquired\n",
			"led this server 0 to 04:05:01 stepped_down\nled this server 0 to end"},
	} {
		in := readText(t, test.log)
		got := slices.DeleteFunc(findings(in, New(in)), func(s string) bool { return !strings.HasPrefix(s, "led ") })
		if strings.Join(got, "\n") != test.want {
			t.Errorf("%s: got\n%s\nwant\n%s", test.name, strings.Join(got, "\n"), test.want)
		}
	}
}
