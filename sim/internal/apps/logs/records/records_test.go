package records_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/apps/logs/records"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/record"
)

// made is a cluster of three servers, of which the third has no log.
type made struct {
	cluster.Cluster
	answer.Answer
}

func begin() *made {
	m := &made{}
	m.Began = time.Date(2026, 12, 21, 23, 59, 58, 500e6, time.UTC)
	m.Grain = time.Millisecond
	m.Servers = []cluster.Server{{Name: "etcd-0", Logged: true}, {Name: "etcd-1", Logged: true}, {Name: "etcd-2"}}
	return m
}

func (m *made) at(ms int) time.Time { return m.Began.Add(time.Duration(ms) * time.Millisecond) }

// says adds a line of a server.
func (m *made) says(ms int, server, peer raft.ServerID, f lines.Fact) {
	m.Events = append(m.Events, cluster.Event{Fact: &f, At: m.at(ms), Server: server, Peer: peer})
	m.Ended = m.at(ms)
}

func (m *made) sees(ms int, server, leader raft.ServerID, f lines.Fact) {
	m.says(ms, server, 0, f)
	m.Events[len(m.Events)-1].Leader = leader
}

func (m *made) story(t *testing.T) string {
	t.Helper()
	var told strings.Builder
	if err := records.Of(&m.Cluster, &m.Answer).WriteStory(&told, timeline.Options{}, m.Began, m.Ended); err != nil {
		t.Fatal(err)
	}
	_, lines, _ := strings.Cut(told.String(), "known)\n")
	return lines
}

func wantStory(t *testing.T, got, want string) {
	t.Helper()
	if want = strings.TrimPrefix(want, "\n"); got != want {
		t.Errorf("the story is\n%s\nwant\n%s", got, want)
	}
}

func state(index raft.Index, term raft.Term) raft.LogState {
	return raft.LogState{Index: index, Term: term}
}

// deposed is a server that no longer hears the leader, and deposes it with a higher term.
func deposed() *made {
	m := begin()
	m.Leaderships = []answer.Leadership{{
		Leader: 2, Term: 98, From: m.at(0), To: m.at(1700), Before: true, End: answer.End{Cause: answer.Outranked},
	}}
	m.says(0, 1, 0, lines.Fact{Kind: lines.Stands, Term: 99})
	m.says(0, 1, 2, lines.Fact{Kind: lines.Asks, Message: raft.RequestVote, Term: 99, Own: state(97, 98)})
	m.says(0, 1, 3, lines.Fact{Kind: lines.Asks, Message: raft.RequestVote, Term: 99, Own: state(97, 98)})
	m.sees(0, 1, 2, lines.Fact{Kind: lines.LostLeader, Term: 99})
	m.says(1, 2, 1, lines.Fact{
		Kind: lines.Ignores, Message: raft.RequestVote, Term: 98, Own: state(123, 98), Theirs: state(97, 98),
	})
	m.says(1600, 1, 0, lines.Fact{Kind: lines.Stands, Term: 100})
	m.says(1700, 2, 1, lines.Fact{
		Kind: lines.Outranked, Message: raft.AppendEntriesResponse, Was: 98, Term: 100,
	})
	m.says(1700, 2, 0, lines.Fact{Kind: lines.Follows, Term: 100})
	m.says(1800, 2, 0, lines.Fact{Kind: lines.SlowDisk, Took: 1400 * time.Millisecond})
	return m
}

// Each sentence follows from lines. The term that was asked for when etcd-1 refused is in none.
func TestStoryOfALeaderThatIsDeposed(t *testing.T) {
	wantStory(t, deposed().story(t), `
  2026-12-21
23:59:58.500  ?L?  etcd-1  leads term 98, since before the logs begin
23:59:58.500  CL?  etcd-0  no longer hears from etcd-1: stands for election in term 99
23:59:58.500  CL?  etcd-0  asks etcd-1 etcd-2 for their votes (its log ends with entry 97 of term
                             98)
23:59:58.501  CL?  etcd-1  refuses etcd-0 its vote: it leads itself
  2026-12-22
00:00:00.100  CL?  etcd-0  is not elected in term 99: stands for election in term 100
00:00:00.200  C.?  etcd-1  no longer leads term 98: hears of term 100 from etcd-0
00:00:00.300  C.?  etcd-1  a write to its disk takes 1.4 s
00:00:00.300  C.?          the logs end
`)
}

