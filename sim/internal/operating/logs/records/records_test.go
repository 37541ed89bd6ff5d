package records_test

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/check"
	viewer "raftkv/sim/internal/apps/viewer/page"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/operating/logs/records"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// fixture is a cluster of three servers, of which the third has no log.
type fixture struct {
	cluster.Cluster
}

func begin() *fixture {
	m := &fixture{}
	m.Log = &lines.Log{Streams: make([]lines.Stream, 1)}
	m.Start = time.Date(2026, 12, 21, 23, 59, 58, 500e6, time.UTC)
	m.Resolution = time.Millisecond
	m.Servers = []cluster.Server{{Name: "etcd-0", HasLog: true}, {Name: "etcd-1", HasLog: true}, {Name: "etcd-2"}}
	return m
}

func (m *fixture) records() *records.Records {
	return records.New(incident.Analyze(&m.Cluster, m.Start, m.End))
}

func (m *fixture) at(ms int) time.Time { return m.Start.Add(time.Duration(ms) * time.Millisecond) }

// log adds a line.
func (m *fixture) log(ms int, server, peer raft.ServerID, f lines.Fact) {
	m.Events = append(m.Events, cluster.Event{Fact: &f, At: m.at(ms), Server: server, Peer: peer})
	m.End = m.at(ms)
}

func (m *fixture) logLeader(ms int, server, leader raft.ServerID, f lines.Fact) {
	m.log(ms, server, 0, f)
	m.Events[len(m.Events)-1].Leader = leader
}

// render returns the timeline as text and as lines.
func (m *fixture) render(t *testing.T) (text string, told []timeline.Line) {
	t.Helper()
	var b strings.Builder
	options := timeline.Options{OnLine: func(l timeline.Line) { told = append(told, l) }}
	if err := m.records().WriteTimeline(&b, options, m.Start, m.End); err != nil {
		t.Fatal(err)
	}
	return b.String(), told
}

var (
	// columns matches the time and the roles of the servers in a line of a timeline.
	columns = regexp.MustCompile(`(?m)^(\d\d:\d\d:[\d.]+) +(\S{3}) `)
	// datum matches a server name, a number, a time, or the error in one of the tests' facts.
	datum = regexp.MustCompile(`etcd-\d|\d+([:.]\d+)*|EOF`)
)

// sortedData returns the distinct matches of datum in s.
func sortedData(s string) []string {
	data := datum.FindAllString(s, -1)
	slices.Sort(data)
	return slices.Compact(data)
}

// wantTimeline checks the values in the timeline of m and passes its wording to a golden file. Each line of want has
// the time, the roles, the server or "-", and then the servers and numbers in the description, in any order.
func wantTimeline(t *testing.T, m *fixture, want string) {
	t.Helper()
	text, told := m.render(t)
	rows := columns.FindAllStringSubmatch(text, -1)
	wanted := strings.Split(strings.TrimSpace(want), "\n")
	if len(rows) != len(wanted) || len(told) != len(wanted) {
		t.Fatalf("got\n%s\nwant%s", text, want)
	}
	for i, line := range wanted {
		w := strings.Fields(line)
		got := append([]string{rows[i][1], rows[i][2], cmp.Or(told[i].Who, "-")}, sortedData(told[i].What)...)
		slices.Sort(w[3:])
		if !slices.Equal(got, w) {
			t.Errorf("%q: got %q, want %q", told[i].What, got, w)
		}
	}
	var dates []string
	for _, match := range regexp.MustCompile(`(?m)^ *(\d{4}-\d\d-\d\d)$`).FindAllStringSubmatch(text, -1) {
		dates = append(dates, match[1])
	}
	days := slices.Compact([]string{m.Start.Format(time.DateOnly), m.End.Format(time.DateOnly)})
	if !slices.Equal(dates, days) {
		t.Errorf("got the dates %q, want %q", dates, days)
	}
	golden.Printf(t, "%s", text)
}

func state(index raft.Index, term raft.Term) raft.LogState {
	return raft.LogState{Index: index, Term: term}
}

