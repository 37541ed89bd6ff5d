package multipaxos

import (
	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/names/checkname"
)

// words returns the terminology of "Paxos Made Simple" and "Paxos Made Moderately Complex". As in
// "Paxos Made Live", a server's log consists of the values that it knows to be chosen.
func words() guest.Words {
	return guest.Words{
		Term: "ballot", Entry: "slot", Entries: "slots",
		EntryOf: "the value of %[2]v in %[1]v",
		TermOf:  "the %[1]s in which each value was first proposed",
		Vote:    "promise", Votes: "promises", Voter: "acceptor",
		VoteFor: "promise to", VotesFor: "gives its promise to", Grants: "promises %v %v",
		Elects:  "accept",
		ForVote: "to %[1]s it too", ForVotes: "to %[1]s it too",
		LogEnds: "it knows the chosen values through %[1]v",
		Poll:    "probe for %s", Would: "probe granted, %s",
		WouldNo: "probe rejected, %s",
		Stands:  "starts phase 1", HigherTerm: "a higher ballot",
		Proposes: "proposes", As: "for", Appends: "learns", Agrees: "accepted",
		Sends: "asks %[2]s to accept %[1]s", Holds: "accepted by", OnDisk: "accepted",
		WithEarlier:  ", along with the adopted %[2]v",
		HasCommitted: "learned", Log: "the chosen values",
		LogThrough: "values accepted through %v",
		Commits:    "learns", Decides: "chosen", Commit: "chosen", Committed: "chosen",
		Lacking: "it does not try to become leader",

		Names: map[string]string{
			"candidate": "proposer", "pre-candidate": "pre-proposer",

			"RequestVote": "prepare", "RequestVoteResponse": "promise",
			"AppendEntries": "accept", "AppendEntriesResponse": "accepted",
			"PreVote": "ask", "PreVoteResponse": "answer",

			"term": "ballot", "index": "slot", "entry": "kind", "entry_term": "first_ballot",
			"commit": "chosen", "voters": "acceptors",
		},
		Refusals: map[raft.Refusal]string{
			raft.TooManyProposals: "too many values are waiting to be chosen",
			raft.NothingCommitted: "no value has been chosen in the leader's ballot yet",
			raft.NoSuccessor:      "the target is the leader itself or is not an acceptor",
			raft.NotCaughtUp:      "a new acceptor has not caught up",
			raft.ChangePending:    "another membership change is in progress",
		},
		Rules: rules(),
		Never: map[string]string{
			"split_vote":             "each ballot belongs to one server",
			"vote_refused_older_log": noOlder,
			"truncated":              noLog, "log_truncated": noLog, "truncated_several": noLog,
			"truncated_old_leader": noLog,
			"append_refused":       "a slot can be empty while later slots are filled",
			"change_begun":         noJoint, "change_rolled_back": noJoint,
			"elected_jointly":  noJoint,
			"read_under_lease": "MultiPaxos leaders have no leases",
		},
	}
}

// rules describes, for each check, the property that it verifies for MultiPaxos.
func rules() map[string]string {
	return map[string]string{
		checkname.ElectionSafety:   "a ballot has at most one leader",
		checkname.LeaderAppendOnly: "a server never changes a value that it knows is chosen",
		checkname.LogMatching:      "all servers learn the same value for a slot",
		checkname.LeaderCompleteness: "a leader proposes every value that may have been chosen " +
			"in a lower ballot",
		checkname.StateMachineSafety: "all servers learn and apply the same values, " +
			"slot by slot",
		checkname.Acknowledged: "the chosen values agree with the responses to clients",
		checkname.Durability: "promises and accepted values are on disk before the server " +
			"reports them",
		checkname.Monotonic: "a server never returns to a lower ballot or forgets a " +
			"chosen value",
		checkname.VoteOnce:          "a ballot is promised to only one server",
		checkname.ElectedByMajority: "a leader has the promises of a majority",
		checkname.CommitDurable: "a value is chosen once a majority has durably accepted it " +
			"in one ballot",
		checkname.AppendAgrees: "a server accepts only values that the ballot's leader " +
			"proposed",
		checkname.Validity:     "only client commands are chosen",
		checkname.ReadCurrent:  "a read that uses no slot sees every chosen value",
		checkname.ChangeInTurn: "membership changes take effect in a safe order",
		checkname.VoteLoyal:    "a server that hears from a leader does not depose it",
		checkname.LeaderStepsDown: "with `check_quorum`, a leader steps down if it loses " +
			"contact with a majority",
		checkname.TransferCanWin: "leadership is transferred only to an acceptor, and the " +
			"target skips the probe",
	}
}

const (
	noOlder = "a server with missing values can become leader, and learns them from the acceptors"
	noLog   = "servers never truncate; a value from a higher ballot overwrites the old one"
	noJoint = "there is no joint consensus; a configuration takes effect in the slot after it is " +
		"chosen"
)
