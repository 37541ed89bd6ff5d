package answer_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// pasted are pieces of logs as people paste them, and what the answer must have.
var pasted = []struct{ name, log, want string }{
	{"only a leader sends heartbeats", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
2021/02/03 04:05:16 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
`, "04:05:06.000 this server led since before the logs begin, and still did when the logs end"},
	{"pieces of long ago are not joined", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
2021/02/03 16:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.3:8300: connection refused
`, "this server led since before the logs begin; when that ended is in no line"},
	{"a leader leaves", `
2021-02-03T04:05:06.000Z [INFO]  raft: removed ourself, transitioning to follower
2021-02-03T04:05:06.001Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8300 [Follower]"
`, "10.0.0.1:8300 led since before the logs begin, until 04:05:06.000: it was removed"},
	{"who has left stands for election", `
2021/02/03 04:05:06 [INFO] serf: EventMemberLeave: n2 10.0.0.2
2021/02/03 04:05:06 [INFO] consul: Removing LAN server n2 (Addr: tcp/10.0.0.2:8300) (DC: dc1)
2021/02/03 04:05:16 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 since we have a leader: 10.0.0.3:8300
`, "it had left the cluster, so no leader sent it heartbeats any more"},
	{"a leader hands over, and the log ends", `
2021-02-03T04:05:06.000Z [INFO]  raft: starting leadership transfer: id=n2 address=10.0.0.2:8300
2021-02-03T04:05:06.100Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8300 [Follower]"
`, "it handed over to 10.0.0.2:8300, as it was asked to"},
	{"a full disk stops a leader", `
2021-02-03 04:05:06.000 I | raft: 1a1a1a1a1a1a1a1a became leader at term 8
2021-02-03 04:05:07.000 C | etcdserver: create wal error: no space left on device
`, "led term 8, until 04:05:07.000: it stopped by itself: no space left on device"},
	{"times are as the lines have them", `
[2021/02/03 04:05:06.789 +08:00] [INFO] [raft.go:1] ["1a1a1a1a1a1a1a1a became leader at term 8"]
`, "04:05:06.789 1a1a1a1a led term 8"},
	{"no line has a time", `
1a1a1a1a1a1a1a1a became leader at term 8
`, "--:--:-- 1a1a1a1a led term 8"},
	{"another cluster", `
2021-02-03 04:05:06.000 E | rafthttp: request cluster ID mismatch (got 9e want 8d)
`, "another server is of another cluster (9e), at 04:05:06.000"},
	{"a removed member", `
2021-02-03 04:05:06.000 W | rafthttp: rejected the stream from peer 2b2b2b2b2b2b2b2b since it was removed
`, "2b2b2b2b is not in this cluster, or no longer, at 04:05:06.000"},
	{"a new server is asked for nothing yet", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state (Leader: "")
2021/02/03 04:05:09 [WARN] raft: no known peers, aborting election
`, "10.0.0.1:8300: it knew no other server, so its cluster had not been started yet, at 04:05:09"},
	{"whom a server loses is another", `
2021-02-03T04:05:06.000Z [WARN]  raft: heartbeat timeout reached, starting election: last-leader-addr=10.0.0.2:8201
2021-02-03T04:05:06.000Z [WARN]  raft: not part of stable configuration, aborting election
`, "the log of 10.0.0.2:8201 is not here"},
	{"who follows another has lost the election", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 7
2021/02/03 04:05:08 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state (Leader: "10.0.0.2:8300")
`, "04:05:08 10.0.0.2:8300 led; when that ended is in no line\nthe log of"},
	{"a program loses its leadership", `
2021/02/03 04:05:06.789 [INFO] nomad: cluster leadership lost
2021/02/03 04:05:08 [INFO] raft: Node at 10.0.0.1:4647 [Candidate] entering Candidate state in term 7
`, "10.0.0.1:4647 led since before the logs begin, until 04:05:06"},
	{"a failed connection has the address of its writer", `
n1 2021/02/03 04:05:06 [INFO] raft: aborting pipeline replication to peer {Voter 2b2b2b2b-1 10.0.0.2:4647}
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Follower] entering Follower state (Leader: "")
n2 2021/02/03 04:05:08 raft: Failed to heartbeat to 10.0.0.1:4647: read tcp 10.0.0.2:5503->10.0.0.1:4647: i/o timeout
`, "n2: it did not reach n1 (i/o timeout), at 04:05:08"},
	{"only a leader gets answers to heartbeats", `
2015-02-03 04:05:06 W | dropped MsgHeartbeatResp to 2b2b2b2b2b2b2b2b since pipeline's sending buffer is full
`, "2b2b2b2b led since before the logs begin"},
	{"stamps with a year and without one", `
Feb 03 04:05:06 n1 etcd[1]: read-only range request "key" with result "" took too long (4.9s) to execute
Feb 03 04:05:06 n1 etcd[1]: raft2021/02/03 04:05:06 INFO: 1a1a1a1a1a1a1a1a became leader at term 8
`, "04:05:06 n1 led term 8, and still did"},
	{"rqlite stops", `
n3 | 2021-02-03T04:05:06.000Z [INFO]  raft: aborting pipeline replication: peer="{Voter 1 10.0.0.1:4002}"
n3 | [store] 2021/02/03 04:05:06 store closed with node ID 3, listening on 10.0.0.3:4002
n1 | 2021-02-03T04:05:08.000Z [ERROR] raft: failed to heartbeat to: peer=10.0.0.3:4002 error=EOF
`, "04:05:06 n3 led since before the logs begin, until 04:05:06: it was told to stop"},
	{"who has just been elected has nobody else to name", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
2021/02/03 04:05:06 [INFO] consul: New leader elected: one
`, "04:05:06 one led, and still did when the logs end"},
	{"all addresses are masked", `
2021/02/03 04:05:06 [INFO] raft: Node at x.x.x.x:4647 [Leader] entering Leader state
2021/02/03 04:05:08 [ERR] raft: peer x.x.x.x:4647 has newer term, stopping replication
2021/02/03 04:05:08 [INFO] raft: Node at x.x.x.x:4647 [Follower] entering Follower state
`, "until 04:05:08: it heard of a higher term, and stepped down"},
	{"the log begins after a server has stood", `
2021-02-03 04:05:06.000 I | raft: 1a1a1a1a1a1a1a1a received MsgVoteResp from 1a1a1a1a1a1a1a1a at term 3
2021-02-03 04:05:08.000 I | raft: 1a1a1a1a1a1a1a1a is starting a new election at term 3
2021-02-03 04:05:08.000 I | raft: 1a1a1a1a1a1a1a1a became candidate at term 4
`, "1a1a1a1a asked 2 times for votes, in terms 3 to 4"},
	{"nobody leads", `
2021/02/03 04:05:06 raft.go:1: INFO: 1 no leader at term 3; dropping index reading msg
2021/02/03 04:05:09 raft.go:1: INFO: 1 no leader at term 3; dropping index reading msg
`, "it knew no leader, 2 times from 04:05:06.000 to 04:05:09.000"},
	{"a health check knows no leader", `
{"level":"warn","ts":"2021-02-03T04:05:06.000Z","msg":"/health error","output":"{\"reason\":\"RAFT NO LEADER\"}"}
`, "it knew no leader, at 04:05:06.000"},
	{"a signal comes right before the next line", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:4647 [Leader] entering Leader state
==> Caught signal: terminated
2021/02/03 04:09:00 [INFO] agent: requesting shutdown
`, "led, until 04:09:00: it was told to stop"},
	{"a panic comes right after the line before", `
2021-02-03 04:05:06.000 1a1a1a1a became follower at term 8
2021-02-03 04:07:00.000 I | etcdserver: start to snapshot
panic: tocommit(14) is out of range [lastIndex(2)]
2021-02-03 04:09:00.000 I | etcdmain: Go Version: go1.12
`, "04:07:00.000 1a1a1a1a stopped by itself"},
	{"without times a leadership ends too", `
[ERR] raft: peer 10.0.0.2:8300 has newer term, stopping replication
[INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
[INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
`, "that ended: 10.0.0.2:8300 was at a higher term, which made it step down\n--:--:-- 10.0.0.1:8300 led,"},
	{"journald speaks another language", `
2月 03 04:05:06 n1: raft2021/02/03 04:05:06 INFO: 1a1a1a1a became follower at term 2
2月 03 04:05:06 n1: raft2021/02/03 04:05:06 INFO: 1a1a1a1a elected leader 2b2b2b2b at term 2
2月 03 04:05:06 n1 etcd[1]: published {Name:n1 ClientURLs:[http://10.0.0.1:2379]} to cluster 9e
`, "04:05:06 2b2b2b2b led term 2; when"},
	{"lines are cut at a margin", `
2021-02-03 04:05:06.000 1a1a1a1a [term: 1] received a MsgVote message with higher term from 2b2b2b2b... [term: 2]
2021-02-03 04:05:06.100 1a1a1a1a elected leader 2b2b2b2b2b at te
`, "04:05:06.100 2b2b2b2b led; when that ended is in no line\nthe log of 2b2b2b2b is not here"},
	{"a second leader of a term", `
2021-02-03 04:05:06.000 1a1a1a1a became leader at term 8
2021-02-03 04:05:09.000 2b2b2b2b became leader at term 8
`, "04:05:09.000 2b2b2b2b led term 8 too, which was the term of 1a1a1a1a"},
	{"a server comes back older", `
2021-02-03 04:05:06.000 1a1a1a1a elected leader 2b2b2b2b at term 8
2021-02-03 04:06:00.000 newRaft 1a1a1a1a [peers: [], term: 3, commit: 5, applied: 0, lastindex: 5, lastterm: 3]
`, "1a1a1a1a: it started in an older term than it had been in"},
	{"a server starts in the term of its leader", `
2021-02-03 04:05:06.000 1a1a1a1a became follower at term 8
2021-02-03 04:05:06.000 newRaft 1a1a1a1a [peers: [], term: 8, commit: 5, applied: 0, lastindex: 5, lastterm: 8]
2021-02-03 04:05:06.100 1a1a1a1a elected leader 2b2b2b2b at term 8
`, "2b2b2b2b led term 8 since before the logs begin"},
	{"a heartbeat that is ignored deposes nobody", `
2021-02-03 04:05:06.000 1a1a1a1a [term: 8] ignored a MsgHeartbeat message with lower term from 2b2b2b2b [term: 2]
`, "2b2b2b2b led term 2 since before the logs begin; when that ended is in no line"},
	{"a write is told when it ends, minutes later", `
2021-02-03 04:05:00.000 1a1a1a1a became leader at term 8
2021-02-03 04:05:11.000 2b2b2b2b became leader at term 9
2021-02-03 04:05:11.100 1a1a1a1a [term: 8] received a MsgApp message with higher term from 2b2b2b2b [term: 9]
2021-02-03 04:06:40.000 W | wal: sync duration of 1m31s, expected less than 1s
`, "until 04:05:09.000: its followers got no more heartbeats from it, and elected 2b2b2b2b. Its disk took 91 s"},
	{"late heartbeats before a higher term", `
2021-02-03 04:05:06.000 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 900ms)
2021-02-03 04:05:07.000 1a1a1a1a [term: 8] received a MsgAppResp message with higher term from 2b2b2b2b [term: 9]
`, "Right before, 1a1a1a1a had sent heartbeats 900 ms late"},
	{"two of four give a leader up", `
n1 2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from "10.0.0.3:8300" reached, starting election
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 3
n2 2021/02/03 04:05:09 [WARN] raft: Heartbeat timeout from "10.0.0.3:8300" reached, starting election
n2 2021/02/03 04:05:09 [INFO] raft: Node at 10.0.0.2:8300 [Candidate] entering Candidate state in term 4
n2 2021/02/03 04:05:14 [INFO] raft: Node at 10.0.0.2:8300 [Leader] entering Leader state
n2 2021/02/03 04:05:15 [ERR] raft: Failed to heartbeat to 10.0.0.4:8300: i/o timeout
`, "until 04:05:08 at the latest: n1 and n2 got no more heartbeats from it, and elected n2"},
	{"only the voter's log is here", `
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] cast MsgVote for 2b2b2b2b [logterm: 2, index: 9] at term 5
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] cast MsgVote for 2b2b2b2b [logterm: 2, index: 9] at term 7
`, "2b2b2b2b asked 2 times for votes, in terms 5 to 7, and no line says that it won: 1a1a1a1a voted for it"},
	{"a server that could not have won", `
04:05:06 1a1a1a1a [logterm: 2, index: 9, vote: 0] rejected MsgVote from 2b2b2b2b [logterm: 2, index: 4] at term 5
04:05:08 1a1a1a1a elected leader 3c3c3c3c at term 6
`, "2b2b2b2b asked for votes in term 5, and no line says that it won: its log was 5 entries behind"},
	{"a candidate is no member", `
n1 2021-02-03T04:05:06.000Z [INFO]  raft: entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=7
n2 2021-02-03T04:05:06.100Z [WARN]  raft: rejecting vote request since node is not in configuration: from=10.0.0.1:8300
`, "had not won when the logs end: it was no member of the cluster for n2"},
	{"hashicorp/raft does not write who answers", `
2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 7
2021/02/03 04:05:12 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8
`, "had not won when the logs end: why is in no line"},
	{"gossip of a leader comes late", `
n1 2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
n1 2021/02/03 04:05:06 [INFO] consul: New leader elected: n1
n1 2021/02/03 04:05:07 [INFO] raft: Node at 10.0.0.1:8300 [Follower] entering Follower state
n2 2021/02/03 04:05:08 [INFO] consul: New leader elected: n1
n1 2021/02/03 04:05:15 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state
`, "04:05:15 n1 led, and still did"},
	{"only a leader has a pipeline", `
2021-02-03T04:05:06.000Z [INFO]  raft: entering follower state: follower="Node at 10.0.0.1:8201 [Follower]"
2021-02-03T04:05:06.000Z [INFO]  raft: aborting pipeline replication: peer="{Voter n2 10.0.0.2:8201}"
`, "10.0.0.1:8201 led since before the logs begin, until 04:05:06.000: why is in no line"},
	{"the leader that others hear is the one that writes as a leader", `
n2 2021/02/03 04:05:06 raft: Rejecting vote request from 10.0.0.3:8300 since we have a leader: 10.0.0.1:8300
n1 2021/02/03 04:05:06 raft: Failed to contact 10.0.0.3:8300 in 500ms
`, "04:05:06 n1 led since before the logs begin, and still did when the logs end\n04:05:06 10.0.0.3:8300 asked"},
	{"a host that no line names is none of the others", `
n1 2021/02/03 04:05:06 [ERR] raft: peer {Voter 3c3c3c3c-1 10.0.0.3:4647} has newer term, stopping replication
n2 2021/02/03 04:05:08 Failed to make RequestVote RPC to 10.0.0.1:4647: read tcp 10.0.0.2:5503->10.0.0.1:4647: EOF
`, "10.0.0.3:4647 was at a higher term"},
	{"headings name the servers", `
**node-1**
2021-02-03T04:05:09.000Z [WARN]  raft: heartbeat timeout reached, starting election: last-leader=node-3v.dc:8201
...

Server 2:
2021-02-03T04:05:09.100Z [WARN]  raft: no known peers, aborting election

==> logs/node-3.log <==
2021-02-03T04:05:06.000Z [WARN]  raft: failed to contact quorum of nodes, stepping down
`, "node-3 led since before the logs begin, until 04:05:06.000 at the latest: it had lost contact with the " +
		"majority, and stepped down\n04:05:06.000 no leader is known for 3.1 s or more, until the logs end\n" +
		"Server-2: it knew no"},
	{"a handover is told when it is over", `
{"ts":"2021-02-03T04:05:06.000Z","msg":"1a [term: 2] received a MsgVote message with higher term from 2b [term: 3]"}
{"ts":"2021-02-03T04:05:06.001Z","msg":"1a lost leader 1a at term 3"}
{"ts":"2021-02-03T04:05:06.100Z","msg":"leadership transfer finished","new-leader-member-id":"2b"}
`, "until 04:05:06.001: it handed over to 2b, as it was asked to"},
	{"a slow disk, and no majority answers", `
2021-02-03 04:05:06.000 W | wal: sync duration of 1.5s, expected less than 1s
2021-02-03 04:05:08.000 1a1a1a1a1a1a stepped down to follower since quorum is not active
`, "stepped down at 04:05:08.000. Right before, the disk of 1a1a1a1a had taken 1.5 s for a write"},
	{"each reason is named", `
2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: i/o timeout
2021/02/03 04:05:16 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: connection refused
`, "(i/o timeout, connection refused), 2 times"},
	{"a follower tells of the election first", `
2021-02-03 04:05:06.000 1a1a1a1a elected leader 2b2b2b2b at term 3
2021-02-03 04:05:06.001 2b2b2b2b elected leader 2b2b2b2b at term 3
`, "04:05:06.000 2b2b2b2b led term 3, and still did"},
}

