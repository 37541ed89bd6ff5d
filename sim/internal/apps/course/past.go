package course

import (
	"slices"

	"raftkv/raft"
)

// A past is a sequence of events that a server goes through before an exercise starts. Code that is
// correct for a fresh server is often wrong after such events.
type past struct {
	id             string // qualifies a [Mistake.ID]
	when, question string
	live           func(*desk)
}

const (
	questionOfRoles = "A newly started follower passes this exercise. What is different here: " +
		"the role, the term, or the log?"
	questionOfIndexes = "n1 passes this exercise without a snapshot. Does your code confuse an " +
		"entry's index with its position in the array, or overlook the entries that the snapshot " +
		"replaces?"
)

var (
	asCandidate = past{"candidate", "when n1 is a candidate", questionOfRoles, (*desk).timeout}
	asLeader    = past{"leader", "when n1 is the leader", questionOfRoles, (*desk).elect}
	deposed     = past{
		"deposed", "when n1 is a former leader",
		"A newly started server passes this exercise. Which state is left over from the earlier " +
			"term?",
		func(d *desk) { d.elect(); d.depose(2) },
	}
	restarted = past{
		"restarted", "after a restart",
		"A newly started server passes this exercise. What is different after a restart with " +
			"entries on disk?",
		func(d *desk) { d.entries(1, log{1, 1}, 0, 0); d.crash() },
	}
	compacted = past{"compacted", "when n1 has a snapshot", questionOfIndexes, func(d *desk) {
		d.compact(slices.Repeat(log{2}, 10), 10)
	}}
	installed = past{
		"installed", "when n1 has installed a snapshot", questionOfIndexes,
		func(d *desk) { d.install(2, 10, 2) },
	}
	recovered = past{
		"recovered", "after a restart with a snapshot", questionOfIndexes,
		func(d *desk) { compacted.live(d); d.crash() },
	}
)

// again tries exercises once more, on a server with a past.
func (d *desk) again(p past, groups ...func(*desk)) {
	d.past = &p
	for _, exercises := range groups {
		exercises(d)
	}
	d.past = nil
}

// origin is where a server stands after its past. An exercise counts its indexes and terms from
// there, and so need not know of it. All other servers have the log through that entry.
type origin struct {
	entry       raft.LogState
	currentTerm raft.Term
}

// indexOf and termOf return an index and a term of the server as an exercise counts them.
func (o origin) indexOf(i raft.Index) raft.Index { return i - min(i, o.entry.Index) }
func (o origin) termOf(t raft.Term) raft.Term    { return t - min(t, o.currentTerm) }

// actual returns an entry of an exercise as the server counts it.
func (o origin) actual(e raft.LogState) raft.LogState {
	if e.Index == 0 {
		return o.entry
	}
	return raft.LogState{Index: o.entry.Index + e.Index, Term: o.currentTerm + e.Term}
}

// toServer returns a message of an exercise as the server gets it.
func (o origin) toServer(m raft.Message) raft.Message {
	return recount(m, o.actual, func(t raft.Term) raft.Term { return o.currentTerm + t })
}

// fromServer returns a message of the server as an exercise sees it.
func (o origin) fromServer(m raft.Message) raft.Message {
	if m.PrevLogIndex < o.entry.Index {
		m.Entries = m.Entries[min(len(m.Entries), int(o.entry.Index-m.PrevLogIndex)):]
	}
	return recount(m, func(e raft.LogState) raft.LogState {
		return raft.LogState{Index: o.indexOf(e.Index), Term: o.termOf(e.Term)}
	}, o.termOf)
}

// recount changes all indexes and terms that a message of its type has.
func recount(
	m raft.Message, entry func(raft.LogState) raft.LogState, term func(raft.Term) raft.Term,
) raft.Message {
	at := func(i *raft.Index, t *raft.Term) {
		e := entry(raft.LogState{Index: *i, Term: *t})
		*i, *t = e.Index, e.Term
	}
	m.Term, m.Entries = term(m.Term), slices.Clone(m.Entries)
	for i := range m.Entries {
		m.Entries[i].Term = term(m.Entries[i].Term)
	}
	switch m.Type {
	case raft.RequestVote:
		at(&m.LastLogIndex, &m.LastLogTerm)
	case raft.AppendEntries:
		at(&m.PrevLogIndex, &m.PrevLogTerm)
		at(&m.LeaderCommit, new(raft.Term))
	case raft.AppendEntriesResponse:
		if m.Success || m.PrevLogIndex != 0 { // else it is refused for its term
			at(&m.PrevLogIndex, new(raft.Term))
		}
	case raft.InstallSnapshot, raft.InstallSnapshotResponse:
		m.LastIncluded = entry(m.LastIncluded)
	}
	switch {
	case m.Success || m.Done && m.Type == raft.InstallSnapshotResponse:
		at(&m.MatchIndex, &m.MatchTerm)
	case m.ConflictTerm != 0:
		at(&m.ConflictIndex, &m.ConflictTerm)
	case m.ConflictIndex != 0:
		at(&m.ConflictIndex, new(raft.Term))
	}
	return m
}
