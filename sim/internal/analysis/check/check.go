package check

import (
	"fmt"

	"raftkv/sim/internal/checkname"
)

// A Check identifies a safety property, liveness property, or invariant that runs must satisfy.
type Check uint8

// The checks, in the order in which reports list them.
const (
	ElectionSafety Check = iota + 1
	LeaderAppendOnly
	LogMatching
	LeaderCompleteness
	StateMachineSafety
	Acknowledged
	Agreement
	Linearizability
	Finished
	NoPanic
	Durability
	Monotonic
	VoteOnce
	VoteUpToDate
	ElectedByMajority
	CommitOwnTerm
	CommitDurable
	CommitVerified
	AppendAgrees
	Sessions
	Validity
	ReadCurrent
	ChangeInTurn
	Liveness
	VoteLoyal
	AppendGoesOn
	ValidState
	LeaderStepsDown
	TransferCanWin

	// Assertion is violated if an implementation fails an assertion of its own. It is not one of
	// the [Checks], because the simulator does not evaluate it and it cannot be disabled.
	Assertion

	checkCount
)

// rules holds the name and the description of each check. A description cites the relevant section
// of the Raft paper or thesis.
var rules = [checkCount]struct{ name, text string }{
	ElectionSafety: {checkname.ElectionSafety,
		"at most one leader is elected per term (§5.2)"},
	LeaderAppendOnly: {checkname.LeaderAppendOnly,
		"a leader never overwrites or deletes entries in its log (§5.3)"},
	LogMatching: {checkname.LogMatching,
		"if two logs have an entry with the same index and term, the logs are identical up to " +
			"that entry (§5.3)"},
	LeaderCompleteness: {checkname.LeaderCompleteness,
		"a leader's log has all entries committed in earlier terms (§5.4)"},
	StateMachineSafety: {checkname.StateMachineSafety,
		"all servers commit and apply the same entries, in order (§5.4.3)"},
	Acknowledged: {checkname.Acknowledged,
		"every response to a client agrees with the committed log"},
	Agreement: {checkname.Agreement,
		"at the end of a run, all running servers have the same state"},
	Linearizability: {checkname.Linearizability,
		"the client history is linearizable (§8)"},
	Finished: {checkname.Finished,
		"every request finishes (in a run with a healing phase, the liveness check applies " +
			"instead)"},
	NoPanic: {checkname.NoPanic,
		"no server panics"},
	Durability: {checkname.Durability,
		"a server persists its term, vote, and entries before it sends a message that depends on " +
			"them (Figure 2)"},
	Monotonic: {checkname.Monotonic,
		"the term, commit index, and applied index never decrease (Figure 2)"},
	VoteOnce: {checkname.VoteOnce,
		"a server votes for at most one candidate per term (§5.2)"},
	VoteUpToDate: {checkname.VoteUpToDate,
		"a server votes only for a candidate whose log is at least as up to date as its own " +
			"(§5.4.1)"},
	ElectedByMajority: {checkname.ElectedByMajority,
		"a leader is elected by a majority (§5.2)"},
	CommitOwnTerm: {checkname.CommitOwnTerm,
		"a leader never commits an entry from an earlier term by counting replicas (§5.4.2)"},
	CommitDurable: {checkname.CommitDurable,
		"a leader commits only entries that a majority has persisted (§5.3)"},
	CommitVerified: {checkname.CommitVerified,
		"a follower commits only entries known to match the leader's log (§5.3)"},
	AppendAgrees: {checkname.AppendAgrees,
		"a follower appends and acknowledges only entries that its leader has, and never deletes " +
			"such entries (§5.3)"},
	Sessions: {checkname.Sessions,
		"a retried request takes effect at most once, and no request is rejected without cause " +
			"(thesis §6.3)"},
	Validity: {checkname.Validity,
		"every committed command was sent by a client"},
	ReadCurrent: {checkname.ReadCurrent,
		"a ReadIndex or lease read sees all entries committed before it began (thesis §6.4)"},
	ChangeInTurn: {checkname.ChangeInTurn,
		"membership changes happen one at a time, with overlapping majorities (thesis §4)"},
	Liveness: {checkname.Liveness,
		"after faults heal, the cluster elects a leader, serves requests, and converges in time"},
	VoteLoyal: {checkname.VoteLoyal,
		"a server that has recently heard from a leader does not help depose it (leader " +
			"stickiness, thesis §4.2.3)"},
	AppendGoesOn: {checkname.AppendGoesOn,
		"a leader keeps sending each follower its missing entries (§5.3)"},
	ValidState: {checkname.ValidState,
		"a server's in-memory state is consistent after every step"},
	LeaderStepsDown: {checkname.LeaderStepsDown,
		"a leader that loses contact with a majority steps down (CheckQuorum, thesis §6.2)"},
	TransferCanWin: {checkname.TransferCanWin,
		"the target of a leadership transfer is an up-to-date voter and starts an election " +
			"immediately (thesis §3.10)"},
	Assertion: {checkname.Assertion, "the implementation's own assertions hold"},
}

