package check

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
)

// livenessExcuse says why the healed servers need not have settled; "" if they should have.
func (c *livenessChecker) livenessExcuse(now vtime.Time) string {
	if why := c.damagedMajority(); why != "" {
		return why
	}
	if counted := now.Sub(c.healedAt) - c.uncounted; c.outsideLeaders != 0 && counted < c.bound {
		return fmt.Sprintf("%v stayed leader for %v without being healed, so the healed servers "+
			"had only %v of the %v allowed for recovery",
			c.outsideLeaders, vocabulary.Duration(c.uncounted),
			vocabulary.Duration(counted), vocabulary.Duration(c.bound))
	}
	inVain := c.activity.isLivelock() && c.isRecent(c.activity.lastElection, now) ||
		c.isRecent(c.activity.lastPreVote, now)
	if c.onlyElections && !inVain {
		return ""
	}
	return c.reason
}

// damagedMajority names the servers without which the others have no majority, and whose disks are
// lost, damaged or full; "" if there is a majority without them. It looks at the committed
// configuration, and at the one in the best log that a candidate could have.
func (c *livenessChecker) damagedMajority() string {
	best := c.bestLog()
	for _, log := range []prefix{c.commitment(c.lastCommitted()).log, best} {
		now := c.tree.configuration(log)
		if unable, why := c.cannotVote(now, best); why != "" {
			if _, ok := majority(now.Electors()&^unable&^c.outOfReach(), now.Membership); !ok {
				return "disk faults leave no majority: " + why
			}
		}
	}
	return ""
}

// outOfReach returns the servers that were not healed and cannot help the healed ones, because they
// are down or cut off.
func (c *livenessChecker) outOfReach() raft.ServerSet {
	if !c.healed {
		return 0
	}
	if c.isolated {
		return c.started &^ c.core
	}
	return c.started &^ c.core &^ c.alive
}

// bestLog returns the log of the most up-to-date server that could lead. In Paxos, a server sends a
// candidate the snapshot that it has instead of the requested slots, though it could not lead
// itself.
func (c *livenessChecker) bestLog() (best prefix) {
	for id := c.started.Next(raft.None); id != raft.None; id = c.started.Next(id) {
		s := &c.servers[id]
		log := s.tip()
		able := !s.logUnknown && s.damage.lostLog == (raft.LogState{}) &&
			c.tree.membership(log).Electors().Has(id)
		if !able && c.usesSlots {
			log, able = s.disk.durable.snapshot, !s.disk.durable.snapshotUnknown
		}
		if able && c.alive.Has(id) && c.isBetter(log, best) {
			best = log
		}
	}
	return best
}

// isBetter reports whether a log is at least as up-to-date as another. In Paxos, it has what is
// chosen, so the longer one is.
func (c *livenessChecker) isBetter(log, than prefix) bool {
	if c.usesSlots {
		return c.tree.nodes[log].index >= c.tree.nodes[than].index
	}
	return isUpToDate(c.tree.end(log), c.tree.end(than))
}

// cannotVote returns the voters that cannot vote for a candidate with the best log because of their
// disks, and the reasons.
func (c *livenessChecker) cannotVote(
	now *configuration, best prefix,
) (ids raft.ServerSet, why string) {
	var refusing, failing raft.ServerSet
	for id := c.started.Next(raft.None); id != raft.None; id = c.started.Next(id) {
		s := &c.servers[id]
		if c.mustRefuseFor(s.damage.lostLog, now, best) {
			refusing = refusing.With(id)
		}
		if c.isRecent(c.diskFailedAt[id], c.at) {
			failing = failing.With(id)
		}
	}
	var parts []string
	add := func(some raft.ServerSet, what string) {
		if some &= now.Electors() &^ ids; some != 0 {
			ids |= some
			parts = append(parts, some.String()+" "+what)
		}
	}
	add(c.outOfService, "permanently out of service")
	add(refusing, "missing entries that no other server has")
	add(failing, "with a failing disk")
	if c.forceFailed {
		add(c.leftBehind&^c.alive, "shut down for a force_new_cluster that then failed because "+
			"of a disk fault")
	}
	return ids, strings.Join(parts, "; ")
}

// mustRefuseFor reports whether a server that has lost a part of its log must not vote for a
// candidate with the best log. It still votes for one that has that part.
//
// In Paxos, the disk still holds what the server has promised, but not what it has accepted, up to
// the last slot that it lost. It can promise a ballot to a candidate that knows what is chosen in
// all of these slots. And a candidate that leads the voters of a configuration knows what is chosen
// through the slot of that.
func (c *livenessChecker) mustRefuseFor(lost raft.LogState, now *configuration, best prefix) bool {
	if c.usesSlots {
		return lost.Index > max(c.tree.nodes[best].index, now.index)
	}
	return !isUpToDate(c.tree.end(best), lost)
}
