package report

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/testutil/golden"
)

func analyze(t *testing.T, r *lines.Reader) *incident.Incident {
	t.Helper()
	c, err := cluster.New(r.Log())
	if err != nil {
		t.Fatal(err)
	}
	return incident.Analyze(c, c.Start, c.End)
}

func readFiles(t *testing.T, paths []string) *incident.Incident {
	t.Helper()
	var r lines.Reader
	for _, path := range paths {
		file, err := os.Open(path)
		if err == nil {
			err = r.Read(path, file)
			file.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return analyze(t, &r)
}

func readText(t *testing.T, log string) *incident.Incident {
	t.Helper()
	var r lines.Reader
	if err := r.Read("paste.log", strings.NewReader(strings.TrimPrefix(log, "\n"))); err != nil {
		t.Fatal(err)
	}
	return analyze(t, &r)
}

func render(r *Report) string {
	var b strings.Builder
	for _, section := range r.Sections() {
		section.Write(&b, 100)
	}
	return b.String()
}

// findings returns the values behind a report, one finding per string.
func findings(in *incident.Incident, r *Report) (all []string) {
	add := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	clock := in.Cluster.FormatTime
	name := newWriter(in).name
	until := func(e *incident.Event) string {
		if e == nil {
			return "end"
		}
		return clock(e.At)
	}
	add("%s", strings.TrimSuffix(fmt.Sprintf("%s %s %d", r.State.Status, r.State.Leader, r.State.Term), "  0"))
	for _, l := range in.Leaderships {
		add("led %s %d to %s %s", name(l.Leader), l.Term, until(l.End), l.Cause)
		all[len(all)-1] = strings.TrimSpace(all[len(all)-1])
		for _, e := range l.Stalls {
			add("stall %s to %s", clock(e.At.Add(-e.Took)), clock(e.At))
		}
		if l.Warning != nil {
			add("last warning on line %d", l.Warning.Line)
		}
	}
	for _, d := range in.Downtimes {
		add("down %s %s to %s", name(d.Server), clock(d.From.At), until(d.To))
	}
	for _, o := range in.Outages {
		add("no quorum %s to %s", clock(o.From.At), until(o.To))
	}
	if r.State.Voters != 0 {
		add("%d voters", r.State.Voters)
	}
	if in.Forced != nil {
		add("forced %s", name(in.Forced.Server))
	}
	for _, alarm := range in.State.Alarms {
		add("alarm %s", alarm.Name)
	}
	if n := in.State.Unwritable.Len(); n > 0 {
		add("%d unwritable", n)
	}
	if len(r.Errors) > 0 && r.Errors[0].Topic != "" {
		add("%s %s", r.Errors[0].Level, r.Errors[0].Topic)
	}
	return all
}

// check compares the findings with want, which has one per line, and records the wording.
func check(t *testing.T, in *incident.Incident, want string) {
	t.Helper()
	r := New(in)
	if got := findings(in, r); !slices.Equal(got, strings.Split(want, "\n")) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), want)
	}
	for _, s := range r.Timeline {
		if len(s.Evidence) == 0 {
			t.Errorf("%q cites no line", s.Text)
		}
	}
	golden.Printf(t, "%s", render(r))
}

