// Package record holds the events of a run: one flat [Record] for each event, in the order in which
// they happened. Trace, story and judges know a run by its records alone, so that whatever produces
// the same records can be told and judged alike.
package record

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// Record is one thing that happened. Every field means the same in every kind of record that has
// it, and is zero in the others; the kinds say which they have.
type Record struct {
	// What is small stands together, and in this order: so a processor reads it at once.
	Kind    Kind
	Message raft.MessageType
	Entry   raft.EntryKind
	Outcome Outcome
	Server  raft.ServerID // where it happened
	Peer    raft.ServerID // the other server concerned
	Ending  Ending        // of the run
	Action  Action        // of a request

	// Success is of a response: vote granted, append accepted; of a fault: it struck; of a healing:
	// what is not healed is cut off.
	Success bool
	Verb    Verb // of a fault
	// Count is how many entries a message carries, or bytes of a snapshot; which copy it is.
	Count uint32

	Client    uint32 // the client concerned, from 1
	Operation uint32 // the number of its request, from 1; to open a session is one too

	// Event numbers the step of the event loop in which it happened, from 1. Several records may
	// share an event, and follow from one another then.
	Event uint64
	At    vtime.Time

	Term      raft.Term  // the server's currentTerm; of a message, the term it carries
	Index     raft.Index // of the entry concerned
	EntryTerm raft.Term  // the term of that entry
	Commit    raft.Index // the leaderCommit that a message carries
	Number    uint64     // of a write, a message, a fault, a timer: see the kinds
	Digest    uint64     // of a command
	State     uint64     // the digest of a store

	Key   string
	Value string // to be put, or read by a get: see ValueOf
	// Text describes a fault or gives a reason. It is part of the trace hash, so the strings that
	// the simulator stores here never change, even if the program prints different wording.
	Text string

	Servers raft.ServerSet // whom a fault strikes; to whom links are blocked; the healthy core
	// Bound is how long a fault lasts at most; how long the core has to settle; until a lost
	// message is sent again.
	Bound vtime.Duration

	// Membership is a configuration of the cluster (thesis §4): of the entry or the snapshot
	// concerned, or the one that an operator asks for.
	Membership raft.Membership
}

// Kind names a type of event.
type Kind uint8

