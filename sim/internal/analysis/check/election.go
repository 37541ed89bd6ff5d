package check

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/record"
)

// An electionChecker checks terms, votes, Election Safety, and Leader Completeness.
type electionChecker struct {
	family
	stickiness *stickinessChecker
	voters     [raft.MaxServers + 1]voter
}

func (c *electionChecker) reset(f family, stickiness *stickinessChecker) {
	c.family, c.stickiness = f, stickiness
	for id := range c.voters {
		c.voters[id] = voter{sent: c.voters[id].sent[:0]}
	}
}

func (c *electionChecker) endIncarnation(s *server) {
	v := &c.voters[s.id]
	v.received, v.lastGranted, v.written = receivedVotes{}, vote{}, givenVote{}
}

// election is an election and what followed from it. The elections are in the order of their terms,
// not of time: delayed votes may elect the leader of term 4 after the leader of term 5.
type election struct {
	term   raft.Term
	leader raft.ServerID

	// log is the leader's log when it was elected. It must contain everything that is committed in
	// lower terms, even if that happens later: after its election the leader has only added entries
	// of its own term. The tree keeps this log long after the server has rewritten its own.
	log      prefix
	logKnown bool // the leader's log was known

	// highestCommit is the commit that reached furthest in this term or a lower one.
	highestCommit commit
}

// commit is how far the leader of a term has committed. The zero commit is none.
type commit struct {
	index  raft.Index
	log    prefix // through index
	term   raft.Term
	leader raft.ServerID
}

// hasCurrentTerm has a bit for each kind of record that contains the server's currentTerm. A
// message has the term in which it was created: if it waited for the disk, it may leave in a later
// one.
const hasCurrentTerm uint64 = 1<<record.TimerFired | 1<<record.BecameFollower |
	1<<record.BecameCandidate | 1<<record.BecameLeader | 1<<record.LearnedLeader |
	1<<record.Truncated | 1<<record.Appended | 1<<record.Committed | 1<<record.Applied |
	1<<record.Written | 1<<record.Refused | 1<<record.SnapshotTaken | 1<<record.SnapshotInstalled

// checkTerm checks that currentTerm does not fall during a life of the server (§5.1). Across a
// crash, Durability checks the same for what was on disk; no more than that was promised to anyone.
// A server whose snapshot has a higher term than its disk must adopt that term as it restarts.
func (c *electionChecker) checkTerm(r *record.Record, s *server) {
	if r.Term != s.term || r.Term == 0 || s.snapshotTerm != 0 {
		c.checkNewTerm(r, s)
	} else {
		c.exercised[Monotonic]++
	}
}

func (c *electionChecker) checkNewTerm(r *record.Record, s *server) {
	if r.Kind == record.Written && r.Term == 0 {
		return // only entries are written
	}
	if r.Kind == record.Written && c.threads {
		return // the term is current once the disk has it: see checkVoteWritten
	}
	c.exercised[Monotonic]++
	if s.snapshotTerm != 0 && (r.Term < s.snapshotTerm || r.Event != s.restartedIn) {
		c.fail(Monotonic, "%v restarts in %v, but its snapshot ends with an entry of %v",
			s.id, s.term, s.snapshotTerm)
	} else if r.Term < s.term {
		c.fail(Monotonic, "%v's term decreases from %d to %d", s.id, s.term, r.Term)
	}
	s.term, s.snapshotTerm = r.Term, 0
}

// onBecameLeader checks an election and adds it to the view.
func (c *electionChecker) onBecameLeader(r *record.Record, s *server) {
	c.checkMajority(s, r.Term)
	c.checkVoteSent(s, vote{term: r.Term, candidate: s.id})
	first, after := c.electionsIn(r.Term)
	c.checkElection(s, c.elections[first:after])
	elected := election{term: r.Term, leader: s.id, log: s.tip(), logKnown: !s.logUnknown}
	if first > 0 {
		c.checkCompleteness(&elected, c.elections[first-1].highestCommit)
	}
	if after > 0 {
		elected.highestCommit = c.elections[after-1].highestCommit
	}
	c.elections = slices.Insert(c.elections, after, elected)
	if c.newestLeader = s; first < after || after < len(c.elections)-1 {
		c.newestLeader = &c.servers[raft.None]
	}
}

// checkElection checks Election Safety. A server does not win its own term a second time either: it
// starts each election in a new term, and remembers its term through a crash.
func (c *electionChecker) checkElection(s *server, others []election) {
	c.exercised[ElectionSafety]++
	if len(others) == 0 {
		return
	}
	if other := others[0]; other.leader != s.id {
		c.fail(ElectionSafety, "%v and %v were both elected leader in %v",
			other.leader, s.id, other.term)
		return
	}
	c.fail(ElectionSafety, "%v is elected leader twice in %v", s.id, s.leadsTerm)
}

// checkKnownLeader checks that the server that a follower takes for the leader of its term has been
// elected in that term.
func (c *electionChecker) checkKnownLeader(r *record.Record, s *server) {
	if r.Peer == raft.None {
		return
	}
	c.exercised[ElectionSafety]++
	first, after := c.electionsIn(r.Term)
	for _, e := range c.elections[first:after] {
		if e.leader == r.Peer {
			return
		}
	}
	c.fail(ElectionSafety,
		"%v follows %v as the leader of %v, but that server did not win that election",
		s.id, r.Peer, r.Term)
}

// checkLaterLeaders checks Leader Completeness when a leader commits: servers that already lead
// higher terms must have had the entry when they were elected.
//
// It stops at an election whose highestCommit reaches as far, since that commit has been compared
// with all later leaders. If the new commit were on a different log, two of the terms up to there
// would contradict each other, and the higher of the two has already failed.
func (c *electionChecker) checkLaterLeaders(latest commit) {
	_, after := c.electionsIn(latest.term)
	for i := after - 1; i < len(c.elections); i++ {
		if c.elections[i].highestCommit.index >= latest.index {
			return
		}
		c.elections[i].highestCommit = latest
		if i+1 < len(c.elections) {
			c.checkCompleteness(&c.elections[i+1], latest)
		}
	}
}

// checkCompleteness checks Leader Completeness by term, not by time: a leader has what is committed
// in lower terms, whenever that happens.
func (c *electionChecker) checkCompleteness(elected *election, earlier commit) {
	if earlier.index == 0 || !elected.logKnown || c.usesSlots {
		return
	}
	c.exercised[LeaderCompleteness]++
	if c.tree.begins(elected.log, earlier.log) {
		return
	}
	lacked := c.tree.end(c.tree.firstMissing(elected.log, earlier.log))
	c.fail(LeaderCompleteness, "%v was elected in %v without %v, which %v had %s in %v",
		elected.leader, elected.term, lacked, earlier.leader, c.own.HasCommitted, earlier.term)
}
