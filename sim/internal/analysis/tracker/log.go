package tracker

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// Log is a log without its commands: the terms of its entries, and its configurations. Terms never
// fall along a log, so a few runs of equal terms describe it.
// Invariant: runs[i].from < runs[i+1].from <= Last.
type Log struct {
	Base raft.Index // the entries through there are gone: a snapshot stands for them
	Last raft.Index
	runs []run

	configurations []configuration // by their indexes
}

// run is entries of one term, from an index on.
type run struct {
	from raft.Index
	term raft.Term
}

// configuration is one that a log has at an index, or that a snapshot has that ends there.
type configuration struct {
	index raft.Index
	raft.Membership
}

// What a log remembers at most: of older entries it knows no term. Of configurations one at most is
// not committed, and only that can be truncated.
const (
	runsMax           = 1024
	configurationsMax = 8
)

// Term returns the term of the entry at index, 0 where there is none or it is not remembered.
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

// Begin returns the index of the first entry of a term or a later one; the one after the last entry
// if there is none.
func (l *Log) Begin(term raft.Term) raft.Index {
	for _, r := range l.runs {
		if r.term >= term {
			return r.from
		}
	}
	return l.Last + 1
}

// configured returns the index of the last configuration, 0 if the log has none.
func (l *Log) configured() raft.Index {
	if n := len(l.configurations); n > 0 {
		return l.configurations[n-1].index
	}
	return 0
}

func (l *Log) clear() {
	l.Base, l.Last, l.runs, l.configurations = 0, 0, l.runs[:0], l.configurations[:0]
}

// append adds the entry of a record. A disk may give back entries that its snapshot stands for too.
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
	l.runs = append(l.runs, run{from: index, term: term})
}

// truncate drops the entries after last.
func (l *Log) truncate(last raft.Index) {
	l.dropEntries(last)
	l.dropConfigurations(last)
}

func (l *Log) dropEntries(after raft.Index) {
	l.Base, l.Last = min(l.Base, after), min(l.Last, after)
	for len(l.runs) > 0 && l.runs[len(l.runs)-1].from > after {
		l.runs = l.runs[:len(l.runs)-1]
	}
}

func (l *Log) dropConfigurations(after raft.Index) {
	for n := len(l.configurations); n > 0 && l.configurations[n-1].index > after; n-- {
		l.configurations = l.configurations[:n-1]
	}
}

// replace puts a snapshot in the place of the log through there, or of the whole log.
func (l *Log) replace(r *record.Record) {
	if !r.Success {
		l.clear()
		l.grow(r.Index, r.EntryTerm)
	}
	l.Base = max(l.Base, r.Index)
	l.configurations = slices.DeleteFunc(l.configurations, func(c configuration) bool {
		return c.index <= r.Index
	})
	l.configurations = slices.Insert(l.configurations, 0, configuration{r.Index, r.Membership})
}
