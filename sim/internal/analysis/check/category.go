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

// Category returns the category of the violation.
func (v *Violation) Category() Category { return cmp.Or(v.category, v.Check.row().category) }

// Section returns the place in the Raft paper or thesis that states the violated rule, such as
// "§5.2" or "thesis §6.4", or "" if there is none.
func (v *Violation) Section() string {
	if section := v.Check.row().section; v.category == "" && section != noSection {
		return section
	}
	return ""
}
