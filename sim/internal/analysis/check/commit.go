package check

import (
	"sort"

	"raftkv/raft"
	"raftkv/sim/record"
)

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

// lastCommitted returns the highest index that a leader has committed.
func (j *Judges) lastCommitted() raft.Index { return j.committed.last() }

// commitment returns what is committed at an index, which must not be beyond lastCommitted.
func (j *Judges) commitment(index raft.Index) *commitment { return j.committed.at(index) }

// onCommitted judges a new commit index. A commit that contradicts an earlier one, on whichever
// server, violates State Machine Safety: a committed entry is as good as applied. A leader's commit
// that a later leader lacks violates Leader Completeness. A commit index that falls violates
// Monotonic.
func (j *Judges) onCommitted(r *record.Record, s *server) {
	from, leads := s.commit, s.leads(r.Term)
	s.commit = r.Index
	if s.logUnknown || r.Index < from || r.Index > s.last() {
		j.judgeCommitIndex(r, s, from)
		if leads { // it is not known what it has committed
			j.commitsUnknown, s.committedTerm = true, r.Term
		}
		return
	}
	if j.threads && !leads && j.commitsAsLeader(r, s) {
		late := *r
		late.Term = s.ledTerm
		r, leads = &late, true
	}
	if leads {
		j.judgeLeaderCommit(r, s)
		j.judgeLaterLeaders(commit{
			index: r.Index, log: *s.log.at(r.Index), term: r.Term, leader: s.id,
		})
	} else {
		j.judgeFollowerCommit(r, s)
	}
	// If the last entries are the same, so are all entries before them.
	if through := min(r.Index, j.lastCommitted()); through > 0 {
		j.exercised[StateMachineSafety]++
		if *s.log.at(through) != j.commitment(through).log {
			j.failCommitted(s, from, through)
		}
	}
	for i := j.lastCommitted() + 1; leads && i <= r.Index; i++ {
		log := *s.log.at(i)
		expected, previous := j.applyToModel(i, log)
		j.committed.add(commitment{
			log: log, leader: s.id, reply: expected, previous: previous,
		})
	}
}

// judgeLeaderCommit checks that a leader commits only entries of its own term by counting (§5.4.2),
// and that a majority has had the log through there on disk.
func (j *Judges) judgeLeaderCommit(r *record.Record, s *server) {
	last := *s.log.at(r.Index)
	j.exercised[CommitOwnTerm]++
	if j.tree.nodes[last].term == r.Term {
		s.committedTerm = r.Term
	} else {
		j.fail(CommitOwnTerm, "%v, which leads %v, %s through %v", s.id, r.Term, j.own.Commits,
			j.tree.end(last))
	}
	if j.slots.isUsed() {
		j.judgeLearned(r, s)
		return
	}
	j.exercised[CommitDurable]++
	// A disk whose log is not known may have held it.
	disks := j.tree.nodes[last].disks | j.unknownDisks
	if voters, ok := j.majorityFor(s, disks); !ok {
		j.fail(CommitDurable, "%v %s %v, but only %d of %d disks have held it", s.id,
			j.own.Commits, j.tree.end(last), (disks & voters).Len(), voters.Len())
	}
}

// commitsAsLeader reports whether a server that no longer leads commits an entry of the term that
// it led, of which nobody has told it. One of its threads has just counted the answers.
func (j *Judges) commitsAsLeader(r *record.Record, s *server) bool {
	told := j.toldBy(r.Term, s)
	return s.ledTerm != 0 && j.tree.end(*s.log.at(r.Index)).Term == s.ledTerm &&
		r.Index > max(min(told.commit, told.verified), s.heard.committed)
}

// toldBy returns what the leader of a term has told a server.
func (j *Judges) toldBy(term raft.Term, s *server) (told leaderNews) {
	if s.heard.term == term {
		told = s.heard
	}
	if j.anyRaft {
		told = told.remembered()
	}
	return told
}

// judgeFollowerCommit checks that a follower commits only what its leader has told it to be
// committed, as far as that message has verified that their logs agree (Figure 2), and no more than
// leaders have committed. Another Raft may combine what several messages have told, and may have
// written down what it knew before a crash.
func (j *Judges) judgeFollowerCommit(r *record.Record, s *server) {
	j.exercised[CommitVerified]++
	if j.anyRaft && r.Event == s.restartedIn && r.Index <= s.knew ||
		j.threads && r.Index <= s.heard.committed {
		return // the second: a thread was still at work on that when a new leader was heard
	}
	told := j.toldBy(r.Term, s)
	if r.Index > min(told.commit, told.verified) {
		j.fail(CommitVerified, "%v %s through %v, but its leader told it that %d is %s, and "+
			"verified its log through %d", s.id, j.own.Commits, r.Index, told.commit,
			j.own.Committed, told.verified)
	}
	if r.Index > j.lastCommitted() && !j.commitsUnknown {
		j.fail(StateMachineSafety, "%v %s through %v, but no leader has %s beyond %d", s.id,
			j.own.Commits, r.Index, j.own.HasCommitted, j.lastCommitted())
	}
}

// judgeCommitIndex fails a server whose commit index falls, or goes beyond the end of its log.
func (j *Judges) judgeCommitIndex(r *record.Record, s *server, from raft.Index) {
	switch {
	case s.logUnknown:
	case r.Index < from:
		j.fail(Monotonic, "the commit index of %v falls from %d to %d",
			s.id, from, r.Index)
	default:
		j.fail(StateMachineSafety, "%v %s through %v, but its log ends with %v", s.id,
			j.own.Commits, r.Index, s.last())
	}
}

// failCommitted fails a server whose log through an index differs from what is committed already.
// The entries after from are those that it commits now.
func (j *Judges) failCommitted(s *server, from, through raft.Index) {
	i := j.firstDifference(s, through)
	other := j.commitment(i)
	j.fail(StateMachineSafety, "%v %s %v, but %v had %s %v, a different one", s.id,
		j.own.Commits, j.tree.end(*s.log.at(i)), other.leader, j.own.HasCommitted,
		j.tree.end(other.log))
	for i := from + 1; i <= through; i++ {
		if c := j.commitment(i); c.answered && *s.log.at(i) != c.log {
			j.failAcknowledged(s, j.own.Commits, i)
			return
		}
	}
}

// firstDifference returns the first index at which the log of s differs from what is committed.
// They must differ at through. Each item stands for the whole log through its index, so all items
// from the first difference on are different.
func (j *Judges) firstDifference(s *server, through raft.Index) raft.Index {
	first := min(max(s.log.base, j.committed.base)+1, through)
	unlike := func(i int) bool {
		index := first + raft.Index(i)
		return *s.log.at(index) != j.commitment(index).log
	}
	return first + raft.Index(sort.Search(int(through)-int(first), unlike))
}
