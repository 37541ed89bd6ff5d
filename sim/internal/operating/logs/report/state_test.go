package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
)

func TestStateAtTheEnd(t *testing.T) {
	const at, hclog = "2021-02-03 04:05:0", "2021-02-03T04:05:0"
	for _, test := range []struct{ name, log, want string }{
		{"a truncated step-down",
			hclog + `1Z [INFO] raft: entering leader state: leader="Node at n1:8300 [Leader]"` + "\n" +
				hclog + `2Z [INFO] raft: entering follower state: follower="Node at n1`, "unknown [] 0"},
		{"a timeout of a request that precedes the recovery",
			hclog + `1.0Z [INFO] raft: pipelining replication: peer="{Voter n2 n2:8300}"` + "\n" +
				hclog + `1.4Z [ERROR] raft: failed to heartbeat to: peer=n2:8300 error="i/o timeout"` + "\n",
			"unknown [] 0"},
		{"a later timeout",
			hclog + `1.0Z [INFO] raft: pipelining replication: peer="{Voter n2 n2:8300}"` + "\n" +
				hclog + `9.0Z [ERROR] raft: failed to heartbeat to: peer=n2:8300 error="i/o timeout"` + "\n",
			"unknown [n2] 0"},
		{"the result of a probe that precedes the recovery",
			at + "1.000 I | rafthttp: peer 2b became active\n" +
				at + "3.000 W | rafthttp: health check for peer 2b could not connect: no route to host\n",
			"unknown [] 0"},
		{"two leaders in one term",
			at + "1.000 I | raft: 1a elected leader 2b at term 8\n" +
				at + "2.000 I | raft: 1a changed leader from 2b to 3c at term 8\n", "last_known_leader [] 0"},
		{"a restart reverts an uncommitted removal",
			at + "1.000 I | raft: 1 became leader at term 2\n" +
				at + "2.000 I | raft: 1 switched to configuration voters=(1)\n" +
				at + "5.000 I | etcdmain: etcd Version: 3.4.23\n" +
				at + "5.100 I | raft: 1 switched to configuration voters=(1 2)\n" +
				at + "7.000 I | raft: 1 became candidate at term 3\n", "no_leader [] 2"},
		{"membership changes that are replayed after an unseen start",
			at + "1.000 I | raft: 1 switched to configuration voters=(1)\n" +
				at + "1.001 I | raft: 1 switched to configuration voters=(1 2)\n", "unknown [] 0"},
		{"a replay that starts slowly",
			at + "1.000 I | raft: 1 switched to configuration voters=(1 2 3 4)\n" +
				at + "1.200 I | raft: 1 switched to configuration voters=(1 2 3)\n" +
				at + "1.201 I | raft: 1 switched to configuration voters=(1 2)\n", "unknown [] 0"},
		{"a leader's membership change before another server's timeout",
			hclog + `1Z [INFO] raft: updating configuration: servers="[{Suffrage:Voter ID:b Address:b:1}]"` + "\n" +
				hclog + "1Z [INFO] raft: removed ourself, shutting down\n" +
				hclog + "3Z [WARN] raft: heartbeat timeout reached, starting election: last-leader=a:1\n",
			"no_leader [] 0"},
		{"a transfer without a target",
			hclog + "1Z [DEBUG] raft: starting leadership transfer: id=<nil> address=<nil>\n" +
				hclog + "2Z [ERROR] raft: the teapot is empty\n", "unknown [] 0"},
	} {
		s := New(readText(t, test.log)).State
		if got := fmt.Sprint(s.Status, " ", s.Unreachable, s.Voters); got != test.want {
			t.Errorf("%s: got the status, unreachable servers, and voters %q, want %q", test.name, got, test.want)
		}
	}
}

// TestLeaderThatRestartsLater checks that -to does not confirm a leader whose next line is a start.
func TestLeaderThatRestartsLater(t *testing.T) {
	const elected = "2021-02-03 04:05:01.000 I | raft: 1a became leader at term 2\n"
	for next, want := range map[string]bool{"etcdmain: etcd Version: 3.4.23": false, "peer 2b became active": true} {
		c := readText(t, elected+"2021-02-03 04:09:00.000 I | "+next+"\n").Cluster
		if got := incident.Analyze(c, c.Start, c.Start.Add(time.Minute)).State.Confirmed; got != want {
			t.Errorf("before %q, the leader is confirmed: %v, want %v", next, got, want)
		}
	}
}