// The kinds of records, which [Kind.About] describes. Server, Event and At are in all of the
// server's own; beside each kind stands what else it has.
const (
	// A server's life. The servers that start in the first event are the first configuration; one
	// that starts later knows of none.
	Started Kind = iota + 1 // Membership: that it learns, if it is a founder without a vote
	Crashed
	Restarted // Term, Peer (votedFor), Index (last): what the disk gave back
	Recovered // then, for each entry: as Appended, without Term
	Paused    // until Resumed, what arrives waits
	Resumed

	// A server's term and role.
	TimerFired      // Number (the raft.Timer), Term
	BecameFollower  // Term, Peer (the leader, if known): a new term, or a new role in it
	BecameCandidate // Term
	BecameLeader    // Term
	LearnedLeader   // Term, Peer

	// A server's log.
	Truncated // Index (the last entry kept), Term
	Appended  // Index, EntryTerm, Entry, Digest, Term; Membership, of a configuration
	Committed // Index (through which, from what it was), Term
	// Applied has what Appended has, and State (after it); if in a session, as below.
	Applied

	// A server's disk. Number counts the writes of the disk, over all lives.
	// Success in Written means that the step's remaining entries follow in the next write.
	Written   // Number; Term, Peer (votedFor), if saved; Index (first entry), Count, if any
	Persisted // Number (through which), Term, Peer (votedFor), Index, EntryTerm (last entry)

	// Messages between servers: Server is who sends, Peer the addressee, in all of them. Message,
	// Term, Success, Count, Commit and, once sent, Number (of the message on its link). Index and
	// EntryTerm: of a RequestVote the candidate's last entry, of AppendEntries the entry before the
	// new ones, of its response the entry it attests to, or refused; of InstallSnapshot, and of a
	// response while chunks are missing, the last entry that the snapshot stands for. Then Success
	// says that the last chunk is sent, or all have come. A PreVote has what a RequestVote has.
	Held // Number (the write it waits for)
	Sent
	Lost      // Text (why), Bound: if it is 0, the message never arrives
	Delivered // here it happens at Peer

	// Clients: Client and Operation in all of them. Digest is of the command. A request in a
	// session has in Invoked the session (Index, which names it) and its number there (Number); of
	// its entry Applied tells what it is answered (Outcome, Value), and Success that it was carried
	// out now. Of a request in a session, or that opens one, Proposed and Refused tell which
	// attempt they are of (Number, from 2) and which copy of it that the network made (Count, from
	// 1), so that each delivery is known by them and its server.
	Invoked  // Server (asked), Digest, Action, Key, Value
	Proposed // Server, Index, EntryTerm, Digest
	// Server, Peer (the leader it knows), Term, Text (for the raft.Refusal): so it answers.
	Refused
	Answered // Server, Index, EntryTerm, Digest, Outcome, Value: the answer leaves the server
	Missed   // Server, Text (why)
	// Server, Index, EntryTerm, Digest, Outcome, Value: the client knows; Action (opening). Count
	// is how many deliveries of the request may still reach a server: each will be Proposed,
	// Refused, TakenToRead or Missed.
	// Text is ConnectionClosed if the server has no answer: it crashed, or its entry is gone.
	Returned

	// The run.
	Panicked // Server, Text
	// Success says that the fault found somebody to strike; Servers are whom, Server if that is one
	// server only. Without a Bound the fault lasts until something ends it.
	FaultBegan // Number (of the fault, from 1), Verb, Server, Servers, Bound, Success, Text
	// Nothing is left of what the fault did: its time is over, or a counterpart, the second phase
	// or the end of the last server struck has ended it. Each fault that struck and whose verb
	// lasts has one such record, unless it is in force until the run ends. Other faults have none:
	// they are over as they begin.
	FaultEnded // Number, Verb, Text
	// Ending, Count (requests open or not begun), Text (why it ended). With a Server it is the end
	// of what is known of that one alone, as in the logs of real servers: see [Origin].
	Finished

	// Clients again: later kinds stand here, for the numbers of kinds are in the hashes of traces.
	Retried // Client, Operation, Server (asked), Digest, Number (of the attempt, from 2)
	// The answer names the last entry that the store has applied (Index), with no term.
	// With Success it is what the store has at once, and may miss what is committed.
	TakenToRead // Server, Digest, Term, Number (of the reads of the server's life, from 1), Success

	// A server's role again.
	BecamePreCandidate // Term: the election would be in the next one
	// Success says that the server is about to hand over to Peer; else there is the reason: Number
	// (the raft.Refusal), Text.
	TransferAsked // Peer, Term, Success, Number, Text
	Healed        // Servers (the core, or all), Success (the rest is cut off), Bound, Text

	// Snapshots (§7), each named by the last entry that it stands for: Index and EntryTerm. State
	// is the digest of the store in it, Membership the configuration after that entry.
	SnapshotTaken // State, Membership, Term: it has all that the server has applied
	// State, Membership, Term, Peer (the leader): with Success what follows in the log is kept,
	// else nothing is. All that the snapshot stands for is committed and applied with it.
	SnapshotInstalled
	SnapshotRecovered // State, Membership: after Restarted and before the entries, what a disk had
	// What a write does about them; Number is that of the write, as in Written, of which there is
	// none if it does nothing else. Number 0 is a separate snapshot file, which is now durable.
	SnapshotWritten // Number; without Success the log is dropped with it, whole
	Compacted       // Number, Index: the entries through there are dropped, a snapshot has them

	// Membership changes (thesis §4). Success says that the server makes the change, or has made
	// it; else there is the reason, as in TransferAsked.
	ChangeAsked // Membership (the new one), Term, Success, Number, Text
	Retired     // its disk is gone too, and its name is not used again

	// Disks that fail, or are damaged. A server that stops since its disk fails has Crashed, and
	// there Text says why.
	// Number (the write that the disk does not have; 0 where it is no write), Text. With Success a
	// sync lies: nothing through that write is durable until a later sync that does not lie.
	Damaged
	LogLost     // before Restarted: Index, EntryTerm (the last entry that there was), Text (why)
	LogRegained // Index, EntryTerm
	Distrusted  // Text (why)

	// From now on faults block the links from Server to Servers, and no others: all that it sends
	// them is lost, or waits.
	Blocked // Server, Servers

	// Of a protocol that accepts values one by one, as Paxos does: Index (the slot), Term (the
	// ballot), and EntryTerm, Entry, Digest and Membership of the value. Its EntryTerm is the
	// ballot in which it was first proposed. What such a server appends to its log is known to be
	// chosen. As it restarts, these say what its disk has given back.
	Accepted

	// A message of a leader found that Peer is down. It is told once, until Peer starts again.
	Unreachable // Peer, Term

	// What a server that is a program of its own prints, line by line; or what the log of a real
	// one says, in a few words. Only people read it.
	Printed // Text

	// A thread of a server is held for a while, and its other threads go on.
	Stalled // Text (the line of the statement), Bound (for how long)

	// A message that was Lost is on its way again. Tries that fail before that have no record.
	Retransmitted // as Sent, with the same Number

	// Of the other groups on the same machines, each has a leader again.
	GroupsLed // Count (how many they are), Bound (for how long some had none)

	// KindCount is one more than the highest kind: the length of an array indexed by Kind.
	KindCount
)

