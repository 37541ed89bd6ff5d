package explore

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/memdisk"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/internal/world"
)

// moment is a cluster from which histories begin.
//
// A server that is down has started again here: until something happens to it, nobody can tell.
type moment struct {
	servers   []*server
	messages  []raft.Message // on their way, in the order of sending
	committed committed

	present, down raft.ServerSet
	blocked       [raft.MaxServers + 1]raft.ServerSet // by sender: see [Inevitable]
	founders      raft.Membership
	voters        []raft.ServerSet // of all configurations so far
	term          raft.Term        // the highest
	led           map[raft.Term]raft.ServerID
	leases        bool
	store         kv.Options

	// How it came about, for a scenario: in a run, or by events since the servers started. It is
	// neither if a transcript has written their disks.
	run     string
	options raft.Options
	events  []event
	given   bool
	decided raft.Term // the last term of an entry on such a disk
	broken  *Broken   // a rule that did not hold on the way
}

// found returns a cluster whose servers start for the first time.
func (l *life) found() *moment {
	m := &moment{present: l.scope.everybody(), founders: l.scope.founders()}
	for id := m.present.Next(raft.None); id != raft.None; id = m.present.Next(id) {
		l.guarded(id, func() { l.begin(id, m.founders, l.scope.options()) })
		m.servers = append(m.servers, l.server)
	}
	return m
}

// begin makes a server that starts for the first time.
func (l *life) begin(id raft.ServerID, founders raft.Membership, o raft.Options) {
	l.server = &server{snapshots: l.table()}
	if p, isGuest := guest.Named(l.scope.Protocol); isGuest {
		start := &guest.Start{ID: id, Founders: founders, Options: o}
		l.core = visit(&p, l.scope, start, nil, &l.out)
	} else {
		var own node
		own.Init(id, founders, o, &l.out)
		l.core = &own
	}
	l.armed = l.out.Arm & l.scope.timers()
	l.look()
	l.lookAtDisk()
}

// table returns the snapshot table for a new server, which it shares with the previous one.
func (l *life) table() snapshotTable {
	if l.server == nil {
		return snapshotTable{}
	}
	return l.snapshots
}

// starts returns the rule that is broken before any history begins.
func (s *Scope) starts(goOn func() bool) *Broken {
	m := s.moment
	if m == nil {
		l := life{scope: s, goOn: goOn}
		m = l.found()
		m.broken = l.broken
	}
	for _, one := range m.servers {
		if v, isGuest := one.core.(*visitor); isGuest && v.hasClock {
			panic(watchdog.Stuck(s.Protocol + " uses its own clock, but explore does not " +
				"model time"))
		}
	}
	return m.broken
}

// Begin makes a halted run the moment of the scope. A scenario has that run until then; from is
// what reports call it. If a disk was damaged, lemmas need not hold, and are not checked.
func (s *Scope) Begin(h *world.Halted, from string, scenario []byte) error {
	if h.Forced {
		return fmt.Errorf("%s is after force_new_cluster, which voids Raft's guarantees; "+
			"choose an earlier event", from)
	}
	if len(h.Servers) > placesMax {
		return fmt.Errorf("%s has %d servers; explore supports at most %d", from, len(h.Servers),
			placesMax)
	}
	if len(h.Messages) > messagesMax/2 {
		return fmt.Errorf("%s has %d messages in flight; choose an event with at most %d", from,
			len(h.Messages), messagesMax/2)
	}
	m := &moment{
		messages: h.Messages, committed: committed{h.Committed, h.CommittedIn},
		blocked: h.Blocked, founders: h.Founders, run: string(scenario), led: h.Led,
		store: kv.Options{SessionsMax: h.SessionsMax},
	}
	s.From, s.moment, s.Theorems = from, m, s.Theorems || h.Damaged
	for i := range h.Servers {
		one := &h.Servers[i]
		if m.present = m.present.With(one.ID); one.Node != nil {
			one.Start.Options = one.Node.Options()
		}
		s.adopt(one.Start.Options)
	}
	l := life{scope: s}
	for i := range h.Servers {
		one := &h.Servers[i]
		l.guarded(one.ID, func() { l.takeOver(one, h.Committed) })
		w := memdisk.Disk{Durable: one.Written}
		if h.Damaged && !one.Down && l.broken == nil && (w.Lacks != l.Lacks ||
			!l.isAcceptor && max(w.Last().Index, w.Snapshot.Index) != l.Last.Index) {
			return fmt.Errorf("%s: %v has not yet detected that its disk is damaged; choose an "+
				"event before the damage or after the server's next restart", from, one.ID)
		}
		m.servers = append(m.servers, l.server)
		if one.Down {
			m.down = m.down.With(one.ID)
		}
	}
	if m.broken = l.broken; m.broken == nil {
		m.survey()
	}
	return nil
}

