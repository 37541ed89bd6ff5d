package explore

import (
	"bytes"
	"encoding/binary"
	"io"
	"maps"
	"reflect"
	"sync"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// clustersOf returns the keys of the clusters that a search finds, under every renaming.
func clustersOf(scope Scope, a assumptions) map[string]bool {
	s := newSearch(&scope, a)
	found := map[string]bool{}
	for more := true; more; more = s.advance(sequentially) {
		for i := range s.shards {
			for c := range s.shards[i].maximal {
				for perm := range s.renamings {
					other := s.renameCluster(&c, perm)
					found[s.keyOf(&other)] = true
				}
			}
		}
	}
	s.testAssumptions(nil)
	if s.refuted != "" {
		return clustersOf(scope, s.assumptions)
	}
	return found
}

// keyOf returns a key for the servers of c that is comparable across searches.
func (s *stepTable) keyOf(c *cluster) string {
	var name []byte
	for _, server := range c.Servers[:s.count] {
		name = s.servers[server].state.appendState(name, s.Whole)
	}
	return string(name)
}

// allClusters returns the keys of all reachable clusters. It uses none of the state-space
// reductions; see [assumptions] and [search].
func allClusters(scope Scope) map[string]bool {
	type stateKey struct {
		cluster  cluster
		messages string
	}
	s := newSearch(&scope, assumptions{NamesMatter: true})
	found := map[string]bool{}
	visited := map[stateKey]bool{}
	cleared := 0 // number of steps whose isDead has been cleared
	e := explorer{stepTable: s.stepTable, mayCompute: true}
	stack := []state{s.first()}
	for len(stack) > 0 {
		from := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		var messages []byte
		for _, m := range from.Messages {
			messages = binary.AppendUvarint(messages, uint64(m))
		}
		if name := (stateKey{from.Cluster, string(messages)}); !visited[name] {
			visited[name], found[s.keyOf(&from.Cluster)] = true, true
			e.moves(&from, func(m move, t *step) {
				for e.after(&from, m, t); cleared < len(s.taken); cleared++ {
					s.taken[cleared].isDead = false
				}
				stack = append(stack, e.after(&from, m, t))
			})
		}
	}
	return found
}

// changes parses lists of voters into a value for Scope.Changes.
func changes(voters ...string) (all [changesMax]raft.ServerSet) {
	for i, names := range voters {
		all[i] = setOf(names)
	}
	return all
}

// smallScopes lists scopes that are small enough to search without reductions.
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

// TestNoStateIsLostByReductions checks that the servers reach the same states with and without the
// state-space reductions: dead-message removal, subsumption, and symmetry.
func TestNoStateIsLostByReductions(t *testing.T) {
	for i, scope := range smallScopes {
		if i%3 != 0 && !deeptest.Deep {
			continue
		}
		t.Run(scope.String(), func(t *testing.T) {
			if all, reduced := allClusters(scope), clustersOf(scope, assumptions{}); !maps.Equal(all, reduced) {
				t.Errorf("the servers reach %d states, with reductions %d", len(all), len(reduced))
			}
		})
	}
}

// TestWorkersChangeNothing checks that the result does not depend on how the work is scheduled.
func TestWorkersChangeNothing(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 2}
	if !deeptest.Deep {
		scope = Scope{Servers: 3, Terms: 1, Commands: 2}
	}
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
		if got := Explore(scope, Options{Parallel: together}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, one by one: %+v", name, got, want)
		}
	}
}

// forged returns a search whose start state has the given forged messages in flight.
func forged(scope Scope, messages ...raft.Message) *search {
	s := newSearch(&scope, assumptions{})
	first := s.first()
	for i := range messages {
		first.Messages = append(first.Messages, s.internMessage(&messages[i]))
	}
	s.begin(first)
	return s
}

// TestTheShortestHistoryIsFound checks that if n3 votes twice, the counterexample to Election
// Safety has the minimum of four events.
func TestTheShortestHistoryIsFound(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 2, Commands: 1, Theorems: true}
	vote := raft.Message{Type: raft.RequestVoteResponse, From: 3, To: 1, Term: 1, VoteGranted: true}
	second := vote
	second.To = 2
	s := forged(scope, vote, second)
	for s.advance(sequentially) {
	}
	if s.violation == nil {
		t.Fatal("no rule is broken")
	}
	var lines []string
	events, rule := s.history(&s.violation.searchNode)
	for _, e := range events {
		lines = append(lines, e.String())
	}
	if rule.Rule != ElectionSafety || len(lines) != 4 {
		t.Errorf("%+v after %d events: %q", rule, len(lines), lines)
	}
}

