package explore

import (
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/builtin"
	simulated "raftkv/sim/internal/world/server"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// crossCheckBase is the part that all scenarios of the cross-check share. Syncs are slow and elections frequent, so
// that inputs arrive while writes are pending and after roles have changed. The commands have the same size as those
// of a search, which makes snapshots the same size too.
const crossCheckBase = `
num_nodes = 3
num_clients = 3
duration = "600ms"
settle = "off"
network.latency = {dist = "uniform", min = "1ms", max = "12ms"}
network.loss = 0.05
storage.fsync = {dist = "uniform", min = "1ms", max = "20ms"}
raft.heartbeat = "30ms"
raft.election_timeout = {min = "70ms", max = "110ms"}
workload.timeout = "80ms"
workload.script = [
  {at = "70ms", client = "c1", write = "by-hand", value = "x1", via = "n1"},
  {at = "72ms", client = "c2", write = "by-hand", value = "x2", via = "n2"},
  {at = "74ms", client = "c3", write = "by-hand", value = "x3", via = "n1"},
  {at = "180ms", client = "c1", get = "by-hand", via = "n1"},
  {at = "280ms", client = "c2", write = "by-hand", value = "x4", via = "n1"},
  {at = "400ms", client = "c3", get = "by-hand", via = "n1"},
]
`

var crossChecks = map[string]string{
	"elections": `raft.pre_vote = false
raft.check_quorum = false
fault = [{do = "isolate", node = "n1", at = "100ms", for = "150ms"}]`,
	"pre-votes and pauses": `raft.reads = "read_index"
fault = [{do = "pause", node = "n2", at = "100ms", for = "150ms"}, {do = "isolate", node = "n1", at = "300ms"}]`,
	"snapshots and crashes": `raft.snapshot_every = 2
raft.trailing_entries = 0
raft.snapshot_chunk = 9
fault = [
  {do = "crash", node = "n3", at = "80ms", for = "200ms"}, {do = "crash", node = "n1", at = "400ms", for = "9ms"},
]`,
	"snapshot file": `storage.snapshot_file = true
raft.snapshot_every = 1
raft.trailing_entries = 0
fault = [
  {do = "isolate", node = "n3", at = "80ms", for = "200ms"}, {do = "crash", node = "n2", at = "310ms", for = "9ms"},
]`,
	"transfers": `fault = [
  {do = "transfer_leader", node = "n2", at = "120ms"}, {do = "transfer_leader", node = "n3", at = "300ms"},
  {do = "isolate", node = "n3", at = "290ms"},
]`,
	"membership": `server = [{name = "n3", learner = true}]
fault = [{do = "promote", node = "n3", at = "150ms"}]`,
	"duplicates": `network.duplicate = 0.2`,
	"multipaxos": `protocol = "multipaxos"
storage.snapshot_file = true
raft.snapshot_every = 2
raft.trailing_entries = 0
fault = [
  {do = "isolate", node = "n1", at = "100ms", for = "150ms"}, {do = "crash", node = "n2", at = "400ms", for = "9ms"},
]`,
}

// TestSimulatedRunsAreExplored checks that the model checker can take every step that the simulator
// takes. For each input of a simulated run, the search must try the same input in the same state,
// even if the input has no effect on correct code. Both must then reach the same server state and
// send the same messages. TestNoStateIsLostByReductions complements this test: it checks that a
// search visits every state reachable by such steps.
func TestSimulatedRunsAreExplored(t *testing.T) {
	var seen [actionCount]int
	for name, text := range crossChecks {
		s, err := scenario.Parse(name, []byte(crossCheckBase+text))
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			for seed := range deeptest.Of[uint64](1, 8) {
				newRunTracker(t, s, seed, &seen).follow(s, seed)
			}
		})
	}
	for a, count := range seen {
		if count == 0 && action(a) != leaseExpiry { // a scope has leases only if it starts from a run
			t.Errorf("no run contains act %d", a)
		}
	}
}