// A server without a log is a leader as long as others follow it, and then it is not known what it is.
func TestAServerWithoutALog(t *testing.T) {
	m := begin()
	m.Leaderships = []answer.Leadership{
		{Leader: 3, Term: 5, From: m.at(10), To: m.at(2000)},
		{Leader: 1, Term: 6, From: m.at(2000), To: m.at(2100), End: answer.End{Cause: answer.LogsEnd}},
	}
	m.sees(10, 1, 3, lines.Fact{Kind: lines.SeesLeader, Term: 5})
	m.sees(11, 2, 3, lines.Fact{Kind: lines.SeesLeader, Term: 5})
	m.says(1900, 1, 0, lines.Fact{Kind: lines.Stands, Term: 6})
	m.says(1901, 2, 1, lines.Fact{Kind: lines.Grants, Message: raft.RequestVote, Term: 6})
	m.says(1902, 1, 2, lines.Fact{Kind: lines.Granted, Message: raft.RequestVote, Term: 6})
	m.says(2000, 1, 0, lines.Fact{Kind: lines.Leads, Term: 6})
	m.sees(2100, 2, 1, lines.Fact{Kind: lines.SeesLeader, Term: 6})
	wantStory(t, m.story(t), `
  2026-12-21
23:59:58.510  ??L  etcd-2  leads term 5
23:59:58.510  .?L  etcd-0  follows etcd-2, leader of term 5
23:59:58.511  ..L  etcd-1  follows etcd-2, leader of term 5
  2026-12-22
00:00:00.400  C.L  etcd-0  no longer hears from etcd-2: stands for election in term 6
00:00:00.401  C.L  etcd-1  votes for etcd-0 in term 6
00:00:00.500  L.L  etcd-0  has the votes of etcd-0 etcd-1: leads term 6
00:00:00.600  L.?  etcd-1  follows etcd-0, leader of term 6
00:00:00.600  L.?          the logs end
`)
}

// hashicorp/raft does not always say of which term it speaks.
func TestTermsThatAreNotSaid(t *testing.T) {
	m := begin()
	m.sees(0, 1, 2, lines.Fact{Kind: lines.Follows})
	m.says(500, 1, 0, lines.Fact{Kind: lines.Stands})
	m.says(600, 1, 0, lines.Fact{Kind: lines.Leads})
	m.says(900, 1, 0, lines.Fact{Kind: lines.NoQuorum})
	wantStory(t, m.story(t), `
  2026-12-21
23:59:58.500  .??  etcd-0  follows etcd-1
23:59:59.000  C??  etcd-0  no longer hears from etcd-1: stands for election
23:59:59.100  L??  etcd-0  leads
23:59:59.400  .??  etcd-0  no longer leads: no majority answers it
23:59:59.400  .??          the logs end
`)
}

