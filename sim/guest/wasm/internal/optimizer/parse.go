package optimizer

import "slices"

// A parser builds a function's graph. Go's assembler emits the following code, and omits the outer
// block and the loop if nothing branches to them:
//
//	global.get SP; local.set SP
//	block
//	  loop
//	    block ... block local.get PC; br_table end
//	    segment 0; end; segment 1; end; ... segment n
//	  end
//	  unreachable
//	end
//	i32.const 1
type parser struct {
	*Module
	function
	rest     []instruction
	table    []int    // the segment for each value of the parameter
	segments []*block // the first block of each segment
	unwind   *block   // returns 1
	hasLoop  bool

	segment  int
	current  *block // nil in unreachable code
	ifs      []join // the enclosing if instructions
	operands int    // the height of the operand stack
	sp       int64  // the stack pointer's offset from its value at the function's start
	pushed   bool   // a return address has been pushed, and the call has not yet happened
	hasFrame bool   // function.frame is known
	failed   bool
}

// A join is the block that follows an if instruction, and the stack pointer's offset there.
type join struct {
	*block
	sp int64
}

// parse returns the graph of a function, or nil if the function does not have the expected form.
func (m *Module) parse(index int, body []byte) *function {
	locals, code, table, ok := m.decode(body)
	if !ok || m.Functions[index] != goFunction || len(table) < 2 || table[0] != 0 ||
		!slices.IsSorted(table) {
		return nil
	}
	p := parser{Module: m, rest: code, table: table}
	p.locals = locals
	p.unwind = &block{code: []instruction{op(opI32Const, 1), op(opReturn, 0)}, cold: true}
	p.parsePreamble()
	if !p.parseFrame() {
		return nil
	}
	p.current = p.segments[0]
	p.addEntry()
	for len(p.rest) > 0 && !p.failed {
		p.parseNext()
	}
	p.finish(op(opUnreachable, 0))
	if p.failed || len(p.ifs) > 0 || p.segment != len(p.segments)-1 {
		return nil
	}
	return &p.function
}

// goFunction is the index of the type of Go functions.
const goFunction = 0

// anything matches every operand in [parser.accept].
const anything = -1 << 63

// accept consumes the next instructions if they match the pattern, and returns them.
func (p *parser) accept(pattern ...instruction) []instruction {
	if len(p.rest) < len(pattern) {
		return nil
	}
	for i, want := range pattern {
		if p.rest[i].op != want.op || (want.n != anything && p.rest[i].n != want.n) {
			return nil
		}
	}
	matched := p.rest[:len(pattern)]
	p.rest = p.rest[len(pattern):]
	return matched
}

func (p *parser) acceptReloadSP() bool {
	return p.accept(op(opGlobalGet, globalSP), op(opLocalSet, localSP)) != nil
}

// parsePreamble consumes the yield point that the loader may have put at the function's start.
func (p *parser) parsePreamble() {
	p.preamble = p.accept(
		op(opGlobalGet, anything), op(opI64Const, anything), op(opI64Sub, 0),
		op(opGlobalSet, anything), op(opGlobalGet, anything), op(opI64Const, 0), op(opI64LtS, 0),
		op(opIf, 0), op(opCall, anything), op(opLocalGet, localPC), op(opCall, anything),
		op(opReturn, 0), op(opEnd, 0))
}

// parseFrame removes the code around the segments from p.rest.
func (p *parser) parseFrame() bool {
	if !p.acceptReloadSP() {
		return false
	}

	blocks := 0
	for ; ; blocks++ {
		p.hasLoop = p.hasLoop || (blocks <= 1 && p.accept(op(opLoop, 0)) != nil)
		if p.accept(op(opBlock, 0)) == nil {
			break
		}
	}

	count := p.table[len(p.table)-1] + 1
	tail := []instruction{op(opUnreachable, 0), op(opEnd, 0)}
	if blocks == count+1 {
		tail = append(tail, op(opI32Const, 1), op(opEnd, 0))
	}
	if p.hasLoop {
		tail = slices.Insert(tail, 0, op(opEnd, 0))
	}

	if blocks != count && blocks != count+1 {
		return false
	}
	if len(p.rest) < len(tail)+3 {
		return false
	}
	if p.accept(op(opLocalGet, localPC), op(opBrTable, anything), op(opEnd, 0)) == nil {
		return false
	}
	if !slices.Equal(p.rest[len(p.rest)-len(tail):], tail) {
		return false
	}

	p.rest = p.rest[:len(p.rest)-len(tail)]
	for range count {
		p.segments = append(p.segments, new(block))
	}
	return true
}

// loopDepth returns the label of the loop, or that of the outer block if there is no loop.
func (p *parser) loopDepth() int64 { return int64(len(p.ifs) + len(p.segments) - 1 - p.segment) }

