package inspect_test

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// recordModel is the state of a simulation as reconstructed from its trace records, using package
// tracker. The tests compare it with the State of the live simulation, so they verify package
// tracker as well.
type recordModel struct {
	tracker.Servers
	disks [raft.MaxServers + 1]struct{ written, persisted uint64 } // sequence numbers of writes
	reads [raft.MaxServers + 1]int                                 // number of pending reads
	kinds map[raft.LogState]raft.EntryKind
	open  map[uint32][]uint32 // outstanding requests, by client
	sent  map[string]int      // number of messages in flight, by link
	event uint64
}

func newRecordModel() *recordModel {
	return &recordModel{
		kinds: map[raft.LogState]raft.EntryKind{}, open: map[uint32][]uint32{}, sent: map[string]int{},
	}
}

func (f *recordModel) observe(r *record.Record) {
	f.Servers.Observe(r)
	f.event = r.Event
	link := r.Server.String() + " " + r.Peer.String()
	disk := &f.disks[r.Server]
	reads := &f.reads[r.Server]
	switch r.Kind {
	case record.Sent:
		f.sent[link]++
	case record.Lost, record.Delivered:
		f.sent[link]--
	case record.Invoked:
		f.open[r.Client] = append(f.open[r.Client], r.Operation)
	case record.Returned:
		f.open[r.Client] = slices.DeleteFunc(f.open[r.Client], func(n uint32) bool { return n == r.Operation })
	case record.Appended, record.Recovered:
		f.kinds[raft.LogState{Index: r.Index, Term: r.EntryTerm}] = r.Entry
	case record.Written, record.SnapshotWritten, record.Compacted:
		disk.written = r.Number
	case record.Persisted:
		disk.persisted = r.Number
	case record.Crashed:
		disk.persisted, *reads = disk.written, 0
	case record.TakenToRead:
		*reads++
	case record.Answered:
		if r.EntryTerm == 0 {
			*reads--
		}
	case record.Refused:
		if f.Server(r.Server).Role != raft.Leader {
			*reads = max(0, *reads-1) // pending reads are rejected first
		}
	}
}

// stateNames maps the states of package tracker to their names in a State.
var stateNames = [...]string{tracker.Running: "running", tracker.Paused: "paused", tracker.Down: "down",
	tracker.Ruined: "ruined", tracker.Gone: "gone"}

// nameOf returns the name of a server, or "" for raft.None.
func nameOf(id raft.ServerID) string {
	if id == raft.None {
		return ""
	}
	return id.String()
}

// compare describes the first difference between v and the records, or returns "" if they agree.
func (f *recordModel) compare(id raft.ServerID, v *inspect.Server) string {
	s := f.Server(id)
	disk := f.disks[id]
	m := f.Membership(id)
	role := ""
	if s.Role == 0 {
		m = raft.Membership{}
	} else {
		role = s.Role.String()
	}
	for _, c := range []struct{ what, got, want string }{
		{"state", v.State, stateNames[s.State]},
		{"role", v.Role, role},
		{"configuration", fmt.Sprint(v.Configuration),
			fmt.Sprintf("{%v %v %v}", m.Voters, m.Outgoing, m.Learners)},
		{"leader", v.Leader, nameOf(s.Leader)},
		{"votes", fmt.Sprint(v.Votes), s.Votes.String()},
		{"commit and applied", fmt.Sprint(v.Commit, v.Applied), fmt.Sprint(s.Commit, s.Applied)},
		{"reads", fmt.Sprint(len(v.Reads) + v.ReadsOmitted), fmt.Sprint(f.reads[id])},
		{"successor", v.Transferee, nameOf(s.Transferee)},
	} {
		if c.got != c.want {
			return fmt.Sprintf("the %s: %s, want %s", c.what, c.got, c.want)
		}
	}
	if s.State != tracker.Gone && (v.Disk.Durable+v.Disk.Pending != disk.written || v.Disk.Durable < disk.persisted) {
		return fmt.Sprintf("%+v, written are %d, durable %d", v.Disk, disk.written, disk.persisted)
	}
	if s.Role == 0 {
		return "" // the records show the disk's contents only after a restart
	}
	if got, want := fmt.Sprint(v.Term, v.Vote), fmt.Sprint(s.Term, nameOf(s.Vote)); got != want {
		return fmt.Sprintf("term and vote are %s, want %s", got, want)
	}
	for _, p := range v.Peers {
		var peer raft.ServerID
		fmt.Sscanf(p.Name, "n%d", &peer)
		if p.Match != uint64(s.Matched[peer]) {
			return fmt.Sprintf("%s has confirmed %d, want %d", p.Name, p.Match, s.Matched[peer])
		}
	}
	return f.compareLog(s, v)
}

func (f *recordModel) compareLog(s *tracker.ServerState, v *inspect.Server) string {
	if v.LogOmitted+len(v.Log) != int(s.Log.Last-s.Log.Base) || v.Last.Index != uint64(s.Log.Last) ||
		v.Last.Term != uint64(s.Log.LastTerm()) {
		return fmt.Sprintf("the log has %d entries and %d, and ends with %v, want %d to %d of term %d",
			v.LogOmitted, len(v.Log), v.Last, s.Log.Base+1, s.Log.Last, s.Log.LastTerm())
	}
	if v.Disk.Kept < uint64(s.Durable) {
		return fmt.Sprintf("the disk keeps %d entries, want %d or more", v.Disk.Kept, s.Durable)
	}
	for i, e := range v.Log {
		if (e.Command == "") != (e.Kind == "noop") {
			return fmt.Sprintf("a %s says %q", e.Kind, e.Command)
		}
		index := s.Log.Base + raft.Index(v.LogOmitted+i+1)
		at := raft.LogState{Index: index, Term: s.Log.Term(index)}
		want := inspect.Entry{Index: uint64(index), Term: uint64(at.Term), Kind: f.kinds[at].String()}
		e.Command = ""
		if e != want {
			return fmt.Sprintf("entry %+v, want %+v", e, want)
		}
	}
	return ""
}

