package check

import (
	"slices"
	"sort"

	"raftkv/raft"
	"raftkv/sim/record"
)

// entry is an entry of a log. The checker knows a command by its digest.
type entry struct {
	term   raft.Term
	kind   raft.EntryKind
	digest uint64
}

func entryOf(r *record.Record) entry {
	return entry{term: r.EntryTerm, kind: r.Entry, digest: r.Digest}
}

// prefix identifies a log: an entry and all entries before it. Two prefixes are equal if and only
// if the logs are. It is an index of [tree.nodes].
type prefix uint32

const (
	// empty is the log without entries.
	empty prefix = 0
	// stem is the log with which all others begin after [tree.prune]. Its parent is the empty log:
	// the nodes between them are gone.
	stem prefix = 1
)

// tree has every log that any server has ever had, each stored once: the path from the root to a
// node is a log. A node serves as the hash of a log would, and does more: nodes do not collide, a
// server's log costs four bytes an entry, and the tree remembers logs that no server has any more.
//
// Invariant: nodes[p].parent < p for all p except empty, which is its own parent; nodes[p].index ==
// nodes[nodes[p].parent].index + 1, except for the stem: see prune.
type tree struct {
	nodes []node
	// tops has, for each index, the node with the highest term. [node.next] leads from there to
	// nodes of lower terms. Nodes of the same term are in the order in which they appeared.
	tops  tail[prefix]
	moved []prefix // where prune has moved each node
	// prunedTerms are the terms, above the stem's, of the branches that prune has removed. Their
	// leaders lacked the stem, so no entry of such a term is left.
	prunedTerms []raft.Term

	// configurations are the first configuration of the cluster, and those that entries brought.
	configurations []configuration
}

type node struct {
	entry
	index  raft.Index
	parent prefix
	jump   prefix // an ancestor further up: see ancestor
	next   prefix
	// configuration is an index of [tree.configurations]: the last configuration that an entry of
	// this log brought.
	configuration uint32
	holder        raft.ServerID // the first server to have it

	// disks are the servers whose disks have held this log, at least for a moment. They have also
	// held every log that it begins with.
	disks raft.ServerSet
}

func (t *tree) reset() {
	t.nodes = append(t.nodes[:0], node{})
	t.tops.begin(0, empty)
	t.prunedTerms = t.prunedTerms[:0]
	t.configurations = append(t.configurations[:0], configuration{})
}

// extend returns the log that consists of parent and e. If it is new, holder is the first server to
// have it. extend also returns the first log that has an entry of the same index and term: the same
// log or, in violation of Log Matching, another one; empty if there was none.
//
// It walks over the higher terms at this index. There are none if the entry is new, since leaders
// write in their own term.
func (t *tree) extend(parent prefix, e entry, holder raft.ServerID) (log, first prefix) {
	index := t.nodes[parent].index + 1
	if index > t.tops.last() {
		t.tops.add(empty)
	}
	link := t.tops.at(index)
	for *link != empty && t.nodes[*link].term > e.term {
		link = &t.nodes[*link].next
	}
	first = *link
	if first != empty && t.nodes[first].term != e.term {
		first = empty
	}
	for *link != empty && t.nodes[*link].term == e.term {
		if n := &t.nodes[*link]; n.parent == parent && n.entry == e {
			return *link, first
		}
		link = &t.nodes[*link].next
	}
	next := *link
	log = prefix(len(t.nodes))
	*link = log
	t.nodes = append(t.nodes, node{
		entry: e, index: index, parent: parent, jump: t.jump(parent), next: next, holder: holder,
		configuration: t.nodes[parent].configuration,
	})
	return log, first
}

// isTop reports whether log consists of parent and the record's entry. If log is the first node at
// its index in tops, [tree.extend] would find the same.
func (t *tree) isTop(log, parent prefix, r *record.Record) bool {
	return log != empty && t.nodes[log].parent == parent && t.ends(log, r)
}

// configure notes that the last entry of a log brings a configuration, unless that is known. It is
// in force from there on, committed or not (thesis §4.1).
func (t *tree) configure(log prefix, m raft.Membership) {
	n := &t.nodes[log]
	if n.configuration == t.nodes[n.parent].configuration {
		n.configuration = uint32(len(t.configurations))
		t.configurations = append(t.configurations, configuration{m, n.index})
	}
}

// membership returns the configuration that is in force at the end of a log.
func (t *tree) membership(log prefix) raft.Membership {
	return t.configuration(log).Membership
}

func (t *tree) configuration(log prefix) *configuration {
	return &t.configurations[t.nodes[log].configuration]
}

// noteOnDisk notes that a server's disk holds the log. It walks over the entries that this disk has
// not held before, and so over each entry once for each server.
func (t *tree) noteOnDisk(log prefix, id raft.ServerID) {
	for ; log != empty && !t.nodes[log].disks.Has(id); log = t.nodes[log].parent {
		t.nodes[log].disks = t.nodes[log].disks.With(id)
	}
}

