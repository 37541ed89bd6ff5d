package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A livenessChecker checks the second phase of a run, in which the healed servers (all of them, or
// a core) must converge within a time bound.
type livenessChecker struct {
	family
	quorum *quorumChecker
	read   *readChecker

	reason        string // see [Checker.ExcuseLiveness]
	onlyElections bool   // reason applies only to repeated failed elections

	isolated       bool // no other server can reach the core
	healedAt       vtime.Time
	bound          vtime.Duration
	accountedTo    vtime.Time     // uncounted is up to date through this time
	uncounted      vtime.Duration // time that does not count toward bound; see keepTime
	outsideLeaders raft.ServerSet // the leaders outside the core during that time

	activity      activity
	preCandidates raft.ServerSet // servers that are in a pre-vote (thesis §9.6)

	// diskFailedAt holds when each server last stopped because its disk failed, or 0.
	diskFailedAt [raft.MaxServers + 1]vtime.Time
}

// activity has the elections of the healed servers since they were healed, and their last events.
// It tells a livelock from a deadlock.
type activity struct {
	elections, won      uint64
	firstTerm, lastTerm raft.Term // of the first and the last election
	candidates          raft.ServerSet
	lastElection        vtime.Time // when each of these last happened; zero if it has not
	lastPreVote         vtime.Time
	lastCommit          vtime.Time
}

func (c *livenessChecker) reset(f family, quorum *quorumChecker, read *readChecker) {
	*c = livenessChecker{family: f, quorum: quorum, read: read}
}

func (c *livenessChecker) onHealed(r *record.Record) {
	c.isolated, c.bound, c.healedAt, c.accountedTo = r.Success, r.Bound, r.At, r.At
}

func (c *livenessChecker) onStopped(r *record.Record) {
	c.preCandidates = c.preCandidates.Without(r.Server)
	if r.Kind == record.Crashed && r.Text != "" {
		c.diskFailedAt[r.Server] = r.At
	}
}

func (c *livenessChecker) onBecameNonLeader(r *record.Record) {
	c.preCandidates = c.preCandidates.Without(r.Server)
	if r.Kind == record.BecamePreCandidate {
		c.preCandidates = c.preCandidates.With(r.Server)
	}
	c.noteActivity(r)
}

// keepTime brings uncounted up to the current record. Time does not count while a server leads that
// is outside the core, but can reach it, and hears from a majority.
func (c *livenessChecker) keepTime() {
	if !c.healed || c.at <= c.accountedTo {
		return
	}
	if id, works := c.outsideLeader(); works {
		c.uncounted += c.at.Sub(c.accountedTo)
		c.outsideLeaders = c.outsideLeaders.With(id)
	}
	c.accountedTo = c.at
}

// noteActivity remembers what a healed server does.
func (c *livenessChecker) noteActivity(r *record.Record) {
	if !c.healed || !c.core.Has(r.Server) {
		return
	}
	m := &c.activity
	switch r.Kind {
	case record.BecamePreCandidate:
		m.lastPreVote = r.At
	case record.BecameCandidate:
		if m.elections == 0 {
			m.firstTerm = r.Term
		}
		m.elections++
		m.lastTerm, m.lastElection = max(m.lastTerm, r.Term), r.At
		m.candidates = m.candidates.With(r.Server)
	case record.BecameLeader:
		m.won++
	case record.Committed:
		m.lastCommit = r.At
	}
}

// checkSettled checks that the healed servers settle within the bound: they have a leader that has
// committed its whole log, every request is answered or given up, no read waits at the
// leader, and all servers are up to date. A run that settles without a second phase has done all
// that it could.
func (c *livenessChecker) checkSettled(r *record.Record, disagreement string) {
	if !c.healed {
		if !r.Ending.CutShort() {
			c.undecided = c.undecided.Without(Liveness)
		}
		if r.Ending == record.Settled {
			c.exercised[Liveness]++
		}
		return
	}
	lacks := c.missing(disagreement)
	if lacks != "" && r.Ending.CutShort() {
		return
	}
	c.undecided = c.undecided.Without(Liveness)
	c.exercised[Liveness]++
	if lacks == "" {
		return
	}
	what := fmt.Sprintf("%v after the faults healed, %s",
		vocabulary.Duration(r.At.Sub(c.healedAt)), lacks)
	if r.Ending == record.Stuck {
		what += c.stuckReason()
	}
	if why := c.livenessExcuse(r.At); why != "" {
		c.excuse(Liveness, what, why)
		return
	}
	c.fail(Liveness, "%s", what)
}

// missing lists the parts of the second phase's goal that are not reached; "" if all are.
func (c *livenessChecker) missing(disagreement string) string {
	var parts []string
	for _, part := range []string{
		c.missingLeader(), c.missingAnswers(), c.waitingReads(), disagreement,
		c.unfinishedChange(), c.uncommitted(),
	} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "; ")
}

// unfinishedChange says that a configuration change has stopped half-way (thesis §4.3); "" if none
// has.
func (c *livenessChecker) unfinishedChange() string {
	m := c.tree.membership(c.commitment(c.lastCommitted()).log)
	if !m.IsJoint() {
		return ""
	}
	return fmt.Sprintf("the membership change from %v to %v is stuck in joint consensus",
		m.Outgoing, m.Voters)
}

// uncommitted describes the first entry that the leader could have committed and has not. It
// matters even if its client has given up: no later entry can commit before it.
func (c *livenessChecker) uncommitted() string {
	l := c.presentLeader()
	if l.leadsTerm == 0 || l.committedTerm != l.leadsTerm || l.logUnknown || c.commitsUnknown ||
		l.last() <= c.lastCommitted() {
		return ""
	}
	return fmt.Sprintf("%v has not committed entry %d", l.id, c.lastCommitted()+1)
}

