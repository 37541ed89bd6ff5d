package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/names/frozen"
)

// A roster is what an operator knows of the membership from the responses to its calls.
//
// A call without a definite response may take effect at any later time, even after it was repeated
// with success, and after a later call has undone that. A roster therefore stands for a set of
// configurations. Doubt about a removal does end, because that server is never added again.
type roster struct {
	voters, learners raft.ServerSet // according to the calls that have succeeded
	unready          raft.ServerSet // new servers that have not been seen to work

	// The servers for which a call may still take effect.
	mayVote, mayLearn, mayBeDemoted, mayLeave raft.ServerSet
}

// inDoubt returns r after a call for a server that may or may not take effect.
func (r roster) inDoubt(c claims.Call, id raft.ServerID) roster {
	switch c {
	case claims.Add, claims.Promote:
		r.mayVote = r.mayVote.With(id)
	case claims.AddLearner:
		r.mayLearn = r.mayLearn.With(id)
	case claims.Demote:
		r.mayBeDemoted = r.mayBeDemoted.With(id)
	case claims.Remove:
		r.mayLeave = r.mayLeave.With(id)
	}
	return r
}

// after returns r after a successful call for a server.
func (r roster) after(c claims.Call, id raft.ServerID) roster {
	switch c {
	case claims.Add, claims.Promote:
		r.voters = r.voters.With(id)
		r.learners = r.learners.Without(id)
	case claims.AddLearner, claims.Demote:
		r.voters = r.voters.Without(id)
		r.learners = r.learners.With(id)
	case claims.Remove:
		r.voters = r.voters.Without(id)
		r.learners = r.learners.Without(id)
	}
	switch c {
	case claims.Add, claims.AddLearner:
		r.unready = r.unready.With(id)
	case claims.Ready, claims.Remove:
		r.unready = r.unready.Without(id)
	}
	return r
}

// certainMembers returns the servers that are members in every possible configuration.
func (r roster) certainMembers() raft.ServerSet { return (r.voters | r.learners) &^ r.mayLeave }

// certainVoters returns the servers that are voters in every possible configuration.
func (r roster) certainVoters() raft.ServerSet { return r.voters &^ r.mayLeave &^ r.mayBeDemoted }

// possibleVoters returns the servers that are voters in some possible configuration. A new server
// that is running may have added itself.
func (r roster) possibleVoters() raft.ServerSet {
	return r.voters | r.mayVote | r.unready&^r.learners
}

// isSettled reports whether no earlier call for a server can still take effect.
func (r roster) isSettled(id raft.ServerID) bool {
	return !(r.mayVote | r.mayLearn | r.mayBeDemoted | r.mayLeave).Has(id)
}

// tolerates reports whether every possible configuration has a majority without the lost servers.
// A server that may have been removed does not count toward it, because it may have shut down.
func (r roster) tolerates(lost raft.ServerSet) bool {
	reliable := r.certainMembers() &^ r.unready &^ lost
	return (r.certainVoters() & reliable).Len() > (r.possibleVoters() &^ reliable).Len()
}

// status returns the note that describes a server.
func (r roster) status(id raft.ServerID) frozen.Note {
	isMember := r.certainMembers().Has(id)
	switch {
	case r.certainVoters().Has(id):
		return frozen.IsVoter
	case isMember && (r.voters | r.mayVote).Has(id):
		return frozen.MayBeLearner
	case isMember:
		return frozen.IsLearner
	case (r.possibleVoters() | r.learners | r.mayLearn).Has(id):
		return frozen.MayBeMember
	}
	return frozen.IsRemoved
}
