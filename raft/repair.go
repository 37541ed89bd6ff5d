package raft

// After a crash a disk can give back less of the log than it held: if a record is damaged,
// everything after it is lost too. The leader sends the missing entries like any others. But the
// server has acknowledged them, and may belong to the majority by which an entry was committed.
//
// Own rule: from the restart until its log is as good as before,
//
//   - it votes as if it still had its old log (votingLog), and does not elect a candidate that
//     lacks an entry that it has helped to commit;
//   - it does not start an election (mayStartElection), since it may lack such an entry itself;
//   - it tells the leader, which may count it among the servers that have the entry (resetMatch).
//
// The last entry alone does not show whether the log is as good as before. The entries that are
// left may be obsolete: a later leader had replaced them, perhaps by entries of a lower term, and
// that was lost. Three things do show it. If the log has the last entry that was lost, it also has
// all entries before that (§5.3, Log Matching). If it has an entry of a higher term than any entry
// that was lost or left, the leader of that term had all of them that were committed (§5.4, Leader
// Completeness). If a snapshot replaces the last entry that was lost, it includes the entry that is
// committed at that index, be it the lost one or another.
//
// "Protocol-Aware Recovery for Consensus-Based Storage" (Alagappan and others, FAST 2018) explains
// why a server with a damaged log must not help to lose committed entries.

// isDamaged reports whether the log still lacks entries that the disk has lost.
func (n *Node) isDamaged() bool { return n.Lacks.Highest != 0 }

// finishRepair ends the repair when the log on disk is as good as before the loss. It restarts the
// election timer, which may have expired without effect.
func (n *Node) finishRepair(out *output) {
	if n.isDamaged() && n.isRepairedBy(n.durable.LogState) {
		n.Lacks = Loss{}
		out.arm(ElectionTimer)
	}
}

// isRepairedBy reports whether the log through entry last is as good as it was before the loss.
func (n *Node) isRepairedBy(last LogState) bool {
	hasLast := last.Index >= n.Lacks.Index && n.log.agrees(n.Lacks.Index, n.Lacks.Term)
	return hasLast || n.Lacks.IsBehind(last)
}

// votingLog returns the last entry of the log that the server compares with a candidate's: the log
// before the loss, until the present one is as good. It does not wait for the disk, since the
// leader may count the new entries as soon as they are durable, and the vote is not granted before
// that.
func (n *Node) votingLog() LogState {
	if last := n.log.last(); !n.isDamaged() || n.isRepairedBy(last) {
		return last
	}
	return n.Lacks.LogState
}

// resetMatch starts again with a follower whose disk has lost entries.
func (n *Node) resetMatch(m *Message, out *output) {
	follower := &n.followers[m.From]
	follower.reset(m.From, m.ConflictIndex)
	follower.target = n.log.lastIndex() // a learner must catch up again
	n.sendEntries(follower, out)
}
