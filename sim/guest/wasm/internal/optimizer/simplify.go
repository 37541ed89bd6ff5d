package optimizer

import "slices"

// A base is an address to which loads and stores add a constant offset. wazero omits the bounds
// check of an access if it has checked a larger offset from the same value. A base that is not
// negative is the index of the local that holds the address.
type base int32

const (
	baseFrame base = -1 // the lowest value of the stack pointer; offsets are still relative to SP
	baseZero  base = -2 // for Go's global variables
	baseG     base = -3 // the current goroutine
)

// A simplifier rewrites the code of blocks. It gives each access to the frame, to a global
// variable, or through a local an opBase, expands short copies, and folds conversions.
type simplifier struct {
	*Module
	temporary int64 // the first of two locals of type i32

	code  []instruction // the result so far; opNop marks a removed instruction
	stack []operand
}

// An operand describes a value on the operand stack.
type operand struct {
	at     int   // the index of the instruction that pushes the value
	plus   int64 // for a pointer, the constant that has been added to it
	length int   // for a pointer, the number of instructions from at to its end; otherwise 0
}

// nilPage is the size of the memory at address 0 that Go never accesses. Adding less than that to a
// valid pointer does not overflow.
const nilPage = 4096

// simplify returns a simplified copy of a block's code.
func (s *simplifier) simplify(code []instruction) []instruction {
	s.code = make([]instruction, 0, len(code)+4)
	s.stack = s.stack[:0]
	for _, in := range code {
		s.add(in)
	}
	return slices.DeleteFunc(s.code, func(in instruction) bool { return in.op == opNop })
}

// top returns the instruction that pushed the operand at a depth, where 0 is the top of the stack.
func (s *simplifier) top(depth int) *instruction {
	return &s.code[s.stack[len(s.stack)-1-depth].at]
}

// drop removes the top operand, which a single instruction has pushed.
func (s *simplifier) drop() {
	s.top(0).op = opNop
	s.stack = s.stack[:len(s.stack)-1]
}

func (s *simplifier) add(in instruction) {
	switch {
	case s.fold(in), s.extendPointer(in):
		return
	case in.op.isLoad():
		in.n = s.rebase(s.stack[len(s.stack)-1], in)
	case in.op.isStore():
		in.n = s.rebase(s.stack[len(s.stack)-2], in)
	}
	pops, pushes := s.effect(in)
	s.stack = s.stack[:len(s.stack)-pops]
	for range pushes {
		o := operand{at: len(s.code)}
		if in.op == opLocalGet || in == op(opGlobalGet, globalG) {
			o.length = 1
		}
		s.stack = append(s.stack, o)
	}
	s.code = append(s.code, in)
}

// fold merges an instruction into those that pushed its operands, and reports whether it did.
func (s *simplifier) fold(in instruction) bool {
	if len(s.stack) == 0 {
		return false
	}
	switch top := s.top(0); {
	case in.op == opI64ExtendU && top.op == opFrame:
		top.op = opFrame64
	case in.op == opI32Wrap && top.op == opFrame64:
		top.op = opFrame
	case in.op == opI32Wrap && top.op == opI64Const:
		*top = op(opI32Const, int64(int32(top.n)))
	case in.op == opI64Add && top.op == opI64Const && s.top(1).op == opFrame64 &&
		top.n >= 0 && top.n <= frameMax: // the sum is computed in 32 bits
		s.top(1).n += top.n
		s.drop()
	case (in.op == opI32Wrap || in.op == opI64Eqz) && top.op == opI64ExtendU:
		top.op = opNop
		if at := s.stack[len(s.stack)-1].at - 1; s.code[at].op.negated() != 0 {
			s.stack[len(s.stack)-1].at = at
		}
		if in.op == opI64Eqz {
			s.add(op(opI32Eqz, 0))
		}
	case in.op == opI64Eqz:
		s.add(op(opI64Const, 0))
		s.add(op(opI64Eq, 0))
	case in.op == opI32Eqz && top.op.negated() != 0:
		top.op = top.op.negated()
	case in.op == opI32Eqz:
		s.add(op(opI32Const, 0))
		s.add(op(opI32Eq, 0))
	case in.op == opMemoryCopy, in.op == opMemoryFill:
		return s.expand(in)
	default:
		return false
	}
	return true
}

// negated returns the opposite of an integer comparison, or 0 for any other instruction.
func (c opcode) negated() opcode {
	// The order is eq, ne, lt_s, lt_u, gt_s, gt_u, le_s, le_u, ge_s, ge_u.
	opposite := [...]opcode{1, 0, 8, 9, 6, 7, 4, 5, 2, 3}
	for _, first := range [...]opcode{opI32Eq, opI64Eq} {
		if c >= first && c < first+opcode(len(opposite)) {
			return first + opposite[c-first]
		}
	}
	return 0
}