// Connection errors, in the Text of Missed and Returned records. They are file format and must not
// change.
const (
	ConnectionRefused = "connection refused" // nobody took the request: it can be sent to another
	ConnectionClosed  = "connection closed"  // before there was an answer
)

// Action is a client's command to the store.
type Action uint8

// The actions. Those after Write are for histories of other stores: no run has them.
const (
	Put Action = iota + 1
	Get
	Delete
	OpenSession   // a request for no key: the entry that is made of it names the session
	Write         // the key has a value afterwards, whatever it had before
	Clear         // the key is missing afterwards, whatever it had before
	CompareAndSet // the key gets a value if it has the expected one
	Acquire       // the key is missing, a free lock; afterwards it has its holder as a value
	Release       // the key has that holder as a value, and is missing afterwards

	// ActionCount is one more than the highest action.
	ActionCount
)

// Somebody is the holder of a lock if a history does not name one. It may be any client. It is file
// format and must not change.
const Somebody = "somebody"

// actionNames are file format and must not change: traces and histories are read back by them.
var actionNames = [ActionCount]string{
	Put: "put", Get: "get", Delete: "delete", OpenSession: "open session", Write: "write",
	Clear: "clear", CompareAndSet: "cas", Acquire: "acquire", Release: "release",
}

// String returns the name under which files store the action.
func (a Action) String() string {
	if a > 0 && a < ActionCount {
		return actionNames[a]
	}
	return fmt.Sprintf("Action(%d)", uint8(a))
}

// SetsValue reports whether the action gives its key a value if it succeeds.
func (a Action) SetsValue() bool {
	return a == Put || a == Write || a == CompareAndSet || a == Acquire
}

// Outcome is the end of a request as its client knows it.
type Outcome uint8

// The outcomes.
const (
	OK         Outcome = iota + 1 // done
	KeyExists                     // done: a put of a key that exists, an error of the store
	KeyMissing                    // done: a get or delete of a key that does not exist
	Rejected                      // not done, and never will be: it entered no log
	Unknown                       // no answer in time: it may have been done, or be done yet
	NoSession                     // not done: its session was unknown, or had expired
	Superseded                    // not done: its session had gone on to a later request
	Differs                       // done: a CompareAndSet of a key without the expected value

	// OutcomeCount is one more than the highest outcome.
	OutcomeCount
)

// outcomeNames are file format and must not change: traces and histories are read back by them.
var outcomeNames = [OutcomeCount]string{
	0: "pending", OK: "ok", KeyExists: "key exists", KeyMissing: "key missing", Rejected: "refused",
	Unknown: "unknown", NoSession: "no such session", Superseded: "superseded",
	Differs: "value differs",
}

