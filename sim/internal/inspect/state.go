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
	Format string `json:"format"` // [Format]
	// [Version]; it increases when a field changes its meaning
	Version  int    `json:"version"`
	Scenario string `json:"scenario"` // the scenario's name
	// a decimal string, because JSON numbers may lose digits
	Seed   string `json:"seed"`
	Event  uint64 `json:"event"`   // the last event processed
	TimeNS int64  `json:"time_ns"` // time of that event
	Ending string `json:"ending"`  // why the run ended; "" if it has not
	// the servers that are healed for the rest of the run; empty before healing
	Healed names `json:"healed"`

	Violation *Conviction `json:"violation"` // the first so far; null if there is none
	// a server that is down has only the term, vote, and log on its disk; its other fields are
	// empty or 0
	Servers []Server `json:"servers"`
	// the first entries, by index and term, that some running server does not know to be committed.
	// If a bug produces two entries with the same index and term, both are listed
	Uncertain        []Uncertain `json:"uncertain"`
	UncertainOmitted int         `json:"uncertain_omitted"`
	Messages         []Message   `json:"messages"` // in flight, in order of arrival
	MessagesOmitted  int         `json:"messages_omitted"`
	Clients          []Client    `json:"clients"`
	ClientsOmitted   int         `json:"clients_omitted"`
	Faults           []Fault     `json:"faults"` // active faults
	FaultsOmitted    int         `json:"faults_omitted"`
	Cuts             []Cut       `json:"cuts"` // links that are blocked

	protocol  string // of the servers
	acceptors bool   // as in Paxos: see acceptor.go
}

func (s *State) words() *vocabulary.Vocabulary { return vocabulary.Of(s.protocol) }

// Conviction is a verdict of a judge.
type Conviction struct {
	Check string `json:"check"`
	// "theorem" (safety or liveness property), "lemma" (invariant), or "run" (sanity check)
	Kind    string `json:"kind"`
	Event   uint64 `json:"event"`   // the event in which it was detected
	TimeNS  int64  `json:"time_ns"` // time of that event
	Message string `json:"message"` // description of the violation
}

// Position names an entry of a log; zero is before all.
type Position struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// Server is one server.
type Server struct {
	Name name `json:"name"`
	// "running", "paused", "down", "ruined" (permanently out of service because its disk is
	// unusable), "gone" (removed), or "panicked", which ends the run
	State    string `json:"state"`
	StartsNS int64  `json:"starts_ns"` // when it restarts, if a disk error stopped it
	Role     string `json:"role"`      // "follower", "pre-candidate", "candidate" or "leader"
	Term     uint64 `json:"term"`      // currentTerm of Figure 2
	Vote     string `json:"vote"`      // votedFor of Figure 2
	Leader   string `json:"leader"`    // the leader of its term, if known
	// true if it rejects pre-votes because it is the leader or recently heard from one
	HasLiveLeader bool `json:"loyal"`

	// Deprecated: Use HasLiveLeader, which has the same value.
	Loyal bool `json:"-"`

	Configuration Configuration `json:"configuration"` // its latest configuration
	Last          Position      `json:"last"`          // its last entry
	Commit        uint64        `json:"commit"`        // commitIndex of Figure 2
	Applied       uint64        `json:"applied"`       // lastApplied of Figure 2
	// the votes of a candidate or leader, or the pre-votes of a pre-candidate
	Votes names `json:"votes"`
	// a leader's replication progress for each server, including itself
	Peers []Peer `json:"peers"`
	Lease bool   `json:"lease"` // true if a leader can serve lease reads
	// a leader's latest heartbeat round for confirming ReadIndex reads
	Round        Round    `json:"round"`
	Reads        []Read   `json:"reads"` // pending reads that bypass the log
	ReadsOmitted int      `json:"reads_omitted"`
	Transferee   string   `json:"transferee"` // the target of a leadership transfer
	Snapshot     Position `json:"snapshot"`   // the last entry that its newest snapshot contains
	// the tail of its log, excluding compacted entries
	Log        []Entry `json:"log"`
	LogOmitted int     `json:"log_omitted"`
	// Paxos only: accepted values not known to be chosen, which are not in the log
	Accepted     []Acceptance `json:"accepted,omitempty"`
	AcceptedMore int          `json:"accepted_omitted,omitempty"`
	Disk         Disk         `json:"disk"` // durable state and pending writes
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
	// true if the leader pipelines entries, false if it probes
	Replicating bool `json:"replicating"`
	InFlight    int  `json:"in_flight"` // unacknowledged requests that carry entries
}

