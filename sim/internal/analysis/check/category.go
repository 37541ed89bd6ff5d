package check

import "cmp"

// A Category says what a violation means for the implementation under test. It is finer than
// [Kind], and its values appear in JSON output.
type Category string

// The categories of violations.
const (
	Safety   Category = "safety"    // a safety property of Raft or of the store
	Progress Category = "liveness"  // a liveness property
	Rule     Category = "invariant" // a rule of the paper or thesis that each server must follow
	Contract Category = "contract"  // an adapter misuses the simulator's interface
	Sanity   Category = "sanity"    // expected of a run, but not guaranteed by any protocol
)

// sections holds the place in the Raft paper or thesis that states each check, if there is one.
var sections = [checkCount]string{
	ElectionSafety: "§5.2", LeaderAppendOnly: "§5.3", LogMatching: "§5.3",
	LeaderCompleteness: "§5.4", StateMachineSafety: "§5.4.3", Linearizability: "§8",
	Sessions: "thesis §6.3",

	Durability: "Figure 2", Monotonic: "Figure 2", VoteOnce: "§5.2", VoteUpToDate: "§5.4.1",
	ElectedByMajority: "§5.2", CommitOwnTerm: "§5.4.2", CommitDurable: "§5.3",
	CommitVerified: "§5.3", AppendAgrees: "§5.3", AppendGoesOn: "§5.3",
	ReadCurrent: "thesis §6.4", ChangeInTurn: "thesis §4", VoteLoyal: "thesis §4.2.3",
	LeaderStepsDown: "thesis §6.2", TransferCanWin: "thesis §3.10",
}

// category returns the category of the check's violations, with few exceptions.
func (c Check) category() Category {
	switch {
	case c == Liveness:
		return Progress
	case c.Kind() == Property:
		return Safety
	case c.Kind() == Invariant:
		return Rule
	}
	return Sanity
}

// Category returns the category of the violation.
func (v *Violation) Category() Category { return cmp.Or(v.category, v.Check.category()) }

// Section returns the place in the Raft paper or thesis that states the violated rule, such as
// "§5.2" or "thesis §6.4", or "" if there is none.
func (v *Violation) Section() string {
	if v.category != "" || v.Check >= checkCount {
		return ""
	}
	return sections[v.Check]
}
