package check

import (
	"cmp"
	"fmt"

	raft "raftkv/raft/api"
)

// silentLossExcuse describes the followers that cannot catch up because their disks have silently
// lost acknowledged entries. It returns "" if there are none, or if the scenario allows no such
// loss. If the other healed servers form a majority, it also returns "" unless they have converged.
func (c *livenessChecker) silentLossExcuse() string {
	leader := c.currentLeader()
	if c.silentDamage == "" || c.usesSlots || !leader.leads(c.catchUp.term) {
		return ""
	}
	var stuck, behind raft.ServerSet
	running := c.running()
	for id := running.Next(raft.None); id != raft.None; id = running.Next(id) {
		if s := &c.servers[id]; c.hasLostMatch(s, leader) {
			stuck = stuck.With(id)
		} else if s.applied < leader.commit {
			behind = behind.With(id)
		}
	}
	_, canCommit := majority(running&^stuck, c.tree.membership(leader.tip()))
	unmet := cmp.Or(c.missingLeader(), c.waitingReads(), c.unfinishedChange(), c.uncommitted(),
		c.service.idle)
	if stuck == 0 || canCommit && (behind != 0 || unmet != "") {
		return ""
	}
	return fmt.Sprintf("silent disk damage on %v erased entries that were acknowledged to %v",
		stuck, leader.id)
}

// hasLostMatch reports whether silent damage has left s without the last entry that it acknowledged
// to leader. The leader need not send that entry again, because matchIndex only increases
// (Figure 2). The result is false if s has reported a loss, or if a later snapshot must replace its
// log because the leader has sent one or has compacted the next entry.
func (c *livenessChecker) hasLostMatch(s, leader *serverView) bool {
	f := &c.catchUp.followers[s.id]
	isDamaged := s.disk.lostThrough != 0 && f.matchIndex <= f.lostThrough
	getsSnapshot := max(f.snapshotIndex, leader.disk.newest().base) > f.matchIndex
	if !isDamaged || getsSnapshot || s.mayHaveLostEntries(leader.leadsTerm) {
		return false
	}
	if log := leader.log.find(f.matchIndex); log != nil {
		return !s.holds(*log, f.matchIndex)
	}
	return s.last() < f.matchIndex
}