// wasOnDisk reports whether a server's disk has held a log that ends with this index and term, or
// may have. Terms never fall along a log, so a log with a lower term than the stem's is no part of
// the stem, and may be forgotten, like one of a pruned branch. It walks over the higher terms at
// this index.
func (t *tree) wasOnDisk(index raft.Index, term raft.Term, id raft.ServerID) bool {
	if t.tops.base > 0 && (term < t.nodes[stem].term || slices.Contains(t.prunedTerms, term)) {
		return true
	}
	if index > t.tops.last() {
		return false
	}
	if index < t.tops.base {
		return t.nodes[stem].disks.Has(id) // a snapshot stands for it
	}
	log := *t.tops.at(index)
	for log != empty && t.nodes[log].term > term {
		log = t.nodes[log].next
	}
	for ; log != empty && t.nodes[log].term == term; log = t.nodes[log].next {
		if t.nodes[log].disks.Has(id) {
			return true
		}
	}
	return false
}

// jump returns the node to which a child of parent jumps. The lengths of the jumps along a path
// follow the skew-binary numbers (Myers, "An applicative random-access stack"). So in a path of n
// nodes, O(log n) jumps lead to any ancestor, and a new node costs O(1).
func (t *tree) jump(parent prefix) prefix {
	p := &t.nodes[parent]
	over := &t.nodes[p.jump]
	if p.index-over.index == over.index-t.nodes[over.jump].index {
		return over.jump
	}
	return parent
}

// ancestor returns the log through index of a log that is at least that long.
func (t *tree) ancestor(log prefix, index raft.Index) prefix {
	for t.nodes[log].index > index {
		if jump := t.nodes[log].jump; t.nodes[jump].index >= index {
			log = jump
		} else {
			log = t.nodes[log].parent
		}
	}
	return log
}

// begins reports whether log begins with start.
func (t *tree) begins(log, start prefix) bool {
	index := t.nodes[start].index
	return log == start || t.nodes[log].index >= index && t.ancestor(log, index) == start
}

// firstMissing returns the first entry of start that log lacks, as the log that ends with it. log
// must not begin with start.
func (t *tree) firstMissing(log, start prefix) prefix {
	lacks := func(i int) bool { return !t.begins(log, t.ancestor(start, raft.Index(i)+1)) }
	last := int(t.nodes[start].index) - 1
	return t.ancestor(start, raft.Index(sort.Search(last, lacks))+1)
}

// divergence returns the first index at which log has a different entry than an earlier log, or
// none any more; 0 if it begins with the earlier log.
func (t *tree) divergence(earlier, log prefix) raft.Index {
	switch {
	case t.begins(log, earlier):
		return 0
	case t.begins(earlier, log):
		return t.nodes[log].index + 1
	}
	return t.nodes[t.firstMissing(earlier, log)].index
}

// ends reports whether the last entry of a log is the record's.
func (t *tree) ends(log prefix, r *record.Record) bool {
	return t.nodes[log].entry == entryOf(r)
}

// end returns the last entry of a log.
func (t *tree) end(log prefix) raft.LogState {
	return raft.LogState{Index: t.nodes[log].index, Term: t.nodes[log].term}
}

// prune removes all nodes except for log, which becomes the stem, and its descendants. Everything
// that refers to a log must then call remap.
func (t *tree) prune(log prefix) {
	t.moved = slices.Grow(t.moved[:0], len(t.nodes))[:len(t.nodes)]
	clear(t.moved)
	root := t.nodes[log]
	root.parent, root.jump, root.next = empty, empty, empty
	t.moved[log] = stem
	t.notePrunedTerms(log)
	t.tops.begin(root.index, stem)
	kept := append(t.nodes[:stem], root)
	for old := log + 1; int(old) < len(t.nodes); old++ {
		n := t.nodes[old]
		if n.parent = t.moved[n.parent]; n.parent != empty {
			t.moved[old] = prefix(len(kept))
			kept = append(kept, n)
		}
	}
	t.nodes = kept
	for p := stem + 1; int(p) < len(kept); p++ {
		kept[p].jump = t.jump(kept[p].parent)
		t.insertTop(p)
	}
}

// notePrunedTerms updates prunedTerms before log becomes the stem.
func (t *tree) notePrunedTerms(log prefix) {
	stemTerm := t.nodes[log].term
	t.prunedTerms = slices.DeleteFunc(t.prunedTerms, func(term raft.Term) bool {
		return term < stemTerm
	})
	for p := range t.nodes {
		term := t.nodes[p].term
		if term > stemTerm && !slices.Contains(t.prunedTerms, term) && !t.begins(prefix(p), log) {
			t.prunedTerms = append(t.prunedTerms, term)
		}
	}
}

// insertTop adds a node to the list of its index, after other nodes of its term.
func (t *tree) insertTop(log prefix) {
	n := &t.nodes[log]
	if n.index > t.tops.last() {
		t.tops.add(empty)
	}
	link := t.tops.at(n.index)
	for *link != empty && t.nodes[*link].term >= n.term {
		link = &t.nodes[*link].next
	}
	n.next, *link = *link, log
}

// wasPruned reports whether prune has removed a log.
func (t *tree) wasPruned(log prefix) bool { return log != empty && t.moved[log] == empty }

// remap updates a reference to a log after prune. For a removed log this is the stem, which serves
// as well for everything that can still be asked.
func (t *tree) remap(log *prefix) {
	if *log != empty {
		*log = max(t.moved[*log], stem)
	}
}
