package cases

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/scenario"
)

// moments are times around a few hours, some of them unknown, and exact to a millisecond, a second, or not at all.
func moments() *rapid.Generator[time.Time] {
	return rapid.Custom(func(t *rapid.T) time.Time {
		unit := rapid.SampledFrom([]time.Duration{0, 1, time.Millisecond, time.Second, time.Minute}).Draw(t, "unit")
		if unit == 0 {
			return time.Time{}
		}
		return at(0).Add(unit * time.Duration(rapid.IntRange(-300, 300).Draw(t, "units")))
	})
}

// TestAnyAnswerMakesAScenario: whatever an answer holds, also what no logs show, a case can be read.
func TestAnyAnswerMakesAScenario(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		servers := rapid.IntRange(2, 9).Draw(t, "servers")
		id := rapid.Custom(func(t *rapid.T) raft.ServerID {
			return raft.ServerID(rapid.IntRange(1, servers).Draw(t, "id"))
		})
		c := &cluster.Cluster{Servers: make([]cluster.Server, servers), Grain: time.Second}
		for range rapid.IntRange(0, 5).Draw(t, "events") {
			kind := rapid.SampledFrom([]lines.Kind{lines.Stands, lines.PreStands, lines.SlowDisk, lines.HandsOver,
				lines.Unreached}).Draw(t, "kind")
			took := time.Duration(rapid.IntRange(0, 5000).Draw(t, "took")) * time.Millisecond
			c.Events = append(c.Events, cluster.Event{
				At: moments().Draw(t, "at"), Server: id.Draw(t, "server"), Peer: id.Draw(t, "peer"),
				Fact: &lines.Fact{Kind: kind, Term: raft.Term(rapid.IntRange(0, 9).Draw(t, "term")), Took: took},
			})
		}
		a := new(answer.Answer)
		for range rapid.IntRange(1, 3).Draw(t, "leaderships") {
			a.Leaderships = append(a.Leaderships, answer.Leadership{
				Leader: id.Draw(t, "leader"), From: moments().Draw(t, "from"), To: moments().Draw(t, "to"),
				End: answer.End{
					Cause: answer.Cause(rapid.IntRange(0, int(answer.TakenOut)+1).Draw(t, "cause")),
					By:    raft.ServerID(rapid.IntRange(0, servers).Draw(t, "by")), Back: moments().Draw(t, "back"),
				},
			})
		}
		for range rapid.IntRange(0, 4).Draw(t, "faults") {
			a.Faults = append(a.Faults, answer.Fault{
				What:   answer.What(rapid.IntRange(1, int(answer.SlowDisk)).Draw(t, "what")),
				Server: id.Draw(t, "server"), Peer: id.Draw(t, "peer"), Likely: rapid.Bool().Draw(t, "likely"),
				From: moments().Draw(t, "from"), To: moments().Draw(t, "to"),
			})
		}
		s := sceneOf(c, a, at(-1e9), at(1e9))
		if s == nil {
			return
		}
		certain, likely := s.known(a.Faults)
		for _, more := range [][]fault{nil, likely, s.guess()} {
			body := s.with(append(certain, more...)...).body()
			if _, err := scenario.Parse("case.toml", []byte(body)); err != nil {
				t.Fatalf("%v\n%s", err, body)
			}
		}
	})
}
