package check

import "fmt"

// A Check identifies a safety property, liveness property, or invariant that runs must satisfy.
type Check uint8

// String returns the name that identifies the check in scenarios and results. These names never
// change.
func (c Check) String() string {
	if c > 0 && c < checkCount {
		return table[c].name
	}
	return fmt.Sprintf("Check(%d)", uint8(c))
}

// Rule returns a one-line description of what the check requires.
func (c Check) Rule() string { return table[c].text }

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
	switch c.row().category {
	case Rule:
		return Invariant
	case Sanity:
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
		if table[c].name == name {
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
