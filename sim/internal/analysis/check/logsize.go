package check

import (
	"math"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// LogLimits holds the options of raftkv/raft that bound the length of a log.
type LogLimits struct {
	Uncommitted raft.Index // ProposalsMax; 0 if the uncommitted part is not checked
	Trailing    raft.Index // TrailingEntries
	Retained    raft.Index // RetainedMax; 0 if compaction is not checked
	Interval    raft.Index // the most entries after which a snapshot is due; 0 if none ever is
}

// A logSizeChecker checks that a log stays within its limits at both ends (LogBounded).
//
// A proposal is at most Uncommitted entries beyond the leader's commit index. A server that takes a
// snapshot has finished its previous one, and must have compacted its log up to Trailing entries
// before that one's last entry. If it has been leader since, it may keep Retained more.
//
// A server that has applied Interval entries beyond its newest snapshot must take another, unless
// it is still writing one.
type logSizeChecker struct {
	family
	limits LogLimits

	snapshots [raft.MaxServers + 1]raft.Index // the last index of each incarnation's last snapshot
	led       raft.ServerSet                  // servers that have been leader since that snapshot
	schedules [raft.MaxServers + 1]snapshotSchedule
}

// A snapshotSchedule holds what decides when a server must take a snapshot. A crash clears it.
type snapshotSchedule struct {
	newest raft.Index // the last index of the last snapshot that it took, installed, or recovered

	// write is the number of the write that holds the last snapshot that it took, or unwritten. It
	// is 0 if there is no such snapshot, or if that snapshot is durable in a separate file.
	write uint64

	// missed counts the commits at which a snapshot was overdue. applied is the applied index at
	// the last of them; it does not advance while the store is stalled and can take no snapshot.
	missed  int
	applied raft.Index
}

const unwritten = math.MaxUint64

// maxMissed is the number of commits at which a snapshot may be overdue. The step that makes the
// previous snapshot durable may also commit entries, before the server can take the next. If
// the store stalls while it applies those entries, one more commit finds the snapshot overdue.
const maxMissed = 2

func (c *logSizeChecker) reset(f family) { *c = logSizeChecker{family: f} }

func (c *logSizeChecker) endIncarnation(s *serverView) {
	c.snapshots[s.id] = 0
	c.schedules[s.id] = snapshotSchedule{}
}

func (c *logSizeChecker) onBecameLeader(s *serverView) { c.led = c.led.With(s.id) }

func (c *logSizeChecker) onProposed(r *record.Record, s *serverView) {
	if c.limits.Uncommitted == 0 {
		return
	}
	c.exercised[LogBounded]++
	if r.Index > s.commit+c.limits.Uncommitted {
		c.fail(LogBounded, "%v accepts a proposal as entry %d with a commit index of %d, but "+
			"proposals_max is %d", s.id, r.Index, s.commit, c.limits.Uncommitted)
	}
}

// onCommitted examines the entries that s has applied so far. Commits are fewer than those entries.
func (c *logSizeChecker) onCommitted(s *serverView) {
	if c.limits.Interval != 0 && s.applied > c.schedules[s.id].newest+c.limits.Interval {
		c.checkDueSnapshot(s)
	}
}

// checkDueSnapshot checks that s does not keep applying entries without the snapshot that is due.
func (c *logSizeChecker) checkDueSnapshot(s *serverView) {
	schedule := &c.schedules[s.id]
	isWriting := schedule.write > s.disk.durable.number
	if isWriting || s.applied == schedule.applied || !c.knowsMembership(s) {
		return
	}
	c.exercised[LogBounded]++
	schedule.applied = s.applied
	schedule.missed++
	if schedule.missed > maxMissed {
		c.fail(LogBounded, "%v has applied %d entries without taking a snapshot, but "+
			"snapshot_every allows %d", s.id, s.applied-schedule.newest, c.limits.Interval)
	}
}

// knowsMembership reports whether s knows the configuration at its applied index, which a snapshot
// must contain. A server that has joined does not know the initial one.
func (c *logSizeChecker) knowsMembership(s *serverView) bool {
	log := s.log.find(s.applied)
	if s.logUnknown || log == nil {
		return false
	}
	config := c.tree.configuration(*log)
	return c.schedules[s.id].newest != 0 || config.index != 0 ||
		allMembers(config.Membership).Has(s.id)
}

// onSnapshotRestored handles a snapshot that s installs or recovers. It may still be writing an
// older one that it took.
func (c *logSizeChecker) onSnapshotRestored(r *record.Record, s *serverView) {
	schedule := &c.schedules[s.id]
	schedule.newest = r.Index
	schedule.missed = 0
}

func (c *logSizeChecker) onSnapshotWritten(r *record.Record, s *serverView) {
	if r.Index == c.snapshots[s.id] {
		c.schedules[s.id].write = r.Number
	}
}

func (c *logSizeChecker) onSnapshotTaken(r *record.Record, s *serverView) {
	previous := c.snapshots[s.id]
	allowed := c.limits.Trailing
	keys := "trailing_entries allows"
	if c.led.Has(s.id) {
		allowed += c.limits.Retained
		keys = "trailing_entries and retained_max allow"
	}
	c.snapshots[s.id] = r.Index
	c.schedules[s.id] = snapshotSchedule{newest: r.Index, write: unwritten}
	if s.leadsTerm == 0 {
		c.led = c.led.Without(s.id)
	}
	w := s.disk.newest()
	if previous == 0 || c.limits.Retained == 0 || w.logUnknown {
		return
	}
	c.exercised[LogBounded]++
	if w.base+allowed < previous {
		c.fail(LogBounded, "%v keeps %d entries that its snapshot through %v replaces, but %s %d",
			s.id, previous-w.base, previous, keys, allowed)
	}
}
