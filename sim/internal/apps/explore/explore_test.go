package explore

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"reflect"
	"sync"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
)

// clustersOf returns the states of the servers that a search finds, each under all names that they can have.
func clustersOf(scope Scope, a assumptions) map[string]bool {
	s, found := newSearch(&scope, a), map[string]bool{}
	for more := true; more; more = s.advance(oneByOne) {
		for i := range s.shards {
			for c := range s.shards[i].largest {
				for names := range s.names {
					other := s.clusterAs(&c, names)
					found[s.nameOf(&other)] = true
				}
			}
		}
	}
	if s.test(nil); s.refuted != "" {
		return clustersOf(scope, s.assumptions)
	}
	return found
}

// nameOf returns a name for the states of servers that does not depend on the search.
func (s *steps) nameOf(c *cluster) string {
	var name []byte
	for _, server := range c.Servers[:s.count] {
		name = s.servers[server].appendState(name, s.Whole)
	}
	return string(name)
}

// allClusters returns the states of the servers, as they are found without any assumption, and if no state
// stands for another.
func allClusters(scope Scope) map[string]bool {
	s, found, met := newSearch(&scope, assumptions{NamesMatter: true}), map[string]bool{}, map[string]bool{}
	known := 0 // steps, of which none leaves out a message
	e := explorer{steps: s.steps, learns: true}
	left := []state{s.first()}
	for len(left) > 0 {
		from := left[len(left)-1]
		left = left[:len(left)-1]
		if name := fmt.Sprint(from); !met[name] {
			met[name], found[s.nameOf(&from.Cluster)] = true, true
			e.moves(&from, func(m move, t *step) {
				for e.after(&from, m, t); known < len(s.taken); known++ {
					s.taken[known].isDead = false
				}
				left = append(left, e.after(&from, m, t))
			})
		}
	}
	return found
}

// changes returns the changes of a scope.
func changes(voters ...string) (all [changesMax]raft.ServerSet) {
	for i, names := range voters {
		all[i] = setOf(names)
	}
	return all
}

// smallScopes are those in which every state can stand for itself.
var smallScopes = []Scope{
	{Servers: 3, Terms: 1, Commands: 1},
	{Servers: 3, Terms: 1, Crashes: 1},
	{Servers: 3, Terms: 1, Crashes: 1, SlowDisks: true},
	{Servers: 3, Terms: 1, Heartbeats: 1},
	{Servers: 2, Terms: 1, Commands: 1, Snapshots: 1, Crashes: 1},
	{Servers: 3, Terms: 1, Reads: 1},
	{Servers: 2, Terms: 2, Commands: 1, Transfers: 1},
	{Servers: 3, Terms: 1, Transfers: 1},
	{Servers: 2, Terms: 1, PreVote: true},
	{Servers: 3, Terms: 1, Copies: true},
	{Servers: 2, Terms: 2, Crashes: 1, Heartbeats: 1},
	{Servers: 2, Terms: 1, Commands: 4, Inflight: 2, Batch: 2},
	{Servers: 2, Terms: 2, Commands: 2, Inflight: 2, Batch: 2},
	{Servers: 2, Terms: 2, Commands: 1, Copies: true, Requests: 4},
	{Servers: 2, Terms: 1, PreVote: true, CheckQuorum: true},
	{Protocol: "multipaxos", Servers: 2, Terms: 1, Commands: 1},
	{Servers: 3, Terms: 2, Timeouts: 2, Requests: 1},
	{Servers: 3, Terms: 1, Requests: 2, Changes: changes("n1,n2")},
	{Servers: 1, Terms: 2, Crashes: 1, Changes: changes("n2")},
	{Servers: 2, Terms: 1, Commands: 1, Heartbeats: 1, Unreachable: 1},
	{Servers: 2, Terms: 2, Timeouts: 2, PreVote: true, EarlyTimeouts: true},
}

// The servers reach the same states whether or not messages without effect are left out, states cover others, and
// servers change names.
func TestNoStateIsLostByReductions(t *testing.T) {
	for _, scope := range smallScopes {
		t.Run(scope.String(), func(t *testing.T) {
			if all, reduced := allClusters(scope), clustersOf(scope, assumptions{}); !maps.Equal(all, reduced) {
				t.Errorf("the servers reach %d states, with reductions %d", len(all), len(reduced))
			}
		})
	}
}

