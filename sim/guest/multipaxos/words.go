package multipaxos

import (
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/checkname"
)

// words returns the words of "Paxos Made Simple" and "Paxos Made Moderately Complex". What a server
// knows to be chosen is its log, as in "Paxos Made Live".
func words() guest.Words {
	return guest.Words{
		Term: "ballot", Entry: "slot", Entries: "slots",
		EntryOf: "the value of %[2]v in %[1]v",
		TermOf:  "the %[1]s in which each value was first proposed",
		Vote:    "promise", Votes: "promises", Voter: "acceptor",
		VoteFor: "promise to", VotesFor: "gives its promise to", Grants: "promises %v %v",
		Elects:  "accept",
		ForVote: "to %[1]s it too", ForVotes: "to %[1]s it too",
		LogEnds: "it knows what is chosen through %[1]v",
		Poll:    "would you promise %s?", Would: "would promise %s",
		WouldNo: "would not promise %s",
		Stands:  "tries to lead", HigherTerm: "a higher ballot",
		Proposes: "proposes", As: "for", Appends: "learns", Agrees: "accepted",
		Sends: "asks %[2]s to accept %[1]s", Holds: "accepted by", OnDisk: "accepted",
		WithEarlier:  ", and so is what it has adopted, %[2]v",
		HasCommitted: "learned", Log: "what is chosen",
		LogThrough: "values accepted through %v",
		Commits:    "learns", Decides: "chosen", Commit: "chosen", Committed: "chosen",
		Lacking: "it does not lead",

		Names: map[string]string{
			"candidate": "proposer", "pre-candidate": "asks first",

			"RequestVote": "prepare", "RequestVoteResponse": "promise",
			"AppendEntries": "accept", "AppendEntriesResponse": "accepted",
			"PreVote": "ask", "PreVoteResponse": "answer",

			"term": "ballot", "index": "slot", "entry": "kind", "entry_term": "first_ballot",
			"commit": "chosen", "voters": "acceptors",
		},
		Refusals: map[raft.Refusal]string{
			raft.TooManyProposals: "too many values wait to be chosen",
			raft.NothingCommitted: "no value of its own is chosen yet",
			raft.NoSuccessor:      "no acceptor that could lead",
			raft.NotCaughtUp:      "a new acceptor has not caught up",
			raft.ChangePending:    "the last change is not over",
		},
		Rules: rules(),
		Never: map[string]string{
			"split_vote":             "each ballot belongs to one server",
			"vote_refused_older_log": noOlder,
			"truncated":              noLog, "log_truncated": noLog, "truncated_several": noLog,
			"truncated_old_leader": noLog,
			"append_refused":       "a slot can be empty while later ones are not",
			"change_begun":         noJoint, "change_rolled_back": noJoint,
			"elected_jointly":  noJoint,
			"read_under_lease": "its leaders have no leases",
		},
	}
}

// rules says what checks promise of MultiPaxos.
func rules() map[string]string {
	return map[string]string{
		checkname.ElectionSafety:   "a ballot has at most one leader",
		checkname.LeaderAppendOnly: "a server never changes what it knows to be chosen",
		checkname.LogMatching:      "in a slot, all servers learn the same value",
		checkname.LeaderCompleteness: "a leader proposes what may have been chosen in " +
			"lower ballots",
		checkname.StateMachineSafety: "all servers learn and apply the same values, " +
			"slot by slot",
		checkname.Acknowledged: "what is chosen agrees with what clients were told",
		checkname.Durability: "what a server promises or accepts is on its disk before it " +
			"says so",
		checkname.Monotonic: "a server never goes back to a lower ballot, or forgets what is " +
			"chosen",
		checkname.VoteOnce:          "a ballot is promised to one server",
		checkname.ElectedByMajority: "a leader has the promises of a majority",
		checkname.CommitDurable: "a value is chosen when a majority has it on disk, accepted in " +
			"one ballot",
		checkname.AppendAgrees: "a server accepts only what the leader of the ballot has " +
			"proposed",
		checkname.Validity:     "only commands of clients are chosen",
		checkname.ReadCurrent:  "a read without a slot sees all that is chosen",
		checkname.ChangeInTurn: "configurations follow one another safely",
		checkname.VoteLoyal:    "a server that hears from a leader does not depose it",
		checkname.LeaderStepsDown: "a leader that no majority answers gives up its ballot, with " +
			"`check_quorum`",
		checkname.TransferCanWin: "a leader hands over to a server that has a vote, and that " +
			"one does not ask first",
	}
}

const (
	noOlder = "who lacks something can lead: it learns that from the others"
	noLog   = "a server drops nothing: the value of a higher ballot replaces another"
	noJoint = "a configuration that is chosen in a slot holds from the next one on"
)
