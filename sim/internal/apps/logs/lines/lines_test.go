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

// kinds is how the tests call the kinds of facts.
var kinds = []string{
	Started: "Started", Restored: "Restored", Stopping: "Stopping",
	Follows: "Follows", PreStands: "PreStands", Stands: "Stands", Leads: "Leads",
	SeesLeader: "SeesLeader", LostLeader: "LostLeader", NoQuorum: "NoQuorum", Outranked: "Outranked",
	Asks: "Asks", Grants: "Grants", Refuses: "Refuses", Ignores: "Ignores", Granted: "Granted", Denied: "Denied",
	HandsOver: "HandsOver", TakesOver: "TakesOver",
	SlowDisk: "SlowDisk", SlowRequest: "SlowRequest", LateHeartbeat: "LateHeartbeat",
	Unreached: "Unreached", Closed: "Closed", Reached: "Reached", ClockDiffers: "ClockDiffers",
	Named: "Named", Located: "Located",
	TimesOut: "TimesOut", Outranks: "Outranks", Leaderless: "Leaderless", Stalled: "Stalled",
	Removed: "Removed", Voters: "Voters", Left: "Left", Foreign: "Foreign",
	Replaced: "Replaced", Overwrites: "Overwrites", Replicated: "Replicated", Rebooted: "Rebooted",
}

