package report

import (
	"fmt"
	"strings"
	"testing"
)

// unwrapped returns the report on a log as one line.
func unwrapped(t *testing.T, log string) string {
	return strings.Join(strings.Fields(render(New(readText(t, log)))), " ")
}

// TestRaftRestartsInProcess checks that a seal and an unseal of Vault are not reported as the stop
// and the start of a process.
func TestRaftRestartsInProcess(t *testing.T) {
	const (
		at      = "2021-02-03T04:05:0"
		elected = at + `1Z [INFO] storage.raft: entering leader state: leader="Node at n1:8201 [Leader]"` + "\n"
		sealed  = at + "3Z [INFO] core: marked as sealed\n"
	)
	for _, start := range []string{
		`5Z [INFO] storage.raft: initial configuration: index=1 servers="[{Suffrage:Voter ID:n1 Address:n1:8201}]"`,
		`5Z [INFO] storage.raft: creating Raft: config="&raft.Config{LeaderLeaseTimeout:2500000000, LocalID:n1}"`,
	} {
		start = at + start + "\n"
		for log, want := range map[string]string{
			elected + start:          "n1, the leader, restarted Raft at 04:05:05",
			elected + sealed + start: "n1, the leader, was sealed at 04:05:03",
			elected + "==> Vault shutdown triggered\n" + sealed + start: "n1, the leader, began to shut down",
		} {
			got := unwrapped(t, log)
			if !strings.Contains(got, want) || strings.Count(got, "restarted") != strings.Count(got, "restarted Raft") {
				t.Errorf("the report lacks %q or claims that a process restarted:\n%s", want, got)
			}
		}
	}
	const loaded = "0Z [INFO] raft: Initial configuration (index=0): []\n" // no voters, so no outage
	restartedBefore := "2021-02-03T04:04:0" + loaded + at + loaded + elected + sealed
	if got := New(readText(t, restartedBefore)).Summary[0].Text; strings.Contains(got, "restarted") {
		t.Errorf("the summary suggests that the sealed server is back: %s", got)
	}
}

// TestStartsAndMembers checks which starts and membership changes the report mentions, and how it
// names a server of Vault.
func TestStartsAndMembers(t *testing.T) {
	const (
		at      = "2021-02-03 04:05:0"
		started = at + "1.000 I | etcdmain: etcd Version: 3.2.21\n" +
			at + "1.100 I | raft: newRaft 1a [peers: [], term: 7, commit: 9, applied: 0, lastindex: 9, lastterm: 7]\n"
		added   = "etcdserver/membership: added member 2b2b2b2b2b2b2b2b [http://n2:2380] to cluster 9f\n"
		serving = at + "2.000 I | raft: 1a became leader at term 8\n" +
			at + "2.100 I | etcdserver: published {Name:n1 ClientURLs:[http://n1:2379]} to cluster 9f\n"
	)
	vault := func(id string) string {
		return `2021-02-03T04:05:01Z [INFO] storage.raft: creating Raft: config="&raft.Config{` +
			`LeaderLeaseTimeout:2500000000, LocalID:\"` + id + `\", NotifyCh:nil}"` + "\n" +
			`2021-02-03T04:05:02Z [INFO] storage.raft: election won: term=2 tally=1` + "\n"
	}
	for _, test := range []struct{ name, log, want, wantNot string }{
		{"a start explains the first election", started + serving, "04:05:01.100 n1 started Raft.", "restarted"},
		{"an addition", started + serving + at + "5.000 I | " + added,
			"n1 applied the addition of n2 to the cluster at 04:05:05.000", "Voters"},
		{"an addition after a start from a snapshot",
			strings.Replace(started, "peers: []", "peers: [1a]", 1) + serving + at + "5.000 I | " + added,
			"n1 applied the addition of n2", "restarted"},
		{"the addition of a known leader",
			at + "1.000 I | raft: 1a elected leader 2b2b2b2b2b2b2b2b at term 8\n" +
				at + "5.000 I | raft: 1a switched to configuration voters=(26 3110627432037296939)\n" +
				at + "5.000 I | " + added, "It adds n2.", "not known to have been reached"},
		{"a replayed addition", started + at + "1.200 I | " + added + serving, "n1 is leader", "addition"},
		{"an addition that may be replayed", serving + at + "5.000 I | " + added, "n1 is leader", "addition"},
		{"a node ID", vault("blue"), "blue became leader", "this server"},
		{"a random node ID", vault("870204de-2ae4-6a6c-30a9-b7b5dd4dd90d"), "became leader", "870204de-"},
	} {
		if got := unwrapped(t, test.log); !strings.Contains(got, test.want) || strings.Contains(got, test.wantNot) {
			t.Errorf("%s: want %q and not %q in\n%s", test.name, test.want, test.wantNot, got)
		}
	}
}

// TestLastWords checks the lines without a level or a time that explain why a server stopped.
func TestLastWords(t *testing.T) {
	const (
		etcd  = "Feb 03 04:05:06 h1 etcd[9]: "
		vault = "Feb 03 04:05:06 h1 vault[9]: "
		start = etcd + "etcd Version: 3.2.21\n" + etcd + "the teapot is empty\n"
		exit  = "Feb 03 04:05:06 h1 systemd[1]: %s.service: Main process exited, code=exited, status=1/FAILURE\n"
	)
	for _, test := range []struct {
		name, log, phrase string
		want              bool
	}{
		{"the line before an exit", start + fmt.Sprintf(exit, "etcd"), "`the teapot is empty` appears", true},
		{"the exit of another service", start + fmt.Sprintf(exit, "kubelet"), "teapot", false},
		{"the detail of an error", vault + "2021-02-03T04:05:06.000Z [ERROR] core: failed to join\n" +
			vault + "| * the teapot is empty\n", "teapot", true},
		{"the end of a seal", vault + "2021-02-03T04:05:06.000Z [INFO]  core: vault is sealed\n",
			"h1 was sealed at 04:05:06.000", true},
		{"a failed start before buffered lines", "==> Error starting agent: no teapot\n" +
			"    2021-02-03T04:05:06.000Z [WARN]  agent: the first buffered line\n",
			"stopped with an error at 04:05:06.000 or later", true},
	} {
		if got := unwrapped(t, test.log); strings.Contains(got, test.phrase) != test.want {
			t.Errorf("%s: the report has %q: %v, want %v\n%s", test.name, test.phrase, !test.want, test.want, got)
		}
	}
}