// deposed returns a cluster in which a server misses heartbeats and deposes the leader with a
// higher term.
func deposed() *fixture {
	m := begin()
	m.log(0, 1, 0, lines.Fact{Kind: lines.ElectionTimeout, Term: 98})
	m.log(0, 1, 0, lines.Fact{Kind: lines.BecameCandidate, Term: 99})
	m.log(0, 1, 2, lines.Fact{Kind: lines.VoteRequested, Message: raft.RequestVote, Term: 99, OwnLast: state(97, 98)})
	m.log(0, 1, 3, lines.Fact{Kind: lines.VoteRequested, Message: raft.RequestVote, Term: 99, OwnLast: state(97, 98)})
	m.logLeader(0, 1, 2, lines.Fact{Kind: lines.LeaderLost, Term: 99})
	m.log(1, 2, 1, lines.Fact{
		Kind: lines.VoteIgnored, Message: raft.RequestVote, Term: 98, OwnLast: state(123, 98), PeerLast: state(97, 98),
	})
	m.log(1600, 1, 0, lines.Fact{Kind: lines.BecameCandidate, Term: 100})
	m.log(1700, 2, 1, lines.Fact{
		Kind: lines.HigherTerm, Message: raft.AppendEntriesResponse, OldTerm: 98, Term: 100,
	})
	m.log(1700, 2, 0, lines.Fact{Kind: lines.BecameFollower, Term: 100})
	m.log(1800, 2, 0, lines.Fact{Kind: lines.SlowFsync, Took: 1400 * time.Millisecond})
	return m
}

// TestDeposedLeader checks that the timeline omits the term of the ignored request, which no line
// states.
func TestDeposedLeader(t *testing.T) {
	wantTimeline(t, deposed(), `
23:59:58.500  ?L?  etcd-1  98
23:59:58.500  CL?  etcd-0  etcd-1 99
23:59:58.500  CL?  etcd-0  etcd-1 etcd-2 97 98
23:59:58.501  CL?  etcd-1  etcd-0
00:00:00.100  CL?  etcd-0  99 100
00:00:00.200  C.?  etcd-1  98 100 etcd-0
00:00:00.300  C.?  etcd-1  1.4
00:00:00.300  C.?  -
`)
}

// TestAServerWithoutALog checks that such a server is leader while others follow it, and unknown
// afterward.
func TestAServerWithoutALog(t *testing.T) {
	m := begin()
	m.logLeader(10, 1, 3, lines.Fact{Kind: lines.LeaderSeen, Term: 5})
	m.logLeader(11, 2, 3, lines.Fact{Kind: lines.LeaderSeen, Term: 5})
	m.log(1900, 1, 0, lines.Fact{Kind: lines.BecameCandidate, Term: 6})
	m.log(1901, 2, 1, lines.Fact{Kind: lines.VoteGranted, Message: raft.RequestVote, Term: 6})
	m.log(1902, 1, 2, lines.Fact{Kind: lines.GrantReceived, Message: raft.RequestVote, Term: 6})
	m.log(2000, 1, 0, lines.Fact{Kind: lines.BecameLeader, Term: 6})
	m.logLeader(2100, 2, 1, lines.Fact{Kind: lines.LeaderSeen, Term: 6})
	wantTimeline(t, m, `
23:59:58.510  ??L  etcd-2  5
23:59:58.510  .?L  etcd-0  etcd-2 5
23:59:58.511  ..L  etcd-1  etcd-2 5
00:00:00.400  C.L  etcd-0  etcd-2 6
00:00:00.401  C.L  etcd-1  etcd-0 6
00:00:00.500  L.L  etcd-0  etcd-0 etcd-1 6
00:00:00.600  L.?  etcd-1  etcd-0 6
00:00:00.600  L.?  -
`)
}

// TestUnknownTerms checks lines of hashicorp/raft that state no term.
func TestUnknownTerms(t *testing.T) {
	m := begin()
	m.logLeader(0, 1, 2, lines.Fact{Kind: lines.BecameFollower})
	m.log(500, 1, 0, lines.Fact{Kind: lines.BecameCandidate})
	m.log(600, 1, 0, lines.Fact{Kind: lines.BecameLeader})
	m.log(900, 1, 0, lines.Fact{Kind: lines.QuorumLost})
	wantTimeline(t, m, `
23:59:58.500  ?L?  etcd-1
23:59:58.500  .L?  etcd-0  etcd-1
23:59:59.000  CL?  etcd-0  etcd-1
23:59:59.100  LL?  etcd-0
23:59:59.400  .??  etcd-0
23:59:59.400  .??  -
`)
}

