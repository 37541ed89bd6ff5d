package raft

// Term is the number of a term (§5.1): 1, 2, ... Each term has at most one leader. 0 is none.
type Term uint64

// Index is a position in the log. The first entry has index 1. 0 is none.
type Index uint64

// EntryKind is the kind of a log entry.
type EntryKind uint8

// The kinds of entries.
const (
	// NoOp is the first entry of each leader (§8). The state machine ignores it.
	NoOp EntryKind = iota + 1
	// Command is a command for the state machine.
	Command
	// Configuration changes the servers of the cluster (thesis §4.1): see [Entry.Membership].
	Configuration
)

// String returns the kind's name in lower case.
func (k EntryKind) String() string {
	return nameOf(k, "EntryKind", []string{
		NoOp: "noop", Command: "command", Configuration: "configuration",
	})
}

// Entry is one entry of the log: a command for the state machine and the term in which a leader
// received it (Figure 2). Its index is its position in the log. Entries never change.
type Entry struct {
	Term    Term
	Kind    EntryKind
	Command string
}

// Snapshot replaces the log through its last entry (§7, Figure 13). LogState is lastIncludedIndex
// and lastIncludedTerm, Membership the configuration after that entry (see Node.MembershipAt),
// and Data the state of the state machine, which the protocol does not interpret.
type Snapshot struct {
	LogState
	Membership Membership
	Data       string
}

// Loss describes the entries that a disk has lost, by the last entry that the log had.
type Loss struct {
	LogState
	// Highest is the highest term among the entries that were lost and those that were left. It is
	// 0 if nothing is lost.
	Highest Term
}

// IsBehind reports whether a log that ends with entry last makes up for the loss: last has a higher
// term than all entries that were lost or left, or the same term as the last one lost and no lower
// index.
func (l *Loss) IsBehind(last LogState) bool {
	return last.Term > l.Highest || (last.Term == l.Term && last.Index >= l.Index)
}