// Round is the heartbeats by which a leader confirms that it may answer reads.
type Round struct {
	Number    uint64 `json:"number"`    // since the leader was elected, from 1
	Open      bool   `json:"open"`      // true while it awaits responses
	Commit    uint64 `json:"commit"`    // the leader's commitIndex when the round began
	Confirmed names  `json:"confirmed"` // the servers that have responded
}

// Read is a client's request of which no entry is made.
type Read struct {
	Client    string `json:"client"`
	Operation uint32 `json:"operation"`
	Number    uint64 `json:"number"`    // counts the reads since the server started
	Confirmed bool   `json:"confirmed"` // true if its round has completed
	Entry     uint64 `json:"entry"`     // the index that must be applied first
}

// Entry is one entry of a log.
type Entry struct {
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Kind    string `json:"kind"`    // "noop", "command" or "configuration"
	Command string `json:"command"` // description of the command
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
	Term uint64   `json:"term"`
	Vote string   `json:"vote"`
	Last Position `json:"last"`
	// the index through which the disk matches the server's log
	Kept     uint64   `json:"kept"`
	Snapshot Position `json:"snapshot"`
	Durable  uint64   `json:"durable"` // the number of the last write that is durable
	Pending  uint64   `json:"pending"` // number of later writes
	SyncNS   int64    `json:"sync_ns"` // when the current sync finishes
	Blocks   bool     `json:"blocks"`  // true if the server is blocked on that sync
	// true if the disk is silently corrupted
	Damaged bool `json:"damaged"`
	// the last entry of the log before part of it was lost; 0 and 0 if nothing is missing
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
	// -1 if it has expired but the server, paused or busy, has not handled it
	DueNS  int64 `json:"due_ns"`
	Heeded bool  `json:"heeded"` // true if the server acts on it in its current state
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
	Lost  bool   `json:"lost"`  // true if it is lost and will be retransmitted then
	Waits bool   `json:"waits"` // true if it is queued at a paused or busy server
	From  string `json:"from"`  // a server or a client
	To    string `json:"to"`    // likewise
	// the name in Figure 2, "Request" or "Answer" for client traffic, or "TransferLeadership",
	// which has no sender
	Type      string `json:"type"`
	Text      string `json:"text"`   // description of its contents
	Number    uint64 `json:"number"` // sequence number on its link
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
	Asks   string   `json:"asks"`    // the server that it sends requests to
	Idle   bool     `json:"idle"`    // true while it waits for a leader
	Left   uint32   `json:"left"`    // requests not yet started
	NextNS int64    `json:"next_ns"` // when it sends its next request
	Open   *Request `json:"open"`    // the outstanding request, or null
	// further outstanding requests, under open-loop load
	More        []Request `json:"more"`
	MoreOmitted int       `json:"more_omitted"`
	InLine      uint32    `json:"in_line"` // number of requests queued but not yet sent
}

// Request is a request without an answer yet.
type Request struct {
	Operation uint32 `json:"operation"`
	Text      string `json:"text"`
	SinceNS   int64  `json:"since_ns"` // when it was first sent
	UntilNS   int64  `json:"until_ns"` // when it times out
	Asks      string `json:"asks"`     // the server it was sent to
	Session   uint64 `json:"session"`  // the index of the entry that opened its session; 0 for none
	Attempt   uint32 `json:"attempt"`  // number of times it was sent
	Pauses    bool   `json:"pauses"`   // true while it waits to be retried
}

// Fault is a fault in force.
type Fault struct {
	Number  int    `json:"number"` // in the scenario, from 1
	Text    string `json:"text"`
	Struck  names  `json:"struck"` // the affected servers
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
