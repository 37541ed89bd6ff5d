package coverage

import (
	"math"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// disk is a server's disk, as far as the records say. Writes are known by their numbers.
type disk struct {
	written, persisted uint64 // the last that there was, and that the server knows to be durable

	term    raft.Term     // that the last write saved, 0 if none
	vote    raft.ServerID // with it
	last    raft.Index    // the last entry that it saved, 0 if none
	durable raft.Index    // the last entry that the server knows to be durable

	held      uint64 // the write for which the last held message waits
	unsent    int    // how many held messages have not left
	releasing bool   // those that need not wait any more leave now

	snapshot uint64 // the write that holds the newest snapshot; unwritten until there is one
	unknown  bool   // it may hold more, for the server crashed in a pause
}

// unwritten is in the place of a write's number while nothing is written.
const unwritten = math.MaxUint64

func (d *disk) onWritten(r *record.Record) {
	d.written, d.term, d.vote, d.last = r.Number, r.Term, r.Peer, 0
	if r.Index != 0 {
		d.last = r.Index + raft.Index(r.Count) - 1
	}
}

func (d *disk) onPersisted(r *record.Record) {
	d.persisted, d.durable, d.releasing = r.Number, r.Index, true
}

func (d *disk) onHeld(r *record.Record) {
	d.held = r.Number
	d.unsent++
}

// onSent: a message of a kind that can be held, sent after the server learned what is durable, was
// held.
func (d *disk) onSent(m raft.MessageType) {
	if d.releasing && d.unsent > 0 && (m == raft.AppendEntriesResponse ||
		m == raft.RequestVote || m == raft.RequestVoteResponse) {
		d.unsent--
	}
}

// owed reports whether a message still waited for the last write, and the disk gives that write
// back to a restart. If the log ended at the same index before the write, the restart does not show
// which of the two the disk has kept, and the write does not count.
func (d *disk) owed(r *record.Record) bool {
	vote := d.term == 0 || d.term == r.Term && d.vote == r.Peer
	log := d.last == 0 || d.last == r.Index && d.last != d.durable
	return d.unsent > 0 && (d.held <= d.persisted || vote && log)
}

func (w *Watch) onTimerFired(r *record.Record, s *server) {
	s.disk.releasing = false
	if s.resumed && s.resumedAt == r.At {
		w.mark(OverdueTimer)
	}
	switch timer := r.Number; {
	case timer == uint64(raft.ElectionTimer) && s.role == raft.PreCandidate:
		w.mark(AskedAgain)
	case timer == uint64(raft.TransferTimer) && s.successor != raft.None:
		w.mark(TransferAborted)
		s.successor = raft.None
	}
}

func (w *Watch) onCrashed(r *record.Record, s *server) {
	inPause := s.paused // what became durable since has no record
	if s.disk.written > s.disk.persisted && !inPause {
		w.mark(CrashUnsynced)
	}
	if s.disk.snapshot > s.disk.persisted && !inPause {
		w.mark(CrashInSnapshot)
	}
	if s.disk.unsent > 0 && s.disk.held <= s.disk.persisted {
		w.mark(CrashUnsent)
	}
	s.disk.unknown = inPause
	w.markOn(record.Crash, s)
	had := w.hasMajority()
	w.up = w.up.Without(r.Server)
	if had && !w.hasMajority() {
		w.mark(MajorityDown)
	}
	if w.up == 0 {
		w.mark(AllDown)
	}
	w.endLife(r.Server)
	w.setRole(r, s, 0)
	s.paused, s.deposed, s.resumed, s.commit = false, false, false, 0
	s.stands, s.successor, s.reads = false, raft.None, reads{}
}

// hasMajority reports whether a majority of the last leader's configuration is up.
func (w *Watch) hasMajority() bool {
	return tracker.HasMajority(w.up, w.configurationOf(&w.servers[w.elected]))
}

func (w *Watch) onStarted(r *record.Record, s *server) {
	s.role = raft.Follower
	w.members, w.up = w.members.With(r.Server), w.up.With(r.Server)
	if s.joined = r.Event > 1; !s.joined {
		learners := r.Membership.Learners
		w.founders.Voters |= raft.SetOf(r.Server) &^ learners
		w.founders.Learners |= learners
	}
}

func (w *Watch) onRestarted(r *record.Record, s *server) {
	w.up = w.up.With(r.Server)
	w.setRole(r, s, raft.Follower)
	s.term, s.last, s.configurations = r.Term, raft.LogState{Index: r.Index}, configurations{}
	s.lagging = true // however little it has missed: who restarts another waits for it
	if r.Index > 0 {
		w.mark(RestartedWithLog)
	}
	if r.Peer != raft.None {
		w.mark(RestartedWithVote)
	}
	if s.disk.owed(r) {
		w.mark(RestartedUnsent)
	}
	if r.Index > s.disk.durable && !s.disk.unknown {
		w.mark(RestartedUnsynced)
	}
	s.disk = disk{written: s.disk.written, persisted: s.disk.written, durable: r.Index}
}

func (w *Watch) onRetired(r *record.Record, s *server) {
	w.up, w.members = w.up.Without(r.Server), w.members.Without(r.Server)
	w.setRole(r, s, 0)
}

func (w *Watch) onHealed(r *record.Record) {
	if r.Servers != w.members {
		w.mark(CoreHealed)
	}
}

// onFaultBegan: crashes and pauses have records of their own, one for each server.
func (w *Watch) onFaultBegan(r *record.Record, s *server) {
	if !r.Success {
		return // there was nobody to strike
	}
	w.noteFault(r)
	if r.Server != raft.None && !r.Verb.TakesDown() && r.Verb != record.Pause {
		w.markOn(r.Verb, s)
	}
}

func (w *Watch) noteFault(r *record.Record) {
	if m := OfFault(r.Verb); m != 0 && r.Success {
		w.mark(m)
	}
}

// markOn notes that a fault strikes a server, by its role.
func (w *Watch) markOn(verb record.Verb, s *server) {
	if m := OfFaultOn(verb, s.role); m != 0 {
		w.mark(m)
	}
}
