package cases

import (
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

// TestSettings: what a server has said counts, then what its lines show, then what its program has by default. What
// the logs do not say is marked.
func TestSettings(t *testing.T) {
	said := &lines.Settings{Heartbeat: 500 * time.Millisecond, Election: 5 * time.Second, PreVote: lines.No}
	silent := func(took time.Duration) cluster.Event {
		return cluster.Event{Server: 2, Peer: 1, At: at(-1), Fact: &lines.Fact{Kind: lines.Unreached, Took: took}}
	}
	for _, test := range []struct {
		name      string
		id        string
		said      *lines.Settings
		events    []cluster.Event
		heartbeat time.Duration
		election  time.Duration
		guessed   bool
		preVote   bool
		unsaid    bool // whether they ask before they stand
	}{
		{"etcd says it", "8e9e05c52164694d", said, nil,
			500 * time.Millisecond, 5 * time.Second, false, false, false},
		{"etcd", "8e9e05c52164694d", nil, nil, 100 * time.Millisecond, time.Second, true, true, true},
		{"etcd asks first", "8e9e05c52164694d", nil, []cluster.Event{event(-9, 3, lines.PreStands, 4)},
			100 * time.Millisecond, time.Second, true, true, false},
		{"etcd does not", "8e9e05c52164694d", nil, []cluster.Event{event(-9, 3, lines.Stands, 4)},
			100 * time.Millisecond, time.Second, true, false, false},
		{"etcd was told to stand", "8e9e05c52164694d", nil,
			[]cluster.Event{event(-9, 3, lines.TakesOver, 3), event(-9, 3, lines.Stands, 4)},
			100 * time.Millisecond, time.Second, true, true, true},
		{"etcd stands often", "8e9e05c52164694d", nil,
			[]cluster.Event{event(-9, 3, lines.Stands, 4), event(-8.4, 3, lines.Stands, 5)},
			60 * time.Millisecond, 600 * time.Millisecond, true, false, false},
		{"Consul", "10.0.0.1:8300", nil, []cluster.Event{silent(2510 * time.Millisecond)},
			500 * time.Millisecond, 5 * time.Second, true, true, true},
		{"Nomad", "10.0.0.1:4647", nil, []cluster.Event{silent(630 * time.Millisecond)},
			100 * time.Millisecond, time.Second, true, true, true},
		{"Nomad by default", "10.0.0.1:4647", nil, nil, 100 * time.Millisecond, time.Second, true, true, true},
		{"Vault by default", "10.0.0.1:8201", nil, nil, 500 * time.Millisecond, 5 * time.Second, true, true, true},
		{"a test with hashicorp/raft", "10.0.0.1:9901", nil, []cluster.Event{silent(58 * time.Millisecond)},
			10 * time.Millisecond, 100 * time.Millisecond, true, true, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := &cluster.Cluster{Events: test.events, Servers: make([]cluster.Server, 3)}
			c.Servers[1].IDs, c.Servers[1].Settings = []string{test.id}, test.said
			s := settingsOf(c, &answer.Leadership{Leader: 2})
			if s.heartbeat != test.heartbeat || s.election != test.election || s.guessed() != test.guessed {
				t.Errorf("%v %v, %q", s.heartbeat, s.election, s.timersFrom)
			}
			if s.preVote != test.preVote || s.preVoteFrom.guessed != test.unsaid {
				t.Errorf("pre_vote %v, %q", s.preVote, s.preVoteFrom)
			}
			for _, from := range []source{s.timersFrom, s.preVoteFrom} {
				if strings.HasPrefix(from.String(), "?") != from.guessed {
					t.Errorf("%q: want a question mark only before a guess", from)
				}
			}
			golden.Printf(t, "timers: %v\npre_vote: %v", s.timersFrom, s.preVoteFrom)
		})
	}
}

// TestOtherSettings: a server that has said other settings than the rest has them in the scenario too.
func TestOtherSettings(t *testing.T) {
	c, a := stories[0].read()
	for i := range c.Servers {
		c.Servers[i].Settings = &lines.Settings{Election: time.Second, PreVote: lines.Yes}
	}
	c.Servers[2].Settings = &lines.Settings{Election: 5 * time.Second, PreVote: lines.No}
	one, err := scenario.Parse("case.toml", []byte(sceneOf(c, a, at(-1e6), at(1e6)).body()))
	if err != nil {
		t.Fatal(err)
	}
	own := one.Cluster.Own
	if len(own) != 1 || own[0].Server != 3 || own[0].ElectionTimeout == nil || own[0].PreVote == nil {
		t.Errorf("%+v", own)
	}
}

// TestHostileNames: whatever servers are called, a case is a scenario, and the name stands in a single line of it.
func TestHostileNames(t *testing.T) {
	for _, name := range []string{
		"", "a\n[[fault]]\ndo = \"crash\"", "\x00\x1b[31m", "\xff\xfe", "\u202eevil", strings.Repeat("long ", 100),
		`"""`, "%s%d",
	} {
		c, a := stories[0].read()
		for i := range c.Servers {
			c.Servers[i].Name = name
		}
		s := sceneOf(c, a, at(-1e6), at(1e6))
		s = s.with(s.guess()...)
		one, err := s.play(1)
		if err != nil {
			t.Fatalf("%q: %v", name, err)
		}
		if file := written(t, one); strings.Count(file, "\n[[fault]]") != 1 || strings.Contains(file, "\x1b") {
			t.Errorf("%q:\n%s", name, file)
		}
	}
}

// TestLongLogs: of weeks a case has the part around the leader that tells most.
func TestLongLogs(t *testing.T) {
	const day = 24 * 3600
	c, a := stories[1].read()
	for i := range a.Leaderships {
		l := &a.Leaderships[i]
		l.From, l.To = l.From.Add(time.Duration(i)*day*time.Second), l.To.Add(time.Duration(i)*day*time.Second)
	}
	a.Faults = []answer.Fault{
		{What: answer.Crash, Server: 3, From: at(-9 * day), To: at(-8 * day)},
		{What: answer.Isolated, Server: 1, From: at(-9 * day), To: at(day - 1)},
		{What: answer.Crash, Server: 1, From: at(3 * day)},
	}
	s := sceneOf(c, a, at(-1e6), at(1e6))
	certain, _ := s.known(a.Faults)
	s = s.with(certain...)
	if s.lost.Leader != raft.ServerID(2) || len(s.faults) != 1 || s.end.Sub(s.start) > 2*time.Minute {
		t.Errorf("%v of term %d, %v, with %+v", s.lost.Leader, s.lost.Term, s.end.Sub(s.start), s.faults)
	}
}

// TestFasterSettings: if the next leader of a Consul came sooner than its default allows, somebody has set
// other timers.
func TestFasterSettings(t *testing.T) {
	of, a := stories[2].read()
	for i := range of.Servers {
		of.Servers[i].IDs = []string{"10.0.0.1:8300"}
	}
	c, err := New(of, a, at(-60), at(60))
	if err != nil {
		t.Fatal(err)
	}
	if s := c.scene.settings; s.election != time.Second || !s.guessed() || c.Advise() != nil {
		t.Errorf("%+v, with the advice %v", s, c.Advise())
	}
}
