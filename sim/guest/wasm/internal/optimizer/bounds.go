package optimizer

import (
	"maps"
	"slices"
)

// This file arranges loads and stores so that wazero needs few bounds checks. It never removes a
// check itself, so a wrong assumption about wazero costs only time.

// checked mirrors what wazero knows about bounds at a position in the code.
type checked struct {
	// wazero sees new values for all locals in a loop, and where different values merge. Each set
	// of values has its own epoch.
	epoch  int
	bounds map[base]int64 // the offset up to which each base has been checked
}

// arrive records the state at a branch to a node.
func (e *emitter) arrive(at *node) {
	e.arrived[at] = append(e.arrived[at], checked{e.checked.epoch, maps.Clone(e.checked.bounds)})
}

// merge sets the state at a label from the states at the branches to it.
func (e *emitter) merge(states []checked) {
	if len(states) == 1 {
		e.checked = states[0]
		return
	}
	e.epochs++
	e.checked = checked{e.epochs, map[base]int64{}}
	if len(states) > 0 &&
		!slices.ContainsFunc(states, func(s checked) bool { return s.epoch != states[0].epoch }) {
		e.checked.epoch = states[0].epoch
	}
	for _, b := range [...]base{baseFrame, baseZero} {
		if e.limits[b] == 0 {
			continue
		}
		// Only the first use of a local after a merge has the identity of the merged values.
		e.ops(op(opLocalGet, e.local(b)), op(opLocalSet, e.local(b)))
		if e.checked.epoch != e.epochs &&
			!slices.ContainsFunc(states, func(s checked) bool { return s.bounds[b] == 0 }) {
			e.checked.bounds[b] = e.limits[b]
		}
	}
}

// checkBases checks baseFrame and baseZero at the start of a list of items if that saves checks.
func (e *emitter) checkBases(items []item, inLoop, resumes bool) {
	uses := map[base]int{}
	each(items, func(n *node) {
		for _, in := range n.code {
			if in.op == opBase && in.base < 0 && !n.cold {
				uses[in.base]++
			}
		}
	})
	for _, b := range [...]base{baseFrame, baseZero} {
		if uses[b] > 1 && (resumes || (!inLoop && b == baseFrame)) {
			e.check(b, e.limits[b])
		}
	}
}

// check emits a load whose only effect is that wazero checks a base up to an offset.
func (e *emitter) check(b base, end int64) {
	e.ops(op(opLocalGet, e.local(b)), op(opI32Load8U, end-1), op(opDrop, 0))
	e.checked.bounds[b] = end
}

// overwrites returns the base whose value an instruction may change.
func (in instruction) overwrites() (b base, ok bool) {
	if in.op == opLocalSet || in.op == opLocalTee {
		return base(in.n), true
	}
	return baseG, in.op.isCall() || in == op(opGlobalSet, globalG)
}

// base emits the opBase with which code, the rest of a node, starts.
func (e *emitter) base(n *node, code []instruction) {
	b := code[0].base
	end := code[0].n
	bound := e.checked.bounds[b]
	switch {
	case b == baseFrame || b == baseZero:
		if bound == 0 {
			e.check(b, e.limits[b])
		}
	case bound == 0:
		if b == baseG {
			e.ops(op(opGlobalGet, globalG))
		} else {
			e.ops(op(opLocalGet, int64(b)))
		}
		if b == baseG || e.locals[b] != typeI32 {
			e.ops(op(opI32Wrap, 0))
		}
		e.ops(op(opLocalSet, e.local(b)))
		fallthrough
	case bound < end:
		e.checked.bounds[b] = end
		if certain := certainEnd(n, code); certain > end {
			e.check(b, certain)
		}
	}

	e.ops(op(opLocalGet, e.local(b)))
}

// lookahead is the maximum number of nodes that certainEnd examines.
const lookahead = 8

// certainEnd returns the largest end offset of the accesses from a base that follow unless a nil
// check fails. code is the rest of a node, and starts with an opBase. Checking that offset early
// traps only if one of those accesses would.
func certainEnd(n *node, code []instruction) (end int64) {
	from := code[0].base
	for range lookahead {
		for _, in := range code {
			if b, ok := in.overwrites(); (ok && b == from) || in.op.isCall() {
				return end
			}
			if in.op == opBase && in.base == from {
				end = max(end, in.n)
			}
		}
		if n.taken == nil || !n.taken.failure {
			break
		}
		n = n.next
		code = n.code
	}
	return end
}
