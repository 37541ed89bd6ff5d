package explore

import (
	"encoding/binary"
	"slices"

	"raftkv/sim/internal/world"
)

// Inevitable reports whether a rule is broken in every history of a halted run in which nothing new
// happens: each message arrives that no fault blocks, and each disk syncs, in any order. It returns
// through how many states it has gone for that, and gives up at a limit.
//
// A search can leave out the states that others cover, since any message may be lost. Here none is,
// so each state counts.
func Inevitable(h *world.Halted, protocol string, rule Rule, limit int) (states int, is bool) {
	scope := Scope{Protocol: protocol, Terms: TermsMax, SlowDisks: true, only: rule}
	if scope.Begin(h, "", nil) != nil || scope.starts(nil) != nil {
		return 0, false
	}
	f := fate{doomed: map[string]bool{}, limit: limit}
	f.steps, f.learns = newSteps(&scope, assumptions{}), true
	f.exact = true
	is = f.isDoomed(f.first())
	return len(f.doomed), is
}

// fate goes through such histories, depth first.
type fate struct {
	explorer
	doomed map[string]bool // false while it is looked at: a history that comes back has no end
	limit  int
}

// isDoomed reports whether all histories of a state break the rule.
func (f *fate) isDoomed(s state) bool {
	m := f.scope.moment
	s.Messages = slices.DeleteFunc(s.Messages, func(at uint32) bool {
		message := &f.messages[at]
		return (m.blocked[message.From] | m.down).Has(message.To)
	})
	name, _ := binary.Append(nil, binary.LittleEndian, &s.Cluster)
	name, _ = binary.Append(name, binary.LittleEndian, s.Messages)
	if doomed, isKnown := f.doomed[string(name)]; isKnown || len(f.doomed) >= f.limit {
		return doomed
	}
	if f.doomed[string(name)] = f.rule(&s.Cluster) != nil; f.doomed[string(name)] {
		return true
	}
	moves := f.due(&s)
	for _, next := range moves {
		t := *f.step(f.input(&s, next))
		if t.broken == nil && !f.isDoomed(f.after(&s, next, &t)) {
			return false
		}
	}
	f.doomed[string(name)] = len(moves) > 0
	return len(moves) > 0
}

// due returns what is still to happen in a state.
func (f *fate) due(s *state) (moves []move) {
	for i := range s.Messages {
		if !f.servers[s.Cluster.Servers[f.receivers[s.Messages[i]]]].isBlocked() {
			moves = append(moves, move{At: uint8(i)})
		}
	}
	for i, at := range s.Cluster.Servers[:f.count] {
		for _, a := range [...]act{persist, persistFirst} {
			for to := range f.scope.variants(f.servers[at].server, a) {
				moves = append(moves, move{Act: a, At: uint8(i), To: uint8(to)})
			}
		}
	}
	return moves
}