// extendPointer appends an instruction that adds a small constant to a pointer or converts it to
// i32, and reports whether it did. A pointer is the value of a local or of globalG.
func (s *simplifier) extendPointer(in instruction) bool {
	n := len(s.stack)
	isPointer := func(o operand, end int) bool { return o.length > 0 && o.at+o.length == end }
	switch {
	case in.op == opI32Wrap && isPointer(s.stack[n-1], len(s.code)):
		s.stack[n-1].length++
	case in.op == opI64Add && isPointer(s.stack[n-2], len(s.code)-1) && s.top(0).op == opI64Const &&
		s.top(0).n >= 0 && s.top(0).n < nilPage-s.stack[n-2].plus:
		s.stack[n-2].plus += s.top(0).n
		s.stack[n-2].length += 2
		s.stack = s.stack[:n-1]
	default:
		return false
	}
	s.code = append(s.code, in)
	return true
}

// rebase replaces the address of a load or store with an opBase if possible, and returns the new
// offset.
func (s *simplifier) rebase(address operand, access instruction) int64 {
	in := &s.code[address.at]
	offset := access.n
	var from base
	switch {
	case in.op == opFrame:
		from = baseFrame
		offset += in.n
	case in.op == opI32Const && in.n >= 0 && in.n+offset+access.op.width() <= s.Memory:
		from = baseZero
		offset += in.n
	case address.length > 0:
		from = base(in.n)
		offset += address.plus
		if in.op == opGlobalGet {
			from = baseG
		}
		for i := 1; i < address.length; i++ {
			s.code[address.at+i].op = opNop
		}
	default:
		return offset
	}

	*in = instruction{opBase, from, offset + access.op.width()}
	if from == baseFrame {
		return frameOffset + offset
	}
	return offset
}

// frameOffset is added to the offset of an access to the frame, to mark it until the lowest value
// of the stack pointer is known.
const frameOffset = -1 << 40

// expandMax is the maximum length in bytes of a copy or fill that is expanded. wazero implements
// both instructions with calls to memmove.
const expandMax = 256

// expand replaces a memory.copy or a zeroing memory.fill of constant length with loads and stores,
// and reports whether it did.
func (s *simplifier) expand(in instruction) bool {
	length := s.top(0).n
	if s.top(0).op != opI32Const || length <= 0 || length > expandMax {
		return false
	}
	if in.op == opMemoryFill && *s.top(1) != op(opI32Const, 0) { // it does not zero
		return false
	}
	s.drop()
	source := s.popAddress(s.temporary)
	target := s.popAddress(s.temporary + 1)
	load, store, zero := accessFor(length)
	var offsets []int64
	for at := int64(0); at < length; at += load.width() {
		offsets = append(offsets, min(at, length-load.width())) // the last two may overlap
	}
	for _, at := range offsets { // load everything first, because the ranges may overlap
		s.addAll(target)
		if in.op == opMemoryFill {
			s.add(op(zero, 0))
			continue
		}
		s.addAll(source)
		s.add(op(load, at))
	}
	for _, at := range slices.Backward(offsets) {
		s.add(op(store, at))
	}
	return true
}

// accessFor returns the instructions with which to copy or clear length bytes.
func accessFor(length int64) (load, store, zero opcode) {
	switch {
	case length > 48:
		return opV128Load, opV128Store, opV128Zero
	case length >= 8:
		return opI64Load, opI64Store, opI64Const
	case length >= 4:
		return opI64Load32U, opI64Store32, opI64Const
	case length >= 2:
		return opI64Load16U, opI64Store16, opI64Const
	}
	return opI64Load8U, opI64Store8, opI64Const
}

func (s *simplifier) addAll(code []instruction) {
	for _, in := range code {
		s.add(in)
	}
}

// popAddress pops the top operand and returns code that pushes it again. It saves the operand in
// the given local unless it can be recomputed.
func (s *simplifier) popAddress(local int64) []instruction {
	o := s.stack[len(s.stack)-1]
	length := o.length
	if c := s.top(0).op; c == opFrame || c == opI32Const {
		length = 1
	}
	if length == 0 || slices.ContainsFunc(s.code[o.at:], func(in instruction) bool {
		return in.op == opLocalTee || (in.op == opLocalSet && in.n < s.temporary) ||
			in.op == opGlobalSet || in.op.isCall()
	}) {
		s.add(op(opLocalSet, local))
		return []instruction{op(opLocalGet, local)}
	}
	code := slices.Clone(s.code[o.at:][:length])
	for i := range length {
		s.code[o.at+i].op = opNop
	}
	s.stack = s.stack[:len(s.stack)-1]
	return code
}