// presentLeader returns the running leader with the highest term, or servers[None].
func (c *livenessChecker) presentLeader() *server {
	leader := &c.servers[raft.None]
	running := c.running()
	for id := running.Next(raft.None); id != raft.None; id = running.Next(id) {
		if s := &c.servers[id]; s.leadsTerm > leader.leadsTerm {
			leader = s
		}
	}
	return leader
}

// waitingReads says that the leader has not answered reads that it has taken (thesis §6.4), even if
// their clients have given up; "" if none wait.
func (c *livenessChecker) waitingReads() string {
	leader := c.presentLeader()
	if leader.leadsTerm == 0 || c.read.waiting[leader.id] == 0 {
		return ""
	}
	return c.say("%v, the leader of %v, still has not served %d of its pending reads",
		leader.id, leader.leadsTerm, c.read.waiting[leader.id])
}

// missingLeader says that there is no leader that has committed an entry of its term; "" if there
// is one.
func (c *livenessChecker) missingLeader() string {
	leader := c.presentLeader()
	outsider, works := c.outsideLeader()
	switch {
	case leader.leadsTerm != 0 && leader.committedTerm == leader.leadsTerm:
		return ""
	case leader.leadsTerm != 0:
		return c.say("%v is the leader of %v, but has %s nothing since its election",
			leader.id, leader.leadsTerm, c.own.HasCommitted)
	case works:
		return fmt.Sprintf("the leader, %v, is not one of the healed servers (%v)", outsider,
			c.core)
	case outsider != raft.None:
		return fmt.Sprintf("the leader, %v, is not one of the healed servers (%v) and has not "+
			"heard from a majority since %v", outsider, c.core, c.answeredAt(outsider))
	}
	return "there is no leader"
}

// stuckReason says why the cluster does not settle. Endless elections are a livelock. If nothing
// happens at all, it is a deadlock. If work still goes on, it is neither.
func (c *livenessChecker) stuckReason() string {
	m := &c.activity
	electing := c.isRecent(m.lastElection, c.at)
	outsider, _ := c.outsideLeader()
	switch {
	case electing && m.isLivelock():
		return c.say("; livelock: %d elections (%d won) in terms %d to %d, with candidates %v",
			m.elections, m.won, m.firstTerm, m.lastTerm, m.candidates)
	case c.isRecent(m.lastCommit, c.at):
		return c.say("; the cluster is still making progress and last %s at %v", c.own.HasCommitted,
			m.lastCommit)
	case electing || outsider != raft.None:
		return ""
	}
	text := c.say("; deadlock: no election has started") + since(m.lastElection) +
		c.say(" and nothing has been %s", c.own.Committed) + since(m.lastCommit)
	if c.preCandidates != 0 {
		text += ", despite pre-votes by " + c.preCandidates.String()
	}
	return text
}

func since(last vtime.Time) string {
	if last == 0 {
		return ""
	}
	return fmt.Sprintf(" since %v", last)
}

// isLivelock reports whether there were more elections than a start takes.
func (m *activity) isLivelock() bool {
	const several = 3
	return m.elections >= several
}

// isRecent reports whether something last happened in the later half of the phase.
func (c *livenessChecker) isRecent(last, now vtime.Time) bool {
	return last != 0 && now.Sub(last) <= now.Sub(c.healedAt)/2
}

// outsideLeader returns a leader outside the core that can reach the core, or None, and whether it
// works. One that does not must step down (thesis §6.2).
func (c *livenessChecker) outsideLeader() (leader raft.ServerID, works bool) {
	if c.isolated {
		return raft.None, false
	}
	outside := c.alive &^ c.paused &^ c.core
	for id := outside.Next(raft.None); id != raft.None && !works; id = outside.Next(id) {
		if c.servers[id].leadsTerm != 0 {
			leader, works = id, c.isAnswered(id)
		}
	}
	return leader, works
}

// isAnswered reports whether a leader may think that it leads: a majority has answered it lately,
// or its clock is wrong.
func (c *livenessChecker) isAnswered(leader raft.ServerID) bool {
	const share = 4 // of the bound, which has room for dozens of election timeouts
	return !c.timed.Has(leader) || c.at.Sub(c.answeredAt(leader)) <= c.bound/share
}

// answeredAt returns when a majority has last answered a leader, or when the cluster healed.
func (c *livenessChecker) answeredAt(leader raft.ServerID) vtime.Time {
	return max(c.quorum.leaders[leader].confirmedAt, c.healedAt)
}

// missingAnswers names the open requests, oldest first; "" if there are none.
func (c *livenessChecker) missingAnswers() string {
	var open []*request
	for n := c.requests.settled; n < c.requests.next; n++ {
		if req := c.requests.at(n); req.open {
			open = append(open, req)
		}
	}
	if len(open) == 0 {
		return ""
	}
	slices.SortFunc(open, func(req, b *request) int {
		return cmp.Or(cmp.Compare(req.InvokedAt, b.InvokedAt), cmp.Compare(req.Client, b.Client),
			cmp.Compare(req.Number, b.Number))
	})
	var parts []string
	for _, req := range open[:min(len(open), namedMax)] {
		parts = append(parts, fmt.Sprintf("%s since %v",
			c.name(requestID{req.Client, req.Number}), req.InvokedAt))
	}
	text := "still outstanding: " + strings.Join(parts, ", ")
	if more := len(open) - namedMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
