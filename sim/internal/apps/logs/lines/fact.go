// Package lines reads the logs of real servers, of etcd and of programs with hashicorp/raft: it
// finds the lines that tell of elections, disks, connections and clocks, and says what each means.
package lines

import (
	"time"

	"raftkv/raft"
)

// Log is what the lines of some files say.
type Log struct {
	Streams []Stream
	// Facts has what each stream says in the order in which its server wrote it: one stream after
	// the other.
	Facts []Fact
	Lines uint64 // read, also those that say nothing
	// Rafts are the names that lines have for the Raft that they tell of, where a program runs
	// several: ids and terms of one mean nothing in another.
	Rafts []string
	// Other is a program with lines in the files that is none of those which are read here, but may
	// have the Raft of one; "" if none was seen.
	Other string
}

// Stream is lines that stand together and name the same writer in front. It may hold the log of
// several servers, if nothing tells their lines apart but what they say of themselves.
type Stream struct {
	File string // as it was given
	Name string // of the host, container or pod in front of its lines; "" if there is none
	// Ahead is how far the times in its lines are ahead of UTC; 0 if they do not say it.
	Ahead time.Duration
	// Omitted is how many of its facts are not here, since there were too many: votes and
	// complaints of long ago, and then the first of all.
	Omitted int
}

// Fact is what a line says of a cluster. Every field means the same in every kind that has it, and
// is zero in the others, or where the line does not say it.
type Fact struct {
	Kind Kind
	// paraphrased is set if Text comes from messages.go, not from the line. Such a Text must not be
	// inspected.
	paraphrased bool

	Stream int // in Log.Streams
	Line   int // in its file, from 1

	// At is in UTC, as the server's clock had it. Where lines have no year, years count from 0;
	// a line without a time has that of a line beside it, or else At and Grain are zero.
	At time.Time
	// Grain is how exact At is: its last digit. What is stamped with whole seconds happened in the
	// second that begins at At.
	Grain time.Duration

	// Servers, each by any of its names: etcd's id in hexadecimal digits, hashicorp's id, or an
	// address.
	Self   string // who writes it
	Peer   string // the other server concerned
	Leader string // whom the writer takes for the leader

	Message raft.MessageType // RequestVote or PreVote, of a vote or the request for one
	Term    raft.Term
	// Of Outranked, the term in which the writer was until then; of Outranks, that of the peer.
	Was    raft.Term
	Own    raft.LogState // the last entry of the writer's log
	Theirs raft.LogState // the last entry of the peer's log

	Took time.Duration // how long it took, or how late it was; of several, the longest
	// Count is how many lines say the same but for times, terms and indexes, which are those of the
	// first; 0 for one. Complaints within a short time are one fact, and so is all that repeats
	// while nobody comes to lead, or ceases to, in thousands of lines.
	Count int
	Until time.Time // of several, when the last was written
	Text  string    // the innermost reason of an error; a name
	// From is the writer's own address, without a port, if an error of a connection has it.
	From string

	Settings *Settings // of Started
}

// Settings is what a server prints about its configuration as it starts. What it does not say is
// zero.
type Settings struct {
	Name                string // its own
	Heartbeat, Election time.Duration
	PreVote             Answer
	Version             string
	Members             []Member // the cluster that it begins with
}

// Member is a member of a cluster, by its name and its address.
type Member struct {
	Name, Address string
}

// Answer is yes, no, or not known.
type Answer uint8

// The answers that a log can give.
const (
	Unsaid Answer = iota
	Yes
	No
)

// Kind is what a line tells. Beside each stands what it has but for the line's place and time.
type Kind uint8

// The kinds of facts.
const (
	// A server's life.
	Started Kind = iota + 1 // Self, Settings: the program begins
	// Self, Term, Own, Text (the members that it knows): its Raft begins, with what was on disk.
	Restored
	Stopping // Text: it was told to stop, or gives up by itself

	// Its role.
	Follows   // Self, Term, Leader
	PreStands // Self, Term: it asks whether it could win the next term
	Stands    // Self, Term: it is a candidate
	Leads     // Self, Term
	// Self, Leader, Term: from now on it takes that one for the leader. With a Text it has handed
	// over to it.
	SeesLeader
	// Self, Leader, Term: it takes nobody for the leader any more. Without Leader, it led itself.
	LostLeader
	NoQuorum  // Self, Term: it led, and no majority answered
	Outranked // Self, Peer, Term (the higher one), Was, Message: it hears of a higher term

	// Votes, each at one end.
	Asks    // Self, Peer, Message, Term, Own: sends a request
	Grants  // Self, Peer, Message, Term, Own, Theirs
	Refuses // Self, Peer, Message, Term, Own, Theirs, Leader: why, Text has in words
	Ignores // Self, Peer, Message, Own, Theirs, Leader, Term (its own): it hears from a leader
	Granted // Self, Peer, Message, Term: the answer arrives
	Denied  // Self, Peer, Message, Term

	// Hand-overs.
	HandsOver // Self, Peer, Term
	TakesOver // Self, Peer, Term: is told by the leader to stand at once

	// What is slow, or does not answer.
	SlowDisk      // Took: a sync
	SlowRequest   // Took: a request of a client
	LateHeartbeat // Peer, Took: how much too late it left
	// Peer, Text, Took (for how long, if that is said), Message (what was for it, if that is
	// known): nothing gets through to it.
	Unreached
	Closed       // Peer, Text: a connection to it ended
	Reached      // Peer: it answers again
	ClockDiffers // Peer, Took

	// Who is who.
	Named   // Self, Text: its name
	Located // Peer, Text: an id and the address, or the name, of the same server

	// What else a line proves.
	TimesOut   // Self, Term: it heard no leader, or won no election, for a whole election timeout
	Outranks   // Self, Peer, Term (its own), Was, Message: it hears from a lower term
	Leaderless // Self, Term, Text: it needs a leader, and knows none; Text has why, if it says so
	Stalled    // Self: it did not run, or was too busy, for a long while
	Removed    // Self, Peer: a member was taken out of the cluster; without Peer the leader itself
	Voters     // Self, Text: the ids of those that have a vote from now on, with commas between
	Left       // Peer, Text (its address): that one was told to leave the cluster, and says so
	Foreign    // Peer, Text (an id): that one is in another cluster, or was taken out of this one
	Replaced   // Self, Own: a snapshot of the leader took the place of its log
	Overwrites // Own, Theirs: entries from there on give way to the leader's
	Replicated // Peer: it has sent entries to that one until now, as only a leader does
	Rebooted   // the host

	// KindCount is one more than the highest kind.
	KindCount
)