// String returns the name that identifies the check in scenarios and results. These names never
// change.
func (c Check) String() string {
	if c > 0 && c < checkCount {
		return rules[c].name
	}
	return fmt.Sprintf("Check(%d)", uint8(c))
}

// Rule returns a one-line description of what the check requires.
func (c Check) Rule() string { return rules[c].text }

// Kind classifies a check as a property, an invariant, or a sanity check.
type Kind uint8

// The kinds of checks.
const (
	// Property is a safety or liveness property: a guarantee to the users of Raft or of the store,
	// or one of the properties in Figure 3 of the paper, which imply those guarantees.
	Property Kind = iota + 1
	// Invariant is a per-server invariant. Together the invariants imply the safety properties. A
	// faulty server violates an invariant long before it violates a property, and often without
	// ever violating one.
	Invariant
	// SanityCheck is a check on the outcome of a run. The protocol does not guarantee that every
	// run passes it.
	SanityCheck
)

// String returns the identifier of the kind: "theorem" for Property, "lemma" for Invariant, and
// "run" for SanityCheck.
func (k Kind) String() string {
	switch k {
	case Property:
		return "theorem"
	case Invariant:
		return "lemma"
	case SanityCheck:
		return "run"
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// Kind returns the kind of the check.
func (c Check) Kind() Kind {
	switch c {
	case Durability, Monotonic, VoteOnce, VoteUpToDate, ElectedByMajority,
		CommitOwnTerm, CommitDurable, CommitVerified, AppendAgrees, ReadCurrent, ChangeInTurn,
		VoteLoyal, AppendGoesOn, ValidState, LeaderStepsDown, TransferCanWin:
		return Invariant
	case Agreement, Finished, NoPanic, Assertion:
		return SanityCheck
	}
	return Property
}

// Checks returns all checks in their fixed order, in a new slice.
func Checks() []Check {
	checks := make([]Check, 0, checkCount-1)
	for c := Check(1); c < Assertion; c++ {
		checks = append(checks, c)
	}
	return checks
}

// Lookup returns the check with the given name and reports whether it exists.
func Lookup(name string) (Check, bool) {
	for c := Check(1); c < checkCount; c++ {
		if rules[c].name == name {
			return c, true
		}
	}
	return 0, false
}

// Set is a bit set of checks. The zero value is the empty set.
type Set uint64

// SetOf returns the set of the given checks.
func SetOf(checks ...Check) Set {
	var s Set
	for _, c := range checks {
		s = s.With(c)
	}
	return s
}

// With returns the set with c added.
func (s Set) With(c Check) Set { return s | 1<<c }

// Without returns the set with c removed.
func (s Set) Without(c Check) Set { return s &^ (1 << c) }

// Has reports whether c is in the set.
func (s Set) Has(c Check) bool { return s>>c&1 == 1 }
