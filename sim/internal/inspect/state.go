// Package inspect shows a world at one moment, as data for scripts and as text for people: the
// servers with their logs, disks and stores, the messages on their way, clients, faults.
//
// Start reading at [State]. world.go and server.go make it from a cluster; text.go writes the text.
package inspect

import (
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
)

// What of a state is listed at most; of the rest there is a number. Of a log it is the end, of
// everything else the beginning.
const (
	entriesMax  = 20 // of one log
	acceptedMax = 20 // values that one server has accepted, and does not know to be chosen
	keysMax     = 50 // of one store
	heldMax     = 20 // messages held at one server
	waitingMax  = 20 // requests that one server has in its log; and that it is to read for
	messagesMax = 50
	clientsMax  = 50
	moreMax     = 20 // further requests that one client has open
	faultsMax   = 50

	uncertainMax = 20 // of all logs together, the first
)

// Format and Version are in every State, so that a script knows what it reads. The version grows
// when a field changes its meaning, not when one is added.
const (
	Format  = "raftkv-state"
	Version = 3
)

// State is the whole world at one moment, as plain data for scripts; [State.WriteText] is the same
// for people. The same moment of the same run gives the same state. The comments beside the fields
// of these structs describe them to people, too.
type State struct {
	Format   string `json:"format"`   // [Format]
	Version  int    `json:"version"`  // [Version]; it grows when a field changes its meaning
	Scenario string `json:"scenario"` // its name
	Seed     string `json:"seed"`     // decimal: it may exceed what JSON numbers keep exactly
	Event    uint64 `json:"event"`    // the last event that has happened
	TimeNS   int64  `json:"time_ns"`  // when
	Ending   string `json:"ending"`   // why the run has ended, in words; "" while it has not
	// the servers that have healed, and stay well until the end; none before that
	Healed names `json:"healed"`

	Violation *Conviction `json:"violation"` // the first so far; null if there is none
	// each with the fields below. A server that is down has the term, vote and log on its disk;
	// everything else is empty or 0
	Servers []Server `json:"servers"`
	// the first entries, by index and term, that some running server does not know to be committed,
	// whole logs considered. A bug can make two entries of one index and term: then both are here
	Uncertain        []Uncertain `json:"uncertain"`
	UncertainOmitted int         `json:"uncertain_omitted"`
	Messages         []Message   `json:"messages"` // under way, in the order of arrival
	MessagesOmitted  int         `json:"messages_omitted"`
	Clients          []Client    `json:"clients"`
	ClientsOmitted   int         `json:"clients_omitted"`
	Faults           []Fault     `json:"faults"` // in force
	FaultsOmitted    int         `json:"faults_omitted"`
	Cuts             []Cut       `json:"cuts"` // links that are blocked

	protocol  string // of the servers
	acceptors bool   // as in Paxos: see acceptor.go
}

func (s *State) words() *vocabulary.Vocabulary { return vocabulary.Of(s.protocol) }

// Conviction is a verdict of a judge.
type Conviction struct {
	Check   string `json:"check"`
	Kind    string `json:"kind"`    // "theorem", "lemma", or "run": of no protocol
	Event   uint64 `json:"event"`   // the event that shows it
	TimeNS  int64  `json:"time_ns"` // when that was
	Message string `json:"message"` // what is wrong, in words
}

