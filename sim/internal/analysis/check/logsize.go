package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// LogLimits holds the options of raftkv/raft that bound the length of a log.
type LogLimits struct {
	Uncommitted raft.Index // ProposalsMax; 0 if the uncommitted part is not checked
	Trailing    raft.Index // TrailingEntries
	Retained    raft.Index // RetainedMax; 0 if compaction is not checked
}

// A logSizeChecker checks that a log stays within its limits at both ends (LogBounded).
//
// A proposal is at most Uncommitted entries beyond the leader's commit index. A server that takes a
// snapshot has finished its previous one, and must have compacted its log up to Trailing entries
// before that one's last entry. If it has been leader since, it may keep Retained more.
type logSizeChecker struct {
	family
	limits LogLimits

	snapshots [raft.MaxServers + 1]raft.Index // the last index of each incarnation's last snapshot
	led       raft.ServerSet                  // servers that have been leader since that snapshot
}

func (c *logSizeChecker) reset(f family) { *c = logSizeChecker{family: f} }

func (c *logSizeChecker) endIncarnation(s *serverView) { c.snapshots[s.id] = 0 }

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

func (c *logSizeChecker) onSnapshotTaken(r *record.Record, s *serverView) {
	previous, allowed, keys := c.snapshots[s.id], c.limits.Trailing, "trailing_entries allows"
	if c.led.Has(s.id) {
		allowed, keys = allowed+c.limits.Retained, "trailing_entries and retained_max allow"
	}
	c.snapshots[s.id] = r.Index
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
