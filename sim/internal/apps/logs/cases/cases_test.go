package cases

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// at returns a moment so many seconds after noon.
func at(seconds float64) time.Time {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	return noon.Add(time.Duration(seconds * float64(time.Second)))
}

// story is a cluster of three etcd servers of which n2 was lost at noon, and n3 led 1.2 s later.
type story struct {
	name   string
	events []cluster.Event
	end    answer.End
	faults []answer.Fault
	wants  []string // lines of the scenario
}

func (s *story) read() (*cluster.Cluster, *answer.Answer) {
	c := &cluster.Cluster{Began: at(-60), Ended: at(60), Events: s.events, Grain: time.Millisecond}
	for _, name := range []string{"etcd-0", "etcd-1", "etcd-2"} {
		c.Servers = append(c.Servers, cluster.Server{Name: name, IDs: []string{"a1b2c3d4e5f60718"}, Logged: true})
	}
	return c, &answer.Answer{Faults: s.faults, Leaderships: []answer.Leadership{
		{Leader: 1, Term: 97, From: at(-60), To: at(-50), End: answer.End{Cause: answer.HandedOver, By: 2}},
		{Leader: 2, Term: 98, From: at(-49), To: at(0), End: s.end},
		{Leader: 3, Term: 101, From: at(1.2), To: at(60), End: answer.End{Cause: answer.LogsEnd}},
	}}
}

func event(seconds float64, server raft.ServerID, kind lines.Kind, term raft.Term) cluster.Event {
	return cluster.Event{At: at(seconds), Server: server, Fact: &lines.Fact{Kind: kind, Term: term}}
}

func slowSync(seconds float64, server raft.ServerID, took time.Duration) cluster.Event {
	return cluster.Event{At: at(seconds), Server: server, Fact: &lines.Fact{Kind: lines.SlowDisk, Took: took}}
}

// stories have one lost leader for each reason.
var stories = []story{
	{"deposed", []cluster.Event{event(-2.4, 1, lines.Stands, 99), event(-0.5, 1, lines.Stands, 100)},
		answer.End{Cause: answer.Outranked, By: 1, Term: 100, Heard: raft.SetOf(3), Behind: 28}, nil,
		[]string{`pre_vote = false`, `do = "cut"`, `link = {between = ["n2", "n1"]}`}},
	{"back", []cluster.Event{event(-45, 1, lines.Stands, 99)},
		answer.End{Cause: answer.Outranked, By: 1, Term: 115},
		[]answer.Fault{{What: answer.Isolated, Server: 1, From: at(-48), To: at(-0.1)}},
		[]string{`do = "isolate"`, `node = "n1"`, `for = "29.9s"`}},
	{"crash", nil, answer.End{Cause: answer.Crashed, By: 3, Back: at(7)},
		[]answer.Fault{{What: answer.Crash, Server: 2, From: at(0), To: at(7)}},
		[]string{`do = "crash"`, `node = "n2"`, `for = "7s"`}},
	{"gone", nil, answer.End{Cause: answer.Stopped, By: 3},
		[]answer.Fault{{What: answer.Crash, Server: 2, From: at(0)}}, []string{`do = "crash"`}},
	{"pause", nil, answer.End{Cause: answer.StoodStill, By: 3, Back: at(4.9)},
		[]answer.Fault{{What: answer.Pause, Server: 2, From: at(0), To: at(4.9)}},
		[]string{`do = "pause"`, `for = "4.9s"`}},
	{"disk", []cluster.Event{slowSync(1.4, 2, 2400*time.Millisecond)}, answer.End{Cause: answer.Unheard, By: 3}, nil,
		[]string{`fsync_blocks = true`, `do = "stall_disk"`, `for = "2.4s"`}},
	{"unheard", nil, answer.End{Cause: answer.Unheard, By: 3}, nil, []string{`do = "isolate"`, `node = "n2"`}},
	{"quorum", nil, answer.End{Cause: answer.NoQuorum},
		[]answer.Fault{{What: answer.Crash, Server: 1, From: at(-2.1), To: at(1)},
			{What: answer.Crash, Server: 3, From: at(-2.1), To: at(1)}}, []string{`node = "n1"`, `node = "n3"`}},
	{"handed", []cluster.Event{event(-0.01, 2, lines.HandsOver, 98)},
		answer.End{Cause: answer.Stopped, By: 3, Handed: true},
		[]answer.Fault{{What: answer.Crash, Server: 2, From: at(-0.02)}},
		[]string{`do = "transfer_leader"`, `node = "n3"`, `do = "crash"`, `after = "asked for"`}},
	{"removed", nil, answer.End{Cause: answer.TakenOut},
		[]answer.Fault{{What: answer.Crash, Server: 2, From: at(0.017)}}, // since it was removed
		[]string{`do = "remove_node"`, `node = "n2"`}},
}

// written returns the file of a case.
func written(t *testing.T, c *Case) string {
	t.Helper()
	var b strings.Builder
	if err := c.Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestCases: each reason for which a leader is lost makes a scenario that shows it. The files are in testdata, to be
// read.
func TestCases(t *testing.T) {
	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			c, err := func() (*Case, error) { c, a := s.read(); return New(c, a, at(-60), at(60)) }()
			if err != nil {
				t.Fatal(err)
			}
			if c.runs.same < 90 || c.runs.failed > 0 {
				t.Errorf("in %d runs the leader is lost likewise, and %d fail", c.runs.same, c.runs.failed)
			}
			// Pre-vote is for followers that come back with a higher term. Nothing helps against a crash or a pause:
			// a longer election timeout would only put off the next leader.
			if advice := c.Advise(); (advice != nil && advice.Setting != "") != (s.end.Cause == answer.Outranked) {
				t.Errorf("%+v", advice)
			}
			file := written(t, c)
			if _, err := scenario.Parse("case.toml", []byte(file)); err != nil {
				t.Error(err)
			}
			for _, line := range s.wants {
				if !slices.ContainsFunc(strings.Split(file, "\n"), func(has string) bool {
					return strings.HasPrefix(has, line)
				}) {
					t.Errorf("it lacks %s", line)
				}
			}
			golden.File(t, "testdata/"+s.name+".toml", file)
		})
	}
}