// compareAll describes the first difference between s and the records, or returns "" if they agree.
// If the network does not duplicate messages, it also compares the number of messages in flight.
func (f *recordModel) compareAll(s *inspect.State, duplicates bool) string {
	if s.Event < f.event { // the last events may have produced no records
		return fmt.Sprintf("the state is after event %d, the records after %d", s.Event, f.event)
	}
	for i := range s.Servers {
		if mismatch := f.compare(raft.ServerID(i+1), &s.Servers[i]); mismatch != "" {
			return s.Servers[i].Name.String() + ": " + mismatch
		}
	}
	for i := range s.Clients {
		c := &s.Clients[i]
		var open []uint32
		requests := slices.Clone(c.More)
		if c.Open != nil {
			requests = append(requests, *c.Open)
		}
		for _, r := range requests {
			open = append(open, r.Operation)
			if !r.Pauses && r.UntilNS < s.TimeNS {
				return fmt.Sprintf("%s has open %+v, and waits no longer", c.Name, r)
			}
		}
		slices.Sort(open)
		if want := slices.Sorted(slices.Values(f.open[uint32(i+1)])); !slices.Equal(open, want) {
			return fmt.Sprintf("%s has open %v, want %v", c.Name, open, want)
		}
	}
	if duplicates || s.MessagesOmitted > 0 {
		return ""
	}
	inFlight := map[string]int{}
	for i := range s.Messages {
		if m := &s.Messages[i]; m.Term > 0 {
			inFlight[m.From+" "+m.To]++
		}
	}
	for link, count := range f.sent {
		if inFlight[link] != count {
			return fmt.Sprintf("%d messages under way on %s, want %d", inFlight[link], link, count)
		}
	}
	return ""
}

// checkEveryEvent stops the run after each event and compares the State with the records. The
// repeated stops do not affect the State; TestWalk_PausingDoesNotChangeRun checks that.
func checkEveryEvent(t *testing.T, s *scenario.Scenario, seed uint64) {
	t.Helper()
	var whole []record.Record
	var l lab.Lab
	end := l.Run(s, seed, func(r *record.Record) { whole = append(whole, *r) })
	m := newRecordModel()
	seen := 0
	walk := l.Walk(s, seed, func(r *record.Record) {
		if *r != whole[seen] {
			t.Fatalf("record %d is %+v, want %+v", seen+1, *r, whole[seen])
		}
		seen++
		m.observe(r)
	})
	for event := uint64(1); event <= end.Events; event++ {
		at := walk.To(lab.AfterEvent(event))
		if seen < len(whole) && whole[seen].Event <= event {
			t.Fatalf("event %d: %d records, and %+v is missing", event, seen, whole[seen])
		}
		if mismatch := m.compareAll(&at.World, s.Cluster.Network.Duplicate != 0); mismatch != "" {
			t.Fatalf("%s, seed %d, event %d: %s", s.Name, seed, event, mismatch)
		}
		if at.World.Event != event {
			t.Fatalf("the state is after event %d, want %d", at.World.Event, event)
		}
		if ended := at.Result != nil; ended != (event == end.Events) || at.Violation != nil {
			t.Fatalf("event %d of %d: %+v, %v", event, end.Events, at.Result, at.Violation)
		}
	}
}

// changing is a scenario with frequent compaction and membership changes. Several checks are
// disabled, because only the reported state matters here.
const changing = `
num_nodes = 3
num_clients = 2
duration = "3s"
[raft]
snapshot_every = 7
trailing_entries = 2
snapshot_chunk = 60
[network]
latency = {dist = "uniform", min = "0s", max = "20ms"}
loss = 0.02
[workload]
requests_per_client = 40
timeout = "100ms"
[checks]
durability = false
log_matching = false
state_machine_safety = false
agreement = false
elected_by_majority = false
commit_durable = false
commit_verified = false
liveness = false
[[fault]]
at = "100ms"
do = "isolate"
node = "n3"
for = "300ms"
[[fault]]
at = "450ms"
do = "add_node"
[[fault]]
at = "800ms"
do = "crash"
node = "random"
for = "100ms"
[[fault]]
at = "1s"
do = "replace_node"
node = "leader"
[[fault]]
at = "2s"
do = "crash"
node = "random"
for = "100ms"
`

func TestTheStateIsWhatTheRecordsTell(t *testing.T) {
	for seed := range deeptest.Of[uint64](1, 2) {
		checkEveryEvent(t, parse(t, "changing", changing), seed)
	}
	checkEveryEvent(t, builtIn(t, "default"), 42)
	// Skip the first scenario: its disk faults lose data that the records report as durable.
	for i, name := range scenarios.Storms()[1:] {
		if i%3 != 0 && !deeptest.Deep {
			continue
		}
		checkEveryEvent(t, builtIn(t, name), 1)
	}
}
