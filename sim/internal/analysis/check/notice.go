package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A commitNotice is a commit index that a server has received in a type of message that the checker
// does not know. Such a message verifies no entry, and does not count as a heartbeat.
type commitNotice struct {
	term     raft.Term
	commit   raft.Index
	verified raft.Index // the logs were known to match through this index
}

// onCommitNotice records the commit index in r, which s has received.
func (c *Checker) onCommitNotice(r *record.Record, s *serverView) {
	if r.Term >= s.term {
		s.notice = commitNotice{r.Term, r.Commit, c.knownMatch(r, s)}
	}
}

// knownMatch returns the index through which s or its leader, the sender of r, can know that their
// logs match.
func (c *Checker) knownMatch(r *record.Record, s *serverView) raft.Index {
	switch {
	case s.logUnknown, c.catchUp.term != r.Term:
		return r.Commit // the checker keeps only the latest leader's acknowledgments
	case c.view.tree.last(s.tip()).Term == r.Term:
		return s.last() // §5.3: the leader has written that entry, and so has all before it
	case s.fromLeader.term == r.Term:
		return max(c.catchUp.followers[s.id].matchIndex, s.fromLeader.cumulative().verified)
	}
	return c.catchUp.followers[s.id].matchIndex
}
