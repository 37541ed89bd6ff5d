package lines

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
)

// kinds names the kinds of facts.
var kinds = []string{
	Started: "Started", Restored: "Restored", Stopping: "Stopping", Exited: "Exited", ForcedNew: "ForcedNew",
	BecameFollower: "BecameFollower", BecamePreCandidate: "BecamePreCandidate",
	BecameCandidate: "BecameCandidate", BecameLeader: "BecameLeader", LeaderSeen: "LeaderSeen",
	LeaderAnnounced: "LeaderAnnounced", LeaderLost: "LeaderLost", QuorumLost: "QuorumLost",
	HigherTerm: "HigherTerm",
	LowerTerm:  "LowerTerm", ElectionTimeout: "ElectionTimeout", NoLeader: "NoLeader",
	VoteRequested: "VoteRequested", VoteGranted: "VoteGranted", VoteRejected: "VoteRejected",
	VoteIgnored: "VoteIgnored", GrantReceived: "GrantReceived", RejectionReceived: "RejectionReceived",
	TransferStarted: "TransferStarted", TransferReceived: "TransferReceived", SlowFsync: "SlowFsync",
	LateHeartbeat: "LateHeartbeat", PeerUnreachable: "PeerUnreachable", ConnectionLost: "ConnectionLost",
	PeerActive: "PeerActive", Published: "Published", PeerAddress: "PeerAddress", Configuration: "Configuration",
	MemberRemoved: "MemberRemoved", NotMember: "NotMember", SnapshotRestored: "SnapshotRestored",
	LogConflict: "LogConflict", AlarmRaised: "AlarmRaised", AlarmDisarmed: "AlarmDisarmed",
	QuotaExceeded: "QuotaExceeded", Warning: "Warning",
}

// describe formats a fact without its time and position, as in "BecameLeader Self:1a Term:7".
func describe(f *Fact) string {
	text := kinds[f.Kind] + filled(reflect.ValueOf(Fact{
		Self: f.Self, Peer: f.Peer, Leader: f.Leader, Message: f.Message, Term: f.Term, OldTerm: f.OldTerm,
		OwnLast: f.OwnLast, PeerLast: f.PeerLast, Took: f.Took, Count: f.Count, Text: f.Text,
		Voters: f.Voters,
	}))
	if f.Settings != nil {
		text += filled(reflect.ValueOf(*f.Settings))
	}
	return text
}

// filled returns the fields of a struct that are not zero.
func filled(s reflect.Value) string {
	var b strings.Builder
	for i := range s.NumField() {
		if s.Field(i).IsZero() {
			continue
		}
		name := s.Type().Field(i).Name
		value := s.Field(i).Interface()
		if last, ok := value.(raft.LogState); ok {
			value = fmt.Sprintf("%d/%d", last.Index, last.Term)
		}
		fmt.Fprintf(&b, " %s:%v", name, value)
	}
	return b.String()
}

var (
	known  = compilePatterns()
	buffer = make([]byte, bufferSize)
)

