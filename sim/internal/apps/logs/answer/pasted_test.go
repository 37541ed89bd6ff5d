package answer

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/testutil/golden"
)

// pasted are fragments of logs as people paste them. Each line of want must match a finding; see [finding.matches].
var pasted = []struct{ name, log, want string }{
	{"only a leader sends heartbeats", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
2021/02/03 04:05:16 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
`, "Leadership; Leader=unnamed; From=04:05:06.000; Before=true; Cause=LogsEnd; Logged=true"},
	{"pieces of long ago are not joined", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
2021/02/03 16:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.3:8300: connection refused
`, "Leadership; Leader=unnamed; Before=true; Cause=Unsaid"},
	{"a leader leaves", `
2021-02-03T04:05:06.000Z [INFO]  raft: removed ourself, transitioning to follower
2021-02-03T04:05:06.001Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8300 [Follower]"
`, "Leadership; Leader=10.0.0.1:8300; Before=true; To=04:05:06.000; Cause=TakenOut"},
	{"who has left stands for election", `
2021/02/03 04:05:06 [INFO] serf: EventMemberLeave: n2 10.0.0.2
2021/02/03 04:05:06 [INFO] consul: Removing LAN server n2 (Addr: tcp/10.0.0.2:8300) (DC: dc1)
2021/02/03 04:05:16 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 since we have a leader: 10.0.0.3:8300
`, "Attempt; Left=true"},
	{"a leader hands over, and the log ends", `
2021-02-03T04:05:06.000Z [INFO]  raft: starting leadership transfer: id=n2 address=10.0.0.2:8300
2021-02-03T04:05:06.100Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8300 [Follower]"
`, "Leadership; Cause=HandedOver; By=10.0.0.2:8300"},
	{"a full disk stops a leader", `
2021-02-03 04:05:06.000 I | raft: 1a1a1a1a1a1a1a1a became leader at term 8
2021-02-03 04:05:07.000 C | etcdserver: create wal error: no space left on device
`, "Leadership; Term=8; To=04:05:07.000; Cause=Stopped; Reason=no space left on device"},
	{"times are as the lines have them", `
[2021/02/03 04:05:06.789 +08:00] [INFO] [raft.go:1] ["1a1a1a1a1a1a1a1a became leader at term 8"]
`, "Leadership; Leader=1a1a1a1a; Term=8; From=04:05:06.789"},
	{"no line has a time", `
1a1a1a1a1a1a1a1a became leader at term 8
`, "Leadership; Leader=1a1a1a1a; Term=8; From=--:--:--"},
	{"another cluster", `
2021-02-03 04:05:06.000 E | rafthttp: request cluster ID mismatch (got 9e want 8d)
`, "Remark; Kind=Foreign; Peer=; Reason=9e; From=04:05:06.000"},
	{"a removed member", `
2021-02-03 04:05:06.000 W | rafthttp: rejected the stream from peer 2b2b2b2b2b2b2b2b since it was removed
`, "Remark; Kind=Foreign; Peer=2b2b2b2b; Reason=; From=04:05:06.000"},
	{"a new server is asked for nothing yet", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state (Leader: "")
2021/02/03 04:05:09 [WARN] raft: no known peers, aborting election
`, "Remark; Kind=Leaderless; Server=10.0.0.1:8300; Reason=*; From=04:05:09"},
	{"whom a server loses is another", `
2021-02-03T04:05:06.000Z [WARN]  raft: heartbeat timeout reached, starting election: last-leader-addr=10.0.0.2:8201
2021-02-03T04:05:06.000Z [WARN]  raft: not part of stable configuration, aborting election
`, "Missing; Servers=10.0.0.2:8201"},
	{"who follows another has lost the election", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 7
2021/02/03 04:05:08 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state (Leader: "10.0.0.2:8300")
`, "Leadership; Leader=10.0.0.2:8300; Term=0; From=04:05:08; Cause=LogsEnd; Logged=false\n" +
		"Missing; Servers=*"},
	{"a program loses its leadership", `
2021/02/03 04:05:06.789 [INFO] nomad: cluster leadership lost
2021/02/03 04:05:08 [INFO] raft: Node at 10.0.0.1:4647 [Candidate] entering Candidate state in term 7
`, "Leadership; Leader=10.0.0.1:4647; Before=true; To=04:05:06; Cause=NotKnown"},
	{"a failed connection has the address of its writer", `
n1 2021/02/03 04:05:06 [INFO] raft: aborting pipeline replication to peer {Voter 2b2b2b2b-1 10.0.0.2:4647}
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Follower] entering Follower state (Leader: "")
n2 2021/02/03 04:05:08 raft: Failed to heartbeat to 10.0.0.1:4647: read tcp 10.0.0.2:5503->10.0.0.1:4647: i/o timeout
`, "Remark; Kind=Unreached; Server=n2; Peer=n1; Reason=i/o timeout; From=04:05:08"},
	{"only a leader gets answers to heartbeats", `
2015-02-03 04:05:06 W | dropped MsgHeartbeatResp to 2b2b2b2b2b2b2b2b since pipeline's sending buffer is full
`, "Leadership; Leader=2b2b2b2b; Before=true"},
	{"stamps with a year and without one", `
Feb 03 04:05:06 n1 etcd[1]: read-only range request "key" with result "" took too long (4.9s) to execute
Feb 03 04:05:06 n1 etcd[1]: raft2021/02/03 04:05:06 INFO: 1a1a1a1a1a1a1a1a became leader at term 8
`, "Leadership; Leader=n1; Term=8; From=04:05:06; Cause=LogsEnd; Logged=true"},
	{"rqlite stops", `
n3 | 2021-02-03T04:05:06.000Z [INFO]  raft: aborting pipeline replication: peer="{Voter 1 10.0.0.1:4002}"
n3 | [store] 2021/02/03 04:05:06 store closed with node ID 3, listening on 10.0.0.3:4002
n1 | 2021-02-03T04:05:08.000Z [ERROR] raft: failed to heartbeat to: peer=10.0.0.3:4002 error=EOF
`, "Leadership; Leader=n3; From=04:05:06; Before=true; To=04:05:06; Cause=Stopped; Reason="},
	{"who has just been elected has nobody else to name", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
2021/02/03 04:05:06 [INFO] consul: New leader elected: one
`, "Leadership; Leader=one; From=04:05:06; Cause=LogsEnd; Logged=true"},
	{"all addresses are masked", `
2021/02/03 04:05:06 [INFO] raft: Node at x.x.x.x:4647 [Leader] entering Leader state
2021/02/03 04:05:08 [ERR] raft: peer x.x.x.x:4647 has newer term, stopping replication
2021/02/03 04:05:08 [INFO] raft: Node at x.x.x.x:4647 [Follower] entering Follower state
`, "Leadership; To=04:05:08; Cause=Outranked; By=; End.Term=0"},
	{"the log begins after a server has stood", `
2021-02-03 04:05:06.000 I | raft: 1a1a1a1a1a1a1a1a received MsgVoteResp from 1a1a1a1a1a1a1a1a at term 3
2021-02-03 04:05:08.000 I | raft: 1a1a1a1a1a1a1a1a is starting a new election at term 3
2021-02-03 04:05:08.000 I | raft: 1a1a1a1a1a1a1a1a became candidate at term 4
`, "Attempt; Server=1a1a1a1a; Times=2; First=3; Last=4"},
	{"nobody leads", `
2021/02/03 04:05:06 raft.go:1: INFO: 1 no leader at term 3; dropping index reading msg
2021/02/03 04:05:09 raft.go:1: INFO: 1 no leader at term 3; dropping index reading msg
`, "Remark; Kind=Leaderless; Reason=; Times=2; From=04:05:06.000; To=04:05:09.000"},
	{"a health check knows no leader", `
{"level":"warn","ts":"2021-02-03T04:05:06.000Z","msg":"/health error","output":"{\"reason\":\"RAFT NO LEADER\"}"}
`, "Remark; Kind=Leaderless; Reason=; Times=1; From=04:05:06.000"},
	{"a signal comes right before the next line", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Leader] entering Leader state
==> Caught signal: terminated
2021/02/03 04:09:00 [INFO] agent: requesting shutdown
`, "Leadership; To=04:09:00; Cause=Stopped; Reason="},
	{"a panic comes right after the line before", `
2021-02-03 04:05:06.000 1a1a1a1a became follower at term 8
2021-02-03 04:07:00.000 I | etcdserver: start to snapshot
panic: tocommit(14) is out of range [lastIndex(2)]
2021-02-03 04:09:00.000 I | etcdmain: Go Version: go1.12
`, "Fault; Server=1a1a1a1a; From=04:07:00.000; Told=false; Reason=*"},
	{"without times a leadership ends too", `
[ERR] raft: peer 10.0.0.2:8300 has newer term, stopping replication
[INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
[INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
`, "Leadership; To=--:--:--; Cause=Outranked; By=10.0.0.2:8300; End.Term=0\n" +
		"Leadership; Leader=10.0.0.1:8300; From=--:--:--; Cause=LogsEnd"},
	{"journald speaks another language", `
2月 03 04:05:06 n1: raft2021/02/03 04:05:06 INFO: 1a1a1a1a became follower at term 2
2月 03 04:05:06 n1: raft2021/02/03 04:05:06 INFO: 1a1a1a1a elected leader 2b2b2b2b at term 2
2月 03 04:05:06 n1 etcd[1]: published {Name:n1 ClientURLs:[http://10.0.0.1:2379]} to cluster 9e
`, "Leadership; Leader=2b2b2b2b; Term=2; From=04:05:06; Cause=LogsEnd; Logged=false"},
	{"lines are cut at a margin", `
2021-02-03 04:05:06.000 1a1a1a1a [term: 1] received a MsgVote message with higher term from 2b2b2b2b... [term: 2]
2021-02-03 04:05:06.100 1a1a1a1a elected leader 2b2b2b2b2b at te
`, "Leadership; Leader=2b2b2b2b; Term=0; From=04:05:06.100; Cause=LogsEnd; Logged=false\n" +
		"Missing; Servers=2b2b2b2b"},
	{"a second leader of a term", `
2021-02-03 04:05:06.000 1a1a1a1a became leader at term 8
2021-02-03 04:05:09.000 2b2b2b2b became leader at term 8
`, "Leadership; Leader=1a1a1a1a; Term=8; Rivals=2b2b2b2b; Rivalled=04:05:09.000"},
	{"a server comes back older", `
2021-02-03 04:05:06.000 1a1a1a1a elected leader 2b2b2b2b at term 8
2021-02-03 04:06:00.000 newRaft 1a1a1a1a [peers: [], term: 3, commit: 5, applied: 0, lastindex: 5, lastterm: 3]
`, "Remark; Kind=Restored; Server=1a1a1a1a"},
	{"a server starts in the term of its leader", `
2021-02-03 04:05:06.000 1a1a1a1a became follower at term 8
2021-02-03 04:05:06.000 newRaft 1a1a1a1a [peers: [], term: 8, commit: 5, applied: 0, lastindex: 5, lastterm: 8]
2021-02-03 04:05:06.100 1a1a1a1a elected leader 2b2b2b2b at term 8
`, "Leadership; Leader=2b2b2b2b; Term=8; Before=true"},
	{"a heartbeat that is ignored deposes nobody", `
2021-02-03 04:05:06.000 1a1a1a1a [term: 8] ignored a MsgHeartbeat message with lower term from 2b2b2b2b [term: 2]
`, "Leadership; Leader=2b2b2b2b; Term=2; Before=true; Cause=LogsEnd; Logged=false"},
	{"a write is told when it ends, minutes later", `
2021-02-03 04:05:00.000 1a1a1a1a became leader at term 8
2021-02-03 04:05:11.000 2b2b2b2b became leader at term 9
2021-02-03 04:05:11.100 1a1a1a1a [term: 8] received a MsgApp message with higher term from 2b2b2b2b [term: 9]
2021-02-03 04:06:40.000 W | wal: sync duration of 1m31s, expected less than 1s
`, "Leadership; To=04:05:09.000; Cause=StoodStill; By=2b2b2b2b; Disk=1m31s"},
	{"late heartbeats before a higher term", `
2021-02-03 04:05:06.000 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 900ms)
2021-02-03 04:05:07.000 1a1a1a1a [term: 8] received a MsgAppResp message with higher term from 2b2b2b2b [term: 9]
`, "Leadership; Leader=1a1a1a1a; Cause=Outranked; Late=900ms"},
	{"two of four give a leader up", `
n1 2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from "10.0.0.3:8300" reached, starting election
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 3
n2 2021/02/03 04:05:09 [WARN] raft: Heartbeat timeout from "10.0.0.3:8300" reached, starting election
n2 2021/02/03 04:05:09 [INFO] raft: Node at 10.0.0.2:8300 [Candidate] entering Candidate state in term 4
n2 2021/02/03 04:05:14 [INFO] raft: Node at 10.0.0.2:8300 [Leader] entering Leader state
n2 2021/02/03 04:05:15 [ERR] raft: Failed to heartbeat to 10.0.0.4:8300: i/o timeout
`, "Leadership; To=04:05:08; Latest=true; Left=n1,n2; By=n2"},
	{"only the voter's log is here", `
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] cast MsgVote for 2b2b2b2b [logterm: 2, index: 9] at term 5
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] cast MsgVote for 2b2b2b2b [logterm: 2, index: 9] at term 7
`, "Attempt; Server=2b2b2b2b; Times=2; First=5; Last=7; Won=false; Logged=false; For=1a1a1a1a"},
	{"a server that could not have won", `
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] rejected MsgVote from 2b2b2b2b [logterm: 2, index: 4] at term 5
04:05:08 1a1a1a1a elected leader 3c3c3c3c at term 6
`, "Attempt; Server=2b2b2b2b; Last=5; Won=false; Logged=false; Ahead=1a1a1a1a; Behind=5"},
	{"a candidate is no member", `
n1 2021-02-03T04:05:06.000Z [INFO]  raft: entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=7
n2 2021-02-03T04:05:06.100Z [WARN]  raft: rejecting vote request since node is not in configuration: from=10.0.0.1:8300
`, "Attempt; Open=true; Won=false; Unlisted=n2"},
	{"hashicorp/raft does not write who answers", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 7
2021/02/03 04:05:12 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8
`, "Attempt; Open=true; Won=false; Times=2; Answered=false; Etcd=false"},
	{"gossip of a leader comes late", `
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
n1 2021/02/03 04:05:06 [INFO] consul: New leader elected: n1
n1 2021/02/03 04:05:07 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
n2 2021/02/03 04:05:08 [INFO] consul: New leader elected: n1
n1 2021/02/03 04:05:15 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
`, "Leadership; Leader=n1; From=04:05:15; Cause=LogsEnd; Logged=true"},
	{"only a leader has a pipeline", `
2021-02-03T04:05:06.000Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8201 [Follower]"
2021-02-03T04:05:06.000Z [INFO]  raft: aborting pipeline replication: peer="{Voter n2 10.0.0.2:8201}"
`, "Leadership; Leader=10.0.0.1:8201; Before=true; To=04:05:06.000; Cause=NotKnown; Logged=true"},
	{"the leader that others hear is the one that writes as a leader", `
n2 2021/02/03 04:05:06 raft: Rejecting vote request from 10.0.0.3:8300 since we have a leader: 10.0.0.1:8300
n1 2021/02/03 04:05:06 raft: Failed to contact 10.0.0.3:8300 in 500ms
`, "Leadership; Leader=n1; From=04:05:06; Before=true; Cause=LogsEnd; Logged=true\n" +
		"Attempt; Server=10.0.0.3:8300; From=04:05:06"},
	{"a host that no line names is none of the others", `
n1 2021/02/03 04:05:06 [ERR] raft: peer {Voter 3c3c3c3c-1 10.0.0.3:4647} has newer term, stopping replication
n2 2021/02/03 04:05:08 Failed to make RequestVote RPC to 10.0.0.1:4647: read tcp 10.0.0.2:5503->10.0.0.1:4647: EOF
`, "Leadership; Cause=Outranked; By=10.0.0.3:4647"},
	{"headings name the servers", `
**node-1**
2021-02-03T04:05:09.000Z [WARN]  raft: heartbeat timeout reached, starting election: last-leader=node-3v.dc:8201
...

Server 2:
2021-02-03T04:05:09.100Z [WARN]  raft: no known peers, aborting election

==> logs/node-3.log <==
2021-02-03T04:05:06.000Z [WARN]  raft: failed to contact quorum of nodes, stepping down
`, "Leadership; Leader=node-3; Before=true; To=04:05:06.000; Latest=true; Cause=NoQuorum\n" +
		"Gap; At=04:05:06.000; Ends=04:05:09.100\n" +
		"Remark; Kind=Leaderless; Server=Server-2; Reason=*"},
	{"a handover is told when it is over", `
{"ts":"2021-02-03T04:05:06.000Z","msg":"1a [term: 2] received a MsgVote message with higher term from 2b [term: 3]"}
{"ts":"2021-02-03T04:05:06.001Z","msg":"1a lost leader 1a at term 3"}
{"ts":"2021-02-03T04:05:06.100Z","msg":"leadership transfer finished","new-leader-member-id":"2b"}
`, "Leadership; To=04:05:06.001; Cause=HandedOver; By=2b"},
	{"a slow disk, and no majority answers", `
2021-02-03 04:05:06.000 W | wal: sync duration of 1.5s, expected less than 1s
2021-02-03 04:05:08.000 1a1a1a1a1a1a stepped down to follower since quorum is not active
`, "Leadership; Leader=1a1a1a1a; Cause=NoQuorum; Back=04:05:08.000; Disk=1.5s"},
	{"each reason is named", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: i/o timeout
2021/02/03 04:05:16 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
`, "Remark; Kind=Unreached; Reason=i/o timeout, connection refused; Times=2"},
	{"a follower tells of the election first", `
2021-02-03 04:05:06.000 1a1a1a1a elected leader 2b2b2b2b at term 3
2021-02-03 04:05:06.001 2b2b2b2b elected leader 2b2b2b2b at term 3
`, "Leadership; Leader=2b2b2b2b; Term=3; From=04:05:06.000; Cause=LogsEnd; Logged=true"},
}

