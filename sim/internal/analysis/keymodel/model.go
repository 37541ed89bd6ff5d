package keymodel

import (
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// A Model specifies a key: what each operation does, and which shortcuts it allows.
type Model struct {
	Execute func(s State, action record.Action, value, expected string) (State, record.Outcome)
	Result  func(before, after State, action record.Action) string
	Row     func(record.Action) *operation.Row
}

// Standard is the model of the operations in package operation.
var Standard = Model{Execute, Result, operation.Of[record.Action]}

// Step executes o in state s. It returns the new state, and reports whether the result is the one
// that o's client observed.
func (m Model) Step(s State, o *record.Operation) (after State, ok bool) {
	after, outcome := m.Execute(s, o.Action, o.Value, o.Expected)
	if outcome == 0 || outcome != o.Outcome {
		return after, false
	}
	result := ""
	if outcome == record.OK {
		result = m.Result(s, after, o.Action)
	}
	return after, result == o.Read || !m.Row(o.Action).MayReturn()
}

// Written returns the state after the change o has succeeded. It must not be a modifier.
func (m Model) Written(o *record.Operation) State {
	if m.Row(o.Action).Effect == operation.Overwrites {
		return Holding(o.Value)
	}
	return State{}
}

// Revealed returns the state after the completed request o, and reports whether o's response alone
// determines that state.
func (m Model) Revealed(o *record.Operation) (_ State, ok bool) {
	if o.Outcome != record.OK {
		return State{}, o.Outcome == record.KeyMissing
	}
	switch m.Row(o.Action).Effect {
	case operation.Reads:
		return Holding(o.Read), true
	case operation.Overwrites:
		return Holding(o.Value), true
	case operation.Removes:
		return State{}, true
	}
	return State{}, false
}

// Matters reports whether o must be considered in a linearization. A rejected request never took
// effect, and a read without a response neither changed nor revealed anything.
func (m Model) Matters(o *record.Operation) bool {
	hasResult := o.Returned != 0 && o.Outcome.Answered()
	return !o.Outcome.NotDone() && (hasResult || !m.Row(o.Action).IsRead())
}
