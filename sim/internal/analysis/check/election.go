package check

import (
	"slices"
	"sort"

	"raftkv/raft"
	"raftkv/sim/record"
)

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

func (j *Judges) onBecameLeader(r *record.Record, s *server) {
	s.ledTerm = r.Term
	j.noteRival(s)
	s.leadsTerm, s.waitingReads = r.Term, 0
	j.leaderships[s.id] = leadership{electedAt: r.At, confirmedAt: r.At}
	j.judgeMajority(s, r.Term)
	j.judgeVoteSent(s, vote{term: r.Term, candidate: s.id})
	first, after := j.electionsIn(r.Term)
	j.judgeElection(s, j.elections[first:after])
	elected := election{term: r.Term, leader: s.id, log: s.tip(), logKnown: !s.logUnknown}
	if first > 0 {
		j.judgeCompleteness(&elected, j.elections[first-1].highestCommit)
	}
	if after > 0 {
		elected.highestCommit = j.elections[after-1].highestCommit
	}
	j.elections = slices.Insert(j.elections, after, elected)
	j.catchUp = catchUp{leader: s.id, term: r.Term}
	if j.newestLeader = s; first < after || after < len(j.elections)-1 {
		j.newestLeader = &j.servers[raft.None]
	}
}

// electionsIn returns where the elections of a term are, or would be: from first to before after.
func (j *Judges) electionsIn(term raft.Term) (first, after int) {
	first = len(j.elections)
	// The term is nearly always the newest one, or a still newer one.
	for first > 0 && j.elections[first-1].term == term {
		first--
	}
	if first > 0 && j.elections[first-1].term > term {
		first = sort.Search(first, func(i int) bool { return j.elections[i].term >= term })
	}
	after = first
	for after < len(j.elections) && j.elections[after].term == term {
		after++
	}
	return first, after
}

// judgeElection checks Election Safety. A server does not win its own term a second time either: it
// starts each election in a new term, and remembers its term through a crash.
func (j *Judges) judgeElection(s *server, others []election) {
	j.exercised[ElectionSafety]++
	if len(others) == 0 {
		return
	}
	if other := others[0]; other.leader != s.id {
		j.fail(ElectionSafety, "%v and %v both lead %v", other.leader, s.id, other.term)
		return
	}
	j.fail(ElectionSafety, "%v is elected in %v a second time", s.id, s.leadsTerm)
}

// judgeKnownLeader checks that the server that a follower takes for the leader of its term has been
// elected in that term.
func (j *Judges) judgeKnownLeader(r *record.Record, s *server) {
	if r.Peer == raft.None {
		return
	}
	j.exercised[ElectionSafety]++
	first, after := j.electionsIn(r.Term)
	for _, e := range j.elections[first:after] {
		if e.leader == r.Peer {
			return
		}
	}
	j.fail(ElectionSafety, "%v takes %v for the leader of %v, in which that was not elected",
		s.id, r.Peer, r.Term)
}

// judgeLaterLeaders checks Leader Completeness when a leader commits: servers that already lead
// higher terms must have had the entry when they were elected.
//
// It stops at an election whose highestCommit reaches as far, since that commit has been compared
// with all later leaders. If the new commit were on a different log, two of the terms up to there
// would contradict each other, and the higher of the two has already failed.
func (j *Judges) judgeLaterLeaders(c commit) {
	_, after := j.electionsIn(c.term)
	for i := after - 1; i < len(j.elections) && j.elections[i].highestCommit.index < c.index; i++ {
		j.elections[i].highestCommit = c
		if i+1 < len(j.elections) {
			j.judgeCompleteness(&j.elections[i+1], c)
		}
	}
}

// judgeCompleteness checks Leader Completeness by term, not by time: a leader has what is committed
// in lower terms, whenever that happens.
func (j *Judges) judgeCompleteness(elected *election, c commit) {
	if c.index == 0 || !elected.logKnown || j.slots.isUsed() {
		return
	}
	j.exercised[LeaderCompleteness]++
	if j.tree.begins(elected.log, c.log) {
		return
	}
	lacked := j.tree.end(j.tree.firstMissing(elected.log, c.log))
	j.fail(LeaderCompleteness, "%v was elected in %v without %v, which %v had %s in %v",
		elected.leader, elected.term, lacked, c.leader, j.own.HasCommitted, c.term)
}