// clusterOf reads a log from a file with the given name.
func clusterOf(t *testing.T, name, log string) (*cluster.Cluster, error) {
	t.Helper()
	var r lines.Reader
	if err := r.Read(name, strings.NewReader(log)); err != nil {
		t.Fatal(err)
	}
	return cluster.Of(r.Log())
}

func TestPastedPieces(t *testing.T) {
	for _, test := range pasted {
		t.Run(test.name, func(t *testing.T) {
			c, err := clusterOf(t, "paste.txt", test.log)
			if err != nil {
				t.Fatal(err)
			}
			a := Of(c)
			got := findings(c, a)
			for want := range strings.SplitSeq(test.want, "\n") {
				if !slices.ContainsFunc(got, func(f finding) bool { return f.matches(want) }) {
					t.Errorf("no finding matches %q in %+v", want, got)
				}
			}
			var told []string
			for _, line := range a.Lines(c) {
				told = append(told, Clock(c, line.At)+" "+line.Text)
			}
			told = append(append(told, a.Rest(c)...), a.Sources(c)...)
			golden.Printf(t, "%s\t%s", test.log[1:], strings.Join(told, "\n\t"))
		})
	}
}

// TestRefusedLogs checks that logs of another program, or of several Raft groups, are rejected with their names.
func TestRefusedLogs(t *testing.T) {
	for _, test := range []struct{ log, names string }{
		{"zero1  | I0203 04:05:06.789000 16 log.go:34] 1 became leader at term 8\n" +
			"alpha1 | I0203 04:05:07.789000 17 log.go:34] 1 became leader at term 3", "zero1 alpha1"},
		{"[7] 2021/02/03 04:05:06 [WRN] RAFT [a - _meta_] Falling behind", "NATS"},
		{"2021-02-03 04:05:06.789 UTC 1 INFO 1 became leader at term 8 channel=alpha node=1\n" +
			"2021-02-03 04:05:07.789 UTC 2 INFO 1 became leader at term 3 channel=beta node=1", "alpha beta"},
		{"I210203 04:05:06.789 1 raft.go:1  [n1,s1,r3/1:/Meta1] 1 became leader at term 8\n" +
			"I210203 04:05:06.789 1 raft.go:1  [n1,s1,r7/2:/Table] 2 became leader at term 5", "3 7"},
	} {
		_, err := clusterOf(t, "a", test.log+"\n")
		golden.Error(t, test.log, err)
		for name := range strings.FieldsSeq(test.names) {
			if !strings.Contains(err.Error(), name) {
				t.Errorf("%s\ngot %q, want it to name %s", test.log, err, name)
			}
		}
	}
}