// TestTransfersAreExplored checks that the search covers leadership transfers between every pair of
// servers, including aborted ones. It also checks that transfers preserve symmetry.
func TestTransfersAreExplored(t *testing.T) {
	s := newSearch(&Scope{Servers: 3, Terms: 2, Transfers: 1}, assumptions{})
	for s.advance(sequentially) && s.depth < 9 {
	}
	pairs := map[[2]raft.ServerID]bool{}
	aborts := 0
	for _, step := range s.taken {
		if step.Act == transferTimeout && step.isMove {
			aborts++
		}
		if step.Act == 0 && len(step.sent) > 0 && s.messages[step.sent[0]].Transfer {
			m := s.messages[step.Number]
			pairs[[2]raft.ServerID{m.From, m.To}] = true
		}
	}
	if len(pairs) != 6 || aborts == 0 || s.refuted != "" || s.violation != nil {
		t.Errorf("handovers %v, want all 6; %d are given up; %q, %v", pairs, aborts, s.refuted, s.violation)
	}
}

// sizes lists the measured number of states of some scopes.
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
	{Scope{Servers: 2, Terms: 2, Commands: 1, Transfers: 1}, 9_538},
	{Scope{Servers: 2, Terms: 2, Commands: 1, Transfers: 2}, 339_259},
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
	{Scope{Servers: 3, Terms: 1, Transfers: 1}, 2_029},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Transfers: 1}, 116_444},
	{Scope{Servers: 3, Terms: 1, PreVote: true}, 34_197},
	{Scope{Servers: 3, Terms: 1, Commands: 1, PreVote: true}, 954_037},
	{Scope{Servers: 3, Terms: 1, Commands: 1, CheckQuorum: true}, 7_275},
	{Scope{Servers: 3, Terms: 1, Commands: 1, Copies: true, Requests: 5}, 305},
	{Scope{Servers: 3, Terms: 2, Copies: true, Requests: 5}, 18_711},
	{Scope{Servers: 3, Terms: 2}, 6_953},
	{Scope{Servers: 3, Terms: 2, Crashes: 1}, 39_122},
	{Scope{Servers: 3, Terms: 2, Transfers: 1}, 676_985},
	{Scope{Servers: 3, Terms: 2, Snapshots: 1}, 25_657},
	{Scope{Servers: 3, Terms: 2, SlowDisks: true}, 47_339},
	{Scope{Servers: 3, Terms: 2, Commands: 1}, 74_359},
	{Scope{Servers: 3, Terms: 2, Commands: 1, Transfers: 1}, 26_516_965},
	{Scope{Servers: 3, Terms: 2, Commands: 2}, 555_704},
	{Scope{Servers: 3, Terms: 2, Commands: 1, Crashes: 1}, 463_352},
	{Scope{Servers: 3, Terms: 3}, 982_764},

	{Scope{Servers: 4, Terms: 1}, 103},
	{Scope{Servers: 4, Terms: 1, Commands: 1}, 2_376},
	{Scope{Servers: 4, Terms: 1, Crashes: 1}, 375},
	{Scope{Servers: 4, Terms: 1, Heartbeats: 1}, 18_052},
	{Scope{Servers: 5, Terms: 1}, 696},
}

// TestSizes checks that Scope.Size estimates each count in sizes to within a factor of ten. It also
// reruns the smaller searches, which must find about the listed count. The exact counts depend on
// raft/, and are in the golden file and in the table of proofs.
func TestSizes(t *testing.T) {
	const quick = 1_300
	limit := deeptest.Of[uint64](quick, 100_000)
	for _, size := range sizes {
		if got := size.scope.Size(); got > 10*size.states || size.states > 10*got {
			t.Errorf("%v: an estimate of %d states, want about %d", &size.scope, got, size.states)
		}
		if size.states > limit {
			continue
		}
		got := Explore(size.scope, Options{})
		if 2*got.States > 3*size.states || 2*size.states > 3*got.States || !got.Done {
			t.Errorf("%v: %d states, want about %d", &size.scope, got.States, size.states)
		}
		if size.states <= quick {
			golden.Printf(t, "%v: %d states", &size.scope, got.States)
		}
	}
	endless := Scope{Servers: ServersMax, Terms: TermsMax, Commands: countMax, Reads: countMax}
	if got := endless.Size(); got != SizeMax {
		t.Errorf("%v: %d states", &endless, got)
	}
}

// TestResume checks that a search that is repeatedly stopped and resumed has the same result as an
// uninterrupted one.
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
		calls := 0
		o.Continue = func() bool { calls++; return calls < 6 }
		got := Explore(scope, o)
		if got.Err != nil {
			t.Fatal(got.Err)
		}
		if got.Done {
			if !reflect.DeepEqual(got, want) || stops < 3 {
				t.Errorf("after %d stops %+v, at once %+v", stops, got, want)
			}
			return
		}
	}
}

// TestPausesChangeNothing checks that saving a search does not change its result, and that resuming
// from a saved point gives the same result.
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

// BenchmarkStates measures the time per state on one core.
func BenchmarkStates(b *testing.B) {
	states := uint64(0)
	for b.Loop() {
		states += Explore(Scope{Servers: 3, Terms: 2, Commands: 1}, Options{}).States
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(states), "ns/state")
}