// What is found does not depend on who does which part, and when.
func TestWorkersChangeNothing(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 2}
	want := Explore(scope, Options{})
	for name, together := range map[string]func(int, func(int)){
		"backwards": func(n int, do func(int)) {
			for i := range n {
				do(n - 1 - i)
			}
		},
		"side by side": func(n int, do func(int)) {
			var group sync.WaitGroup
			for i := range n {
				group.Go(func() { do(i) })
			}
			group.Wait()
		},
	} {
		if got := Explore(scope, Options{Together: together}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, one by one: %+v", name, got, want)
		}
	}
}

// forged begins a search with messages that nobody has sent.
func forged(scope Scope, messages ...raft.Message) *search {
	s := newSearch(&scope, assumptions{})
	first := s.first()
	for i := range messages {
		first.Messages = append(first.Messages, s.message(&messages[i]))
	}
	s.begin(first)
	return s
}

// If n3 votes twice, two servers lead the same term after four events, and no sooner.
func TestTheShortestHistoryIsFound(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 2, Commands: 1, Theorems: true}
	vote := raft.Message{Type: raft.RequestVoteResponse, From: 3, To: 1, Term: 1, VoteGranted: true}
	second := vote
	second.To = 2
	s := forged(scope, vote, second)
	for s.advance(oneByOne) {
	}
	if s.broken == nil {
		t.Fatal("no rule is broken")
	}
	var story []string
	events, rule := s.history(&s.broken.reached)
	for _, e := range events {
		story = append(story, e.String())
	}
	if rule.Rule != ElectionSafety || len(story) != 4 {
		t.Errorf("%+v after %d events: %q", rule, len(story), story)
	}
}

// A leader hands over to each of the others, which stands at once; and names still make no difference.
func TestTransfersAreExplored(t *testing.T) {
	s := newSearch(&Scope{Servers: 3, Terms: 2, Transfers: 1}, assumptions{})
	for s.advance(oneByOne) && s.depth < 9 {
	}
	pairs, aborts := map[[2]raft.ServerID]bool{}, 0
	for _, step := range s.taken {
		if step.Act == abort && step.isMove {
			aborts++
		}
		if step.Act == 0 && len(step.sent) > 0 && s.messages[step.sent[0]].Transfer {
			m := s.messages[step.Number]
			pairs[[2]raft.ServerID{m.From, m.To}] = true
		}
	}
	if len(pairs) != 6 || aborts == 0 || s.refuted != "" || s.broken != nil {
		t.Errorf("handovers %v, want all 6; %d are given up; %q, %v", pairs, aborts, s.refuted, s.broken)
	}
}

// sizes are how many states some scopes have, as they were counted.
var sizes = []struct {
	scope  Scope
	states uint64
}{
	{Scope{Servers: 1, Terms: 1, Commands: 1}, 3},
	{Scope{Servers: 1, Terms: 4, Commands: 3}, 5},
	{Scope{Servers: 1, Terms: 1, Commands: 1, Reads: 2}, 9},

	{Scope{Servers: 2, Terms: 1}, 8},
	{Scope{Servers: 2, Terms: 1, Commands: 3}, 38},
	{Scope{Servers: 2, Terms: 2}, 47},
	{Scope{Servers: 2, Terms: 2, Commands: 1, Crashes: 2}, 1_278},
	{Scope{Servers: 2, Terms: 2, Commands: 1, Heartbeats: 2}, 7_802},
	{Scope{Servers: 2, Terms: 2, Commands: 1, Snapshots: 2}, 636},
	{Scope{Servers: 2, Terms: 2, Commands: 1, Reads: 2}, 2_579},
	{Scope{Servers: 2, Terms: 2, Commands: 1, SlowDisks: true}, 933},
	{Scope{Servers: 2, Terms: 2, Commands: 1, PreVote: true}, 3_802},
	{Scope{Servers: 2, Terms: 2, Commands: 1, CheckQuorum: true}, 1_242},
	{Scope{Servers: 2, Terms: 3, Commands: 3}, 5_765},
	{Scope{Servers: 2, Terms: 3, Commands: 1, Crashes: 1, Heartbeats: 1}, 108_980},
	{Scope{Servers: 2, Terms: 4}, 1_765},

	{Scope{Servers: 3, Terms: 1}, 49},
	{Scope{Servers: 3, Terms: 1, Commands: 1}, 305},
	{Scope{Servers: 3, Terms: 1, Commands: 2}, 1_316},
	{Scope{Servers: 3, Terms: 1, Commands: 3}, 4_738},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Crashes: 1}, 1_450},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Heartbeats: 1}, 16_490},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Snapshots: 1}, 1_232},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Reads: 1}, 15_334},
	{Scope{Servers: 3, Terms: 1, SlowDisks: true}, 170},
	{Scope{Servers: 3, Terms: 1, PreVote: true}, 34_197},
	{Scope{Servers: 3, Terms: 1, Commands: 1, PreVote: true}, 954_037},
	{Scope{Servers: 3, Terms: 1, Commands: 1, CheckQuorum: true}, 7_275},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Copies: true, Requests: 5}, 305},
	{Scope{Servers: 3, Terms: 2, Copies: true, Requests: 5}, 18_711},
	{Scope{Servers: 3, Terms: 2}, 6_953},
	{Scope{Servers: 3, Terms: 2, Crashes: 1}, 39_122},
	{Scope{Servers: 3, Terms: 2, Snapshots: 1}, 25_657},
	{Scope{Servers: 3, Terms: 2, SlowDisks: true}, 47_339},
	{Scope{Servers: 3, Terms: 2, Commands: 1}, 74_359},
	{Scope{Servers: 3, Terms: 2, Commands: 1, Transfers: 1}, 907_762},
	{Scope{Servers: 3, Terms: 2, Commands: 2}, 555_704},
	{Scope{Servers: 3, Terms: 2, Commands: 1, Crashes: 1}, 463_352},
	{Scope{Servers: 3, Terms: 3}, 982_764},

	{Scope{Servers: 4, Terms: 1}, 103},
	{Scope{Servers: 4, Terms: 1, Commands: 1}, 2_376},
	{Scope{Servers: 4, Terms: 1, Crashes: 1}, 375},
	{Scope{Servers: 4, Terms: 1, Heartbeats: 1}, 18_052},
	{Scope{Servers: 5, Terms: 1}, 696},
}