// TestWinInAnotherLog checks a candidate whose log ends before it wins.
func TestWinInAnotherLog(t *testing.T) {
	const candidate = "n1 | 2021/02/03 04:05:06 INFO: 1a became candidate at term 4\n"
	for term, won := range map[int]bool{4: true, 3: false} {
		voter := fmt.Sprintf("n2 | 2021/02/03 04:05:06 INFO: 2b elected leader 1a at term %d\n", term)
		got := unwrapped(t, candidate+voter)
		if strings.Contains(got, "no win") == won || strings.Contains(got, "n1 had no leader") == won {
			t.Errorf("with a leader in term %d, the report is\n%s", term, got)
		}
	}
}

// TestTextBeforeTimestamp checks which text before a timestamp names a host.
func TestTextBeforeTimestamp(t *testing.T) {
	const warning = "2021/02/03 04:05:06 [WARN] raft: the teapot is empty"
	for log, want := range map[string]string{
		`"n1","  ` + warning + "\"\n" + `"n2","  ` + warning + "\"\n":      "2 warnings on n1 and n2,",
		"1a2b at term 10" + warning + "\n1a2b at term 11" + warning + "\n": "2 warnings, 04:05:06",
	} {
		if got := unwrapped(t, log); !strings.Contains(got, want) {
			t.Errorf("for\n%swant %q in\n%s", log, want, got)
		}
	}
}

// TestUnrelatedLines checks lines that resemble a stop, an addition, or a list of the voters.
func TestUnrelatedLines(t *testing.T) {
	const (
		day, hclog = "Feb 03 04:05:06 ", "2021-02-03T04:05:0"
		old        = "2021-02-03 04:05:0"
		exit       = " systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE\n"
	)
	for _, test := range []struct{ name, log, want, wantNot string }{
		{"Vault on the host of Consul",
			day + "h1 consul[7]: " + hclog + "1Z [INFO] agent.server: cluster leadership acquired\n" +
				day + "h1 vault[9]: " + hclog + "6Z [INFO] core: marked as sealed\n", "h1 is leader", "sealed"},
		{"an error of Vault before Consul stops",
			day + "h1 consul[7]: " + hclog + "1Z [INFO] agent.server: cluster leadership acquired\n" +
				day + "h1 vault[9]: " + hclog + "2Z [WARN] storage.consul: No cluster leader\n" +
				day + "h1 consul[7]: " + hclog + "5Z [INFO] agent: Caught: signal=terminated\n",
			"received SIGTERM", "h1 is leader"},
		{"the members of a snapshot",
			old + "1.000 I | etcdmain: etcd Version: 3.3.15\n" +
				old + "2.000 I | etcdserver: published {Name:n1 ClientURLs:[http://n1:2379]} to cluster 9f\n" +
				old + "5.000 I | membership: added member 2b2b2b2b2b2b2b2b [http://n2:2380] to cluster 9f from store\n",
			"The leader is unknown", "addition"},
		{"the exit of another host",
			day + "h1 etcd[9]: etcd Version: 3.2.21\n" + day + "h1 etcd[9]: the teapot is full\n" + day + "h2" + exit,
			"status=1", "teapot"},
		{"an error about lost+found",
			hclog + "1Z [ERROR] raft: failed to open lost+found: permission denied\n", "lost+found", "Not shown"},
		{"a failed start before another start",
			"==> Error starting agent: no teapot\n==> Starting Consul agent...\n" +
				hclog + "6Z [WARN]  agent: the first line\n", "stopped with an error", "may be later"},
		{"the voters that a server loaded before it joined",
			hclog + `1Z [INFO] raft: initial configuration: servers="[{Suffrage:Voter ID:n1 Address:n1:1}]"` + "\n" +
				hclog + `5Z [INFO] raft: entering candidate state: node="Node at n2:1 [Candidate]" term=4` + "\n",
			"Quorum is unknown", "1 voter"},
	} {
		if got := unwrapped(t, test.log); !strings.Contains(got, test.want) || strings.Contains(got, test.wantNot) {
			t.Errorf("%s: want %q and not %q in\n%s", test.name, test.want, test.wantNot, got)
		}
	}
}

// TestSourceAndTimesOfWarnings checks warnings whose order or headers could mislead.
func TestSourceAndTimesOfWarnings(t *testing.T) {
	line := func(millis int, rest string) string {
		return fmt.Sprintf("2021-02-03T04:05:06.%03dZ %s\n", millis, rest)
	}
	const warning, failure = "[WARN] raft: the teapot is empty", "[ERROR] raft: the kettle is cold"
	both := line(1, warning) + line(2, failure)
	for log, want := range map[string]string{
		line(5, warning) + line(9, warning) + line(1, warning): "3 warnings, including at",
		"**node-1**\n" + both + "\n**node-2**\n" + both:        "2 warnings on node-1 and node-2",
	} {
		if got := unwrapped(t, log); !strings.Contains(got, want) {
			t.Errorf("for\n%swant %q in\n%s", log, want, got)
		}
	}
}
