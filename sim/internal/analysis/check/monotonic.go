package check

import "raftkv/sim/record"

// hasCurrentTerm has a bit for each kind of record that contains the server's currentTerm. A
// message has the term in which it was created: if it waited for the disk, it may leave in a later
// one.
const hasCurrentTerm uint64 = 1<<record.TimerFired | 1<<record.BecameFollower |
	1<<record.BecameCandidate | 1<<record.BecameLeader | 1<<record.LearnedLeader |
	1<<record.Truncated | 1<<record.Appended | 1<<record.Committed | 1<<record.Applied |
	1<<record.Written | 1<<record.Refused | 1<<record.SnapshotTaken | 1<<record.SnapshotInstalled

// judgeTerm checks that currentTerm does not fall during a life of the server (§5.1). Across a
// crash, Durability checks the same for what was on disk; no more than that was promised to anyone.
func (j *Judges) judgeTerm(r *record.Record, s *server) {
	if r.Term != s.term || r.Term == 0 {
		j.judgeNewTerm(r, s)
		return
	}
	j.exercised[Monotonic]++
}

func (j *Judges) judgeNewTerm(r *record.Record, s *server) {
	if r.Kind == record.Written && r.Term == 0 {
		return // only entries are written
	}
	if r.Kind == record.Written && j.threads {
		return // the term is current once the disk has it: see judgeVoteWritten
	}
	j.exercised[Monotonic]++
	if r.Term < s.term {
		j.fail(Monotonic, "the term of %v falls from %d to %d", s.id, s.term, r.Term)
	}
	s.term = r.Term
}
