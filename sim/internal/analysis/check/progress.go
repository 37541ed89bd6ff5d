package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A progressChecker checks that the healed servers keep committing while clients keep sending
// requests (KeepsCommitting). The other servers may remain faulty.
//
// A single request need not be committed, because it may reach a server during an election. The
// checker therefore samples the demand: requests other than gets that a healed server proposes, or
// rejects while no other healed server is leader. Samples are at least a quarter of the bound
// apart. The check fails if nothing is committed between the first and the last of maxStalled+1
// samples. That period is 1.5 times the bound, within which a healed cluster must fully recover.
//
// The count restarts if an unhealed server that can reach the healed ones has been leader. The
// exemptions of Liveness also apply.
type progressChecker struct {
	family
	liveness *livenessChecker
	bound    vtime.Duration // see [Checker.ExpectProgress]

	samples     int // taken since the last commit
	first, last vtime.Time
	// These fields hold the highest committed index and livenessChecker.uncounted at the first
	// sample.
	committedThrough raft.Index
	uncounted        vtime.Duration
}

const (
	samplesPerBound = 4
	maxStalled      = 6
)

func (c *progressChecker) reset(f family, liveness *livenessChecker) {
	*c = progressChecker{family: f, liveness: liveness}
}

// onRequest handles a request that a server has proposed or rejected.
func (c *progressChecker) onRequest(r *record.Record) {
	if c.bound == 0 || !c.healed || !c.isDemand(r) {
		return
	}
	c.exercised[KeepsCommitting]++
	if c.samples == 0 || c.lastCommitted() != c.committedThrough ||
		c.liveness.uncounted != c.uncounted {
		c.samples, c.first, c.last = 1, r.At, r.At
		c.committedThrough, c.uncounted = c.lastCommitted(), c.liveness.uncounted
		return
	}
	if r.At.Sub(c.last) < c.bound/samplesPerBound {
		return
	}
	if c.samples, c.last = c.samples+1, r.At; c.samples <= maxStalled {
		return
	}
	message := c.format("the healed servers (%v) have %s nothing for %v, although they keep "+
		"receiving requests", c.core, c.vocab.HasCommitted, vocabulary.Duration(r.At.Sub(c.first)))
	if reason := c.liveness.livenessExcuse(r.At); reason != "" {
		c.excuse(KeepsCommitting, message, reason)
		return
	}
	c.fail(KeepsCommitting, "%s", message)
}

// isDemand reports whether r shows a request that the healed servers should commit.
func (c *progressChecker) isDemand(r *record.Record) bool {
	if !c.core.Has(r.Server) || c.commitsUnknown || c.request(r).Action == record.Get {
		return false
	}
	if outsider, _ := c.liveness.outsideLeader(); outsider != raft.None {
		return false
	}
	leader := c.currentLeader()
	return r.Kind == record.Proposed || leader.leadsTerm == 0 || leader.id == r.Server
}
