package optimizer

import "slices"

// A function is the control flow graph of a Go function.
type function struct {
	preamble []instruction // the yield point that precedes Go's code, if any
	locals   []byte        // the types of the locals, starting with the parameter
	entries  []entry
	frame    int64 // the size of the frame, which exists at all entries but the first
	returns  bool  // the function has a return instruction
}

// An entry is a block at which a function starts if its parameter is from low to high. The first
// entry is the function's start, and the others resume it.
type entry struct {
	low, high int64
	*block
}

// A block is a basic block. It starts with an empty operand stack.
type block struct {
	code    []instruction
	taken   *block // if not nil, code ends with a condition, and taken follows if that is true
	next    *block // nil if code ends with a return or a trap
	cold    bool   // the block panics, grows the stack, or suspends the goroutine
	failure bool   // the block handles the failure of a nil check or of a stack check
}

// call returns the call with which b ends if the function can resume after it, in b.next.
func (b *block) call() (call instruction, ok bool) {
	if b.taken == nil || !b.taken.cold || b.taken.failure {
		return call, false
	}
	call = b.code[len(b.code)-1]
	return call, call.op.isCall()
}

// reachable returns the blocks that can be reached from the given entries.
func reachable(entries []entry) (blocks []*block) {
	seen := map[*block]bool{}
	add := func(b *block) {
		if b != nil && !seen[b] {
			seen[b] = true
			blocks = append(blocks, b)
		}
	}
	for _, e := range entries {
		add(e.block)
	}
	for i := 0; i < len(blocks); i++ {
		add(blocks[i].next)
		add(blocks[i].taken)
	}
	return blocks
}

// cutAfterPanics removes the edges and entries that follow calls of functions that never return.
// Go lets such a call fall through into unrelated code, which creates loops that cannot run.
func (f *function) cutAfterPanics(panics []bool) {
	for _, b := range reachable(f.entries) {
		call, ok := b.call()
		if !ok || call.op != opCall || !panics[call.n] {
			continue
		}
		after := b.next
		b.code = append(b.code, op(opReturn, 0))
		b.taken = nil
		b.next = nil
		b.cold = true
		if !after.startsWithCall() {
			f.entries = slices.DeleteFunc(f.entries, func(e entry) bool { return e.block == after })
		}
	}
}

// startsWithCall reports whether b pushes a return address and calls a function, and does nothing
// else before that.
func (b *block) startsWithCall() bool {
	const length = 5 // three instructions to push, one for the argument, and opSetSP
	return len(b.code) > length && b.code[length].op == opCall
}
