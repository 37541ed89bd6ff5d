package timeline

import (
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Folds tell states, not events: then they are true whenever they are told, and can wait until
// there is enough to tell. The folds here are about entries that servers hold and apply. The folds
// for repeated events are in repeats.go.

// fold has the servers of which something is to be told.
type fold struct {
	since vtime.Time // the first news; of what disks hold, the last commit if that came later
	last  vtime.Time
	who   raft.ServerSet // the servers with news since the last line
}

func (f *fold) note(id raft.ServerID, at vtime.Time) {
	if f.who == 0 {
		f.since = at
	}
	f.who, f.last = f.who.With(id), at
}

// flush tells all that is folded.
func (s *Story) flush() {
	s.flushApplies()
	s.flushDisks()
	s.flushCompactions()
	s.flushAttempts()
	s.flushLosses()
	s.flushIdle()
	s.flushHeld()
}

// flushStale tells folds that waited long enough.
func (s *Story) flushStale() {
	if s.applies.who != 0 && s.now.Sub(s.applies.since) > appliesFor {
		s.flushApplies()
	}
	if s.disks.who != 0 && s.now.Sub(s.disks.since) > disksFor {
		s.flushDisks()
	}
	if s.compactions.who != 0 && s.now.Sub(s.compactions.since) > appliesFor {
		s.flushCompactions()
	}
}

// groupsMax is how many servers, or groups of them, are told apart in one line.
const groupsMax = 4

// tellApart writes a line about what is so of servers, group by group, if that differs. If it is
// the same of all, it returns that instead, and writes nothing.
func (s *Story) tellApart(
	at vtime.Time, who raft.ServerSet, what string, say func(*shadow) string,
) (same string) {
	var parts []string
	for who != 0 && len(parts) < groupsMax {
		var group raft.ServerSet
		same = say(&s.servers[who.Next(raft.None)])
		for id := who.Next(raft.None); id != raft.None; id = who.Next(id) {
			if say(&s.servers[id]) == same {
				group = group.With(id)
			}
		}
		parts = append(parts, names(group)+" "+same)
		who &^= group
	}
	if len(parts) < 2 {
		return same
	}
	if who != 0 {
		parts = append(parts, s.say("and %d more", who.Len()))
	}
	s.tellAt(at, ofAll("", what+": "+strings.Join(parts, ", ")))
	return ""
}

// have is a line about what is so of servers.
func (s *Story) have(who raft.ServerSet, what string) row {
	switch {
	case who == s.members():
		return ofAll("all", "have "+what)
	case who.Len() == 1:
		return s.of(who.Next(raft.None), "has "+what)
	}
	return ofAll("", names(who)+" have "+what)
}

// appliesFor is how long a fold of what servers apply waits for others to join in.
const appliesFor = 20 * vtime.Millisecond

func (s *Story) noteApplied(r *record.Record, server *shadow) {
	if server.Role == raft.Leader {
		return // that is told when it commits
	}
	s.applies.note(r.Server, r.At)
}

// flushAppliesIfDone tells how far servers have applied the log, once all have applied what is
// committed.
func (s *Story) flushAppliesIfDone() {
	if s.applies.who == 0 {
		return
	}
	members := s.members()
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		server := &s.servers[id]
		if server.State == tracker.Running && server.Applied < s.committed {
			return
		}
	}
	s.flushApplies()
}

// flushApplies tells how far servers have applied the log since the last such line. If all are
// equally far, the line is about all.
func (s *Story) flushApplies() {
	who := s.applies.who
	s.applies.who = 0
	if who == 0 {
		return
	}
	applied := "applied " + s.words.Log
	through := s.tellApart(s.applies.last, who, applied, func(server *shadow) string {
		return s.say("through %d", server.Applied)
	})
	if through == "" {
		return
	}
	index := s.servers[who.Next(raft.None)].Applied
	if s.allApplied(index) {
		who = s.members()
	}
	s.tellAt(s.applies.last, s.have(who, s.say("%s through %v", applied, index)))
}

func (s *Story) allApplied(index raft.Index) bool {
	members := s.members()
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		if s.servers[id].Applied != index {
			return false
		}
	}
	return true
}

// disksFor is how long a fold of what disks hold waits for a commit.
const disksFor = vtime.Second

func (s *Story) noteCommitted(index raft.Index) {
	if index > s.committed {
		s.committed = index
		s.disks.since = s.now
	}
}

// flushDisks tells which entries are on disks and not known to be committed. As a rule they are
// committed soon after, and the line about the commit is enough. Otherwise this line is told, and
// always before a server or its role changes, since the reader then needs to know which logs have
// the entries.
func (s *Story) flushDisks() {
	who := s.disks.who
	s.disks.who = 0
	for id := who.Next(raft.None); id != raft.None; id = who.Next(id) {
		if s.servers[id].Durable <= s.committed {
			who = who.Without(id)
		}
	}
	if who == 0 {
		return
	}
	uncommitted := s.words.OnDisk + ", not yet known to be " + s.words.Committed
	held := s.tellApart(s.disks.last, who, uncommitted, func(server *shadow) string {
		return s.held(server, span{s.committed + 1, server.Durable})
	})
	if held != "" {
		s.tellAt(s.disks.last, s.have(who, held+" "+uncommitted))
	}
}

// held names entries of the server's log, and their terms.
func (s *Story) held(server *shadow, entries span) string {
	return s.say("%v", entries) +
		s.terms(server.Log.Term(entries.from), server.Log.Term(entries.to))
}
