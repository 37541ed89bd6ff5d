package coverage

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Watch recognises the marks of a run. It knows the run by its records alone, and takes constant
// time for each, without allocating; an election may look at each server. The zero value is ready,
// for one run; Reset makes it ready for the next.
//
// It follows the servers itself instead of using package tracker: that takes as long as all marks
// together, 5 % of a run, and every run of a sweep would pay for it.
type Watch struct {
	made   Set // the marks that occur with the present record
	counts Counts

	known   raft.ServerSet // servers that any record is about
	members raft.ServerSet // those that ever started, and are not gone
	up      raft.ServerSet // those that have not crashed
	leaders raft.ServerSet // those that lead, or think they do
	servers [raft.MaxServers + 1]server
	links   [raft.MaxServers + 1][raft.MaxServers + 1]link // from, to

	founders raft.Membership // those that started in the first event

	elected       raft.ServerID // the last that was
	leaderTerm    raft.Term     // the highest that had a leader
	committed     raft.Index    // the highest that any server knew to be committed
	lastDelivered delivery
	unreached     unreached
}

// server is one server, as far as its records say.
type server struct {
	role        raft.Role // 0 while it is down
	paused      bool
	deposed     bool // it led in this life, and no longer does
	lagging     bool // it lacked many committed entries, or was down, and has not caught up yet
	term        raft.Term
	stood       raft.Term // the last term in which it stood for election, over all lives
	led         raft.Term // and in which it led
	stands      bool      // it stood, and has neither won nor lost
	toldToStand bool      // it stands because its leader told it to

	last      raft.LogState // of its log; Term is 0 where it is not known
	commit    raft.Index
	inherited raft.Index // the last entry that it had when it was elected

	disk           disk
	configurations configurations
	joined         bool // it started after the others
	resumed        bool // at that time
	resumedAt      vtime.Time

	reads     reads
	successor raft.ServerID // to whom it is to hand over
}

// Reset makes the watch ready for a new run.
func (w *Watch) Reset() {
	for from := raft.ServerID(0); w.known>>from != 0; from++ {
		w.servers[from] = server{}
		for to := raft.ServerID(0); w.known>>to != 0; to++ { // all others are as new
			w.links[from][to] = link{}
		}
	}
	w.made, w.counts = Set{}, Counts{}
	w.known, w.members, w.up, w.leaders = 0, 0, 0, 0
	w.founders, w.elected, w.leaderTerm, w.committed = raft.Membership{}, 0, 0, 0
	w.lastDelivered, w.unreached = delivery{}, unreached{}
}

// Counts returns how often each mark occurred so far. It is the watch's own, until the next Reset.
func (w *Watch) Counts() *Counts { return &w.counts }

// Observe takes the next record of the run.
func (w *Watch) Observe(r *record.Record) {
	w.made = Set{}
	if m := OfKind(r.Kind); m != 0 {
		w.made[m/64] = 1 << (m % 64)
	}
	w.Count(r)
}

// Count takes the next record of the run as Observe does, but [Watch.Made] says nothing of it.
func (w *Watch) Count(r *record.Record) {
	kind, server, peer := r.Kind, r.Server, r.Peer
	if kind == 0 || kind >= record.KindCount {
		return
	}
	w.counts[kind]++
	if server > raft.MaxServers || peer > raft.MaxServers {
		return
	}
	w.known = w.known.With(server).With(peer)
	switch kind { // the most frequent
	case record.Sent:
		w.links[server][peer].onSent(r)
		if r.Message != raft.AppendEntries {
			w.onSent(r, &w.servers[server])
		}
	case record.Delivered:
		w.onDelivered(r, &w.servers[peer], &w.links[server][peer])
	case record.Recovered, record.Appended:
		w.onEntry(r, &w.servers[server])
	case record.Committed:
		w.onCommitted(r, &w.servers[server])
	case record.Applied:
		if r.Outcome != 0 {
			w.onAppliedInSession(r)
		}
	case record.Written:
		w.servers[server].disk.onWritten(r)
	case record.Persisted:
		w.servers[server].disk.onPersisted(r)
	case record.Held:
		w.servers[server].disk.onHeld(r)
	default:
		w.observe(r, &w.servers[server])
	}
}

// CountSingle counts the marks that a record has by itself: its kind, the outcome of a request, a
// fault. That takes a fraction of the time. A run is given either to it or to the others.
func (w *Watch) CountSingle(r *record.Record) {
	if r.Kind == 0 || r.Kind >= record.KindCount {
		return
	}
	w.counts[r.Kind]++
	switch r.Kind {
	case record.Returned:
		w.onReturned(r)
	case record.FaultBegan:
		w.noteFault(r)
	}
}

// Made returns the marks that occur with the last record that Observe took: its kind, and those of
// the combinations that it completes. They are the watch's own, until the next.
func (w *Watch) Made() *Set { return &w.made }

// observe takes the records that are less frequent.
func (w *Watch) observe(r *record.Record, s *server) {
	switch r.Kind {
	case record.Started:
		w.onStarted(r, s)
	case record.Crashed:
		w.onCrashed(r, s)
	case record.Restarted:
		w.onRestarted(r, s)
	case record.Retired:
		w.onRetired(r, s)
	case record.Paused:
		w.markOn(record.Pause, s)
		s.paused = true
	case record.Resumed:
		s.paused, s.resumed, s.resumedAt = false, true, r.At
	case record.Healed:
		w.onHealed(r)
	case record.FaultBegan:
		w.onFaultBegan(r, s)

	case record.TimerFired:
		w.onTimerFired(r, s)
	case record.BecameFollower:
		w.onFollower(r, s)
	case record.BecamePreCandidate:
		w.setRole(r, s, raft.PreCandidate)
	case record.BecameCandidate:
		w.onCandidate(r, s)
	case record.BecameLeader:
		w.onLeader(r, s)
	case record.TransferAsked:
		w.onTransferAsked(r, s)
	case record.ChangeAsked:
		w.onChangeAsked(r)
	case record.Lost:
		w.onLost(r, s)

	default:
		w.observeStore(r, s)
	}
}

// observeStore takes what happens to logs, snapshots and requests.
func (w *Watch) observeStore(r *record.Record, s *server) {
	switch r.Kind {
	case record.Truncated:
		w.onTruncated(r, s)
	case record.SnapshotTaken:
		s.disk.snapshot = unwritten
	case record.SnapshotWritten:
		s.disk.onSnapshotWritten(r)
	case record.Compacted:
		s.disk.written = r.Number
	case record.SnapshotInstalled:
		w.onSnapshotInstalled(r, s)
	case record.SnapshotRecovered:
		w.onSnapshotRecovered(r, s)

	case record.Proposed:
		w.onProposed(s)
	case record.TakenToRead:
		s.reads.open++
		if !r.Success {
			s.reads.taken = r.Event
		}
	case record.Refused:
		w.onRefused(r, s)
	case record.Answered:
		w.onAnswered(r, s)
	case record.Returned:
		w.onReturned(r)
	}
}

// mark notes that a mark occurs with the present record.
func (w *Watch) mark(m Mark) {
	w.made[m/64] |= 1 << (m % 64)
	w.counts[m]++
}