func TestIncidents(t *testing.T) {
	for _, test := range []struct{ name, want string }{
		{"all-killed", "leader elm 5\nled oak 4 to 02:03:20.000 restarted\nlast warning on line 10\n" +
			"led elm 5 to end\ndown elm 02:00:20.010 to 02:03:20.000\ndown ash 02:00:20.050 to 02:03:20.000\n" +
			"no quorum 02:00:20.050 to 02:03:20.000"},
		{"already-bootstrapped", "unknown\ndown ash 09:00:00.200 to end\nfatal member already bootstrapped"},
		{"another-cluster", "no_leader\nwarning cluster ID mismatch"},
		{"certificates-expired", "no_leader\nled oak 4 to 00:01:11.800 quorum_lost\nlast warning on line 12\n" +
			"warning certificate expired or not yet valid"},
		{"clock-from-1970", "leader a1a1a1a1 3\nled a1a1a1a1 1 to 2026-02-03 12:00:00.587 stepped_down\n" +
			"led a1a1a1a1 3 to end"},
		{"disk-of-the-leader-full", "unknown\nled bank-0 12 to 04:31:07.250 stepped_down\nlast warning on line 4\n" +
			"1 unwritable\nerror disk full"},
		{"disks-of-the-followers-full", "leader bank-0 3\nled bank-0 3 to end\n2 unwritable\nerror disk full"},
		{"follower-is-down", "leader oak 4\nled oak 4 to end\ndown b27d90e4 16:00:30.000 to end"},
		{"forced-new-cluster", "leader elm 5\nled oak 4 to 07:01:02.500 exited\nlast warning on line 7\n" +
			"led elm 5 to end\ndown elm 07:01:00.000 to 07:01:02.000\ndown oak 07:01:02.500 to end\nforced elm\n" +
			"warning member removed"},
		{"member-added-never-started", "leader oak 5\nled oak 4 to 11:01:21.600 quorum_lost\n" +
			"last warning on line 11\nled oak 5 to end\ndown 192.0.2.41:2380 11:00:55.000 to end\n4 voters"},
		{"old-news-of-a-leader", "no_leader"},
		{"paused-leader-wakes", "leader elm 5\nled oak 4 to 03:10:41.204 replaced\n" +
			"stall 03:10:40.089 to 03:10:43.501\nled elm 5 to end"},
		{"quota-full", "leader oak 7\nled oak 7 to end\nalarm NOSPACE\nwarning database quota exceeded"},
		{"server-and-client-in-one", "unknown\nalarm NOSPACE\nwarning database quota exceeded"},
		{"small-delay-then-a-pause", "leader elm 5\nled oak 4 to 03:20:41.204 replaced\n" +
			"stall 03:20:40.100 to 03:20:47.000\nlast warning on line 10\nled elm 5 to end"},
		{"two-followers-killed", "leader oak 5\nled oak 4 to 14:00:39.700 quorum_lost\nlast warning on line 11\n" +
			"led oak 5 to end\ndown b27d90e4 14:00:30.000 to 14:00:46.400\ndown c3e85b1a 14:00:38.000 to end\n" +
			"no quorum 14:00:38.000 to 14:00:46.400"},
	} {
		t.Run(test.name, func(t *testing.T) {
			paths, _ := filepath.Glob("testdata/" + test.name + "*.log")
			check(t, readFiles(t, paths), test.want)
		})
	}
}