// read parses a log, and drops the facts that only stand for warnings.
func read(t interface {
	Helper()
	Fatal(...any)
}, text string) *Log {
	t.Helper()
	r := Reader{patterns: known, buffer: buffer}
	if err := r.Read("n1.log", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	log := r.Log()
	log.Facts = slices.DeleteFunc(log.Facts, func(f Fact) bool { return f.Kind == Warning })
	return log
}

func describeAll(facts []Fact) []string {
	all := make([]string, len(facts))
	for i := range facts {
		all[i] = describe(&facts[i])
	}
	return all
}

// raftLines are messages of etcd's Raft library, without a header.
var raftLines = []struct{ line, want string }{
	{"newRaft 1a [peers: [1a,2b], term: 7, commit: 5, applied: 0, lastindex: 9, lastterm: 6]",
		"Restored Self:1a Term:7 OwnLast:9/6 Text:raft start Voters:[1a 2b]"},
	{"1a is starting a new election at term 7", "ElectionTimeout Self:1a Term:7"},
	{"1a became follower at term 7", "BecameFollower Self:1a Term:7"},
	{"1a became pre-candidate at term 7", "BecamePreCandidate Self:1a Term:7"},
	{"1a became candidate at term 8", "BecameCandidate Self:1a Term:8"},
	{"1a became leader at term 8", "BecameLeader Self:1a Term:8"},
	{"raft.node: 1a elected leader 2b at term 8", "LeaderSeen Self:1a Leader:2b Term:8"},
	{"raft.node: 1a changed leader from 2b to 3c at term 8", "LeaderSeen Self:1a Peer:2b Leader:3c Term:8"},
	{"raft.node: 1a lost leader 2b at term 8", "LeaderLost Self:1a Leader:2b Term:8"},
	{"raft: lost leader 2b at term 8", "LeaderLost Leader:2b Term:8"},
	{"1a stepped down to follower since quorum is not active", "QuorumLost Self:1a"},
	{"1a [term: 7] received a MsgAppResp message with higher term from 2b [term: 9]",
		"HigherTerm Self:1a Peer:2b Message:AppendEntriesResponse Term:9 OldTerm:7"},
	{"1a [term: 9] ignored a MsgHeartbeat message with lower term from 2b [term: 7]",
		"LowerTerm Self:1a Peer:2b Message:AppendEntries Term:9 OldTerm:7"},
	{"1a no leader at term 9; dropping index reading msg", "NoLeader Self:1a Term:9"},
	{"1a [logterm: 6, index: 11] sent MsgVote request to 2b at term 7",
		"VoteRequested Self:1a Peer:2b Message:RequestVote Term:7 OwnLast:11/6"},
	{"1a [logterm: 6, index: 11] sent MsgPreVote request to 2b at term 7",
		"VoteRequested Self:1a Peer:2b Message:PreVote Term:7 OwnLast:11/6"},
	{"1a [logterm: 6, index: 11, vote: 0] cast MsgVote for 2b [logterm: 6, index: 12] at term 7",
		"VoteGranted Self:1a Peer:2b Message:RequestVote Term:7 OwnLast:11/6 PeerLast:12/6"},
	{"1a [logterm: 6, index: 11, vote: 0] rejected MsgPreVote from 2b [logterm: 5, index: 12] at term 7",
		"VoteRejected Self:1a Peer:2b Message:PreVote Term:7 OwnLast:11/6 PeerLast:12/5"},
	{"1a [logterm: 6, index: 11, vote: 0] ignored MsgVote from 2b [logterm: 6, index: 9] at term 6: " +
		"lease is not expired (remaining ticks: 5)",
		"VoteIgnored Self:1a Peer:2b Message:RequestVote Term:6 OwnLast:11/6 PeerLast:9/6"},
	{"1a received MsgVoteResp from 2b at term 7", "GrantReceived Self:1a Peer:2b Message:RequestVote Term:7"},
	{"1a received MsgPreVoteResp rejection from 2b at term 7",
		"RejectionReceived Self:1a Peer:2b Message:PreVote Term:7"},
	{"1a2b switched to configuration voters=(6699 15437)", "Configuration Self:1a2b Voters:[1a2b 3c4d]"},
	{"1a switched to configuration voters=(1a 2b) learners=(3c)", "Configuration Self:1a Voters:[1a 2b]"},
	{"1a [term 7] starts to transfer leadership to 2b", "TransferStarted Self:1a Peer:2b Term:7"},
	{"1a [term 7] received MsgTimeoutNow from 2b and starts an election to get leadership.",
		"TransferReceived Self:1a Peer:2b Term:7"},
	{"1a [commit: 9] restored snapshot [index: 99, term: 7]",
		"SnapshotRestored Self:1a OwnLast:99/7"},
	{"found conflict at index 9 [existing term: 6, conflicting term: 7]", "LogConflict OwnLast:9/6 PeerLast:0/7"},
	{"tocommit(9) is out of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost?",
		"Exited"},

	// 2.x.
	{"1a [logterm: 6, index: 11] sent vote request to 2b at term 7",
		"VoteRequested Self:1a Peer:2b Message:RequestVote Term:7 OwnLast:11/6"},
	{"1a [logterm: 6, index: 11, vote: 0] voted for 2b [logterm: 6, index: 12] at term 7",
		"VoteGranted Self:1a Peer:2b Message:RequestVote Term:7 OwnLast:11/6 PeerLast:12/6"},
	{"1a [logterm: 6, index: 11, vote: 0] rejected vote from 2b [logterm: 5, index: 12] at term 17",
		"VoteRejected Self:1a Peer:2b Message:RequestVote OwnLast:11/6 PeerLast:12/5"},
	{"1a received vote from 2b at term 7", "GrantReceived Self:1a Peer:2b Message:RequestVote Term:7"},

	// Lines that are no facts.
	{"1a [quorum:2] has received 1 MsgVoteResp votes and 0 vote rejections", ""},
	{"[f:1,l:1542,t:14,c:1541,a:1541] [00000:00003] t14 became leader", ""},
	{"the leader became leader at term seven", ""},
}

func TestRaftLinesInEachFormat(t *testing.T) {
	at := time.Date(2021, 2, 3, 4, 5, 6, 789e6, time.UTC)
	for _, test := range raftLines {
		for _, form := range []string{
			"2021/02/03 04:05:06 raft: %s",         // until 2.1
			"2021-02-03 04:05:06.789 I | raft: %s", // until 3.3
			"raft2021/02/03 04:05:06 INFO: %s",     // 3.4
			`{"level":"info","ts":"2021-02-03T04:05:06.789Z","msg":"%s"}`,
			`{"level":"info","ts":"2021-02-03T05:05:06.789+0100","msg":"%s"}`,                  // in k3s
			`{"level":"info","ts":1612325106.789,"msg":"%s"}`,                                  // zap's defaults
			"2021-02-03T04:05:06.789Z\tinfo\traft/raft.go:1\t%s",                               // zap's console format
			`{"message":"%s","severity":"info","timestamp":"2021-02-03T04:05:06.789Z"}`,        // a collector
			`{"@message":"%s","@module":"raft","@timestamp":"2021-02-03T04:05:06.789000000Z"}`, // hclog
		} {
			line := fmt.Sprintf(form, test.line)
			facts := read(t, line+"\n").Facts
			if test.want == "" && len(facts) == 0 {
				continue
			}
			if len(facts) != 1 || describe(&facts[0]) != test.want {
				t.Errorf("%s\nsays %q, want %q", line, describeAll(facts), test.want)
				continue
			}
			f := facts[0]
			fine := strings.Contains(line, "789")
			if !f.At.Equal(at.Truncate(f.Resolution)) || fine == (f.Resolution == time.Second) {
				t.Errorf("%s\nis of %v, to %v", line, f.At, f.Resolution)
			}
		}
	}
}

// Headers.
const (
	object = `{"level":"info","ts":"2021-02-03T04:05:06.789Z",`
	plain  = "2021-02-03 04:05:06.789 "
	hclog  = "2021-02-03T04:05:06.789Z "
)

// otherLines are complete lines.
var otherLines = []struct {
	line string
	want []string
}{
	{object + `"msg":"starting an etcd server","etcd-version":"3.5.1",` +
		`"name":"m1","heartbeat-interval":"100ms","election-timeout":"1s",` +
		`"initial-cluster":"m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380","pre-vote":true}`,
		[]string{"Started Name:m1 Heartbeat:100ms Election:1s PreVote:1 Version:3.5.1 " +
			"Members:[{m1 http://10.0.0.1:2380} {m2 http://10.0.0.2:2380}]"}},
	{plain + "I | etcdmain: etcd Version: 3.3.5\n" +
		plain + "I | embed: name = m1\n" +
		plain + "I | embed: heartbeat = 100ms\n" +
		plain + "I | embed: election = 1000ms\n" +
		plain + "I | etcdserver: restarting member 1a in cluster 9e at commit index 8",
		[]string{"Started Self:1a Name:m1 Heartbeat:100ms Election:1s Version:3.3.5"}},
	{object + `"msg":"received signal; shutting down","signal":"terminated"}`,
		[]string{"Stopping Text:terminated"}},
	{plain + "N | pkg/osutil: received terminated signal, shutting down...",
		[]string{"Stopping Text:terminated"}},

	{object + `"msg":"slow fdatasync","took":"1.4s","expected-duration":"1s"}`,
		[]string{"SlowFsync Took:1.4s"}},
	{plain + "W | wal: sync duration of 1.4s, expected less than 1s", []string{"SlowFsync Took:1.4s"}},
	{object + `"msg":"leader failed to send out heartbeat on time; took too ` +
		`long, leader is overloaded likely from slow disk","to":"2b","exceeded-duration":"1.2µs"}`,
		[]string{"LateHeartbeat Peer:2b Took:1.2µs"}},
	{plain + "W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for " +
		"20.3ms, to 2b)", []string{"LateHeartbeat Peer:2b Took:20.3ms"}},
	{plain + "W | etcdserver: failed to send out heartbeat on time (deadline exceeded for 59.4ms)",
		[]string{"LateHeartbeat Took:59.4ms"}},

	{object + `"msg":"peer became inactive (message send to peer failed)",` +
		`"peer-id":"2b","error":"failed to read 2b on stream MsgApp v2 (read tcp 10.0.0.1:4->10.0.0.2:2380: ` +
		`i/o timeout)"}`,
		[]string{"PeerUnreachable Peer:2b Text:i/o timeout"}},
	{plain + "E | rafthttp: failed to dial 2b on stream Message (dial tcp 10.0.0.2:2380: connect: " +
		"connection refused)\n" + plain + "I | rafthttp: peer 2b became inactive",
		[]string{"PeerUnreachable Peer:2b Text:connection refused", "PeerUnreachable Peer:2b"}},
	{plain + `W | rafthttp: health check for peer 2b could not connect: <nil> (prober "X")`,
		[]string{"PeerUnreachable Peer:2b Message:" + Probe.String()}},
	{plain + "I | etcdserver: published {Name:m1 ClientURLs:[http://10.0.0.1:2379]} to cluster 9e",
		[]string{"Published Text:m1"}},
	{object + `"msg":"added member","local-member-id":"1a",` +
		`"added-peer-id":"2b","added-peer-peer-urls":["http://10.0.0.2:2380"]}`,
		[]string{"PeerAddress Self:1a Peer:2b Text:http://10.0.0.2:2380"}},
	{plain + "E | rafthttp: request cluster ID mismatch (got 9e want 8d)", []string{"NotMember Text:9e"}},
	{object + `"msg":"request cluster ID mismatch","remote-peer-server-name":"2b","remote-peer-cluster-id":"9e"}`,
		[]string{"NotMember Peer:2b Text:9e"}},
	{plain + "E | rafthttp: failed to read 2b on stream Message (context canceled)", nil},
	{plain + "C | etcdserver: read wal error (wal: crc mismatch) and cannot be repaired",
		[]string{"Exited"}},
	{plain + "C | etcdmain: listen tcp 10.0.0.1:2380: bind: address already in use",
		[]string{"Exited"}},

	{plain + "W | etcdserver: alarm NOSPACE raised by peer 1a", []string{"AlarmRaised Text:NOSPACE"}},
	{plain + "I | etcdserver: alarm disarmed action:DEACTIVATE memberID:7 alarm:NOSPACE ",
		[]string{"AlarmDisarmed Text:NOSPACE"}},
	{object + `"msg":"serving /health false due to an alarm","alarm":"memberID:7 alarm:CORRUPT "}`,
		[]string{"AlarmRaised Text:CORRUPT"}},
	{plain + "I | etcdserver: forcing restart of member 1a in cluster 9e", []string{"ForcedNew Self:1a"}},
	{hclog + "[INFO]  agent: Caught: signal=hangup\n==> Caught signal: hangup", nil},
	{hclog + `[INFO]  raft: updating configuration: command=AddNonvoter servers="[{Suffrage:Voter ID:n1 ` +
		`Address:10.0.0.1:8300} {Suffrage:Nonvoter ID:n2 Address:10.0.0.2:8300}]"`,
		[]string{"PeerAddress Peer:n1 Text:10.0.0.1:8300", "PeerAddress Peer:n2 Text:10.0.0.2:8300",
			"Configuration Voters:[n1]"}},

	// The format of PD.
	{`[2021/02/03 12:05:06.789 +08:00] [INFO] [raft.go:1] ["1a became leader at term 8"]`,
		[]string{"BecameLeader Self:1a Term:8"}},
	{`[2021/02/03 12:05:06.789 +08:00] [WARN] [wal.go:1] ["slow fdatasync"] [took=1.4s]`,
		[]string{"SlowFsync Took:1.4s"}},
	// Without timestamps, a long line is not joined with the next.
	{"1a [logterm: 6, index: 11] sent MsgVote request to 2b at term 7 and more\n1a became leader at term 7",
		[]string{"VoteRequested Self:1a Peer:2b Message:RequestVote Term:7 OwnLast:11/6",
			"BecameLeader Self:1a Term:7"}},

	{hclog + `[INFO]  agent.server.raft: entering candidate state: node="Node at 10.0.0.1:8300 ` +
		"[Candidate]\" term=8\n" +
		hclog + "[INFO]  agent.server.raft: election won: tally=2\n" +
		hclog + `[INFO]  agent.server.raft: entering leader state: leader="Node at 10.0.0.1:8300 [Leader]"`,
		[]string{"BecameCandidate Self:10.0.0.1:8300 Term:8", "BecameLeader Self:10.0.0.1:8300 Term:8"}},
	{hclog + `[INFO]  raft: entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=8` +
		"\n" + hclog + "[INFO]  raft: pre-vote successful, starting election: term=8 tally=2",
		[]string{"BecamePreCandidate Self:10.0.0.1:8300 Term:7", "BecameCandidate Self:10.0.0.1:8300 Term:8"}},
	{hclog + `[INFO]  raft: pipelining replication: peer="{Voter n2 10.0.0.2:8300}"`,
		[]string{"PeerAddress Peer:n2 Text:10.0.0.2:8300", "PeerActive Peer:n2"}},
	{`{"@level":"warn","@message":"failed to contact","@module":"raft","@timestamp":"2021-02-03T04:05:06.789000Z",` +
		`"server-id":"n2","time":505790924}`,
		[]string{"PeerUnreachable Peer:n2 Message:AppendEntries Took:505.790924ms"}},
	{"2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8\n" +
		"2021/02/03 04:05:06 [INFO] raft: Election won. Tally: 2\n" +
		"2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state",
		[]string{"BecameCandidate Self:10.0.0.1:8300 Term:8", "BecameLeader Self:10.0.0.1:8300 Term:8"}},
	{"2021/02/03 04:05:06 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 since our last index is greater " +
		"(9, 7)",
		[]string{"VoteRejected Peer:10.0.0.2:8300 Message:RequestVote OwnLast:9/0 PeerLast:7/0"}},
	{"2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from \"10.0.0.2:8300\" reached, starting election",
		[]string{"LeaderLost Leader:10.0.0.2:8300"}},
	{"2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: dial tcp: connection refused",
		[]string{"PeerUnreachable Peer:10.0.0.2:8300 Message:AppendEntries Text:connection refused"}},
	{hclog + "[WARN]  raft: no known peers, aborting election", []string{"NoLeader"}},
	{hclog + "[INFO]  raft: removed ourself, shutting down", []string{"MemberRemoved"}},
	{"2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from \"\" reached, starting election",
		[]string{"ElectionTimeout"}},
}

func TestLinesOfPrograms(t *testing.T) {
	for _, test := range otherLines {
		if got := describeAll(read(t, test.line+"\n").Facts); !slices.Equal(got, test.want) {
			t.Errorf("%s\nsays %q\nwant %q", test.line, got, test.want)
		}
	}
}

// TestEachKindHasAPattern checks that every kind has a pattern.
func TestEachKindHasAPattern(t *testing.T) {
	for kind := Started; kind < Warning; kind++ {
		if !slices.ContainsFunc(known.matchers, func(f matcher) bool { return f.kind == kind }) {
			t.Errorf("no line says that one %s", kinds[kind])
		}
	}
}