// What is said beforehand of a scope is true: an estimate to a factor of ten, and what was counted to the last state.
func TestSizes(t *testing.T) {
	most := deeptest.Of[uint64](10_000, 100_000)
	for _, known := range sizes {
		if got := known.scope.Size(); got > 10*known.states || known.states > 10*got {
			t.Errorf("%v: an estimate of %d states, want about %d", &known.scope, got, known.states)
		}
		if known.states > most {
			continue
		}
		if got := Explore(known.scope, Options{}); got.States != known.states || !got.Ended {
			t.Errorf("%v: %d states, want %d", &known.scope, got.States, known.states)
		}
	}
	endless := Scope{Servers: ServersMax, Terms: TermsMax, Commands: countMax, Reads: countMax}
	if got := endless.Size(); got != Countless {
		t.Errorf("%v: %d states", &endless, got)
	}
}

// A search that stops and goes on finds what it would have found at once.
func TestResume(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 1, Commands: 1, Crashes: 1}
	want := Explore(scope, Options{})
	var kept bytes.Buffer
	for stops := 0; ; stops++ {
		o := Options{Program: "this", Save: func(write func(io.Writer) error) error { return write(&kept) }}
		if stops > 0 {
			o.Resume = bytes.NewReader(bytes.Clone(kept.Bytes()))
			kept.Reset()
		}
		asked := 0
		o.GoOn = func() bool { asked++; return asked < 6 }
		got := Explore(scope, o)
		if got.Err != nil {
			t.Fatal(got.Err)
		}
		if got.Ended {
			if !reflect.DeepEqual(got, want) || stops < 3 {
				t.Errorf("after %d stops %+v, at once %+v", stops, got, want)
			}
			return
		}
	}
}

// TestPausesChangeNothing: what is written down in the middle of a search leads to the same end as the search itself.
func TestPausesChangeNothing(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 1, Commands: 1, Crashes: 1}
	want := Explore(scope, Options{})
	var kept []bytes.Buffer
	got := Explore(scope, Options{Program: "this", Pause: func(write func(io.Writer) error) {
		kept = append(kept, bytes.Buffer{})
		if err := write(&kept[len(kept)-1]); err != nil {
			t.Fatal(err)
		}
	}})
	if !reflect.DeepEqual(got, want) || len(kept) < 10 {
		t.Errorf("with %d pauses %+v, without %+v", len(kept), got, want)
	}
	for i := 0; i < len(kept); i += 5 {
		if got := Explore(scope, Options{Program: "this", Resume: &kept[i]}); !reflect.DeepEqual(got, want) {
			t.Errorf("from pause %d on %+v, at once %+v", i, got, want)
		}
	}
}

// BenchmarkStates measures how long a state takes, on one core.
func BenchmarkStates(b *testing.B) {
	states := uint64(0)
	for b.Loop() {
		states += Explore(Scope{Servers: 3, Terms: 2, Commands: 1}, Options{}).States
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(states), "ns/state")
}
