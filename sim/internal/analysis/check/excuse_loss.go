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

// noteConfiguration records the latest configuration of s if silent damage may have erased it. It
// must be called when s restarts, while the view still has its earlier log.
func (v *view) noteConfiguration(s *serverView) {
	if d := &s.damage; d.isSilent && !s.logUnknown {
		d.hadConfiguration = max(d.hadConfiguration, v.tree.configuration(s.tip()).index)
	}
}

// lostConfigurationExcuse describes the servers that silent damage has returned to an earlier
// configuration, whose voters may have been shut down. It returns "" if there are none, if a
// healed server can still be elected, or if one has dropped entries that its disk had.
func (c *livenessChecker) lostConfigurationExcuse() string {
	if c.silentDamage == "" || c.usesSlots || c.currentLeader().leadsTerm != 0 {
		return ""
	}
	var forgetful raft.ServerSet
	healed := c.alive &^ c.unreachable()
	committed := c.tree.configuration(c.commitment(c.lastCommitted()).log)
	for id := healed.Next(raft.None); id != raft.None; id = healed.Next(id) {
		s := &c.servers[id]
		if s.logUnknown || s.damage.droppedLog || c.mayBeElected(s, healed) {
			return ""
		}
		if c.tree.configuration(s.tip()).index < min(committed.index, s.damage.hadConfiguration) {
			forgetful = forgetful.With(id)
		}
	}
	if forgetful == 0 {
		return ""
	}
	return fmt.Sprintf("silent disk damage on %v erased a membership change, and no candidate "+
		"has a majority in its configuration", forgetful)
}

// mayBeElected reports whether s may start an election and has a majority among the healed servers
// that can vote. It does not compare their logs. A removed voter may start an election until it
// knows that its removal is committed (thesis §4.2.2).
func (c *livenessChecker) mayBeElected(s *serverView, healed raft.ServerSet) bool {
	config := c.tree.configuration(s.tip())
	candidates := electors(config.Membership)
	if config.index > s.commit {
		candidates |= electors(c.tree.previous(config).Membership)
	}
	unable, _ := c.cannotVote(config, s.tip(), true)
	_, hasMajority := majority(healed&^unable, config.Membership)
	return hasMajority && (candidates &^ unable).Has(s.id)
}
