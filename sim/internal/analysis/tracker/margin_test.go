package tracker

import (
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/record"
)

// TestMargin checks Margin against brute force. If it takes at least n failures to prevent the
// election of a leader, the margin must be n-1.
func TestMargin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomCluster(t)
		smallest := len(w.servers) + 1
		for stopped := range raft.ServerSet(1) << (len(w.servers) + 1) {
			if !stopped.Has(raft.None) && stopped.Len() < smallest && !w.canElect(stopped) {
				smallest = stopped.Len()
			}
		}
		servers := w.track()
		if deaf := servers.DeafLeader(); deaf != raft.None {
			if got, _ := servers.Margin(); got != -1 || w.canElect(w.listeners(deaf)) {
				t.Fatalf("%+v\nhas the deaf leader %v and a margin of %d", w, deaf, got)
			}
			return
		}
		if got, _ := servers.Margin(); got != smallest-1 {
			t.Fatalf("%+v\nhas a margin of %d, want %d", w, got, smallest-1)
		}
		some := raft.ServerSet(rapid.Uint64().Draw(t, "some")) & raft.Servers(len(w.servers))
		if stands, _ := servers.Tolerates(some); stands != w.canElect(some) {
			t.Fatalf("%+v\ngoes on without %v: %v, want %v", w, some, stands, !stands)
		}
		for i := range w.servers {
			w.servers[i].late = false
		}
		_, soon := servers.Margin()
		servers = w.track()
		if want, _ := servers.Margin(); soon != want {
			t.Fatalf("%+v\nwill have a margin of %d, want %d", w, soon, want)
		}
	})
}

// TestMargin_FallsWithEachCrash constructs each margin of five servers, which random clusters may miss.
func TestMargin_FallsWithEachCrash(t *testing.T) {
	five := clusterModel{servers: make([]serverModel, 5), configurations: []raft.Membership{{Voters: raft.Servers(5)}}}
	for crashed, want := range []int{2, 1, 0, -1} {
		servers := five.track()
		if got, soon := servers.Margin(); got != want || soon != want {
			t.Errorf("with %d of 5 servers down, got a margin of %d, soon %d, want %d", crashed, got, soon, want)
		}
		five.servers[crashed].fault = record.Crashed
	}
}

// TestNobodyMissesWhatIsLost checks that after all servers lose their logs, the margin recovers
// once a new leader replicates an entry.
func TestNobodyMissesWhatIsLost(t *testing.T) {
	three := clusterModel{servers: make([]serverModel, 3), configurations: []raft.Membership{{Voters: raft.Servers(3)}}}
	servers := three.track()
	check := func(want int, r record.Record) {
		for r.Server = 1; r.Server <= 3; r.Server++ {
			servers.Observe(&r)
			if r.Kind == record.BecameLeader {
				break
			}
		}
		if more, _ := servers.Margin(); more != want {
			t.Errorf("the margin is %d after %v, want %d", more, r.Kind, want)
		}
	}
	check(-1, record.Record{Kind: record.Restarted, Term: 1})
	check(-1, record.Record{Kind: record.BecameLeader, Term: 2})
	check(1, record.Record{Kind: record.Appended, Term: 2, Index: 1, EntryTerm: 2})
}

// A clusterModel is the state of a cluster. Its configurations are in chronological order.
type clusterModel struct {
	servers        []serverModel // indexed by server ID minus 1
	configurations []raft.Membership
	cut            map[[2]raft.ServerID]bool // keyed by sender and receiver
}

type serverModel struct {
	fault         record.Kind // record that made it unavailable, or 0
	stalls        bool        // its disk is stalled
	leads         bool
	late          bool // resumed, but missing a committed entry
	configuration int
}

