package raft

// A server applies entries as soon as they are committed, and may store its snapshots in a file of
// their own. So a snapshot can be durable while earlier writes are not, and after a crash the disk
// can lack both the snapshot's entries and the term in which the server learned of them.
//
// Own rule: such a server
//
//   - adopts at least the term of the snapshot's last entry, so that it rejects earlier leaders;
//   - discards a log that lacks that entry, also on the disk. Entries appended to the old log would
//     be discarded with it at the next restart, although they were acknowledged;
//   - ignores entries that conflict with the snapshot. The last entry may have been committed in a
//     later term than its own, and a leader of a term in between need not have it (Figure 8).

// owedWrites are the writes that bring the disk in line with its snapshot. The first step after the
// restart asks for them, because callers expect no writes from Restart.
type owedWrites struct {
	hardState  bool
	discardLog bool
}

// catchUpWithSnapshot makes the log and the term that were read from the disk fit the snapshot.
func (n *Node) catchUpWithSnapshot() {
	if !n.log.has(n.snapshot.LogState) {
		n.log.restore(n.snapshot.LogState, nil)
		n.owed.discardLog = true
	}
	if n.CurrentTerm < n.snapshot.Term {
		n.CurrentTerm = n.snapshot.Term
		n.VotedFor = None // no vote of that term has left
		n.owed.hardState = true
	}
}

// saveOwed adds the owed writes to the output of the first step. Nothing has been applied yet, so
// installing the snapshot again leaves the state machine as it is.
func (n *Node) saveOwed(out *output) {
	if n.owed.hardState {
		out.saveHardState(n.HardState)
	}
	if n.owed.discardLog {
		out.InstallSnapshot = true
		out.Snapshot = n.snapshot
		out.DiscardLog = true
	}
	n.owed = owedWrites{}
}

// ignoresEntries reports whether an AppendEntries must be treated as lost. That is so if its
// entries conflict with the snapshot, or if they would be written by the output that discards the
// log.
func (n *Node) ignoresEntries(m *Message) bool {
	if len(m.Entries) == 0 {
		return false
	}
	if n.owed.discardLog {
		return true
	}
	last := min(m.PrevLogIndex+Index(len(m.Entries)), n.snapshot.Index)
	return last > m.PrevLogIndex && !n.log.agrees(last, m.Entries[last-m.PrevLogIndex-1].Term)
}
