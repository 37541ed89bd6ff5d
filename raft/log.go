package raft

import "sort"

// log is the log of Figure 2. A snapshot may have replaced its first entries (§7): base is the
// index of the last one replaced, or 0. entries[0] stands for that entry and has only its term; the
// entry at index i is entries[i-base]. So term works from base to lastIndex, and the term at index
// 0 is 0, where all logs agree.
//
// The log changes in place, so a slice of it is valid only until the node's next step.
//
// Invariant: entries[i].Term <= entries[i+1].Term.
type log struct {
	base    Index
	entries []Entry
}

// restore replaces the log by a copy of the entries that follow base. It reuses the memory.
func (l *log) restore(base LogState, entries []Entry) {
	l.base = base.Index
	l.entries = append(l.entries[:0], Entry{Term: base.Term})
	l.entries = append(l.entries, entries...)
}

func (l *log) lastIndex() Index { return l.base + Index(len(l.entries)) - 1 }

func (l *log) lastTerm() Term { return l.entries[len(l.entries)-1].Term }

// last names the last entry.
func (l *log) last() LogState { return LogState{Index: l.lastIndex(), Term: l.lastTerm()} }

// at returns the entry at index i, base < i <= lastIndex.
func (l *log) at(i Index) *Entry { return &l.entries[i-l.base] }

// term returns the term of the entry at index i, base <= i <= lastIndex.
func (l *log) term(i Index) Term { return l.entries[i-l.base].Term }

// has reports whether the log has an entry of that term at that index, from base on. If so, it is
// the same as every other log with such an entry, through that index (§5.3, Log Matching).
func (l *log) has(e LogState) bool {
	at := e.Index - l.base // unsigned: for an index before base this is a huge number
	return at < Index(len(l.entries)) && l.entries[at].Term == e.Term
}

// agrees reports whether the log is the same through index i as the log of the current leader,
// which has an entry of term t there. Entries that a snapshot has replaced always are: they are
// committed, and so in the log of every later leader (Leader Completeness).
func (l *log) agrees(i Index, t Term) bool {
	return i < l.base || l.has(LogState{Index: i, Term: t})
}

// after returns the entries that follow index i >= base, at most limit. They belong to the log.
func (l *log) after(i Index, limit int) []Entry {
	rest := l.entries[i-l.base+1:]
	count := min(limit, len(rest))
	return rest[:count:count]
}

// append adds entries at the end and returns the index of the first of them.
func (l *log) append(entries ...Entry) Index {
	first := l.lastIndex() + 1
	l.entries = append(l.entries, entries...)
	return first
}

// truncate deletes the entries after index i >= base.
func (l *log) truncate(i Index) { l.entries = l.entries[:i-l.base+1] }

// compact deletes the entries through index i, base <= i <= lastIndex, which a snapshot replaces.
func (l *log) compact(i Index) {
	base := Entry{Term: l.term(i)}
	kept := copy(l.entries, l.entries[i-l.base:])
	clear(l.entries[kept:]) // lets the garbage collector free their commands
	l.base = i
	l.entries = l.entries[:kept]
	l.entries[0] = base
}

// firstAtOrAbove returns the first index after base whose term is t or higher, or lastIndex + 1.
// Terms never decrease along a log, so a binary search finds it.
func (l *log) firstAtOrAbove(t Term) Index {
	entries := l.entries[1:]
	atOrAbove := func(i int) bool { return entries[i].Term >= t }
	return l.base + 1 + Index(sort.Search(len(entries), atOrAbove))
}
