package course

import (
	"slices"

	raft "raftkv/raft/api"
)

// A prelude is a sequence of events that a server goes through before an exercise starts. Code that
// is correct for a fresh server often fails after such events.
type prelude struct {
	id             string // appended to a [Failure.ID]
	when, question string
	run            func(*harness)
}

const (
	questionOfRoles = "A newly started follower passes this exercise. What is different here: " +
		"the role, the term, or the log?"
	questionOfIndexes = "n1 passes this exercise without a snapshot. Does your code confuse an " +
		"entry's index with its position in the array, or overlook the entries that the snapshot " +
		"replaces?"
)

var (
	asCandidate = prelude{
		"candidate", "when n1 is a candidate", questionOfRoles, (*harness).timeout,
	}
	asLeader = prelude{"leader", "when n1 is the leader", questionOfRoles, (*harness).elect}
	deposed  = prelude{
		"deposed", "when n1 is a former leader",
		"A newly started server passes this exercise. Which state is left over from the earlier " +
			"term?",
		func(d *harness) { d.elect(); d.depose(2) },
	}
	restarted = prelude{
		"restarted", "after a restart",
		"A newly started server passes this exercise. What is different after a restart with " +
			"entries on disk?",
		func(d *harness) { d.entries(1, log{1, 1}, 0, 0); d.crash() },
	}
	compacted = prelude{"compacted", "when n1 has a snapshot", questionOfIndexes, func(d *harness) {
		d.compact(slices.Repeat(log{2}, 10), 10)
	}}
	installed = prelude{
		"installed", "when n1 has installed a snapshot", questionOfIndexes,
		func(d *harness) { d.install(2, 10, 2) },
	}
	recovered = prelude{
		"recovered", "after a restart with a snapshot", questionOfIndexes,
		func(d *harness) { compacted.run(d); d.crash() },
	}
)

// repeatAfter repeats groups of exercises on a server that has gone through prelude p.
func (d *harness) repeatAfter(p prelude, groups ...func(*harness)) {
	d.prelude = &p
	for _, exercises := range groups {
		exercises(d)
	}
	d.prelude = nil
}

// origin is a server's last entry and current term after its prelude. Exercises use indexes and
// terms relative to the origin, so they work unchanged after any prelude. All other servers are
// assumed to have the log up to that entry.
type origin struct {
	entry       raft.LogState
	currentTerm raft.Term
}

// indexOf and termOf convert an absolute index or term to one relative to o.
func (o origin) indexOf(i raft.Index) raft.Index { return i - min(i, o.entry.Index) }
func (o origin) termOf(t raft.Term) raft.Term    { return t - min(t, o.currentTerm) }

// absolute converts an index and term relative to o to absolute values.
func (o origin) absolute(e raft.LogState) raft.LogState {
	if e.Index == 0 {
		return o.entry
	}
	return raft.LogState{Index: o.entry.Index + e.Index, Term: o.currentTerm + e.Term}
}

// toServer converts the indexes and terms in m from relative to absolute.
func (o origin) toServer(m raft.Message) raft.Message {
	return translate(m, o.absolute, func(t raft.Term) raft.Term { return o.currentTerm + t })
}

// fromServer converts the indexes and terms in m from absolute to relative.
func (o origin) fromServer(m raft.Message) raft.Message {
	if m.PrevLogIndex < o.entry.Index {
		m.Entries = m.Entries[min(len(m.Entries), int(o.entry.Index-m.PrevLogIndex)):]
	}
	return translate(m, func(e raft.LogState) raft.LogState {
		return raft.LogState{Index: o.indexOf(e.Index), Term: o.termOf(e.Term)}
	}, o.termOf)
}

// translate returns a copy of m whose indexes and terms are converted by the entry and term
// functions.
func translate(
	m raft.Message, entry func(raft.LogState) raft.LogState, term func(raft.Term) raft.Term,
) raft.Message {
	at := func(i *raft.Index, t *raft.Term) {
		e := entry(raft.LogState{Index: *i, Term: *t})
		*i, *t = e.Index, e.Term
	}

	m.Term = term(m.Term)
	m.Entries = slices.Clone(m.Entries)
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
		if m.Success || m.PrevLogIndex != 0 { // a stale-term rejection has no index
			at(&m.PrevLogIndex, new(raft.Term))
		}
	case raft.InstallSnapshot, raft.InstallSnapshotResponse:
		m.LastIncluded = entry(m.LastIncluded)
	}

	switch {
	case m.Success || (m.Done && m.Type == raft.InstallSnapshotResponse):
		at(&m.MatchIndex, &m.MatchTerm)
	case m.ConflictTerm != 0:
		at(&m.ConflictIndex, &m.ConflictTerm)
	case m.ConflictIndex != 0:
		at(&m.ConflictIndex, new(raft.Term))
	}
	return m
}
