package check

import (
	"fmt"

	"raftkv/sim/internal/checkname"
)

// Check is a rule that runs are checked against.
type Check uint8

// The checks, in the order of reports.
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

	checkCount
)

// rules has the name of each check and its rule, with its place in the paper or the thesis.
var rules = [checkCount]struct{ name, text string }{
	ElectionSafety: {checkname.ElectionSafety,
		"a term has at most one leader (§5.2)"},
	LeaderAppendOnly: {checkname.LeaderAppendOnly,
		"a leader never changes what its log holds (§5.3)"},
	LogMatching: {checkname.LogMatching,
		"logs with the same entry have the same entries before it (§5.3)"},
	LeaderCompleteness: {checkname.LeaderCompleteness,
		"a leader has all entries committed in earlier terms (§5.4)"},
	StateMachineSafety: {checkname.StateMachineSafety,
		"all servers commit and apply the same entries, in order (§5.4.3)"},
	Acknowledged: {checkname.Acknowledged,
		"the log agrees with what clients were told"},
	Agreement: {checkname.Agreement,
		"at the end, all running servers have the same store"},
	Linearizability: {checkname.Linearizability,
		"the answers fit one order of the requests (§8)"},
	Finished: {checkname.Finished,
		"every request came to an end, in a run that did not have to heal"},
	NoPanic: {checkname.NoPanic,
		"no server panicked"},
	Durability: {checkname.Durability,
		"what a server promises is on its disk before (Figure 2)"},
	Monotonic: {checkname.Monotonic,
		"terms, commit index and applied index never fall (Figure 2)"},
	VoteOnce: {checkname.VoteOnce,
		"a server votes for one candidate in a term (§5.2)"},
	VoteUpToDate: {checkname.VoteUpToDate,
		"a server votes only for logs at least as up-to-date as its own (§5.4.1)"},
	ElectedByMajority: {checkname.ElectedByMajority,
		"a leader has the votes of a majority (§5.2)"},
	CommitOwnTerm: {checkname.CommitOwnTerm,
		"a leader commits only entries of its own term by counting (§5.4.2)"},
	CommitDurable: {checkname.CommitDurable,
		"a leader commits only what a majority had on disk (§5.3)"},
	CommitVerified: {checkname.CommitVerified,
		"a follower commits only what its leader has verified (§5.3)"},
	AppendAgrees: {checkname.AppendAgrees,
		"a follower's log follows that of its leader (§5.3)"},
	Sessions: {checkname.Sessions,
		"a retry takes effect once, and a refusal has a reason (thesis §6.3)"},
	Validity: {checkname.Validity,
		"only commands of clients are committed"},
	ReadCurrent: {checkname.ReadCurrent,
		"a read without an entry sees all that is committed (thesis §6.4)"},
	ChangeInTurn: {checkname.ChangeInTurn,
		"configurations follow one another safely (thesis §4)"},
	Liveness: {checkname.Liveness,
		"after healing, the cluster elects, answers and agrees in time"},
	VoteLoyal: {checkname.VoteLoyal,
		"a server that hears from a leader does not depose it (thesis §4.2.3)"},
	AppendGoesOn: {checkname.AppendGoesOn,
		"a leader sends its followers the entries that they lack (§5.3)"},
	ValidState: {checkname.ValidState,
		"what a server has in memory fits together, and follows from what it had"},
	LeaderStepsDown: {checkname.LeaderStepsDown,
		"a leader that no majority answers steps down (thesis §6.2)"},
	TransferCanWin: {checkname.TransferCanWin,
		"a leader's successor can win, and starts an election at once (thesis §3.10)"},
}

// String returns the name of the check in scenarios and results. It never changes.
func (c Check) String() string {
	if c > 0 && c < checkCount {
		return rules[c].name
	}
	return fmt.Sprintf("Check(%d)", uint8(c))
}

// Rule returns the rule in words.
func (c Check) Rule() string { return rules[c].text }

// Kind is the meaning of a violation.
type Kind uint8

// The kinds of checks.
const (
	// Theorem is a promise to the users of Raft or of the store, or a property of Figure 3, from
	// which these promises follow.
	Theorem Kind = iota + 1
	// Lemma is a rule for single servers, from which the theorems follow. A server that breaks it
	// fails the check long before a theorem is violated, and also in runs that violate none.
	Lemma
	// OfRun is about how this run went. The protocol does not promise it for every run.
	OfRun
)

// String returns the kind in a word.
func (k Kind) String() string {
	switch k {
	case Theorem:
		return "theorem"
	case Lemma:
		return "lemma"
	case OfRun:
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
		return Lemma
	case Agreement, Finished, NoPanic:
		return OfRun
	}
	return Theorem
}

// Checks returns all checks in their fixed order, in a new slice.
func Checks() []Check {
	checks := make([]Check, 0, checkCount-1)
	for c := Check(1); c < checkCount; c++ {
		checks = append(checks, c)
	}
	return checks
}

// Named returns the check of that name, and whether there is one.
func Named(name string) (Check, bool) {
	for c := Check(1); c < checkCount; c++ {
		if rules[c].name == name {
			return c, true
		}
	}
	return 0, false
}

// Set is a set of checks, one bit for each. The zero value is the empty set.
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