// String returns the name under which files store the outcome.
func (o Outcome) String() string {
	if o >= OutcomeCount {
		o = 0
	}
	return outcomeNames[o]
}

// Answered reports whether the store has answered: with a value or with an error of its own.
func (o Outcome) Answered() bool {
	return o == OK || o == KeyExists || o == KeyMissing || o == Differs
}

// NotDone reports whether the request was not done, and never will be: it entered no log, or what
// entered one was refused for its session.
func (o Outcome) NotDone() bool { return o == Rejected || o == NoSession || o == Superseded }

// Ending tells why a run ended.
type Ending uint8

// The endings.
const (
	Settled   Ending = iota + 1 // all was asked and answered, and every running server agrees
	TimeUp                      // the duration was reached
	Exhausted                   // the run needed more than its share of events
	Flooded                     // more was pending at once than vtime.PendingMax
	Broken                      // a node panicked
	Mended                      // the healed cluster has done what was left to do
	Stuck                       // it had time to, and has not
)

// endingNames are file format and must not change: they are hashed as the Text of a Finished
// record, and traces are read back by them.
var endingNames = [...]string{
	0:         "it has not ended",
	Settled:   "nothing is left to do",
	TimeUp:    "the duration is over",
	Exhausted: "max_events is reached",
	Flooded:   "the limit of pending messages and events is reached",
	Broken:    "a server panicked",
	Mended:    "healed, and nothing is left to do",
	Stuck:     "healed, and the time to settle is over",
}

// String returns the name under which files store the ending.
func (e Ending) String() string {
	if int(e) >= len(endingNames) {
		e = 0
	}
	return endingNames[e]
}

// CutShort reports whether the run did not come to its own end: what is missing then might have
// come.
func (e Ending) CutShort() bool { return e == Exhausted || e == Flooded || e == Broken }

// OfEntry returns the record of an entry of a log.
func OfEntry(kind Kind, index raft.Index, e raft.Entry) Record {
	r := Record{Kind: kind}
	r.SetEntry(index, &e)
	return r
}

// SetEntry fills in what a record has of an entry of a log.
func (r *Record) SetEntry(index raft.Index, e *raft.Entry) {
	r.Index, r.EntryTerm, r.Entry, r.Digest = index, e.Term, e.Kind, Digest(e.Command)
	if e.Kind == raft.Configuration {
		r.Membership = e.Membership()
	}
}

// OfMessage returns the record of a message between servers, still without its number.
func OfMessage(kind Kind, m *raft.Message) Record {
	r := Record{Kind: kind}
	r.SetMessage(m)
	return r
}

// SetMessage fills in what a record has of a message between servers, but for its number.
func (r *Record) SetMessage(m *raft.Message) {
	r.Server, r.Peer, r.Term, r.Message = m.From, m.To, m.Term, m.Type
	r.Count, r.Commit = uint32(len(m.Entries)), m.LeaderCommit
	switch m.Type {
	case raft.RequestVote, raft.PreVote:
		r.Index, r.EntryTerm = m.LastLogIndex, m.LastLogTerm
	case raft.RequestVoteResponse, raft.PreVoteResponse:
		r.Success = m.VoteGranted
	case raft.AppendEntries:
		r.Index, r.EntryTerm = m.PrevLogIndex, m.PrevLogTerm
	case raft.AppendEntriesResponse:
		r.Success, r.Index, r.EntryTerm = m.Success, m.MatchIndex, m.MatchTerm
		if !m.Success {
			r.Index = m.PrevLogIndex
		}
	case raft.InstallSnapshot:
		r.Success, r.Index, r.EntryTerm = m.Done, m.LastIncluded.Index, m.LastIncluded.Term
		r.Count = uint32(len(m.Data))
	case raft.InstallSnapshotResponse:
		r.Success, r.Index, r.EntryTerm = m.Done, m.LastIncluded.Index, m.LastIncluded.Term
		if m.Done {
			r.Index, r.EntryTerm = m.MatchIndex, m.MatchTerm
		}
	}
}