// Position names an entry of a log; zero is before all.
type Position struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// Server is one server.
type Server struct {
	Name name `json:"name"`
	// "running", "paused", "down", "ruined" (it cannot trust its disk, and never serves again),
	// "gone" (it has left for good), or "panicked", which ends a run
	State         string `json:"state"`
	StartsNS      int64  `json:"starts_ns"` // when it starts again, if a failed disk stopped it
	Role          string `json:"role"`      // "follower", "pre-candidate", "candidate" or "leader"
	Term          uint64 `json:"term"`      // currentTerm of Figure 2
	Vote          string `json:"vote"`      // votedFor of Figure 2
	Leader        string `json:"leader"`    // of its term, as far as it knows
	HasLiveLeader bool   `json:"loyal"`     // it grants no pre-vote: it knows of a leader, or leads

	// Deprecated: Use HasLiveLeader, which has the same value.
	Loyal bool `json:"-"`

	Configuration Configuration `json:"configuration"` // in force, the newest that it has
	Last          Position      `json:"last"`          // its last entry
	Commit        uint64        `json:"commit"`        // commitIndex of Figure 2
	Applied       uint64        `json:"applied"`       // lastApplied of Figure 2
	// of a candidate; of a leader, those that elected it; of a pre-candidate, those that it would
	// have
	Votes names  `json:"votes"`
	Peers []Peer `json:"peers"` // of a leader, what it knows of each log, its own included
	Lease bool   `json:"lease"` // of a leader: whether it answers reads at once
	// of a leader, the last heartbeats by which it makes sure that no other server leads
	Round        Round    `json:"round"`
	Reads        []Read   `json:"reads"` // requests that it is to answer from its store
	ReadsOmitted int      `json:"reads_omitted"`
	Transferee   string   `json:"transferee"` // the server to which it hands over
	Snapshot     Position `json:"snapshot"`   // the last entry that its newest snapshot contains
	Log          []Entry  `json:"log"`        // the end of its log, as far as it is not dropped
	LogOmitted   int      `json:"log_omitted"`
	// only in Paxos, whose log has only values that are known to be chosen: the other values that
	// the server has accepted
	Accepted     []Acceptance `json:"accepted,omitempty"`
	AcceptedMore int          `json:"accepted_omitted,omitempty"`
	Disk         Disk         `json:"disk"` // what is durable, and what is on its way there
	Held         []Held       `json:"held"` // messages that wait for the disk, in order
	HeldOmitted  int          `json:"held_omitted"`
	Timers       []Timer      `json:"timers"`
	// requests that wait for an entry to be applied, in order
	Waiting        []Waiting `json:"waiting"`
	WaitingOmitted int       `json:"waiting_omitted"`
	Store          []Pair    `json:"store"` // by key
	StoreOmitted   int       `json:"store_omitted"`

	inside bool         // it runs raftkv/raft, which shows all of this; others have no Votes, say
	open   []Acceptance // all of which Accepted lists the first
}

// Acceptance is a value that an acceptor has accepted in a slot, as in Paxos, and does not know to
// be chosen. The entry's index is the slot, and its term the ballot in which the value was first
// proposed.
type Acceptance struct {
	Entry
	Ballot  uint64 `json:"ballot"` // in which it was accepted
	Durable bool   `json:"durable"`
}

// Peer is a leader's view of one server.
type Peer struct {
	Name  string `json:"name"`
	Next  uint64 `json:"next"`  // nextIndex of Figure 2
	Match uint64 `json:"match"` // matchIndex of Figure 2
	// whether the leader sends entries ahead of acknowledgements; if not, it probes
	Replicating bool `json:"replicating"`
	InFlight    int  `json:"in_flight"` // requests with entries on their way
}

// Round is the heartbeats by which a leader confirms that it may answer reads.
type Round struct {
	Number    uint64 `json:"number"`    // since the leader was elected, from 1
	Open      bool   `json:"open"`      // it waits for answers
	Commit    uint64 `json:"commit"`    // the leader's commitIndex when the round began
	Confirmed names  `json:"confirmed"` // by these servers
}

// Read is a client's request of which no entry is made.
type Read struct {
	Client    string `json:"client"`
	Operation uint32 `json:"operation"`
	Number    uint64 `json:"number"`    // of the reads since the server started
	Confirmed bool   `json:"confirmed"` // its round is over
	Entry     uint64 `json:"entry"`     // the index that the store must have applied
}

// Entry is one entry of a log.
type Entry struct {
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Kind    string `json:"kind"`    // "noop", "command" or "configuration"
	Command string `json:"command"` // in words
}

// Uncertain is an entry that some running server does not know to be committed.
type Uncertain struct {
	Entry
	// the servers that have it on disk; with Paxos, those that know the value to be chosen
	Durable  names `json:"durable"`
	Volatile names `json:"volatile"` // likewise, but not on disk yet
	// only with Paxos: the servers that have accepted the value, and do not know that it is chosen
	Accepted []InBallot `json:"accepted,omitempty"`
}

// InBallot names the servers that have accepted a value in a ballot, and do not know that it
// is chosen.
type InBallot struct {
	Ballot   uint64 `json:"ballot"`
	Durable  names  `json:"durable"`
	Volatile names  `json:"volatile"`
}