// TestWholeLogsAreNotExcerpts checks input that must not suggest missing or disordered lines.
func TestWholeLogsAreNotExcerpts(t *testing.T) {
	const prefix = "\x1b[36mn%d | \x1b[0m"
	const undated, dated = prefix + "[WARNING] tea is deprecated\n", prefix + "2021-02-03 04:05:0%d"
	var log string
	for i := 1; i <= 2; i++ {
		log += fmt.Sprintf(undated+dated+".000 W | wal: slow\n"+undated+dated+".000 W | wal: slow\n", i, i, 1, i, i, 9)
	}
	var r lines.Reader
	_ = r.Read("README", strings.NewReader("About\n\nThese are the logs of last night.\n")) // reads from memory
	_ = r.Read("compose.log", strings.NewReader(log))
	if c := analyze(t, &r).Cluster; c.Partial || len(c.Servers) != 2 || c.Servers[1].Name != "n2" {
		t.Errorf("got Partial = %v and the servers %+v, want the whole logs of n1 and n2", c.Partial, c.Servers)
	}
}

// TestUndatedPanic checks that contact after a server's last timestamp does not end a crash that may be later.
func TestUndatedPanic(t *testing.T) {
	in := readText(t, `
n1 | 2021-02-03T04:05:01Z [INFO] raft: entering follower state: follower="Node at n1:8300 [Follower]" leader=
n1 | panic: out of tea
n2 | 2021-02-03T04:05:05Z [INFO] raft: pipelining replication: peer="{Voter n1 n1:8300}"
`)
	if len(in.Downtimes) != 1 || in.Downtimes[0].To != nil {
		t.Errorf("got %d downtimes and %d servers that are down, want 1 and 1", len(in.Downtimes), len(in.State.Down))
	}
}

// TestSecondCluster checks a server that loses its data and founds its own cluster while the others continue.
func TestSecondCluster(t *testing.T) {
	in := readText(t, `
n1 | 2021-02-03 04:05:01.000 I | raft: 1a became leader at term 2
n2 | 2021-02-03 04:05:01.000 I | raft: 2b elected leader 1a at term 2
n2 | 2021-02-03 04:05:03.000 I | etcdmain: etcd Version: 3.4.23
n2 | 2021-02-03 04:05:04.000 I | raft: 2b became leader at term 2
n1 | 2021-02-03 04:05:06.000 W | raft: 1a stepped down to follower since quorum is not active
n1 | 2021-02-03 04:05:09.000 I | raft: 1a became leader at term 3
`)
	if l := in.Leaderships; !in.Cluster.Recreated.IsZero() || len(l) != 3 || l[1].Cause != incident.NotLost {
		t.Errorf("got a recreation at %v and the findings %q; want none, and n2 still leading",
			in.Cluster.Recreated, findings(in, New(in)))
	}
}

func TestWrappedWarning(t *testing.T) {
	const warning = "2021-02-03 04:05:06.000 W | rafthttp: health check for peer 2b could not connect: lookup n2: n\n"
	if got := New(readText(t, warning+"o such host\n")).Errors; !strings.HasSuffix(got[0].Text, "no such host") {
		t.Errorf("got %q, want the lines joined", got[0].Text)
	}
}

// TestDelayedMessage checks that a message from a stopped server shows a restart only if the contact lasts.
func TestDelayedMessage(t *testing.T) {
	const log = `
n1 | 2021-02-03 04:05:01.000 I | raft: 1a became follower at term 2
n1 | 2021-02-03 04:05:02.000 N | pkg/osutil: received terminated signal, shutting down...
n2 | 2021-02-03 04:05:07.000 I | rafthttp: peer 1a became active
`
	const failure = "n2 | 2021-02-03 04:05:08.000 E | rafthttp: failed to dial 1a on stream Message (EOF)\n"
	for text, want := range map[string]int{log: 0, log + failure: 1} {
		if got := len(readText(t, text).State.Down); got != want {
			t.Errorf("got %d servers that are down, want %d, for %s", got, want, text)
		}
	}
}

