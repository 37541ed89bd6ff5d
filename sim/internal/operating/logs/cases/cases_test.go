package cases

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

const (
	recorded = "../../../../../testdata/logs/"
	written  = "../report/testdata/"
)

func caseOf(t *testing.T, pattern string) *Case {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	var r lines.Reader
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err == nil {
			err = r.Read(path, strings.NewReader(string(data)))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := cluster.New(r.Log())
	if err != nil {
		t.Fatal(err)
	}
	result, err := New(incident.Analyze(c, c.Start, c.End))
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// TestCases checks that a scenario runs, has exactly the faults that the logs show, and yields advice only for
// a disruptive server.
func TestCases(t *testing.T) {
	do := regexp.MustCompile(`(?m)^do = "(\w+)"`)
	for _, test := range []struct {
		logs, faults string
		advice       bool
	}{
		{recorded + "deposed/*.log", "cut", true},
		{recorded + "one-way/*.gz", "cut", true},
		{recorded + "handed-over/*.gz", "transfer_leader", false},
		{recorded + "slow-disk/*.gz", "pause", false},
		{recorded + "etcd-old/*.gz", "crash", false},
		{recorded + "hashicorp-cut-off/*.gz", "", false},
		{written + "two-followers-killed.log", "crash crash", false},
		{written + "certificates-expired.log", "", false},
	} {
		c := caseOf(t, test.logs)
		var file strings.Builder
		if err := c.Write(&file); err != nil {
			t.Fatal(err)
		}
		var faults []string
		for _, match := range do.FindAllStringSubmatch(file.String(), -1) {
			faults = append(faults, match[1])
		}
		if got := strings.Join(faults, " "); got != test.faults || (c.Caveat() != "") != (got == "") {
			t.Errorf("%s: got the faults %q and the caveat %q, want %q", test.logs, got, c.Caveat(), test.faults)
		}
		s, err := scenario.Parse("case.toml", []byte(file.String()))
		if err != nil {
			t.Fatalf("%s: %v", test.logs, err)
		}
		if result := new(lab.Lab).Run(s, 1, nil); result.Status != lab.Pass {
			t.Errorf("%s: the scenario ends with %v", test.logs, result.Status)
		}
		if a := c.Advise(); (a != nil) != test.advice || (a != nil && a.After > a.Before/2) {
			t.Errorf("%s: got the advice %+v", test.logs, a)
		}
		golden.Printf(t, "%s", &file)
	}
}

// TestNoAdvice checks the cases in which PreVote is not recommended although a server deposed the leader.
func TestNoAdvice(t *testing.T) {
	for name, change := range map[string]func(c *Case){
		"Docker Swarm":        func(c *Case) { c.in.Cluster.Log.Other = lines.Swarm },
		"an invalid scenario": func(c *Case) { c.size = -1 },
		"the server used PreVote, unlike the leader": func(c *Case) {
			c.in.Cluster.Server(c.loss.Leader).Settings = &lines.Settings{PreVote: lines.Off}
			c.loss.Disruptor.PreVote = true
			c.findSettings()
		},
	} {
		c := caseOf(t, recorded+"deposed/*.log")
		change(c)
		if c.Advise() != nil {
			t.Errorf("%s: got advice, want none", name)
		}
	}
	if (*Case)(nil).Advise() != nil {
		t.Error("got advice without a case")
	}
}

// TestImplausibleSettings checks that logged timeouts are replaced if a scenario could not use them.
func TestImplausibleSettings(t *testing.T) {
	for _, s := range []lines.Settings{{Election: time.Hour}, {Election: time.Second, Heartbeat: time.Second}} {
		c := caseOf(t, recorded+"deposed/*.log")
		c.in.Cluster.Server(c.loss.Leader).Settings = &s
		c.findSettings()
		if c.election != time.Second || c.heartbeat != 100*time.Millisecond {
			t.Errorf("%+v: got %v and %v, want 1s and 100ms", s, c.election, c.heartbeat)
		}
	}
}

// TestLeaderOutsideVoters checks that a list of voters without the leader does not determine the servers.
func TestLeaderOutsideVoters(t *testing.T) {
	c := caseOf(t, recorded+"deposed/*.log")
	c.in.Memberships = []incident.Membership{{Event: c.loss.Start, Size: 1}}
	c.members = nil
	c.findMembers()
	if c.counted || c.node(c.loss.Leader) == 0 {
		t.Errorf("got the members %v, want all servers", c.members)
	}
}

// TestOtherServersFaults checks that a transfer does not delay the stop of a follower, and that a server that is
// not a voter has no fault.
func TestOtherServersFaults(t *testing.T) {
	in := incidentOf(t, `
n1 | 2021-02-03 04:05:00.000 I | raft: 1 switched to configuration voters=(1 2 3)
n3 | 2021-02-03 04:05:00.000 I | raft: 3 elected leader 1 at term 2
n3 | 2021-02-03 04:05:01.000 N | pkg/osutil: received terminated signal, shutting down...
n4 | 2021-02-03 04:05:02.000 N | pkg/osutil: received terminated signal, shutting down...
n1 | 2021-02-03 04:05:05.000 I | raft: 1 [term 2] starts to transfer leadership to 2
n2 | 2021-02-03 04:05:06.000 I | raft: 2 became leader at term 3
n2 | 2021-02-03 04:05:09.000 I | rafthttp: peer 1 became active
`)
	c, err := New(in)
	if err != nil {
		t.Fatal(err)
	}
	if f := c.faults; len(f) != 2 || f[0].do != "crash" || f[0].at.Second() != 1 {
		t.Errorf("got the faults %+v, want the crash of n3 at 04:05:01 and the transfer", f)
	}
	if _, err := New(incident.Analyze(in.Cluster, in.To, in.To)); err == nil {
		t.Error("got a case for a period after the loss")
	}
}

// TestFaultsNearTheLoss checks that a case has the last loss, and only the downtimes that are close to it.
func TestFaultsNearTheLoss(t *testing.T) {
	const stop = "N | pkg/osutil: received terminated signal, shutting down..."
	c, err := New(incidentOf(t, `
n3 | 2021-02-03 04:05:00.000 `+stop+`
n3 | 2021-02-03 04:05:01.000 I | etcdmain: etcd Version: 3.4.23
n1 | 2021-02-03 04:05:02.000 I | raft: 1 became leader at term 2
n2 | 2021-02-03 04:05:10.000 I | raft: 2 became leader at term 3
n1 | 2021-02-03 04:05:20.000 I | raft: 1 became leader at term 4
n3 | 2021-02-03 04:05:50.000 `+stop+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	if c.loss.Term != 3 || len(c.faults) != 0 || c.explained {
		t.Errorf("got the loss of term %d with the faults %+v, want term 3 and none", c.loss.Term, c.faults)
	}
}

func incidentOf(t *testing.T, log string) *incident.Incident {
	t.Helper()
	var r lines.Reader
	_ = r.Read("a.log", strings.NewReader(log)) // reads from memory
	c, err := cluster.New(r.Log())
	if err != nil {
		t.Fatal(err)
	}
	return incident.Analyze(c, c.Start, c.End)
}
