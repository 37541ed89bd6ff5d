package check

import (
	"sort"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A view is the state of the cluster and its clients as the records show it. It holds what more
// than one family of checks needs, and it reports no violations.
//
// Where a record has to be checked before it can be applied, the family that checks it also updates
// the view: logChecker the logs, diskChecker the disks, electionChecker the terms and elections,
// commitChecker the commits, sessionChecker the model, and clientChecker the requests.
type view struct {
	options
	progress

	tree         tree
	elections    []election       // sorted by term
	newestLeader *server          // see leaderOf
	committed    tail[commitment] // what a leader first committed at each index; index 0 is empty
	requests     requests
	model        model
	servers      [raft.MaxServers + 1]server
}

// options describe the implementation under test.
type options struct {
	anyRaft, leases bool // see [Checker.AllowAnyRaft]
	threads         bool // see [Checker.AllowThreads]
	keepsAll        bool // see [Checker.RememberAll]
	clocks          Clocks
	timed           raft.ServerSet // servers whose clocks are accurate enough for clocks to apply
}

// progress is the part of a view that starts each run at zero.
type progress struct {
	records   uint64 // the number of records so far
	late      bool   // requests have been forgotten, or the cluster has healed
	usesSlots bool   // a server has accepted a value for a slot, as in Paxos

	// commitsUnknown is set once a leader has committed entries that the checker does not know.
	// From then on, view.committed is incomplete.
	commitsUnknown bool

	started      raft.ServerSet // started at some time, and not retired
	alive        raft.ServerSet // started, and not crashed since
	paused       raft.ServerSet
	unknownDisks raft.ServerSet // servers whose log on disk is unknown and not checked
	outOfService raft.ServerSet // servers that will never serve again

	healed bool           // the second phase of the run has begun
	core   raft.ServerSet // the servers that were healed

	forcedIn   uint64         // the event in which a survivor last became the whole cluster, or 0
	leftBehind raft.ServerSet // the other servers at that time
	// forceFailed is set from force_new_cluster until the survivor's disk shows the forced
	// configuration. It stays set if that disk was full or damaged.
	forceFailed bool
}

// Clocks has the periods that servers measure with their clocks to keep reads current (thesis
// §6.4.1), in true time.
type Clocks struct {
	// MinElection is the minimum election timeout: so long a server does not help to depose a
	// leader that it has answered.
	MinElection vtime.Duration
	// Lease is the maximum time for which a leader may answer reads after a majority has responded,
	// or 0 if leaders have no lease.
	Lease vtime.Duration
}

func (v *view) reset() {
	v.options, v.progress = options{}, progress{}
	v.tree.reset()
	v.elections, v.newestLeader = v.elections[:0], &v.servers[raft.None]
	v.committed.begin(0, commitment{})
	v.requests.reset()
	v.model.reset()
	for id := range v.servers {
		v.servers[id].reset(raft.ServerID(id))
	}
}

// firstEvent is the event in which the servers of the first configuration start.
const firstEvent = 1

func (v *view) onStarted(r *record.Record, s *server) {
	s.begin()
	s.term, s.restartedIn, s.restarting = r.Term, r.Event, true
	if r.Event == firstEvent {
		first := &v.tree.configurations[0]
		first.Learners |= r.Membership.Learners
		first.Voters = first.Voters.With(s.id) &^ first.Learners
	}
	v.started = v.started.With(s.id)
	v.alive = v.alive.With(s.id)
	v.paused = v.paused.Without(s.id)
}

func (v *view) onStopped(r *record.Record, s *server) {
	s.stop()
	s.owed = owedResponse{}
	v.alive = v.alive.Without(s.id)
	v.paused = v.paused.Without(s.id)
	if r.Kind == record.Retired {
		v.started = v.started.Without(s.id)
	}
}

// onFault exempts servers with faulty clocks from all checks of elapsed time.
func (v *view) onFault(r *record.Record) {
	if r.Verb == record.ClockDrift || r.Verb == record.ClockJump {
		v.timed &^= r.Servers.With(r.Server)
	}
}

func (v *view) onHealed(r *record.Record) { v.late, v.healed, v.core = true, true, r.Servers }

// onSnapshotDelivered notes a snapshot chunk. A server that already has the last entry of a
// complete snapshot need not install it, but learns that the log is committed through that entry.
func (v *view) onSnapshotDelivered(r *record.Record, s *server) {
	s.heard.hear(r)
	last := s.log.find(r.Index)
	if r.Success && last != nil && v.tree.nodes[*last].term == r.EntryTerm {
		s.heard.add(r, r.Index, r.Index)
	}
}

// onRejection notes that s rejects a request of its leader, and so does not know that their logs
// agree. One of several threads may reject an earlier request than the last one. That is assumed if
// the logs agree where the last request begins.
func (v *view) onRejection(r *record.Record, s *server) {
	if s.owed.message != raft.AppendEntriesResponse {
		return
	}
	last := s.heard.previous
	if !v.threads || r.Index == last.Index &&
		(last.Index > s.last() || v.tree.end(*s.log.at(last.Index)) != last) {
		s.heard.refuse()
	}
}

// lastCommitted returns the highest index that a leader has committed.
func (v *view) lastCommitted() raft.Index { return v.committed.last() }

// commitment returns what is committed at an index, which must not be beyond lastCommitted.
func (v *view) commitment(index raft.Index) *commitment { return v.committed.at(index) }

// electionsIn returns where the elections of a term are, or would be: from first to before after.
func (v *view) electionsIn(term raft.Term) (first, after int) {
	first = len(v.elections)
	// The term is nearly always the newest one, or a still newer one.
	for first > 0 && v.elections[first-1].term == term {
		first--
	}
	if first > 0 && v.elections[first-1].term > term {
		first = sort.Search(first, func(i int) bool { return v.elections[i].term >= term })
	}
	after = first
	for after < len(v.elections) && v.elections[after].term == term {
		after++
	}
	return first, after
}

// leaderOf returns the server that leads the term now, or nil if its log is not known. A server
// that no longer leads the term may have a different log than it had then.
//
// This is nearly always newestLeader, the server that was elected last. newestLeader is
// servers[None] if another server was elected in the same term or in a higher one.
func (v *view) leaderOf(term raft.Term) (s *server) {
	if s = v.newestLeader; s.logUnknown || s.leadsTerm != term || term == 0 {
		s = v.findLeader(term)
	}
	return
}

func (v *view) findLeader(term raft.Term) *server {
	first, after := v.electionsIn(term)
	for i := first; i < after; i++ {
		if s := &v.servers[v.elections[i].leader]; s.leads(term) && !s.logUnknown {
			return s
		}
	}
	return nil
}

// majorityFor is majority in the configuration that a server uses: the newest in its log (thesis
// §4.1). Another Raft may use each from when it is applied. The log of a server of Paxos has only
// values that it knows to be chosen, and these alone count.
func (v *view) majorityFor(s *server, ids raft.ServerSet) (voters raft.ServerSet, ok bool) {
	voters, ok = majority(ids, v.tree.membership(s.tip()))
	if v.usesSlots {
		return voters, ok
	}
	decides := func(m raft.Membership) bool {
		_, ok := majority(ids, m)
		return ok
	}
	return voters, ok || v.mayUse(s, decides)
}

// mayUse reports whether a guest may use a configuration of that kind: the last that it has
// applied, or a newer one in its log.
func (v *view) mayUse(s *server, kind func(raft.Membership) bool) bool {
	for log := s.tip(); v.anyRaft; {
		config := v.tree.configuration(log)
		if kind(config.Membership) {
			return true
		}
		if config.index <= s.applied {
			break
		}
		log = v.tree.ancestor(log, config.index-1)
	}
	return false
}

// certainLog returns the log that a disk certainly holds, whichever of the pending writes are
// durable.
func (v *view) certainLog(d *disk) prefix {
	index := v.tree.nodes[d.durable.log].index
	for i := range d.pending {
		if from := d.pending[i].replacedFrom; from != 0 {
			index = min(index, from-1)
		}
	}
	return v.tree.ancestor(d.durable.log, index)
}

// running returns the servers that run. After healing it returns only servers of the core. It
// leaves out servers that have left the cluster or not joined it yet, since they need not hear what
// goes on there.
func (v *view) running() raft.ServerSet {
	cluster := v.tree.membership(v.commitment(v.lastCommitted()).log)
	running := v.alive & cluster.Members() &^ v.paused
	if v.healed {
		running &= v.core
	}
	return running
}

// behind returns the running servers that have not applied every committed entry.
func (v *view) behind() (behind raft.ServerSet) {
	running := v.running()
	for id := running.Next(raft.None); id != raft.None; id = running.Next(id) {
		if v.servers[id].applied < v.lastCommitted() {
			behind = behind.With(id)
		}
	}
	return behind
}

// isFromBefore reports whether req was last answered before a survivor became the whole cluster.
// That response was checked when it left its server.
func (v *view) isFromBefore(req *request) bool {
	return req.answeredIn != 0 && req.answeredIn <= v.forcedIn
}

// isLeftBehind reports whether a survivor has become the whole cluster without s.
func (v *view) isLeftBehind(s *server) bool { return v.leftBehind.Has(s.id) }

// expected returns the required result of the entry that a record refers to. It returns the zero
// reply if that is not known, or if another entry is committed at the index, which other checks
// report.
func (v *view) expected(r *record.Record) reply {
	if r.Index == 0 || r.Index < v.committed.base || r.Index > v.lastCommitted() {
		return reply{}
	}
	committed := v.commitment(r.Index)
	if e := v.tree.nodes[committed.log].entry; e.term != r.EntryTerm || e.digest != r.Digest {
		return reply{}
	}
	return committed.reply
}

// valueAt returns what the key of a request held after the entry at index, if that is known.
// Changes from before the request was made may be forgotten.
func (v *view) valueAt(req *request, index raft.Index) (_ cell, known bool) {
	w := v.model.cells[req.Key]
	forgotten := w.by > index && index < req.since && !req.stale
	if index > v.lastCommitted() || v.model.unknown || forgotten {
		return cell{}, false
	}
	for w.by > index {
		w = v.commitment(w.by).previous
	}
	return w.cell, true
}