// TestRepeatedElections checks that repeated events are folded and new ones are still shown.
func TestRepeatedElections(t *testing.T) {
	m := begin()
	for i := range 20_000 {
		term := raft.Term(i + 10)
		m.log(1500*i, 1, 0, lines.Fact{Kind: lines.BecameCandidate, Term: term})
		m.log(1500*i, 1, 2, lines.Fact{Kind: lines.VoteRequested, Message: raft.RequestVote, Term: term,
			OwnLast: state(7, 2)})
		m.log(1500*i+1, 2, 1, lines.Fact{
			Kind: lines.VoteRejected, Message: raft.RequestVote, Term: term, OwnLast: state(9, 2), PeerLast: state(7,
				2),
		})
		if i == 15_000 {
			m.log(1500*i+2, 2, 3, lines.Fact{Kind: lines.PeerUnreachable, Text: "EOF"})
		}
	}
	wantTimeline(t, m, `
23:59:58.500  C??  etcd-0  10
23:59:58.500  C??  etcd-0  etcd-1 7 2
23:59:58.501  C??  etcd-1  etcd-0 9 2
00:00:00.000  C??  etcd-0  10 11
06:14:58.500  C??  etcd-0  15009 15010 14999 00:00:01.500
06:14:58.500  C??  etcd-0  etcd-1 7 2 15000 00:00:00.000
06:14:58.501  C??  etcd-1  etcd-0 9 2 15000 00:00:00.001
06:14:58.502  C??  etcd-1  etcd-2 EOF
08:19:57.000  C??  etcd-0  20008 20009 4999 06:15:00.000
08:19:57.000  C??  etcd-0  etcd-1 7 2 4999 06:15:00.000
08:19:57.001  C??  etcd-1  etcd-0 9 2 4999 06:15:00.001
08:19:57.001  C??  -
`)
}

// TestTraceRoundTrip checks that a trace file yields the same timeline.
func TestTraceRoundTrip(t *testing.T) {
	m := deposed()
	all := m.records()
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
	if want, _ := m.render(t); told.String() != want {
		t.Errorf("the timeline of the file is\n%s, want\n%s", &told, want)
	}
}

func TestPlayIsRepeatable(t *testing.T) {
	m := deposed()
	all := m.records()
	var first, second strings.Builder
	all.Play(func(r *record.Record) { fmt.Fprintln(&first, *r) })
	all.Play(func(r *record.Record) { fmt.Fprintln(&second, *r) })
	if first.String() != second.String() || first.Len() == 0 {
		t.Errorf("first\n%s\nthen\n%s", &first, &second)
	}
}

// TestATermHasOneLeader checks that two leaders of one term are a violation, unless a server lost
// its disk.
func TestATermHasOneLeader(t *testing.T) {
	var violation string // the message, from the first iteration
	for _, lost := range []bool{false, true} {
		m := begin()
		m.log(10, 1, 0, lines.Fact{Kind: lines.BecameLeader, Term: 5, Line: 34})
		if lost {
			m.log(50, 1, 0, lines.Fact{Kind: lines.Restored})
		}
		m.log(90, 2, 0, lines.Fact{Kind: lines.BecameLeader, Term: 5, Line: 7})
		got := m.records().Violations()
		if (len(got) == 0) != lost {
			t.Fatalf("the disk was lost: %v; got the violations %+v", lost, got)
		}
		if !lost {
			violation = got[0].Message
			if want := []string{"34", "5", "7", "etcd-0", "etcd-1"}; got[0].Check != check.ElectionSafety.String() ||
				!slices.Equal(sortedData(violation), want) {
				t.Errorf("got %+v, want a violation of election safety that mentions %q", got[0], want)
			}
			golden.Printf(t, "%s", violation)
		}
		story, told := m.render(t)
		reports := func(l timeline.Line) bool { return strings.Contains(l.What, violation) }
		if slices.ContainsFunc(told, reports) == lost {
			t.Errorf("the disk was lost: %v; the timeline is\n%s", lost, story)
		}
		var page strings.Builder
		r := m.records()
		view := viewer.Logs{Header: r.Header(), Play: r.Play, Violations: r.Violations()}
		if err := view.Write(&page); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(html.UnescapeString(page.String()), violation) == lost {
			t.Errorf("the disk was lost: %v; the page says otherwise", lost)
		}
	}
}
