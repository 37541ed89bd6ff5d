package guest

import raft "raftkv/raft/api"

// Words holds a protocol's terminology for timelines, verdicts, and other human-readable output. An
// empty field defaults to the Raft wording, which the examples show.
type Words struct {
	Term, Entry, Entries string // nouns before a number: "term 3", "entry 7", "entries 7-9"
	EntryOf              string // format for an entry and its term: "%v of %v"
	TermOf               string // format for the Term and Entry nouns: "the %[1]s of each %[2]s"

	Vote, Votes, Voter string
	VoteFor            string // a vote stored on disk: "vote for n1"
	VotesFor           string // verb for casting a vote: "votes for n1 in term 3"
	// Grants is like VotesFor, but is a format for the candidate and the term.
	Grants string
	Elects string // verb for the voters of a configuration: "n1 n2 n3 vote"

	// ForVote and ForVotes describe a candidate's request to one server and to several. They are
	// format strings whose arguments are the Vote and Votes fields, as in "for its %[1]s".
	ForVote, ForVotes string
	LogEnds           string // format for an entry and its term: "its log ends with %v of %v"

	Poll           string // format for a pre-vote request and the next term: "PreVote, %s"
	Would, WouldNo string // formats for its responses: "PreVote granted, %s"

	Stands     string // verb for starting an election
	HigherTerm string // name for a candidate's next term, if that is not the current term + 1

	Proposes string // verb for a leader accepting a request: "appends c1's put a=1 as entry 7"
	As       string
	Sends    string // format for the entries sent and their receivers: "sends %s to %s"
	Appends  string // verb for a follower storing entries: "appends entry 7"
	Agrees   string // a follower's acknowledgment: "log agrees through entry 7"
	Commits  string // verb for advancing the commit index: "commits through entry 7"
	Commit   string // label of the commit index: "commit 7"
	Holds    string // word before the servers that store an entry: "on"
	OnDisk   string // state of an entry that is durable but may be uncommitted: "on disk"
	Decides  string // verb for a leader that finds an entry on a majority: "commits"

	// WithEarlier describes entries from earlier terms that a leader commits along with its own. It
	// is a format for three arguments: "it" or "them", the entries, and their terms.
	WithEarlier string

	Committed    string // adjective for an entry that can no longer be lost
	HasCommitted string // verb for a server that knows of a commit: "n1 has committed entry 7"
	LogThrough   string // format for the last entry on a disk: "log through %v"
	Log          string // the sequence that servers apply: "the log"

	// Lacking describes how a server behaves after its disk has lost part of its log.
	Lacking string

	// Names maps the names of roles, message types, and record fields in trace files, such as
	// "candidate", "RequestVote", and "entry_term", to the protocol's names.
	Names    map[string]string
	Refusals map[raft.Refusal]string
	// Rules maps a check's name to its description. It is needed only for checks whose Raft
	// description does not fit the protocol.
	Rules map[string]string
	// Never lists the coverage points that the protocol cannot reach. It maps each point's name to
	// the reason.
	Never map[string]string
}
