package check

import (
	"slices"
	"sort"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// An entry is a log entry. Its command is identified by a digest.
type entry struct {
	term   raft.Term
	kind   raft.EntryKind
	digest uint64
}

func entryOf(r *record.Record) entry {
	return entry{term: r.EntryTerm, kind: r.Entry, digest: r.Digest}
}

// A prefix identifies a log, that is, an entry and all entries before it. Two prefixes are equal if
// and only if the logs are equal. A prefix is an index into [logTree.nodes].
type prefix uint32

const (
	// emptyLog is the log with no entries.
	emptyLog prefix = 0
	// baseLog is the common prefix of all logs that remain after [logTree.prune]. Its parent is
	// emptyLog, because the nodes between the two have been removed.
	baseLog prefix = 1
)

// A logTree is a prefix tree of every log that any server has had. The path from the root to a node
// is a log, and each log is stored once. A node thus identifies a log like a hash, but without
// collisions. A server's log costs four bytes per entry, and a log remains available after every
// server has overwritten it.
//
// Invariants: nodes[p].parent < p for every p except emptyLog, which is its own parent.
// nodes[p].index == nodes[nodes[p].parent].index + 1 for every p except emptyLog and, after
// pruning, baseLog.
type logTree struct {
	nodes []logNode
	// heads holds, for each index, the head of a linked list of the nodes at that index. The list
	// follows [logNode.next] in descending order of term, and in order of insertion within a term.
	heads offsetList[prefix]
	moved []prefix // new position of each node after the last prune
	// prunedTerms lists the terms that occur in pruned branches and exceed the term of baseLog. The
	// leaders of these terms did not have baseLog, so none of their entries remain in the tree.
	prunedTerms []raft.Term

	// configurations holds the initial configuration, followed by those of configuration entries.
	configurations []configuration
}

type logNode struct {
	entry
	index  raft.Index
	parent prefix
	jump   prefix // a more distant ancestor; see [logTree.jump]
	next   prefix
	// configuration is the index in [logTree.configurations] of the newest configuration in this
	// log.
	configuration uint32
	firstHolder   raft.ServerID // the first server that had this log

	// disks is the set of servers whose disks have held this log, however briefly. These disks have
	// also held every prefix of it.
	disks raft.ServerSet
}

func (t *logTree) reset() {
	t.nodes = append(t.nodes[:0], logNode{})
	t.heads.reset(0, emptyLog)
	t.prunedTerms = t.prunedTerms[:0]
	t.configurations = append(t.configurations[:0], configuration{})
}

// beginAt gives an empty tree a baseLog that ends with the entry last.
func (t *logTree) beginAt(last raft.LogState) {
	t.nodes = append(t.nodes, logNode{entry: entry{term: last.Term}, index: last.Index})
	t.heads.reset(last.Index, baseLog)
}

// extend returns the log that consists of parent followed by e. If that log is new, holder is
// recorded as the first server to have it.
//
// The second result, first, is the oldest log in the tree that ends with the index and term of e,
// or emptyLog if there was none. Log Matching is violated unless first equals log or emptyLog.
//
// extend scans the nodes of higher terms at this index. There are normally none for a new entry,
// because leaders append in their own term.
func (t *logTree) extend(parent prefix, e entry, holder raft.ServerID) (log, first prefix) {
	index := t.nodes[parent].index + 1
	if index > t.heads.last() {
		t.heads.add(emptyLog)
	}

	link := t.heads.at(index)
	for *link != emptyLog && t.nodes[*link].term > e.term {
		link = &t.nodes[*link].next
	}
	first = *link
	if first != emptyLog && t.nodes[first].term != e.term {
		first = emptyLog
	}

	for *link != emptyLog && t.nodes[*link].term == e.term {
		if n := &t.nodes[*link]; n.parent == parent && n.entry == e {
			return *link, first
		}
		link = &t.nodes[*link].next
	}

	next := *link
	log = prefix(len(t.nodes))
	*link = log
	t.nodes = append(t.nodes, logNode{
		entry: e, index: index, parent: parent, jump: t.jump(parent), next: next,
		firstHolder: holder, configuration: t.nodes[parent].configuration,
	})
	return log, first
}

// isExtension reports whether log consists of parent followed by the entry in r. If so, and log is
// the head of the list for its index, [logTree.extend] would return log.
func (t *logTree) isExtension(log, parent prefix, r *record.Record) bool {
	return log != emptyLog && t.nodes[log].parent == parent && t.endsWith(log, r)
}

// configure records that the last entry of log is the configuration m, unless that is already
// recorded. A configuration takes effect at its entry, whether or not the entry is committed
// (thesis §4.1).
func (t *logTree) configure(log prefix, m raft.Membership) {
	n := &t.nodes[log]
	if n.configuration == t.nodes[n.parent].configuration {
		t.configurations = append(t.configurations, configuration{m, n.index, n.configuration})
		n.configuration = uint32(len(t.configurations) - 1)
	}
}

// membership returns the configuration in effect at the end of log.
func (t *logTree) membership(log prefix) raft.Membership {
	return t.configuration(log).Membership
}

func (t *logTree) configuration(log prefix) *configuration {
	return &t.configurations[t.nodes[log].configuration]
}

// previous returns the configuration that c has replaced, even if its entry has been pruned. A
// server needs it again if disk damage takes the server back to an older snapshot.
func (t *logTree) previous(c *configuration) *configuration { return &t.configurations[c.previous] }

// noteOnDisk records that the disk of server id holds log. It visits only entries that this disk
// has not held before, so each entry is visited once per server.
func (t *logTree) noteOnDisk(log prefix, id raft.ServerID) {
	for ; log != emptyLog && !t.nodes[log].disks.Has(id); log = t.nodes[log].parent {
		t.nodes[log].disks = t.nodes[log].disks.With(id)
	}
}

// wasOnDisk reports whether the disk of server id may ever have held a log that ends with the given
// index and term. It scans the nodes of higher terms at this index.
//
// It conservatively returns true for an entry that may have been pruned: one whose term is in
// prunedTerms or is lower than the term of baseLog. (Terms never decrease along a log, so an entry
// with a lower term cannot follow baseLog.)
func (t *logTree) wasOnDisk(index raft.Index, term raft.Term, id raft.ServerID) bool {
	if t.heads.base > 0 && (term < t.nodes[baseLog].term || slices.Contains(t.prunedTerms, term)) {
		return true
	}
	if index > t.heads.last() {
		return false
	}
	if index < t.heads.base {
		return t.nodes[baseLog].disks.Has(id) // a snapshot covers the entry
	}
	log := *t.heads.at(index)
	for log != emptyLog && t.nodes[log].term > term {
		log = t.nodes[log].next
	}
	for ; log != emptyLog && t.nodes[log].term == term; log = t.nodes[log].next {
		if t.nodes[log].disks.Has(id) {
			return true
		}
	}
	return false
}

// jump returns the jump pointer for a new child of parent. The jump lengths along a path follow the
// skew-binary numbers (Myers, "An applicative random-access stack"), so in a path of n nodes any
// ancestor is reachable in O(log n) steps, and adding a node costs O(1).
func (t *logTree) jump(parent prefix) prefix {
	p := &t.nodes[parent]
	over := &t.nodes[p.jump]
	if p.index-over.index == over.index-t.nodes[over.jump].index {
		return over.jump
	}
	return parent
}

// ancestor returns the prefix of log that ends at index. The log must be at least that long.
func (t *logTree) ancestor(log prefix, index raft.Index) prefix {
	for t.nodes[log].index > index {
		if jump := t.nodes[log].jump; t.nodes[jump].index >= index {
			log = jump
		} else {
			log = t.nodes[log].parent
		}
	}
	return log
}

// hasPrefix reports whether log begins with start.
func (t *logTree) hasPrefix(log, start prefix) bool {
	index := t.nodes[start].index
	return log == start || (t.nodes[log].index >= index && t.ancestor(log, index) == start)
}

// firstMissing returns start truncated just after the first of its entries that log lacks. start
// must not be a prefix of log.
func (t *logTree) firstMissing(log, start prefix) prefix {
	lacks := func(i int) bool { return !t.hasPrefix(log, t.ancestor(start, raft.Index(i)+1)) }
	last := int(t.nodes[start].index) - 1
	return t.ancestor(start, raft.Index(sort.Search(last, lacks))+1)
}

// divergence returns the index of the first entry of the log earlier that is missing or different
// in log. It returns 0 if earlier is a prefix of log.
func (t *logTree) divergence(earlier, log prefix) raft.Index {
	switch {
	case t.hasPrefix(log, earlier):
		return 0
	case t.hasPrefix(earlier, log):
		return t.nodes[log].index + 1
	}
	return t.nodes[t.firstMissing(earlier, log)].index
}

// endsWith reports whether the last entry of log is the entry in r.
func (t *logTree) endsWith(log prefix, r *record.Record) bool {
	return t.nodes[log].entry == entryOf(r)
}

// last returns the index and term of the last entry of log.
func (t *logTree) last(log prefix) raft.LogState {
	return raft.LogState{Index: t.nodes[log].index, Term: t.nodes[log].term}
}

// prune removes all nodes except log and its descendants, and makes log the new baseLog. Every
// stored prefix must then be updated with remap.
func (t *logTree) prune(log prefix) {
	t.moved = slices.Grow(t.moved[:0], len(t.nodes))[:len(t.nodes)]
	clear(t.moved)
	root := t.nodes[log]
	root.parent = emptyLog
	root.jump = emptyLog
	root.next = emptyLog
	t.moved[log] = baseLog
	t.notePrunedTerms(log)
	t.heads.reset(root.index, baseLog)
	kept := append(t.nodes[:baseLog], root)
	for old := log + 1; int(old) < len(t.nodes); old++ {
		n := t.nodes[old]
		n.parent = t.moved[n.parent]
		if n.parent != emptyLog {
			t.moved[old] = prefix(len(kept))
			kept = append(kept, n)
		}
	}
	t.nodes = kept
	for p := baseLog + 1; int(p) < len(kept); p++ {
		kept[p].jump = t.jump(kept[p].parent)
		t.link(p)
	}
}

// notePrunedTerms updates prunedTerms before log becomes baseLog.
func (t *logTree) notePrunedTerms(log prefix) {
	baseTerm := t.nodes[log].term
	t.prunedTerms = slices.DeleteFunc(t.prunedTerms, func(term raft.Term) bool {
		return term < baseTerm
	})
	for p := range t.nodes {
		term := t.nodes[p].term
		if term > baseTerm && !slices.Contains(t.prunedTerms, term) &&
			!t.hasPrefix(prefix(p), log) {
			t.prunedTerms = append(t.prunedTerms, term)
		}
	}
}

// link inserts a node into the list for its index, after the other nodes of its term.
func (t *logTree) link(log prefix) {
	n := &t.nodes[log]
	if n.index > t.heads.last() {
		t.heads.add(emptyLog)
	}
	link := t.heads.at(n.index)
	for *link != emptyLog && t.nodes[*link].term >= n.term {
		link = &t.nodes[*link].next
	}
	n.next = *link
	*link = log
}

// wasPruned reports whether the last call to prune removed log.
func (t *logTree) wasPruned(log prefix) bool { return log != emptyLog && t.moved[log] == emptyLog }

// remap updates a stored prefix after prune. A removed log maps to baseLog, which is equivalent for
// all queries that remain possible.
func (t *logTree) remap(log *prefix) {
	if *log != emptyLog {
		*log = max(t.moved[*log], baseLog)
	}
}
