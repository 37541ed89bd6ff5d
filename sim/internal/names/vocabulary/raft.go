package vocabulary

import (
	"cmp"

	guest "raftkv/sim/guest/api"
)

// withRaftDefaults fills the empty fields of own with Raft's terminology.
func withRaftDefaults(own guest.Words) guest.Words {
	own.Term = cmp.Or(own.Term, "term")
	own.Entry = cmp.Or(own.Entry, "entry")
	own.Entries = cmp.Or(own.Entries, "entries")
	own.EntryOf = cmp.Or(own.EntryOf, "%v of %v")
	own.TermOf = cmp.Or(own.TermOf, "the %[1]s of each %[2]s")
	own.Vote = cmp.Or(own.Vote, "vote")
	own.Votes = cmp.Or(own.Votes, "votes")
	own.Voter = cmp.Or(own.Voter, "voter")
	own.VoteFor = cmp.Or(own.VoteFor, "vote for")
	own.VotesFor = cmp.Or(own.VotesFor, "votes for")
	own.Grants = cmp.Or(own.Grants, "votes for %v in %v")
	own.Elects = cmp.Or(own.Elects, "vote")
	own.ForVote = cmp.Or(own.ForVote, "for its %[1]s")
	own.ForVotes = cmp.Or(own.ForVotes, "for their %[2]s")
	own.LogEnds = cmp.Or(own.LogEnds, "its log ends with %v of %v")
	own.Poll = cmp.Or(own.Poll, "PreVote, %s")
	own.Would = cmp.Or(own.Would, "PreVote granted, %s")
	own.WouldNo = cmp.Or(own.WouldNo, "PreVote rejected, %s")
	own.Stands = cmp.Or(own.Stands, "starts an election")
	own.Proposes = cmp.Or(own.Proposes, "appends")
	own.As = cmp.Or(own.As, "as")
	own.Sends = cmp.Or(own.Sends, "sends %s to %s")
	own.Appends = cmp.Or(own.Appends, "appends")
	own.Agrees = cmp.Or(own.Agrees, "log matches through")
	own.Commits = cmp.Or(own.Commits, "commits")
	own.Commit = cmp.Or(own.Commit, "commit")
	own.Holds = cmp.Or(own.Holds, "on")
	own.OnDisk = cmp.Or(own.OnDisk, "on disk")
	own.WithEarlier = cmp.Or(own.WithEarlier, " along with %[2]v%[3]s")
	own.Decides = cmp.Or(own.Decides, "commits")
	own.HasCommitted = cmp.Or(own.HasCommitted, own.Committed, "committed")
	own.Committed = cmp.Or(own.Committed, "committed")
	own.LogThrough = cmp.Or(own.LogThrough, "log through %v")
	own.Log = cmp.Or(own.Log, "the log")
	own.Lacking = cmp.Or(own.Lacking,
		"it starts no elections, and votes as if it still had the lost entries")
	return own
}