// adopt notes what the options of a server of the moment allow.
func (s *Scope) adopt(o raft.Options) {
	s.PreVote, s.CheckQuorum = s.PreVote || o.PreVote, s.CheckQuorum || o.CheckQuorum
	s.moment.leases = s.moment.leases || o.LeaseReads
}

// takeOver makes a server of one in a halted run.
func (l *life) takeOver(h *world.HaltedServer, past []raft.Entry) {
	l.server = &server{
		disk:    disk{memdisk.Disk{Durable: h.Disk}, h.Commit},
		written: disk{memdisk.Disk{Durable: h.Written}, h.Commit},
		behind:  h.Behind, applied: past[:h.Applied:h.Applied], armed: h.Armed,
		past: past, snapshots: l.table(),
	}
	for _, m := range h.Held {
		l.held = append(l.held, heldMessage{m, 1})
	}
	if h.Node != nil {
		l.core = &node{*h.Node}
	} else {
		p, _ := guest.Named(l.scope.Protocol)
		v := visit(&p, l.scope, &h.Start, h.Draws, &l.out)
		if l.core = v; h.Copy != nil {
			v.Guest = h.Copy
		}
		for i := 0; i < len(h.Inputs) && h.Copy == nil && !h.Down; i++ {
			v.Step(&h.Inputs[i], &l.out)
		}
	}
	if h.Down {
		l.restart()
	}
	l.look()
	l.lookAtDisk()
	l.resetSnapshotAt()
	l.forgetIrrelevant()
}

// survey finds the highest term, and the voters that there have been.
func (m *moment) survey() {
	entries := slices.Clone(m.committed.entries)
	for _, s := range m.servers {
		m.term, entries = max(m.term, s.CurrentTerm), append(entries, s.log...)
	}
	for i := range m.messages {
		entries = append(entries, m.messages[i].Entries...)
	}
	for i := range entries {
		if e := &entries[i]; e.Kind == raft.Configuration {
			m.voters = append(m.voters, e.Membership().Voters)
		}
	}
	slices.Sort(m.voters)
	m.voters = slices.Compact(m.voters)
}

// conveys reports whether a message can arrive: its receiver is there, and it asks for no vote in a
// term that has had its leader. Disks that are written by hand need not have the votes for that.
func (s *Scope) conveys(m *raft.Message) bool {
	isLate := s.moment != nil && m.Type == raft.RequestVote && m.Term <= s.moment.decided
	return s.everybody().Has(m.To) && !isLate
}

// state returns all that histories depend on, as bytes.
func (m *moment) state() (b []byte) {
	if m == nil {
		return nil
	}
	for _, s := range m.servers {
		b = s.appendState(b, false)
	}
	for i := range m.messages {
		b = m.messages[i].AppendState(b)
	}
	return appendEntries(b, m.committed.entries)
}

// absent returns the servers that the moment has had, and that will never run again.
func (s *Scope) absent() raft.ServerSet {
	if s.moment == nil {
		return 0
	}
	all := s.moment.founders.Members() | s.moment.present
	for _, voters := range s.moment.voters {
		all |= voters
	}
	return all &^ s.moment.present
}

// String says in a few words what the cluster is like.
func (m *moment) String() string {
	var parts []string
	for _, s := range m.servers {
		if s.core != nil && s.Role == raft.Leader {
			parts = append(parts, fmt.Sprintf("%v is leader in term %d", s.ID(), s.CurrentTerm))
		}
	}
	if len(parts) == 0 {
		parts = append(parts, fmt.Sprintf("no leader in term %d", m.term))
	}
	if m.down != 0 {
		parts = append(parts, fmt.Sprintf("%v down (may restart)", m.down))
	}
	return fmt.Sprintf("%s; commit index %d; %s in flight", strings.Join(parts, "; "),
		len(m.committed.entries), text.Count(len(m.messages), "message"))
}
