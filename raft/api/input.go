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
	TransferLeadership                      // start a leadership transfer (thesis §3.10): Target
	SnapshotTaken                           // the disk holds a new snapshot (§7): Snapshot
	ChangeMembership                        // the cluster should change (thesis §4): Membership
	Unreachable                             // a message found no running server: Target

	// InputTypeCount is one more than the highest type: the length of an array indexed by type.
	InputTypeCount
)

// Input is an event at a server. Every input is legal in every state; if the server refuses a
// request, the output has the reason. The node keeps nothing that an input points to.
//
// Inputs may come late and in any order, with these limits:
//
//   - Receive: the message is one that a node addressed to this server. It may be duplicated, but
//     not altered.
//   - Timeout: arming a timer cancels its earlier expiry, even one that is waiting to be stepped.
//     MinElectionTimer must never expire early. With LeaseReads neither may ElectionTimer, and an
//     expired LeaseTimer must be stepped before a Read.
//   - Persisted: a report may cover several writes or repeat the last one, but never describes an
//     older state of the disk than the last one did. It must follow each write eventually, and
//     precedes any response to the messages that waited for that write.
//   - SnapshotTaken: the snapshot is durable. It may have become so before writes that were issued
//     earlier, and a leader's snapshot may have overtaken it. The disk must keep the newer one.
//   - Unreachable: no message of the target has arrived since it was found to be down, and each
//     such absence is reported once. Any other report is safe, but delays replication.
type Input struct {
	Type        InputType
	Message     *Message
	Timer       Timer
	Command     string
	Persistence Persistence
	Target      ServerID
	Snapshot    Snapshot
	Membership  Membership // the wanted configuration, without Outgoing

	// SkipCatchUp lets ChangeMembership add voters that have not caught up as learners. That is
	// safe, but nothing is committed while a majority needs one that lags (thesis §4.2.1).
	SkipCatchUp bool

	// LeaseChecked says that the caller has checked the clock after Message arrived, and stepped an
	// expired LeaseTimer, as it must before a Read. Only then does a leader use its lease for a
	// follower's reads. Otherwise they wait for a round of heartbeats.
	LeaseChecked bool
	// Incarnation identifies the server's process in a Read, with [Options].FollowerReads. No
	// earlier process of the server may have used it: choose 64 random bits at each Init and
	// Restart. A follower panics if it is 0. It cannot always tell that a value was used before,
	// and may then return stale data.
	Incarnation uint64
}

// HardState is the part of a server's persistent state that is not the log (Figure 2). It must be
// written atomically: if a new term were written without its vote, the server could vote twice.
type HardState struct {
	CurrentTerm Term
	VotedFor    ServerID // None if the server has not voted in CurrentTerm

	Lacks Loss // entries that the disk has lost, if any: see ../repair.go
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
