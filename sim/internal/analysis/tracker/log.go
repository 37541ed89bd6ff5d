package tracker

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A Log holds the terms and configurations of a server's log, but not its commands. Terms never
// decrease along a log, so they are run-length encoded.
//
// Invariant: runs[i].from < runs[i+1].from <= Last.
type Log struct {
	Base raft.Index // last index discarded by compaction
	Last raft.Index
	runs []termRun

	configurations []configuration // in index order
}

// A termRun is a sequence of entries with the same term, starting at index from.
type termRun struct {
	from raft.Index
	term raft.Term
}

// A configuration is a membership and the index of the entry or snapshot that contains it.
type configuration struct {
	index raft.Index
	raft.Membership
}

// Limits on the history that a Log keeps. The terms of older entries are discarded. A few
// configurations suffice, because only the last one can be uncommitted and therefore truncated.
const (
	runsMax           = 1024
	configurationsMax = 8
)

// Term returns the term of the entry at index, or 0 if the entry is missing or forgotten.
func (l *Log) Term(index raft.Index) raft.Term {
	if index == 0 || index > l.Last {
		return 0
	}
	for i := len(l.runs) - 1; i >= 0; i-- {
		if l.runs[i].from <= index {
			return l.runs[i].term
		}
	}
	return 0
}

// LastTerm returns the term of the last entry.
func (l *Log) LastTerm() raft.Term { return l.Term(l.Last) }

// FirstIndexOfTerm returns the index of the first entry whose term is at least term, or Last+1 if
// there is none.
func (l *Log) FirstIndexOfTerm(term raft.Term) raft.Index {
	for _, r := range l.runs {
		if r.term >= term {
			return r.from
		}
	}
	return l.Last + 1
}

// lastConfigIndex returns the index of the last configuration, or 0 if there is none.
func (l *Log) lastConfigIndex() raft.Index {
	if n := len(l.configurations); n > 0 {
		return l.configurations[n-1].index
	}
	return 0
}

func (l *Log) clear() {
	l.Base = 0
	l.Last = 0
	l.runs = l.runs[:0]
	l.configurations = l.configurations[:0]
}

// append adds the entry that r describes. After a restart, this may be an entry that the snapshot
// also covers.
func (l *Log) append(r *record.Record) {
	l.grow(r.Index, r.EntryTerm)
	if r.Entry == raft.Configuration {
		l.dropConfigurations(r.Index - 1)
		if len(l.configurations) >= configurationsMax {
			l.configurations = slices.Delete(l.configurations, 0, 1)
		}
		l.configurations = append(l.configurations, configuration{r.Index, r.Membership})
	}
}

func (l *Log) grow(index raft.Index, term raft.Term) {
	if 0 < index && index <= l.Last {
		l.dropEntries(index - 1)
	}
	l.Last = index
	if len(l.runs) > 0 && l.runs[len(l.runs)-1].term == term {
		return
	}
	if len(l.runs) == runsMax {
		l.runs = l.runs[:copy(l.runs, l.runs[1:])]
	}
	l.runs = append(l.runs, termRun{from: index, term: term})
}

// truncate removes the entries after last.
func (l *Log) truncate(last raft.Index) {
	l.dropEntries(last)
	l.dropConfigurations(last)
}

func (l *Log) dropEntries(after raft.Index) {
	l.Base = min(l.Base, after)
	l.Last = min(l.Last, after)
	for len(l.runs) > 0 && l.runs[len(l.runs)-1].from > after {
		l.runs = l.runs[:len(l.runs)-1]
	}
}

func (l *Log) dropConfigurations(after raft.Index) {
	for n := len(l.configurations); n > 0 && l.configurations[n-1].index > after; n-- {
		l.configurations = l.configurations[:n-1]
	}
}

// installSnapshot replaces the entries that the snapshot in r covers. Unless r keeps the log, it
// also discards all later entries.
func (l *Log) installSnapshot(r *record.Record) {
	if !r.KeepsLog() {
		l.clear()
		l.grow(r.Index, r.EntryTerm)
	}
	l.Base = max(l.Base, r.Index)
	l.configurations = slices.DeleteFunc(l.configurations, func(c configuration) bool {
		return c.index <= r.Index
	})
	l.configurations = slices.Insert(l.configurations, 0, configuration{r.Index, r.Membership})
}
