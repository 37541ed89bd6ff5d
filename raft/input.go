package raft

// InputType is the type of an event.
type InputType uint8

// The types of input, each with the field of [Input] that it uses.
const (
	Receive            InputType = iota + 1 // a message arrived: Message
	Timeout                                 // a timer expired that an output had armed: Timer
	Propose                                 // a client asks to replicate a command: Command
	Persisted                               // the disk has completed writes: Persistence
	Read                                    // a client asks to read the state machine (thesis §6.4)
	TransferLeadership                      // the leader should hand over (thesis §3.10): Target
	SnapshotTaken                           // the disk holds a new snapshot (§7): Snapshot
	ChangeMembership                        // the cluster should change (thesis §4): Membership
	Unreachable                             // a message found no running server: Target

	// InputTypeCount is one more than the highest type: the length of an array indexed by type.
	InputTypeCount
)

// Input is an event at a server. Every input is legal in every state; if the server refuses a
// request, the output has the reason. The node keeps nothing that an input points to.
type Input struct {
	Type        InputType
	Message     *Message
	Timer       Timer
	Command     string
	Persistence Persistence
	Target      ServerID
	Snapshot    Snapshot
	Membership  Membership // the wanted configuration, without Outgoing
}

// HardState is the part of a server's persistent state that is not the log (Figure 2). It must be
// written atomically: if a new term were written without its vote, the server could vote twice.
type HardState struct {
	CurrentTerm Term
	VotedFor    ServerID // None if the server has not voted in CurrentTerm

	Lacks Loss // entries that the disk has lost, if any: see repair.go
}

// keeps reports whether a server that has h on disk cannot break a promise. A later term keeps the
// promises of all earlier terms.
func (h *HardState) keeps(p Promise) bool {
	return h.CurrentTerm > p.CurrentTerm || h.CurrentTerm == p.CurrentTerm &&
		(p.VotedFor == None || p.VotedFor == h.VotedFor)
}

// LogState identifies an entry, and with it the whole log through that entry (§5.3, Log Matching).
// An index alone would not do: another leader may replace the entry.
type LogState struct {
	Index Index
	Term  Term
}

// Persistence is the content of a server's disk: a hard state, and the log through an entry.
type Persistence struct {
	HardState
	LogState
}

// Durable is the state that a server reads from its disk after a crash: the hard state, the newest
// snapshot, and the log after the entry Base. Base is zero if the disk has the whole log.
type Durable struct {
	HardState
	Snapshot Snapshot
	Base     LogState
	Entries  []Entry
}