// TestBufferedMessage checks that a message between two refused connections does not split a downtime.
func TestBufferedMessage(t *testing.T) {
	const refused = " E | rafthttp: failed to dial 1a on stream Message (connection refused)\n"
	in := readText(t, "2021-02-03 04:05:07.000"+refused+"2021-02-03 04:05:07.001 I | rafthttp: peer 1a became active\n"+
		"2021-02-03 04:05:07.100"+refused)
	if len(in.Downtimes) != 1 {
		t.Errorf("got %d downtimes, want 1", len(in.Downtimes))
	}
}

// TestQuotes checks that markup and envelopes neither enter a quoted message nor cut it short.
func TestQuotes(t *testing.T) {
	const at, want = "2021-02-03T04:05:06Z", `raft: failed to heartbeat to: peer=n2 error="no tea"`
	const line = at + " [ERROR] " + want
	const escaped = at + ` [ERROR] raft: failed to heartbeat to: peer=n2 error=\"no tea\"`
	for _, log := range []string{
		"> " + line + "\n> " + line,
		"**" + line + "**",
		strings.Replace(strings.Replace(line, `"`, "“", 1), `"`, "”", 1),
		`time="` + at + `" level=info msg="` + escaped + `"`,
		`{"message":"` + escaped + `","host":"n1"}`,
		`{"output":"` + escaped + `"}`,
		`level=info msg="{\"level\":\"error\",\"ts\":1612325106,` +
			`\"msg\":\"raft: failed to heartbeat to: peer=n2\",\"error\":\"no tea\"}"`,
		"{\n  \"@level\": \"error\",\n  \"@message\": \"raft: failed to heartbeat to: peer=n2\",\n" +
			"  \"error\": \"no tea\"\n}",
	} {
		if got := New(readText(t, log+"\n")).Errors; len(got) != 1 || got[0].Text != want {
			t.Errorf("%s\ngives %+v, want one error %s", log, got, want)
		}
	}
}

// TestZoneOfOtherLines checks that a time without a zone keeps its distance from the only zone that is stated.
func TestZoneOfOtherLines(t *testing.T) {
	r := New(readText(t, `
n1 | 2021-02-03T04:05:06.000-0400 [ERROR] raft: no tea
n2 | 2021/02/03 04:05:07 [ERROR] kitchen: no milk
`))
	if got, want := r.Errors[0].First.Time+" "+r.Errors[1].First.Time,
		"2021-02-03T04:05:06.000-04:00 2021-02-03T04:05:07.000-04:00"; got != want {
		t.Errorf("got the times %s, want %s", got, want)
	}
}

// TestOneServerRestored checks that two elections of a server in one term do not pass for clock skew.
func TestOneServerRestored(t *testing.T) {
	in := readText(t, `
n2 | 2021-02-03 04:05:00.000 I | etcdmain: etcd Version: 3.4.23
n1 | 2021-02-03 04:05:01.000 I | raft: 1a became leader at term 2
n2 | 2021-02-03 04:05:01.000 I | raft: 2b elected leader 1a at term 2
n2 | 2021-02-03 04:05:04.000 I | raft: 2b became leader at term 3
n1 | 2021-02-03 04:05:05.000 I | etcdmain: etcd Version: 3.4.23
n1 | 2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2
n2 | 2021-02-03 04:05:09.000 I | rafthttp: peer 3c became active
`)
	if cause := in.Leaderships[1].Cause; cause != incident.NotLost {
		t.Errorf("n2 lost its leadership (%s), want it to lead the old cluster", cause)
	}
	c := in.Cluster
	for _, s := range c.Servers {
		if s.Clock.Offset != 0 || !c.Recreated.IsZero() {
			t.Errorf("%s: got the offset %v and a recreation at %v, want none", s.Name, s.Clock.Offset, c.Recreated)
		}
	}
}