// actionOf returns the action that corresponds to a record. It never returns the snapshot action,
// whose input has no record.
func actionOf(r *record.Record) (a action, isInput bool) {
	switch r.Kind {
	case record.TimerFired:
		for a := range actionCount {
			if actionInfo[a].timer == raft.Timer(r.Number) {
				return a, true
			}
		}
	case record.Delivered:
		return 0, true
	}
	a, isInput = map[record.Kind]action{
		record.Proposed: propose, record.TakenToRead: read, record.Crashed: crash, record.Persisted: persist,
		record.TransferAsked: transfer, record.ChangeAsked: change, record.Unreachable: unreachable,
	}[r.Kind]
	return a, isInput
}

// matchingScope returns a scope that allows as many events of each kind as a run has.
func matchingScope(s *scenario.Scenario, seed uint64) *Scope {
	o := s.Cluster.Server.Raft
	scope := &Scope{
		Protocol: s.Cluster.Server.Protocol, Servers: s.Cluster.Founders().Voters.Len(),
		Inflight: o.InflightMax, Batch: o.BatchMax, SnapshotChunk: o.SnapshotChunk,
		PreVote: o.PreVote, CheckQuorum: o.CheckQuorum, SlowDisks: true, EarlyTimeouts: true,
		Copies: s.Cluster.Network.Link.Duplicate != 0,
	}
	limits := map[action]*int{
		propose: &scope.Commands, read: &scope.Reads, crash: &scope.Crashes, heartbeat: &scope.Heartbeats,
		transfer: &scope.Transfers, unreachable: &scope.Unreachable,
	}
	var w world.World
	w.Reset(&s.Cluster, seed, func(r *record.Record) {
		switch a, _ := actionOf(r); {
		case limits[a] != nil:
			*limits[a]++
		case a == change:
			voters := r.Membership.Voters // the operator may repeat the request
			scope.Changes = [...]raft.ServerSet{voters, voters, voters}
		case r.Kind == record.Refused: // a rejected request needs room in the limits but uses none
			scope.Commands++
			scope.Reads++
		case r.Kind == record.SnapshotTaken:
			scope.Snapshots++
		case r.Kind == record.BecameCandidate:
			scope.Terms++
		}
	})
	w.Run()
	return scope
}

// A runTracker follows a simulated run by making the corresponding moves in a search.
type runTracker struct {
	*testing.T
	explorer
	now   state
	where string
	seen  *[actionCount]int

	unsent   [clusterMax][]uint32 // by sender: messages sent in the search but not yet in the run
	numbered map[[3]uint64]uint32 // messages by sender, receiver, and number in the run
	writes   [clusterMax][]uint64 // by server: the numbers of the run's pending writes
}

func newRunTracker(t *testing.T, s *scenario.Scenario, seed uint64, seen *[actionCount]int) *runTracker {
	f := &runTracker{T: t, seen: seen, numbered: map[[3]uint64]uint32{}}
	f.stepTable = newStepTable(matchingScope(s, seed), assumptions{NamesMatter: true})
	f.mayCompute = true
	f.exact = true
	f.now = f.first()
	return f
}

// follow runs a scenario and, after each event, compares the simulator's servers with those of the
// search.
func (f *runTracker) follow(s *scenario.Scenario, seed uint64) {
	var w world.World
	var records []record.Record
	w.Reset(&s.Cluster, seed, func(r *record.Record) { records = append(records, *r) })
	for event := uint64(1); w.RunUntil(world.Stop{Kind: world.AfterEvent, Event: event}) == 0; event++ {
		f.where = fmt.Sprintf("seed %d, event %d", seed, event)
		for i := range records {
			f.observe(&records[i])
		}
		records = records[:0]
		for at := range f.count {
			if id := f.scope.idAt(at); w.Started().Has(id) && w.Server(id).State() == simulated.Running {
				f.compare(at, w.Server(id))
			}
		}
	}
}

func (f *runTracker) serverAt(at int) *internedServer { return &f.servers[f.now.Cluster.Servers[at]] }