func TestPastedPieces(t *testing.T) {
	for _, test := range pasted {
		var r lines.Reader
		if err := r.Read("paste.txt", strings.NewReader(test.log)); err != nil {
			t.Fatal(err)
		}
		c, err := cluster.Of(r.Log())
		if err != nil {
			t.Errorf("%s: %v", test.name, err)
			continue
		}
		a := answer.Of(c)
		var told []string
		for _, line := range a.Lines(c) {
			told = append(told, answer.Clock(c, line.At)+" "+line.Text)
		}
		told = append(append(told, a.Rest(c)...), a.Sources(c)...)
		if got := strings.Join(told, "\n"); !strings.Contains(got, test.want) {
			t.Errorf("%s\nsays %s\nwant %s", test.name, got, test.want)
		}
	}
}

// TestRefusedLogs: what is no log of one Raft is called by its name.
func TestRefusedLogs(t *testing.T) {
	for log, want := range map[string]string{
		"zero1  | I0203 04:05:06.789000 16 log.go:34] 1 became leader at term 8\n" +
			"alpha1 | I0203 04:05:07.789000 17 log.go:34] 1 became leader at term 3": "zero1 and alpha1",
		"[7] 2021/02/03 04:05:06 [WRN] RAFT [a - _meta_] Falling behind": "the lines are of NATS",
		"2021-02-03 04:05:06.789 UTC 1 INFO 1 became leader at term 8 channel=alpha node=1\n" +
			"2021-02-03 04:05:07.789 UTC 2 INFO 1 became leader at term 3 channel=beta node=1": "alpha and beta",
		"I210203 04:05:06.789 1 raft.go:1  [n1,s1,r3/1:/Meta1] 1 became leader at term 8\n" +
			"I210203 04:05:06.789 1 raft.go:1  [n1,s1,r7/2:/Table] 2 became leader at term 5": "3 and 7",
	} {
		var r lines.Reader
		if err := r.Read("a", strings.NewReader(log+"\n")); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Of(r.Log()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\nsays %v, want %s", log, err, want)
		}
	}
}
