package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/lines"
)

// TestOneServer checks that the different names of a leader are identified.
func TestOneServer(t *testing.T) {
	const (
		contact = "2026/03/01 10:00:00 [WARN] raft: Failed to contact 10.0.0.2:8300 in 500ms\n"
		refuses = "2026/03/01 10:00:01 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 " +
			"since we have a leader: 10.0.0.1:8300\n"
		follows = "2026/03/01 09:00:00 [INFO] raft: Node at 10.0.0.3:8300 [Follower] entering " +
			"Follower state (Leader: \"\")\n"
		elected = "2026/03/01 10:00:00 [INFO] consul: New leader elected: one\n"
		lost    = "2026/03/01 10:00:05 [WARN] raft: Heartbeat timeout from \"10.0.0.1:8300\" " +
			"reached, starting election\n"
	)
	for _, test := range []struct {
		text, name string
		servers    int
	}{
		{contact + refuses, "", 3},                  // symptoms do not identify a leader
		{refuses, "", 3},                            // any follower logs this
		{contact + follows + refuses, "", 3},        // it was leader, and later a follower
		{follows + elected + lost, "", 3},           // gossip may be stale
		{follows + elected + follows + lost, "", 3}, // there may have been another leader
	} {
		c, err := cluster.New(textOf(t, test.text))
		if err != nil {
			t.Fatal(err)
		}
		same := slices.ContainsFunc(c.Servers, func(s cluster.Server) bool {
			return slices.Contains(s.IDs, "10.0.0.1:8300") && slices.Contains(s.IDs, test.name)
		})
		if len(c.Servers) != test.servers || same != (test.name != "") {
			t.Errorf("%s%+v", test.text, c.Servers)
		}
	}
}

// TestFiles checks the names derived from Kubernetes paths such as
// etcd-m1_9a8b7c6d5e4f3a2b/etcd/0.log.
func TestFiles(t *testing.T) {
	for _, test := range []struct{ files, want [2]string }{
		{[2]string{"m1_9a8b7c6d5e4f3a2b/0.log", "m2_1122334455667788/0.log.gz"}, [2]string{"m1", "m2"}},
		{[2]string{"m1-east.log", "m2-east.log"}, [2]string{"m1", "m2"}},
		{[2]string{"m.old.log", "m.log"}, [2]string{"old", "20000000"}},
		{[2]string{"a.x.log", "b.y.log"}, [2]string{"etcd-a.x.log", "etcd-b.y.log"}},
		{[2]string{"10-0-1.log", "10-0-2.log"}, [2]string{"etcd-10-0-1.log", "etcd-10-0-2.log"}},
	} {
		var r lines.Reader
		for i, name := range test.files {
			line := fmt.Sprintf("2021-02-03 04:05:06 I | raft: %d%07d became follower at term 8", i+1, 0)
			if err := r.Read("pods/etcd-"+name, strings.NewReader(line)); err != nil {
				t.Fatal(err)
			}
		}
		c, err := cluster.New(r.Log())
		if err != nil || c.Servers[0].Name != test.want[0] || c.Servers[1].Name != test.want[1] {
			t.Errorf("got %+v, %v; want the names %q", c, err, test.want)
		}
	}
}

func TestLabels(t *testing.T) {
	c, err := cluster.New(textOf(t, `2026-03-01T10:00:00.000Z [WARN]  storage.raft: failed to contact: `+
		`server-id=vault-1 time=500ms
2026-03-01T10:00:01.000Z [ERROR] storage.raft: failed to heartbeat to: peer=vault-2.internal:8201 error=EOF
2026-03-01T10:00:02.000Z [ERROR] storage.raft: failed to heartbeat to: peer=10.0.0.3:8201 error=EOF
`))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, s := range c.Servers {
		names = append(names, s.Name)
	}
	if want := []string{cluster.Unnamed, "vault-1", "vault-2", "10.0.0.3:8201"}; !slices.Equal(names, want) {
		t.Errorf("%q, want %q", names, want)
	}
}

// TestElimination checks that anonymous logs are matched to the addresses that they omit, unless they are excerpts.
func TestElimination(t *testing.T) {
	const header = "2021-02-03T04:05:06.000Z [INFO] raft: "
	for start, want := range map[string]int{
		header + "initial configuration: index=0 servers=[]\n": 3,
		strings.Repeat(header+"a routine line\n", 500):         3,
		"": 6,
	} {
		var r lines.Reader
		for i := range 3 {
			log := start
			for _, peer := range []int{(i + 1) % 3, (i + 2) % 3} {
				log += fmt.Sprintf("%sfailed to heartbeat to: peer=10.0.0.%d:8300 error=EOF\n", header, peer)
			}
			if err := r.Read(fmt.Sprint("n", i), strings.NewReader(log)); err != nil {
				t.Fatal(err)
			}
		}
		if c, err := cluster.New(r.Log()); err != nil || len(c.Servers) != want {
			t.Errorf("with the start %q: got %+v, %v; want %d servers", start, c, err, want)
		}
	}
}

// TestPreVotesSetNoClock checks that a response is not matched to a pre-vote that repeats its term minutes later.
func TestPreVotesSetNoClock(t *testing.T) {
	c, err := cluster.New(textOf(t, `
n1 | 2021/02/03 04:09:00 1a [logterm: 4, index: 9] sent MsgPreVote request to 2b at term 4
n2 | 2021/02/03 04:05:00 2b [logterm: 4, index: 9, vote: 0] cast MsgPreVote for 1a [logterm: 4, index: 9] at term 4
`))
	if err != nil || c.Servers[0].Clock.Offset != 0 || c.Servers[1].Clock.Offset != 0 {
		t.Errorf("got %+v, %v; want no offsets", c, err)
	}
}