// TestFailedStart checks that a start that fails shows an earlier end of the process, and another one.
func TestFailedStart(t *testing.T) {
	in := readText(t, `
2021-02-03T04:05:01.000Z [INFO] raft: entering leader state: leader="Node at n1:8300 [Leader]"
2021-02-03T04:05:06.000Z [ERROR] agent: Error starting agent: error="no tea"
`)
	if cause := in.Leaderships[0].Cause; len(in.State.Down) != 1 || cause != incident.Restarted {
		t.Errorf("got %d servers that are down and the cause %q, want 1 and a restart", len(in.State.Down), cause)
	}
}

// TestCoarseDuration checks that the summary bounds the longer of two gaps between whole-second timestamps.
func TestCoarseDuration(t *testing.T) {
	got := New(readText(t, `
raft2021/02/03 04:05:01 INFO: 1a became leader at term 2
raft2021/02/03 04:05:05 WARN: 1a stepped down to follower since quorum is not active
raft2021/02/03 04:05:15 INFO: 1a became leader at term 3
raft2021/02/03 04:05:20 INFO: 1a [term: 3] received a MsgVote message with higher term from 2b [term: 4]
raft2021/02/03 04:05:20 INFO: raft.node: 1a elected leader 2b at term 4
`)).Summary
	if !strings.Contains(got[0].Text, "9s to 11s") {
		t.Errorf("got %q, want a gap of 9s to 11s", got[0].Text)
	}
}

// TestRestoredCluster checks that a restore from a snapshot, which resets the term to 1, starts a new timeline.
func TestRestoredCluster(t *testing.T) {
	const restored = " [peers: [1a,2b], term: 1, commit: 2, applied: 2, lastindex: 2, lastterm: 1]\n"
	in := readText(t, "n2 | 2021-02-03 04:05:00.000 I | raft: newRaft 2b"+restored+`
n1 | 2021-02-03 04:05:01.000 I | raft: 1a became leader at term 2
n2 | 2021-02-03 04:05:01.000 I | raft: 2b elected leader 1a at term 2
n1 | 2021-02-03 04:05:05.000 I | raft: newRaft 1a`+restored+
		"n2 | 2021-02-03 04:05:05.000 I | raft: newRaft 2b"+restored+`
n1 | 2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2
n2 | 2021-02-03 04:05:06.000 I | raft: 2b elected leader 1a at term 2
`)
	if c := in.Cluster; c.Recreated.Second() != 5 || !c.Events[0].At.Equal(c.Recreated) {
		t.Errorf("got a recreation at %v and a first event at %v, want both at 04:05:05", c.Recreated, c.Events[0].At)
	}
}

func TestTypographicQuotesInMessage(t *testing.T) {
	const want = `cannot open dir=“tea” error="no lid"`
	const log = `{"level":"warn","ts":1612325106,"msg":"cannot open dir=“tea”","error":"no lid"}`
	if got := New(readText(t, log+"\n")).Errors[0].Text; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestPeriodInsideDowntime checks that a restart after -to shows that a server is down at that time.
func TestPeriodInsideDowntime(t *testing.T) {
	c := readText(t, `
n2 | 2021-02-03 04:05:00.000 I | raft: 2b2b2b2b2b2b2b2b became follower at term 2
n1 | 2021-02-03 04:05:01.000 E | rafthttp: failed to read 2b2b2b2b2b2b2b2b on stream Message (unexpected EOF)
n2 | 2021-02-03 04:09:00.000 I | etcdmain: etcd Version: 3.4.23
`).Cluster
	r := New(incident.Analyze(c, c.Start, c.Start.Add(time.Minute)))
	if len(r.State.Down) != 1 || len(r.Timeline) != 1 {
		t.Errorf("got the servers %q down and %d timeline entries, want n2 and 1", r.State.Down, len(r.Timeline))
	}
}

func TestErrorInBanner(t *testing.T) {
	if got := New(readText(t, "==> the teapot has an invalid lid\n")).Errors; len(got) != 1 {
		t.Errorf("got %d errors, want 1", len(got))
	}
}

func TestLastLineWithoutTime(t *testing.T) {
	const line = "raft: failed to brew tea\n"
	got := New(readText(t, "2021/02/03 04:05:06 [INFO] raft: hello\n"+line+line)).Errors[0]
	if got.First.Line != 2 || got.Last.Line != 3 {
		t.Errorf("got lines %d to %d, want 2 to 3", got.First.Line, got.Last.Line)
	}
}