func randomCluster(t *rapid.T) (w clusterModel) {
	count := rapid.IntRange(1, 9).Draw(t, "servers")
	some := func(name string) raft.ServerSet {
		return raft.ServerSet(rapid.Uint64().Draw(t, name)) & raft.Servers(count)
	}
	w.configurations = []raft.Membership{{Voters: raft.Servers(count)}}
	for range rapid.IntRange(0, 2).Draw(t, "changes") {
		next := raft.Membership{Voters: some("voters"), Learners: some("learners")}
		if rapid.Bool().Draw(t, "joint") {
			next.Outgoing = some("outgoing")
		}
		next.Learners &^= next.Electors()
		w.configurations = append(w.configurations, next)
	}
	rare := func(name string) bool { return rapid.IntRange(0, 7).Draw(t, name) == 7 }
	for range count {
		s := serverModel{configuration: rapid.IntRange(0, len(w.configurations)-1).Draw(t, "configuration")}
		if rare("fault") {
			s.fault = rapid.SampledFrom([]record.Kind{
				record.Crashed, record.Paused, record.Distrusted, record.Retired, record.LogLost,
			}).Draw(t, "kind")
		}
		s.stalls, s.leads, s.late = rare("stalls"), rare("leads"), rare("late")
		w.servers = append(w.servers, s)
	}
	w.cut = map[[2]raft.ServerID]bool{}
	id := rapid.Map(rapid.IntRange(1, count), func(n int) raft.ServerID { return raft.ServerID(n) })
	for range rapid.IntRange(0, count*count/2).Draw(t, "cuts") {
		w.cut[[2]raft.ServerID{id.Draw(t, "from"), id.Draw(t, "to")}] = true
	}
	return w
}

// canElect reports whether some server can get a majority of the votes without the stopped servers.
func (w *clusterModel) canElect(stopped raft.ServerSet) bool {
	able := func(id raft.ServerID) bool {
		s := w.servers[id-1]
		return !stopped.Has(id) && s.fault == 0 && !s.stalls && !s.late
	}
	for i, s := range w.servers {
		id := raft.ServerID(i + 1)
		in := w.configurations[s.configuration]
		// Only n1 knows that the configurations are committed.
		wasVoter := id != 1 && s.configuration > 0 && w.configurations[s.configuration-1].Electors().Has(id)
		if !able(id) || (!in.Electors().Has(id) && !s.leads && !wasVoter) {
			continue
		}
		var votes raft.ServerSet
		for j, other := range w.servers {
			to := raft.ServerID(j + 1)
			linked := to == id || (!w.cut[[2]raft.ServerID{id, to}] && !w.cut[[2]raft.ServerID{to, id}])
			same := w.configurations[other.configuration] == in
			if able(to) && linked && (same || other.configuration <= s.configuration) {
				votes = votes.With(to)
			}
		}
		if in.Voters != 0 && in.HasMajority(votes) {
			return true
		}
	}
	return false
}

// listeners returns a leader and the members that receive its heartbeats.
func (w *clusterModel) listeners(leader raft.ServerID) raft.ServerSet {
	all := w.configurations[w.servers[leader-1].configuration].Members()
	for link := range w.cut {
		if link[0] == leader {
			all = all.Without(link[1])
		}
	}
	return all.With(leader)
}

// track returns a Servers that has observed records leading to the state w.
func (w *clusterModel) track() *Servers {
	var s Servers
	for i, server := range w.servers {
		s.Observe(&record.Record{Event: 1, Kind: record.Started, Server: raft.ServerID(i + 1)})
		if server.leads {
			s.Observe(&record.Record{Kind: record.BecameLeader, Server: raft.ServerID(i + 1), Term: 1})
		}
	}
	const committed = 9
	s.Observe(&record.Record{Kind: record.Committed, Server: 1, Index: committed})
	for i, server := range w.servers {
		id := raft.ServerID(i + 1)
		for index := 1; index <= server.configuration; index++ {
			s.Observe(&record.Record{Kind: record.Appended, Server: id, Index: raft.Index(index), EntryTerm: 1,
				Entry: raft.Configuration, Membership: w.configurations[index]})
		}
		if !server.late {
			s.Observe(&record.Record{Kind: record.Appended, Server: id, Index: committed, EntryTerm: 1})
		}
		s.Observe(&record.Record{Kind: record.Resumed, Server: id})
		if server.stalls {
			s.Observe(&record.Record{Kind: record.FaultBegan, Verb: record.StallDisk, Number: uint64(id),
				Servers: raft.SetOf(id), Success: true})
		}
		var blocked raft.ServerSet
		for link := range w.cut {
			if link[0] == id && link[1] != id {
				blocked = blocked.With(link[1])
			}
		}
		s.Observe(&record.Record{Kind: record.Blocked, Server: id, Servers: blocked})
		if server.fault != 0 {
			s.Observe(&record.Record{Kind: server.fault, Server: id})
		}
	}
	return &s
}