// What happens for hours is folded, and what is new among it is told.
func TestAServerStandsInVainForHours(t *testing.T) {
	m := begin()
	for i := range 20_000 {
		term := raft.Term(i + 10)
		m.says(1500*i, 1, 0, lines.Fact{Kind: lines.Stands, Term: term})
		m.says(1500*i, 1, 2, lines.Fact{Kind: lines.Asks, Message: raft.RequestVote, Term: term, Own: state(7, 2)})
		m.says(1500*i+1, 2, 1, lines.Fact{
			Kind: lines.Refuses, Message: raft.RequestVote, Term: term, Own: state(9, 2), Theirs: state(7, 2),
		})
		if i == 15_000 {
			m.says(1500*i+2, 2, 3, lines.Fact{Kind: lines.Unreached, Text: "EOF"})
		}
	}
	wantStory(t, m.story(t), `
  2026-12-21
23:59:58.500  C??  etcd-0  stands for election in term 10
23:59:58.500  C??  etcd-0  asks etcd-1 for its vote (its log ends with entry 7 of term 2)
23:59:58.501  C??  etcd-1  refuses etcd-0 its vote: its own log is more up to date, it ends with
                             entry 9 of term 2
  2026-12-22
00:00:00.000  C??  etcd-0  is not elected in term 10: stands for election in term 11
06:14:58.500  C??  etcd-0  is not elected in term 15009: stands for election in term 15010 (14999
                             times since 00:00:01.500)
06:14:58.500  C??  etcd-0  asks etcd-1 for its vote (its log ends with entry 7 of term 2) (15000
                             times since 00:00:00.000)
06:14:58.501  C??  etcd-1  refuses etcd-0 its vote: its own log is more up to date, it ends with
                             entry 9 of term 2 (15000 times since 00:00:00.001)
06:14:58.502  C??  etcd-1  does not reach etcd-2 (EOF)
08:19:57.000  C??  etcd-0  is not elected in term 20008: stands for election in term 20009 (4999
                             times since 06:15:00.000)
08:19:57.000  C??  etcd-0  asks etcd-1 for its vote (its log ends with entry 7 of term 2) (4999
                             times since 06:15:00.000)
08:19:57.001  C??  etcd-1  refuses etcd-0 its vote: its own log is more up to date, it ends with
                             entry 9 of term 2 (4999 times since 06:15:00.001)
08:19:57.001  C??          the logs end
`)
}

// A file of the records has the names and the clock too: its story is the same.
func TestTheFileTellsTheSame(t *testing.T) {
	m := deposed()
	all := records.Of(&m.Cluster, &m.Answer)
	var file bytes.Buffer
	if err := all.WriteTrace(&file); err != nil {
		t.Fatal(err)
	}
	reader, err := trace.NewReader(bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	h := reader.Header()
	var told strings.Builder
	s := timeline.New(&told, timeline.Options{Servers: h.Nodes, Origin: h.Origin})
	if err := reader.Play(s.Observe, nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, got, _ := strings.Cut(told.String(), "known)\n"); got != m.story(t) {
		t.Errorf("the story of the file is\n%s, want\n%s", got, m.story(t))
	}
}

// The records are the same each time that they are played.
func TestRecordsAreTheSameEachTime(t *testing.T) {
	m := deposed()
	all := records.Of(&m.Cluster, &m.Answer)
	var first, second strings.Builder
	all.Play(func(r *record.Record) { fmt.Fprintln(&first, *r) })
	all.Play(func(r *record.Record) { fmt.Fprintln(&second, *r) })
	if first.String() != second.String() || first.Len() == 0 {
		t.Errorf("first\n%s\nthen\n%s", &first, &second)
	}
}

// Two leaders of one term are a violation, told with the lines that say so. A server that has lost what it had on disk
// begins its terms anew.
func TestATermHasOneLeader(t *testing.T) {
	for _, lost := range []bool{false, true} {
		m := begin()
		m.Leaderships = []answer.Leadership{{
			Leader: 1, Term: 5, From: m.at(10), To: m.at(90), Rivals: raft.SetOf(2),
			End: answer.End{Cause: answer.LogsEnd},
		}}
		m.says(10, 1, 0, lines.Fact{Kind: lines.Leads, Term: 5, Line: 34})
		if lost {
			m.says(50, 1, 0, lines.Fact{Kind: lines.Restored})
		}
		m.says(90, 2, 0, lines.Fact{Kind: lines.Leads, Term: 5, Line: 7})
		const violation = "etcd-0 and etcd-1 both lead term 5 (line 34 of etcd-0, line 7 of etcd-1)"
		if story := m.story(t); strings.Contains(story, violation) == lost {
			t.Errorf("the disk was lost: %v; the story is\n%s", lost, story)
		}
		var page strings.Builder
		if err := records.Of(&m.Cluster, &m.Answer).WritePage(&page, ""); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(page.String(), violation) == lost {
			t.Errorf("the disk was lost: %v; the page says otherwise", lost)
		}
	}
}
