package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// liveness has the state of the second phase of a run. In this phase the healed servers, all or a
// core, must settle within a bound.
type liveness struct {
	excuse        string // why no Raft need be live in this world; "" for no reason
	onlyElections bool   // the excuse holds only for elections that come to nothing

	healed         bool
	core           raft.ServerSet
	isolated       bool // no other server reaches the core
	healedAt       vtime.Time
	bound          vtime.Duration
	accountedTo    vtime.Time     // uncounted is up to date until here
	uncounted      vtime.Duration // time that does not count: see keepTime
	outsideLeaders raft.ServerSet // the servers that did

	activity      activity
	preCandidates raft.ServerSet // they ask now whether they could win an election (thesis §9.6)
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

func (j *Judges) onHealed(r *record.Record) {
	j.late = true
	l := &j.phase
	l.healed, l.core, l.isolated, l.bound = true, r.Servers, r.Success, r.Bound
	l.healedAt, l.accountedTo = r.At, r.At
}

// keepTime brings uncounted up to the current record. Time does not count while a server leads that
// is outside the core, but can reach it, and hears from a majority.
func (j *Judges) keepTime() {
	l := &j.phase
	if !l.healed || j.at <= l.accountedTo {
		return
	}
	if id, works := j.outsideLeader(); works {
		l.uncounted += j.at.Sub(l.accountedTo)
		l.outsideLeaders = l.outsideLeaders.With(id)
	}
	l.accountedTo = j.at
}

// noteActivity remembers what a healed server does.
func (j *Judges) noteActivity(r *record.Record) {
	if !j.phase.healed || !j.phase.core.Has(r.Server) {
		return
	}
	m := &j.phase.activity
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

// judgeLiveness checks that the healed servers settle within the bound: they have a leader that has
// committed an entry of its term, every request is answered or given up, no read waits at the
// leader, and all servers are up to date. A run that settles without a second phase has done all
// that it could.
func (j *Judges) judgeLiveness(r *record.Record, disagreement string) {
	l := &j.phase
	if !l.healed {
		if !r.Ending.CutShort() {
			j.undecided = j.undecided.Without(Liveness)
		}
		if r.Ending == record.Settled {
			j.exercised[Liveness]++
		}
		return
	}
	lacks := j.missing(disagreement)
	if lacks != "" && r.Ending.CutShort() {
		return
	}
	j.undecided = j.undecided.Without(Liveness)
	j.exercised[Liveness]++
	if lacks == "" {
		return
	}
	what := fmt.Sprintf("%v after it healed, %s", r.At.Sub(l.healedAt), lacks)
	if r.Ending == record.Stuck {
		what += j.stuckReason()
	}
	if why := j.livenessExcuse(r.At); why != "" {
		j.excuse(Liveness, what, why)
		return
	}
	j.fail(Liveness, "%s", what)
}

// livenessExcuse says why the healed servers need not have settled; "" if they should have.
func (j *Judges) livenessExcuse(now vtime.Time) string {
	l := &j.phase
	if why := j.damagedMajority(); why != "" {
		return why
	}
	if counted := now.Sub(l.healedAt) - l.uncounted; l.outsideLeaders != 0 && counted < l.bound {
		return fmt.Sprintf("%v led for %v, outside of what has healed: %v are left, of %v",
			l.outsideLeaders, l.uncounted, counted, l.bound)
	}
	inVain := l.activity.isLivelock() && l.isRecent(l.activity.lastElection, now) ||
		l.isRecent(l.activity.lastPreVote, now)
	if l.onlyElections && !inVain {
		return ""
	}
	return l.excuse
}

// missing lists the parts of the second phase's goal that are not reached; "" if all are.
func (j *Judges) missing(disagreement string) string {
	var parts []string
	for _, part := range []string{
		j.missingLeader(), j.missingAnswers(), j.waitingReads(), disagreement,
		j.unfinishedChange(),
	} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "; ")
}

// unfinishedChange says that a configuration change has stopped half-way (thesis §4.3); "" if none
// has.
func (j *Judges) unfinishedChange() string {
	m := j.tree.membership(j.commitment(j.lastCommitted()).log)
	if !m.IsJoint() {
		return ""
	}
	return fmt.Sprintf("the change from %v to %v is half done", m.Outgoing, m.Voters)
}

// presentLeader returns the running leader with the highest term, or servers[None].
func (j *Judges) presentLeader() *server {
	leader := &j.servers[raft.None]
	running := j.running()
	for id := running.Next(raft.None); id != raft.None; id = running.Next(id) {
		if s := &j.servers[id]; s.leadsTerm > leader.leadsTerm {
			leader = s
		}
	}
	return leader
}

// waitingReads says that the leader has not answered reads that it has taken (thesis §6.4), even if
// their clients have given up; "" if none wait.
func (j *Judges) waitingReads() string {
	leader := j.presentLeader()
	if leader.leadsTerm == 0 || leader.waitingReads == 0 {
		return ""
	}
	return j.say("%v leads %v, and has not answered %d of the reads that it took",
		leader.id, leader.leadsTerm, leader.waitingReads)
}

// missingLeader says that there is no leader that has committed an entry of its term; "" if there
// is one.
func (j *Judges) missingLeader() string {
	leader := j.presentLeader()
	outsider, works := j.outsideLeader()
	switch {
	case leader.leadsTerm != 0 && leader.committedTerm == leader.leadsTerm:
		return ""
	case leader.leadsTerm != 0:
		return j.say("%v leads %v, but has %s nothing of it", leader.id, leader.leadsTerm,
			j.own.HasCommitted)
	case works:
		return fmt.Sprintf("none of %v leads, but %v does", j.phase.core, outsider)
	case outsider != raft.None:
		return fmt.Sprintf("none of %v leads, but %v does, which no majority has answered since %v",
			j.phase.core, outsider, j.answeredAt(outsider))
	}
	return "nobody leads"
}

// stuckReason says why the cluster does not settle. Endless elections are a livelock. If nothing
// happens at all, it is a deadlock. If work still goes on, it is neither.
func (j *Judges) stuckReason() string {
	l, m := &j.phase, &j.phase.activity
	electing := l.isRecent(m.lastElection, j.at)
	outsider, _ := j.outsideLeader()
	switch {
	case electing && m.isLivelock():
		return j.say(": a livelock of %d elections, %d of them won, terms %d to %d, with %v "+
			"as candidates", m.elections, m.won, m.firstTerm, m.lastTerm, m.candidates)
	case l.isRecent(m.lastCommit, j.at):
		return j.say(": it is still at work, and has last %s at %v", j.own.HasCommitted,
			m.lastCommit)
	case electing || outsider != raft.None:
		return ""
	}
	text := j.say(": a deadlock, in which nobody has stood for election") + since(m.lastElection) +
		j.say(" and nothing was %s", j.own.Committed) + since(m.lastCommit)
	if l.preCandidates != 0 {
		text += ", though they ask whether they could win: " + l.preCandidates.String()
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
func (l *liveness) isRecent(last, now vtime.Time) bool {
	return last != 0 && now.Sub(last) <= now.Sub(l.healedAt)/2
}

// outsideLeader returns a leader outside the core that can reach the core, or None, and whether it
// works. One that does not must step down (thesis §6.2).
func (j *Judges) outsideLeader() (leader raft.ServerID, works bool) {
	if j.phase.isolated {
		return raft.None, false
	}
	outside := j.alive &^ j.paused &^ j.phase.core
	for id := outside.Next(raft.None); id != raft.None && !works; id = outside.Next(id) {
		if j.servers[id].leadsTerm != 0 {
			leader, works = id, j.isAnswered(id)
		}
	}
	return leader, works
}

// isAnswered reports whether a leader may think that it leads: a majority has answered it lately,
// or its clock is wrong.
func (j *Judges) isAnswered(leader raft.ServerID) bool {
	const share = 4 // of the bound, which has room for dozens of election timeouts
	return !j.timed.Has(leader) || j.at.Sub(j.answeredAt(leader)) <= j.phase.bound/share
}

// answeredAt returns when a majority has last answered a leader, or when the cluster healed.
func (j *Judges) answeredAt(leader raft.ServerID) vtime.Time {
	return max(j.leaderships[leader].confirmedAt, j.phase.healedAt)
}

// missingAnswers names the open requests, oldest first; "" if there are none.
func (j *Judges) missingAnswers() string {
	var open []*request
	for n := j.requests.settled; n < j.requests.next; n++ {
		if req := j.requests.at(n); req.open {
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
			j.name(requestID{req.Client, req.Number}), req.InvokedAt))
	}
	text := "open are " + strings.Join(parts, ", ")
	if more := len(open) - namedMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