func (f *runTracker) observe(r *record.Record) {
	if r.Server == raft.None {
		return
	}
	at := f.scope.position(r.Server)
	link := [3]uint64{uint64(r.Server), uint64(r.Peer), r.Number}
	a, isInput := actionOf(r)
	m := move{Act: a, At: uint8(at)}
	switch {
	case r.Kind == record.Sent:
		f.numbered[link] = f.claim(at, r)
	case r.Kind == record.Written, r.Kind == record.Compacted:
		f.writes[at] = slices.Compact(append(f.writes[at], r.Number))
	case r.Kind == record.Refused && f.serverAt(at).state.Role != raft.Leader:
		// The record omits the type of request.
		f.take(move{Act: propose, At: m.At})
		f.take(move{Act: read, At: m.At})
	case a == persist:
		pending := len(f.writes[at])
		f.writes[at] = slices.DeleteFunc(f.writes[at], func(n uint64) bool { return n <= r.Number })
		if left := len(f.writes[at]); left == 0 && pending > 0 {
			f.take(m)
		} else if left < pending {
			f.take(move{persistFirst, m.At, uint8(len(f.serverAt(at).state.earlier) - left)})
		}
	case a == 0 && isInput:
		i := slices.Index(f.now.Messages, f.numbered[link])
		if i < 0 {
			f.Fatalf("%s: the search does not have the message of %+v", f.where, r)
		}
		f.take(move{At: uint8(i)})
	case isInput:
		switch {
		case a == timeout && f.serverAt(at).state.awaitsMinElection():
			m.Act = earlyTimeout
		case a == transfer || a == unreachable:
			m.To = uint8(f.scope.position(r.Peer))
		case a == change:
			m.To = uint8(bits.OnesCount8(f.now.Cluster.Happened[change]))
		case a == crash:
			f.unsent[at] = nil
			f.writes[at] = nil
		}
		f.take(m)
	}
}

// claim returns the message that matches the Sent record r, and removes it from f.unsent.
func (f *runTracker) claim(at int, r *record.Record) uint32 {
	for i, id := range f.unsent[at] {
		same := *r
		same.SetMessage(&f.messages[id])
		if same == *r {
			f.unsent[at] = slices.Delete(f.unsent[at], i, i+1)
			return id
		}
	}
	f.Fatalf("%s: the search does not send the message of %+v", f.where, r)
	return 0
}

// take makes a move, and fails the test if the search would not try that move in the current state.
func (f *runTracker) take(want move) {
	f.seen[want.Act]++
	var taken *step
	f.moves(&f.now, func(m move, s *step) {
		if m == want {
			taken = new(*s)
		}
	})
	if taken != nil && taken.violation != nil {
		f.Fatalf("%s: %+v", f.where, taken.violation)
	}
	if taken != nil {
		f.now = f.after(&f.now, want, taken)
		at := f.scope.position(f.servers[taken.to].state.ID())
		f.unsent[at] = append(f.unsent[at], taken.sent...)
	} else if i, isTried := f.byInput[f.input(&f.now, want)]; !isTried || !f.taken[i].isIdle {
		f.Fatalf("%s: the search does not have the move %+v", f.where, want)
	}
}

// compare checks that a server has the same state in the simulator and in the search. If the run
// has completed a snapshot, compare first completes it in the search too.
func (f *runTracker) compare(at int, run *simulated.Server) {
	if index := run.View().Snapshot.Index; index > f.serverAt(at).state.Snapshot.Index {
		point := slices.Index(f.serverAt(at).state.snapshotAt, snapshotPoint{index: index})
		f.take(move{snapshot, uint8(at), uint8(point)})
	}
	explored := f.serverAt(at)
	var native builtin.Node
	if n, isNative := explored.state.core.(*node); isNative {
		native = n.raft
	}
	got := describe(explored.state.protocolView.View, explored.state.Entry, native)
	want := describe(run.View(), run.Entry, run.Node())
	if got != want {
		f.Fatalf("%s: %v in the search:\n%s\nin the run:\n%s", f.where, run.ID(), got, want)
	}
}

// describe formats a server's state, omitting the contents of commands. n is nil for a guest.
func describe(v guest.View, entry func(raft.Index) raft.Entry, n builtin.Node) string {
	parts := []any{v}
	for i := v.First; i <= v.Last.Index; i++ {
		parts = append(parts, entry(i).Term, entry(i).Kind)
	}
	if n != nil {
		parts = append(parts, n.HasLiveLeader(), n.Transferee(), n.Round(), n.Keeps(raft.Promise{LogState: v.Last}))
		for id := raft.ServerID(1); id <= 3; id++ {
			p := n.Progress(id)
			parts = append(parts, p.NextIndex, p.MatchIndex, p.Replicating, p.Inflight)
		}
	}
	return fmt.Sprintf("%+v", parts)
}