// fragments are incomplete logs, from which the report must not conclude too much.
var fragments = []struct{ name, log, want string }{
	{"symptoms create no leadership", `
2021-02-03 04:05:06.000 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 900ms)
`, "unknown"},
	{"an unknown error is reported", `
2021-02-03 04:05:06.000 C | etcdmain: the flux capacitor is missing
`, "unknown\ndown this server 04:05:06.000 to end"},
	{"another program's fatal error stops no server", `
Feb 03 04:05:06 n1 etcd[1]: 1a1a1a1a1a1a1a1a became leader at term 8
Feb 03 04:05:07 n1 kubelet[2]: F0203 04:05:07.000 2 server.go:1] failed to run
`, "leader n1 8\nled n1 8 to end"},
	{"SIGHUP stops no server", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Leader] entering Leader state
==> Caught signal: hangup
`, "leader 10.0.0.1:4647 0\nled 10.0.0.1:4647 0 to end"},
	{"a signal takes the time of the next line", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Leader] entering Leader state
==> Caught signal: terminated
2021/02/03 04:09:00 [INFO] agent: requesting shutdown
`, "unknown\nled 10.0.0.1:4647 0 to 04:09:00 stopped\ndown 10.0.0.1:4647 04:09:00 to end"},
	{"a restart is no step-down", `
2021-02-03 04:05:06.000 1a1a1a1a became leader at term 8
2021-02-03 04:06:00.000 1a1a1a1a became follower at term 8
2021-02-03 04:06:00.000 newRaft 1a1a1a1a [peers: [], term: 8, commit: 5, applied: 0, lastindex: 5, lastterm: 8]
`, "no_leader\nled 1a1a1a1a 8 to 04:06:00.000 restarted"},
	{"late gossip", `
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
n1 2021/02/03 04:05:07 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
n1 2021/02/03 04:05:07 [INFO] consul: cluster leadership acquired
n2 2021/02/03 04:05:08 [INFO] consul: New leader elected: n1
`, "unknown\nled n1 0 to 04:05:07 stepped_down"},
	{"a failed pre-vote request is no sign of life", `
2021-02-03T04:05:06.000Z [ERROR] raft: failed to make requestVote RPC: target="{Voter b b:1}" error="refused"
2021-02-03T04:05:07.000Z [DEBUG] raft: pre-vote denied: from=b term=3 tally=1
`, "unknown\ndown b 04:05:06.000 to end"},
	{"a timeout is not downtime", `
2021-02-03T04:05:06.000Z [ERROR] raft: failed to heartbeat to: peer=10.0.0.2:1 error="connection refused"
2021-02-03T04:05:16.000Z [ERROR] raft: failed to heartbeat to: peer=10.0.0.2:1 error="i/o timeout"
`, "unknown"},
	{"a disarmed alarm", `
2021-02-03 04:05:06.000 W | etcdserver: alarm NOSPACE raised by peer 1a
2021-02-03 04:06:06.000 I | etcdserver: alarm disarmed action:DEACTIVATE memberID:26 alarm:NOSPACE 
`, "unknown\nwarning database quota exceeded"},
	{"replayed membership changes", `
2021-02-03 04:05:06.000 I | etcdmain: etcd Version: 3.4.0
2021-02-03 04:05:06.100 I | raft: 1a switched to configuration voters=(26)
2021-02-03 04:05:06.100 I | raft: 1a switched to configuration voters=(26 43 60)
2021-02-03 04:05:07.000 I | etcdserver: published {Name:m1 ClientURLs:[]} to cluster 9e
`, "unknown\n3 voters"},
	{"timestamps with and without a zone", `
Feb 03 04:05:06 n1 k3s[1]: {"level":"info","ts":"2021-02-03T04:05:06.000+0100","msg":"1a became leader at term 8"}
Feb 03 04:05:09 n1 k3s[1]: F0203 04:05:09.000 1 controllermanager.go:1] leaderelection lost
`, "unknown\nled n1 8 to 04:05:09.000 exited\nlast warning on line 2\ndown n1 04:05:09.000 to end"},
	{"a transfer in the follower's log is no timeout", `
2021-02-03 04:05:06.000 I | raft.node: 2b elected leader 1a at term 2
2021-02-03 04:05:07.000 I | raft: 2b [term 2] received MsgTimeoutNow from 1a and starts an election to get leadership.
2021-02-03 04:05:07.000 I | raft: 2b became candidate at term 3
2021-02-03 04:05:07.000 I | raft.node: 2b lost leader 1a at term 3
2021-02-03 04:05:07.010 I | raft: 2b became leader at term 3
`, "leader 2b 3\nled 1a 2 to 04:05:07.010 transferred\nled 2b 3 to end"},
	{"a message from a peer ends its unreachability", `
2021-02-03 04:05:05.000 I | raft: 2b2b2b2b2b2b2b2b became follower at term 2
2021-02-03 04:05:06.000 W | rafthttp: health check for peer 1a1a1a1a could not connect: <nil>
2021-02-03 04:05:07.000 I | raft.node: 2b2b2b2b2b2b2b2b elected leader 1a1a1a1a at term 2
`, "leader 1a1a1a1a 2\nled 1a1a1a1a 2 to end"},
	{"a crash caused by a signal", `
2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2
SIGABRT: abort
`, "unknown\nled 1a 2 to 04:05:06.000 exited\nlast warning on line 2\ndown 1a 04:05:06.000 to end"},
	{"a reason belongs to the time of its own line", `
2021-02-03 04:05:06.000 W | rafthttp: health check for peer 1a could not connect: <nil>
2021-02-03 04:05:09.000 W | rafthttp: health check for peer 1a could not connect: connection refused
`, "unknown\ndown 1a 04:05:09.000 to end"},
	{"a leader of the same term replaces no one", `
n1 2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2
n2 2021-02-03 04:05:07.000 I | raft: 2b became leader at term 2
`, "last_known_leader n2 2\nled n1 2 to end\nled n2 2 to end"},
	{"the ID 0 is no server", `
2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2
2021-02-03 04:05:07.000 I | etcdserver: restarting member 0 in cluster 0 at commit index 0
`, "unknown\nled 1a 2 to 04:05:07.000 restarted"},
	{"two reasons for one step-down", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
2021/02/03 04:05:09 [ERR] raft: peer 10.0.0.2:8300 has newer term, stopping replication
2021/02/03 04:05:09 [WARN] raft: Failed to contact quorum of nodes, stepping down
`, "no_leader\nled 10.0.0.1:8300 0 to 04:05:09 higher_term"},
	{"gossip after the last known leader", `
2021/02/03 04:05:06 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 since we have a leader: 10.0.0.3:8300
2021/02/03 04:05:09 [INFO] consul: New leader elected: n2
`, "last_known_leader 10.0.0.3:8300 0\nled 10.0.0.3:8300 0 to end"},
	{"a signal number", `
{"@level":"info","@message":"cluster leadership acquired","@timestamp":"2021-02-03T04:05:06.000Z"}
{"@level":"info","@message":"Caught","@module":"agent","@timestamp":"2021-02-03T04:05:07.000Z","signal":15}
`, "unknown\nled this server 0 to 04:05:07.000 stopped\ndown this server 04:05:07.000 to end"},
	{"a leaving follower has not lost its leader", `
2021/02/03 04:05:06 [INFO] consul: server starting leave
2021/02/03 04:05:16 [WARN] raft: Heartbeat timeout from "10.0.0.1:8300" reached, starting election
2021/02/03 04:05:16 [INFO] raft: Node at 10.0.0.2:8300 [Candidate] entering Candidate state in term 5
`, "last_known_leader 10.0.0.1:8300 0\nled 10.0.0.1:8300 0 to end\ndown 10.0.0.2:8300 04:05:16 to end"},
	{"a server with a new peer URL may still run at its old one", `
2021-02-03 04:05:06.000 N | etcdserver/membership: updated member 2b [http://10.0.0.9:2380] in cluster 9e
2021-02-03 04:05:09.000 W | rafthttp: health check for peer 2b could not connect: connection refused
`, "unknown"},
	{"a transfer without a result", `
2021-02-03 04:05:07.000 I | raft: 2b [term 2] received MsgTimeoutNow from 1a and starts an election to get leadership.
`, "last_known_leader 1a 2\nled 1a 2 to end"},
	{"another process ID shows a restart", `
Feb 03 04:05:06 n1 etcd[7]: 1a1a1a1a1a1a1a1a became leader at term 8
Feb 03 04:09:00 n1 etcd[9]: the flux capacitor is charging
`, "unknown\nled n1 8 to 04:09:00 restarted"},
	{"elections in a voter's log", `
2021-02-03 04:05:06 I | raft: 1a1a1a1a1a1a1a1a [logterm: 4, index: 9, vote: 0] cast MsgVote for ` +
		`2b2b2b2b2b2b2b2b [logterm: 4, index: 9] at term 5
2021-02-03 04:05:08 I | raft: 1a1a1a1a1a1a1a1a [logterm: 4, index: 9, vote: 0] cast MsgVote for ` +
		`2b2b2b2b2b2b2b2b [logterm: 4, index: 9] at term 6
`, "no_leader"},
	{"a garbled list of voters", `
2021/02/03 04:05:06 [INFO] raft: Initial configuration (index=1): [{Suffrage:Voter ID:a Address :a:1} ` +
		`{Suffrage:Voter ID:b Address:b:1}]
`, "unknown"},
	{"a higher term without timestamps", `
[ERR] raft: peer 10.0.0.2:8300 has newer term, stopping replication
[INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
`, "unknown\nled 10.0.0.1:8300 0 to --:--:-- higher_term"},
}

func TestFragments(t *testing.T) {
	for _, test := range fragments {
		t.Run(test.name, func(t *testing.T) { check(t, readText(t, test.log), test.want) })
	}
}

func TestUndatedCrashBoundsNoGap(t *testing.T) {
	in := readText(t, "2021-02-03 04:05:06.000 I | raft: 1a became leader at term 2\npanic: boom\n")
	if l := in.Leaderships[0]; l.Cause != incident.Exited || !l.End.Undated || l.VacantFrom() != nil {
		t.Errorf("got cause %q and a vacancy from %v, want an exit at an unknown time", l.Cause, l.VacantFrom())
	}
}

func TestLastLineOutranksSymptoms(t *testing.T) {
	in := readText(t, strings.Repeat("n2 2021-02-03 04:05:09.000 W | rafthttp: connection refused\n", 2)+
		"n1 2021-02-03 04:05:07.000 W | etcdmain: the election timeout is too short\n")
	if got := in.Problems[0].First.Line; got != 3 {
		t.Errorf("the first problem is on line %d, want 3", got)
	}
}

// FuzzReport checks that any input gives an error or a report whose citations name existing lines.
func FuzzReport(f *testing.F) {
	paths, _ := filepath.Glob("testdata/*.log")
	for i, path := range paths {
		one, _ := os.ReadFile(path)
		other, _ := os.ReadFile(paths[(i+1)%len(paths)])
		f.Add(string(one), string(other))
	}
	for _, test := range fragments {
		f.Add(test.log, "")
	}
	f.Fuzz(func(t *testing.T, one, other string) {
		var reader lines.Reader
		logs := map[string]string{"a": one, "b": other}
		for _, name := range []string{"a", "b"} {
			_ = reader.Read(name, strings.NewReader(logs[name])) // a truncated gzip file is still reported
		}
		c, err := cluster.New(reader.Log())
		if err != nil {
			return
		}
		r := New(incident.Analyze(c, c.Start, c.End))
		for _, s := range slices.Concat(r.Summary, r.State.Statements, r.Timeline) {
			for _, cited := range s.Evidence {
				if logs[cited.File] == "" || cited.Line < 1 || cited.Line > int(c.Log.Lines) {
					t.Errorf("%q cites %+v", s.Text, cited)
				}
			}
		}
		if out := render(r) + string(r.JSON()); strings.ContainsAny(out, "\x1b\x00") {
			t.Errorf("the report has a control character: %q", out)
		}
	})
}