// parseNext consumes an instruction or an idiom.
func (p *parser) parseNext() {
	for sign, arithmetic := range [...]opcode{opI32Add, opI32Sub} {
		if m := p.accept(op(opLocalGet, localSP), op(opI32Const, anything), op(arithmetic, 0),
			op(opLocalTee, localSP), op(opGlobalSet, globalSP)); m != nil {
			p.moveSP(m[1].n * int64(1-2*sign))
			return
		}
	}

	if m := p.accept(op(opI32Const, anything), op(opLocalSet, localPC),
		op(opBr, p.loopDepth())); m != nil {
		p.require(p.hasLoop && m[0].n >= 0 && m[0].n < int64(len(p.table)))
		if !p.failed {
			p.jump(p.table[m[0].n])
		}
		return
	}

	if p.accept(op(opI32Const, 0), op(opReturn, 0)) != nil {
		p.returns = true
		p.finish(op(opGoReturn, p.sp))
		return
	}

	in := p.rest[0]
	p.rest = p.rest[1:]
	switch in.op {
	case opIf:
		p.ifs = append(p.ifs, join{new(block), p.sp})
		p.branch(new(block), p.ifs[len(p.ifs)-1].block)
		p.current = p.current.taken
	case opEnd:
		p.parseEnd()
	case opCall, opCallIndirect:
		p.parseCall(in)
	case opReturn:
		p.returns = true
		p.add(op(opSetSP, p.sp))
		p.finish(in)
	case opUnreachable:
		p.finish(in)
	case opBlock, opLoop, opBr, opBrIf, opBrTable:
		p.failed = true
	default:
		if in == op(opLocalGet, localSP) {
			in = op(opFrame, p.sp)
		}
		p.require(in != op(opLocalSet, localSP) && in != op(opLocalTee, localSP) &&
			in != op(opGlobalGet, globalSP) && in != op(opGlobalSet, globalSP))
		p.add(in)
	}
}

func (p *parser) require(condition bool) { p.failed = p.failed || !condition }

// add appends an instruction to the current block.
func (p *parser) add(in instruction) {
	if p.current == nil { // unreachable code gets a block without predecessors
		p.current = new(block)
	}
	pops, pushes := p.effect(in)
	p.require(pops <= p.operands)
	p.operands += pushes - pops
	p.current.code = append(p.current.code, in)
}

// finish ends the current block with an instruction after which nothing runs.
func (p *parser) finish(in instruction) {
	p.add(in)
	p.current = nil
	p.operands = 0
}

// branch ends the current block with a conditional branch.
func (p *parser) branch(taken, next *block) {
	p.require(p.current != nil && p.operands == 1)
	if p.failed {
		p.current = new(block)
	}
	p.current.taken = taken
	p.current.next = next
	p.operands = 0
}

// jump ends the current block with a jump to a segment.
func (p *parser) jump(segment int) {
	if p.current == nil {
		return
	}
	if !p.hasFrame {
		p.frame = -p.sp
		p.hasFrame = true
	}
	p.require(segment > 0 && p.sp == -p.frame && p.operands == 0)
	p.current.next = p.segments[segment]
	p.current = nil
}

// frameMax is the size of the largest frame that is optimized. The frame's bounds are checked
// before the stack has grown to hold it, so it must not reach below address 0.
const frameMax = 64 << 10

// moveSP adds to the stack pointer.
func (p *parser) moveSP(by int64) {
	p.sp += by
	p.require(p.sp >= -frameMax && p.sp <= frameMax)

	p.pushed = by == -8 && len(p.rest) > 2 && p.rest[0] == op(opLocalGet, localSP) &&
		p.rest[1].op == opI64Const && p.rest[2] == op(opI64Store, 0)
	if p.pushed && p.segment > 0 && p.current == p.segments[p.segment] && p.current.code == nil {
		p.addEntry()
	}
}

// parseEnd handles the end of an if instruction or of a segment.
func (p *parser) parseEnd() {
	if last := len(p.ifs) - 1; last >= 0 {
		after := p.ifs[last]
		if p.current != nil {
			p.require(p.sp == after.sp && p.operands == 0)
			p.current.next = after.block
		}
		p.current = after.block
		p.sp = after.sp
		p.ifs = p.ifs[:last]
		return
	}
	p.require(p.segment+1 < len(p.segments))
	if p.failed {
		return
	}
	p.jump(p.segment + 1)
	p.segment++
	p.current = p.segments[p.segment]
	p.sp = -p.frame
	// Without a jump from segment 0, the frame is unknown. That is harmless if no code follows.
	p.require(p.hasFrame || len(p.rest) == 0)
}

// addEntry makes the current segment an entry.
func (p *parser) addEntry() {
	first := p.segments[p.segment]
	if n := len(p.entries); n > 0 && p.entries[n-1].block == first {
		return
	}
	low, _ := slices.BinarySearch(p.table, p.segment)
	end, _ := slices.BinarySearch(p.table, p.segment+1)
	p.require(low < end)
	p.entries = append(p.entries, entry{int64(low), int64(end - 1), first})
}

// parseCall handles a call and the code that tests its result.
func (p *parser) parseCall(call instruction) {
	p.acceptReloadSP()
	p.add(op(opSetSP, p.sp))
	p.add(call)
	if p.accept(op(opReturn, 0)) != nil { // a tail call
		p.returns = true
		p.finish(op(opReturn, 0))
		return
	}
	if call.op == opCall && (call.n < int64(p.imports()) || p.Functions[call.n] != goFunction) {
		return // the callee does not use Go's calling convention
	}
	p.require(p.pushed)
	p.sp += 8 // the callee pops the return address
	p.pushed = false
	unwindDepth := p.loopDepth()
	if p.hasLoop {
		unwindDepth++
	}
	switch {
	case p.accept(op(opBrIf, unwindDepth)) == nil: // the callee must not suspend the goroutine
	case len(p.ifs) > 0: // runtime.sigpanic or runtime.morestack, which never return 0
		p.current.cold = true
		p.current.failure = true
		p.finish(op(opReturn, 0))
	default:
		p.branch(p.unwind, new(block))
		calling := p.current
		p.current = calling.next // replaced by the next segment
		p.require(p.accept(op(opEnd, 0)) != nil)
		if !p.failed {
			p.parseEnd()
			calling.next = p.current
			p.addEntry()
		}
	}
}