// says returns what a fact says, but for its time and place: Leads Self:1a Term:7.
func says(f *Fact) string {
	text := kinds[f.Kind] + filled(reflect.ValueOf(Fact{
		Self: f.Self, Peer: f.Peer, Leader: f.Leader, Message: f.Message, Term: f.Term, Was: f.Was,
		Own: f.Own, Theirs: f.Theirs, Took: f.Took, Count: f.Count, Text: f.Text,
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
		name, value := s.Type().Field(i).Name, s.Field(i).Interface()
		if last, ok := value.(raft.LogState); ok {
			value = fmt.Sprintf("%d/%d", last.Index, last.Term)
		}
		fmt.Fprintf(&b, " %s:%v", name, value)
	}
	return b.String()
}

var (
	known  = learn()
	buffer = make([]byte, room)
)

// read returns what a log says.
func read(t interface {
	Helper()
	Fatal(...any)
}, text string) *Log {
	t.Helper()
	r := Reader{known: known, buffer: buffer}
	if err := r.Read("n1.log", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	return r.Log()
}

func allSay(facts []Fact) []string {
	all := make([]string, len(facts))
	for i := range facts {
		all[i] = says(&facts[i])
	}
	return all
}

// raftLines has what etcd's Raft prints, without what loggers put in front.
var raftLines = []struct{ line, want string }{
	{"newRaft 1a [peers: [1a,2b], term: 7, commit: 5, applied: 0, lastindex: 9, lastterm: 6]",
		"Restored Self:1a Term:7 Own:9/6 Text:1a,2b"},
	{"1a is starting a new election at term 7", "TimesOut Self:1a Term:7"},
	{"1a became follower at term 7", "Follows Self:1a Term:7"},
	{"1a became pre-candidate at term 7", "PreStands Self:1a Term:7"},
	{"1a became candidate at term 8", "Stands Self:1a Term:8"},
	{"1a became leader at term 8", "Leads Self:1a Term:8"},
	{"raft.node: 1a elected leader 2b at term 8", "SeesLeader Self:1a Leader:2b Term:8"},
	{"raft.node: 1a changed leader from 2b to 3c at term 8", "SeesLeader Self:1a Peer:2b Leader:3c Term:8"},
	{"raft.node: 1a lost leader 2b at term 8", "LostLeader Self:1a Leader:2b Term:8"},
	{"raft: lost leader 2b at term 8", "LostLeader Leader:2b Term:8"},
	{"1a stepped down to follower since quorum is not active", "NoQuorum Self:1a"},
	{"1a [term: 7] received a MsgAppResp message with higher term from 2b [term: 9]",
		"Outranked Self:1a Peer:2b Message:AppendEntriesResponse Term:9 Was:7"},
	{"1a [term: 9] ignored a MsgHeartbeat message with lower term from 2b [term: 7]",
		"Outranks Self:1a Peer:2b Message:AppendEntries Term:9 Was:7"},
	{"1a no leader at term 9; dropping index reading msg", "Leaderless Self:1a Term:9"},
	{"1a A tick missed to fire. Node blocks too long!", "Stalled Self:1a"},
	{"1a [logterm: 6, index: 11] sent MsgVote request to 2b at term 7",
		"Asks Self:1a Peer:2b Message:RequestVote Term:7 Own:11/6"},
	{"1a [logterm: 6, index: 11] sent MsgPreVote request to 2b at term 7",
		"Asks Self:1a Peer:2b Message:PreVote Term:7 Own:11/6"},
	{"1a [logterm: 6, index: 11, vote: 0] cast MsgVote for 2b [logterm: 6, index: 12] at term 7",
		"Grants Self:1a Peer:2b Message:RequestVote Term:7 Own:11/6 Theirs:12/6"},
	{"1a [logterm: 6, index: 11, vote: 0] rejected MsgPreVote from 2b [logterm: 5, index: 12] at term 7",
		"Refuses Self:1a Peer:2b Message:PreVote Term:7 Own:11/6 Theirs:12/5"},
	{"1a [logterm: 6, index: 11, vote: 0] ignored MsgVote from 2b [logterm: 6, index: 9] at term 6: " +
		"lease is not expired (remaining ticks: 5)",
		"Ignores Self:1a Peer:2b Message:RequestVote Term:6 Own:11/6 Theirs:9/6"},
	{"1a received MsgVoteResp from 2b at term 7", "Granted Self:1a Peer:2b Message:RequestVote Term:7"},
	{"1a received MsgPreVoteResp rejection from 2b at term 7", "Denied Self:1a Peer:2b Message:PreVote Term:7"},
	{"1a switched to configuration voters=(6699 15437)", "Voters Self:1a Text:1a2b,3c4d"},
	{"1a [term 7] starts to transfer leadership to 2b", "HandsOver Self:1a Peer:2b Term:7"},
	{"1a [term 7] received MsgTimeoutNow from 2b and starts an election to get leadership.",
		"TakesOver Self:1a Peer:2b Term:7"},
	{"1a [commit: 9] restored snapshot [index: 99, term: 7]",
		"Replaced Self:1a Own:99/7"},
	{"found conflict at index 9 [existing term: 6, conflicting term: 7]", "Overwrites Own:9/6 Theirs:0/7"},
	{"tocommit(9) is out of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost?",
		"Stopping Text:" + lostAcknowledged},

	// 2.x.
	{"1a [logterm: 6, index: 11] sent vote request to 2b at term 7",
		"Asks Self:1a Peer:2b Message:RequestVote Term:7 Own:11/6"},
	{"1a [logterm: 6, index: 11, vote: 0] voted for 2b [logterm: 6, index: 12] at term 7",
		"Grants Self:1a Peer:2b Message:RequestVote Term:7 Own:11/6 Theirs:12/6"},
	{"1a [logterm: 6, index: 11, vote: 0] rejected vote from 2b [logterm: 5, index: 12] at term 17",
		"Refuses Self:1a Peer:2b Message:RequestVote Own:11/6 Theirs:12/5"},
	{"1a received vote from 2b at term 7", "Granted Self:1a Peer:2b Message:RequestVote Term:7"},

	// What says nothing here, or is of another program.
	{"1a [quorum:2] has received 1 MsgVoteResp votes and 0 vote rejections", ""},
	{"[f:1,l:1542,t:14,c:1541,a:1541] [00000:00003] t14 became leader", ""},
	{"the leader became leader at term seven", ""},
}

func TestRaftSaysTheSameInEachVersionOfEtcd(t *testing.T) {
	at := time.Date(2021, 2, 3, 4, 5, 6, 789e6, time.UTC)
	for _, test := range raftLines {
		for _, form := range []string{
			"2021/02/03 04:05:06 raft: %s",         // until 2.1
			"2021-02-03 04:05:06.789 I | raft: %s", // until 3.3
			"raft2021/02/03 04:05:06 INFO: %s",     // 3.4
			`{"level":"info","ts":"2021-02-03T04:05:06.789Z","msg":"%s"}`,
			`{"level":"info","ts":"2021-02-03T05:05:06.789+0100","msg":"%s"}`,                  // in k3s
			`{"level":"info","ts":1612325106.789,"msg":"%s"}`,                                  // by zap's defaults
			"2021-02-03T04:05:06.789Z\tinfo\traft/raft.go:1\t%s",                               // zap for a console
			`{"message":"%s","severity":"info","timestamp":"2021-02-03T04:05:06.789Z"}`,        // by a collector
			`{"@message":"%s","@module":"raft","@timestamp":"2021-02-03T04:05:06.789000000Z"}`, // as hclog has it
		} {
			line := fmt.Sprintf(form, test.line)
			facts := read(t, line+"\n").Facts
			if test.want == "" && len(facts) == 0 {
				continue
			}
			if len(facts) != 1 || says(&facts[0]) != test.want {
				t.Errorf("%s\nsays %q, want %q", line, allSay(facts), test.want)
				continue
			}
			f, fine := facts[0], strings.Contains(line, "789")
			if !f.At.Equal(at.Truncate(f.Grain)) || fine == (f.Grain == time.Second) {
				t.Errorf("%s\nis of %v, to %v", line, f.At, f.Grain)
			}
		}
	}
}

// What stands in front of the lines.
const (
	object = `{"level":"info","ts":"2021-02-03T04:05:06.789Z",`
	text   = "2021-02-03 04:05:06.789 "
	hclog  = "2021-02-03T04:05:06.789Z "
)

// otherLines are whole lines, as the programs print them.
var otherLines = []struct {
	line string
	want []string
}{
	{object + `"msg":"starting an etcd server","etcd-version":"3.5.1",` +
		`"name":"m1","heartbeat-interval":"100ms","election-timeout":"1s",` +
		`"initial-cluster":"m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380","pre-vote":true}`,
		[]string{"Started Name:m1 Heartbeat:100ms Election:1s PreVote:1 Version:3.5.1 " +
			"Members:[{m1 http://10.0.0.1:2380} {m2 http://10.0.0.2:2380}]"}},
	{text + "I | etcdmain: etcd Version: 3.3.5\n" +
		text + "I | embed: name = m1\n" +
		text + "I | embed: heartbeat = 100ms\n" +
		text + "I | embed: election = 1000ms\n" +
		text + "I | etcdserver: restarting member 1a in cluster 9e at commit index 8",
		[]string{"Started Self:1a Name:m1 Heartbeat:100ms Election:1s Version:3.3.5"}},
	{object + `"msg":"received signal; shutting down","signal":"terminated"}`,
		[]string{"Stopping Text:terminated"}},
	{text + "N | pkg/osutil: received terminated signal, shutting down...",
		[]string{"Stopping Text:terminated"}},

	{object + `"msg":"slow fdatasync","took":"1.4s","expected-duration":"1s"}`,
		[]string{"SlowDisk Took:1.4s"}},
	{text + "W | wal: sync duration of 1.4s, expected less than 1s", []string{"SlowDisk Took:1.4s"}},
	{object + `"msg":"apply request took too long","took":"1.4s"}`,
		[]string{"SlowRequest Took:1.4s"}},
	{text + "W | etcdserver: read-only range request \"key:\\\"a\\\" \" with result " +
		"\"range_response_count:0 size:5\" took too long (140.5ms) to execute", []string{"SlowRequest Took:140.5ms"}},
	{object + `"msg":"leader failed to send out heartbeat on time; took too ` +
		`long, leader is overloaded likely from slow disk","to":"2b","exceeded-duration":"1.2µs"}`,
		[]string{"LateHeartbeat Peer:2b Took:1.2µs"}},
	{text + "W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for " +
		"20.3ms, to 2b)", []string{"LateHeartbeat Peer:2b Took:20.3ms"}},
	{text + "W | etcdserver: failed to send out heartbeat on time (deadline exceeded for 59.4ms)",
		[]string{"LateHeartbeat Took:59.4ms"}},

	{object + `"msg":"peer became inactive (message send to peer failed)",` +
		`"peer-id":"2b","error":"failed to read 2b on stream MsgApp v2 (read tcp 10.0.0.1:4->10.0.0.2:2380: ` +
		`i/o timeout)"}`,
		[]string{"Unreached Peer:2b Text:i/o timeout"}},
	{text + "E | rafthttp: failed to dial 2b on stream Message (dial tcp 10.0.0.2:2380: connect: " +
		"connection refused)\n" + text + "I | rafthttp: peer 2b became inactive",
		[]string{"Unreached Peer:2b Count:2 Text:connection refused"}},
	{text + `W | rafthttp: health check for peer 2b could not connect: <nil> (prober "X")`,
		[]string{"Unreached Peer:2b"}},
	{text + "W | rafthttp: the clock difference against peer 2b is too high [12.4s > 1s]",
		[]string{"ClockDiffers Peer:2b Took:12.4s"}},
	{text + "I | etcdserver: published {Name:m1 ClientURLs:[http://10.0.0.1:2379]} to cluster 9e",
		[]string{"Named Text:m1"}},
	{object + `"msg":"added member","local-member-id":"1a",` +
		`"added-peer-id":"2b","added-peer-peer-urls":["http://10.0.0.2:2380"]}`,
		[]string{"Located Self:1a Peer:2b Text:http://10.0.0.2:2380"}},
	{text + "E | rafthttp: request cluster ID mismatch (got 9e want 8d)", []string{"Foreign Text:9e"}},
	{object + `"msg":"request cluster ID mismatch","remote-peer-server-name":"2b","remote-peer-cluster-id":"9e"}`,
		[]string{"Foreign Peer:2b Text:9e"}},
	{object + `"msg":"leadership transfer finished","local-member-id":"1a","old-leader-member-id":"1a",` +
		`"new-leader-member-id":"2b"}`, []string{"SeesLeader Self:1a Peer:1a Leader:2b Text:" + transferred}},
	{text + "E | rafthttp: failed to read 2b on stream Message (context canceled)", nil},
	{text + "W | rafthttp: dropped MsgHeartbeatResp to 2b since pipeline's sending buffer is full",
		[]string{"Unreached Peer:2b Message:AppendEntriesResponse"}},
	{text + "C | etcdserver: read wal error (wal: crc mismatch) and cannot be repaired",
		[]string{"Stopping Text:" + damagedLog}},
	{text + "C | etcdmain: listen tcp 10.0.0.1:2380: bind: address already in use",
		[]string{"Stopping Text:address already in use"}},

	// Of PD and other programs with its log format.
	{`[2021/02/03 12:05:06.789 +08:00] [INFO] [raft.go:1] ["1a became leader at term 8"]`,
		[]string{"Leads Self:1a Term:8"}},
	{`[2021/02/03 12:05:06.789 +08:00] [WARN] [wal.go:1] ["slow fdatasync"] [took=1.4s]`,
		[]string{"SlowDisk Took:1.4s"}},
	// Without times, nothing shows that a long line goes on.
	{"1a [logterm: 6, index: 11] sent MsgVote request to 2b at term 7 and more\n1a became leader at term 7",
		[]string{"Asks Self:1a Peer:2b Message:RequestVote Term:7 Own:11/6", "Leads Self:1a Term:7"}},

	{hclog + `[INFO]  agent.server.raft: entering candidate state: node="Node at 10.0.0.1:8300 ` +
		"[Candidate]\" term=8\n" +
		hclog + "[INFO]  agent.server.raft: election won: tally=2\n" +
		hclog + `[INFO]  agent.server.raft: entering leader state: leader="Node at 10.0.0.1:8300 [Leader]"`,
		[]string{"Stands Self:10.0.0.1:8300 Term:8", "Leads Self:10.0.0.1:8300 Term:8"}},
	{hclog + `[INFO]  raft: entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=8` +
		"\n" + hclog + "[INFO]  raft: pre-vote successful, starting election: term=8 tally=2",
		[]string{"PreStands Self:10.0.0.1:8300 Term:7", "Stands Self:10.0.0.1:8300 Term:8"}},
	{hclog + `[INFO]  raft: pipelining replication: peer="{Voter n2 10.0.0.2:8300}"`,
		[]string{"Located Peer:n2 Text:10.0.0.2:8300", "Reached Peer:n2"}},
	{`{"@level":"warn","@message":"failed to contact","@module":"raft","@timestamp":"2021-02-03T04:05:06.789000Z",` +
		`"server-id":"n2","time":505790924}`, []string{"Unreached Peer:n2 Message:AppendEntries Took:505.790924ms"}},
	{"2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8\n" +
		"2021/02/03 04:05:06 [INFO] raft: Election won. Tally: 2\n" +
		"2021/02/03 04:05:06 [INFO] raft: Node at 10.0.0.1:8300 [Leader] entering Leader state",
		[]string{"Stands Self:10.0.0.1:8300 Term:8", "Leads Self:10.0.0.1:8300 Term:8"}},
	{"2021/02/03 04:05:06 [WARN] raft: Rejecting vote request from 10.0.0.2:8300 since our last index is greater " +
		"(9, 7)",
		[]string{"Refuses Peer:10.0.0.2:8300 Message:RequestVote Own:9/0 Theirs:7/0"}},
	{"2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from \"10.0.0.2:8300\" reached, starting election",
		[]string{"LostLeader Leader:10.0.0.2:8300"}},
	{"2021/02/03 04:05:06 [ERR] raft: Failed to heartbeat to 10.0.0.2:8300: dial tcp: connection refused",
		[]string{"Unreached Peer:10.0.0.2:8300 Message:AppendEntries Text:connection refused"}},
	{hclog + "[WARN]  raft: no known peers, aborting election", []string{"Leaderless Text:" + notStarted}},
	{hclog + "[INFO]  raft: removed ourself, shutting down", []string{"Removed"}},
	{"2021/02/03 04:05:06 [WARN] raft: Heartbeat timeout from \"\" reached, starting election", []string{"TimesOut"}},
}

func TestLinesOfPrograms(t *testing.T) {
	for _, test := range otherLines {
		if got := allSay(read(t, test.line+"\n").Facts); !slices.Equal(got, test.want) {
			t.Errorf("%s\nsays %q\nwant %q", test.line, got, test.want)
		}
	}
}

// Whether a process gave up does not depend on the wording of our own message.
func TestGaveUp(t *testing.T) {
	for line, want := range map[string]bool{
		"read wal error (wal: crc mismatch)":        true,
		"create wal error: no space left on device": true,
		"received terminated signal, shutting down": false,
		"Gracefully shutting down agent":            false,
	} {
		f := read(t, text+line+"\n").Facts[0]
		if f.paraphrased {
			f.Text = "signal"
		}
		if f.Kind != Stopping || f.GaveUp() != want {
			t.Errorf("%s: got %s, GaveUp() = %v, want %v", line, says(&f), f.GaveUp(), want)
		}
	}
}

// Each wording is found by its own anchor, or no line would ever be read by it.
func TestEachKindHasWords(t *testing.T) {
	for kind := Started; kind < KindCount; kind++ {
		if !slices.ContainsFunc(known.forms, func(f form) bool { return f.kind == kind }) {
			t.Errorf("no line says that one %s", kinds[kind])
		}
	}
}
