package check

import (
	"sort"

	"raftkv/raft"
	"raftkv/sim/record"
)

// A commitChecker checks what servers commit and apply: the commit rules of Figure 2 and State
// Machine Safety. It passes each newly committed entry on to the families that depend on it.
type commitChecker struct {
	family
	election *electionChecker
	paxos    *paxosChecker
	session  *sessionChecker
	client   *clientChecker

	applied tail[application] // what was first applied at each index
}

func (c *commitChecker) reset(
	f family, election *electionChecker, paxos *paxosChecker, session *sessionChecker,
	client *clientChecker,
) {
	c.family, c.election, c.paxos, c.session, c.client = f, election, paxos, session, client
	c.applied.begin(0, application{})
}

// forgetLogs follows [view.forgetLogs].
func (c *commitChecker) forgetLogs() { c.applied.forget(c.committed.base) }

// commitment is the entry that a leader was the first to commit at an index. Leaders decide what is
// committed and followers only hear of it, so a follower cannot know of more than leaders have
// committed.
type commitment struct {
	log      prefix // through the index
	leader   raft.ServerID
	answered bool // a client has been told the result
	reply    reply
	previous written // what its key held before, if it has a key
}

// onCommitted checks a new commit index. A commit that contradicts an earlier one, on whichever
// server, violates State Machine Safety: a committed entry is as good as applied. A leader's commit
// that a later leader lacks violates Leader Completeness. A commit index that falls violates
// Monotonic.
func (c *commitChecker) onCommitted(r *record.Record, s *server) {
	from, leads := s.commit, s.leads(r.Term)
	s.commit = r.Index
	if s.logUnknown || r.Index < from || r.Index > s.last() {
		c.checkCommitIndex(r, s, from)
		if leads { // it is not known what it has committed
			c.commitsUnknown, s.committedTerm = true, r.Term
		}
		return
	}
	if c.threads && !leads && c.commitsAsLeader(r, s) {
		late := *r
		late.Term = s.ledTerm
		r, leads = &late, true
	}
	if leads {
		c.checkLeaderCommit(r, s)
		c.election.checkLaterLeaders(commit{
			index: r.Index, log: *s.log.at(r.Index), term: r.Term, leader: s.id,
		})
	} else {
		c.checkFollowerCommit(r, s)
	}
	// If the last entries are the same, so are all entries before them.
	if through := min(r.Index, c.lastCommitted()); through > 0 {
		c.exercised[StateMachineSafety]++
		if *s.log.at(through) != c.commitment(through).log {
			c.failCommitted(s, from, through)
		}
	}
	for i := c.lastCommitted() + 1; leads && i <= r.Index; i++ {
		log := *s.log.at(i)
		expected, previous := c.session.applyToModel(i, log)
		c.committed.add(commitment{
			log: log, leader: s.id, reply: expected, previous: previous,
		})
	}
}

// checkLeaderCommit checks that a leader commits only entries of its own term by counting (§5.4.2),
// and that a majority has had the log through there on disk.
func (c *commitChecker) checkLeaderCommit(r *record.Record, s *server) {
	last := *s.log.at(r.Index)
	c.exercised[CommitOwnTerm]++
	if c.tree.nodes[last].term == r.Term {
		s.committedTerm = r.Term
	} else {
		c.fail(CommitOwnTerm, "%v, the leader of %v, %s through %v, which is from an earlier %s",
			s.id, r.Term, c.own.Commits, c.tree.end(last), c.own.Term)
	}
	if c.usesSlots {
		c.paxos.checkLearned(r, s)
		return
	}
	c.exercised[CommitDurable]++
	// A disk whose log is not known may have held it.
	disks := c.tree.nodes[last].disks | c.unknownDisks
	if voters, ok := c.majorityFor(s, disks); !ok {
		c.fail(CommitDurable, "%v %s %v, but only %d of %d servers have persisted it", s.id,
			c.own.Commits, c.tree.end(last), (disks & voters).Len(), voters.Len())
	}
}

// commitsAsLeader reports whether a server that no longer leads commits an entry of the term that
// it led, of which nobody has told it. One of its threads has just counted the answers.
func (c *commitChecker) commitsAsLeader(r *record.Record, s *server) bool {
	told := c.toldBy(r.Term, s)
	return s.ledTerm != 0 && c.tree.end(*s.log.at(r.Index)).Term == s.ledTerm &&
		r.Index > max(min(told.commit, told.verified), s.heard.committed)
}

// toldBy returns what the leader of a term has told a server.
func (c *commitChecker) toldBy(term raft.Term, s *server) (told leaderNews) {
	if s.heard.term == term {
		told = s.heard
	}
	if c.anyRaft {
		told = told.remembered()
	}
	return told
}

// checkFollowerCommit checks that a follower commits only what its leader has told it to be
// committed, as far as that message has verified that their logs agree (Figure 2), and no more than
// leaders have committed. Another Raft may combine what several messages have told, and may have
// written down what it knew before a crash.
func (c *commitChecker) checkFollowerCommit(r *record.Record, s *server) {
	c.exercised[CommitVerified]++
	if c.anyRaft && r.Event == s.restartedIn && r.Index <= s.knew ||
		c.threads && r.Index <= s.heard.committed {
		return // the second: a thread was still at work on that when a new leader was heard
	}
	told := c.toldBy(r.Term, s)
	if r.Index > min(told.commit, told.verified) {
		c.fail(CommitVerified, "%v %s through %v, beyond what it can verify: its leader reported "+
			"index %d as %s, and their logs are known to match through %d",
			s.id, c.own.Commits, r.Index, told.commit, c.own.Committed, told.verified)
	}
	if r.Index > c.lastCommitted() && !c.commitsUnknown {
		c.fail(StateMachineSafety, "%v %s through %v, but no leader has %s beyond index %d", s.id,
			c.own.Commits, r.Index, c.own.HasCommitted, c.lastCommitted())
	}
}

// checkCommitIndex fails a server whose commit index falls, or goes beyond the end of its log.
func (c *commitChecker) checkCommitIndex(r *record.Record, s *server, from raft.Index) {
	switch {
	case s.logUnknown:
	case r.Index < from:
		c.fail(Monotonic, "%v's commit index decreases from %d to %d", s.id, from, r.Index)
	default:
		c.fail(StateMachineSafety, "%v %s through %v, but its log ends with %v", s.id,
			c.own.Commits, r.Index, s.last())
	}
}

// failCommitted fails a server whose log through an index differs from what is committed already.
// The entries after from are those that it commits now.
func (c *commitChecker) failCommitted(s *server, from, through raft.Index) {
	i := c.firstDifference(s, through)
	other := c.commitment(i)
	c.fail(StateMachineSafety, "%v %s %v, but %v %s a different one, %v", s.id,
		c.own.Commits, c.tree.end(*s.log.at(i)), other.leader, c.own.HasCommitted,
		c.tree.end(other.log))
	for i := from + 1; i <= through; i++ {
		if committed := c.commitment(i); committed.answered && *s.log.at(i) != committed.log {
			c.client.failAcknowledged(s, c.own.Commits, i)
			return
		}
	}
}

// firstDifference returns the first index at which the log of s differs from what is committed.
// They must differ at through. Each item stands for the whole log through its index, so all items
// from the first difference on are different.
func (c *commitChecker) firstDifference(s *server, through raft.Index) raft.Index {
	first := min(max(s.log.base, c.committed.base)+1, through)
	unlike := func(i int) bool {
		index := first + raft.Index(i)
		return *s.log.at(index) != c.commitment(index).log
	}
	return first + raft.Index(sort.Search(int(through)-int(first), unlike))
}