// Disk has the durable state of a server, and the writes that are not durable yet.
type Disk struct {
	Term     uint64   `json:"term"`
	Vote     string   `json:"vote"`
	Last     Position `json:"last"`
	Kept     uint64   `json:"kept"` // through which entry it holds the server's own log
	Snapshot Position `json:"snapshot"`
	Durable  uint64   `json:"durable"` // the number of the last write that is durable
	Pending  uint64   `json:"pending"` // how many later writes are not
	SyncNS   int64    `json:"sync_ns"` // when the sync under way is done
	Blocks   bool     `json:"blocks"`  // a sync is under way, and the server does nothing else
	// whether it holds something else than was written, without reporting it
	Damaged bool `json:"damaged"`
	// the last entry of the log before a part of it was lost; 0 and 0 if the server has all of it
	Lacks Position `json:"lacks"`
}

// Held is a message that leaves when a write is durable.
type Held struct {
	To    name   `json:"to"`
	Type  string `json:"type"`
	Term  uint64 `json:"term"`
	Text  string `json:"text"`
	Write uint64 `json:"write"` // the number of the write that it waits for
}

// Timer is a timer that runs.
type Timer struct {
	Name string `json:"name"` // "election", "heartbeat", "minimum election", "lease" or "transfer"
	// -1 if it has run out and the server, paused or busy, has yet to notice
	DueNS  int64 `json:"due_ns"`
	Heeded bool  `json:"heeded"` // whether the server, as it is, does something then
}

// Waiting is a client's request of which a leader has made an entry.
type Waiting struct {
	Client    string   `json:"client"`
	Operation uint32   `json:"operation"`
	Entry     Position `json:"entry"`
}

// Pair is a key of a store, and its value.
type Pair struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Message is a message under way.
type Message struct {
	AtNS  int64  `json:"at_ns"` // when it arrives
	Lost  bool   `json:"lost"`  // it is lost, and is sent again then
	Waits bool   `json:"waits"` // it has arrived, and the server is paused or busy
	From  string `json:"from"`  // a server or a client
	To    string `json:"to"`    // likewise
	// as Figure 2 names it, or "Request", "Answer" (of a client's request) or "TransferLeadership"
	// (of nobody)
	Type      string `json:"type"`
	Text      string `json:"text"`   // what it says, in words
	Number    uint64 `json:"number"` // on its link
	Term      uint64 `json:"term"`   // this and the rest only between servers, as in records
	Index     uint64 `json:"index"`
	EntryTerm uint64 `json:"entry_term"`
	Entries   uint32 `json:"entries"`
	Commit    uint64 `json:"commit"`
	Success   bool   `json:"success"`
}

// Client is one client.
type Client struct {
	Name   string   `json:"name"`
	Asks   string   `json:"asks"`    // a server
	Idle   bool     `json:"idle"`    // it waits to be told a leader
	Left   uint32   `json:"left"`    // requests still to begin
	NextNS int64    `json:"next_ns"` // when it asks next
	Open   *Request `json:"open"`    // the request that it waits for; null if it waits for none
	// further requests that are open, where requests come whether or not earlier ones are answered
	More        []Request `json:"more"`
	MoreOmitted int       `json:"more_omitted"`
	InLine      uint32    `json:"in_line"` // how many of those have come and are not sent yet
}

// Request is a request without an answer yet.
type Request struct {
	Operation uint32 `json:"operation"`
	Text      string `json:"text"`
	SinceNS   int64  `json:"since_ns"` // when it was made
	UntilNS   int64  `json:"until_ns"` // when the client gives it up
	Asks      string `json:"asks"`     // which server
	Session   uint64 `json:"session"`  // the index of the entry that opened its session; 0 for none
	Attempt   uint32 `json:"attempt"`  // how often it was sent
	Pauses    bool   `json:"pauses"`   // it waits for no answer now, but to be sent again
}

// Fault is a fault in force.
type Fault struct {
	Number  int    `json:"number"` // in the scenario, from 1
	Text    string `json:"text"`
	Struck  names  `json:"struck"` // servers
	SinceNS int64  `json:"since_ns"`
	UntilNS int64  `json:"until_ns"` // -1: until another fault ends it
}

// Cut is to which servers the messages of one do not get through.
type Cut struct {
	From name  `json:"from"`
	To   names `json:"to"`
}

// JSON returns the state as one line of JSON.
func (s *State) JSON() []byte { return text.JSON(s) }
