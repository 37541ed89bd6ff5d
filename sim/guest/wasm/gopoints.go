package wasm

import "encoding/binary"

// Go compiles a function to one loop around a br_table, and every jump goes through that loop. A
// yield point at the start of the loop would run for every jump, and would disappear when the
// optimizer removes the loop. Such a function gets a point before each backward jump instead. The
// optimizer keeps these points, so a call counts the same work with and without it.

// goBytesPerByte is the approximate size of Go's code, relative to code from other compilers that
// takes as long.
const goBytesPerByte = 2

// shortBulkMax is the maximum constant length of a bulk instruction that needs no point of its own.
const shortBulkMax = 256

// A goScanner finds the yield points of a function that has the form of Go's:
//
//	block? loop? block ... block local.get 0; br_table end
//	segment 0; end; segment 1; end; ...
type goScanner struct {
	scannedFunction
	reader
	imports uint64

	depth    uint64   // the number of open blocks
	loop     uint64   // the depth inside the loop, or 0 if no loop is open
	level    uint64   // the depth of the current segment
	table    []uint64 // the segment for each value of local 0
	segments []int    // the offsets of the segments that have started
	previous [2]int   // the offsets of the last two instructions
}

// scanGo is like [meter.scan], but fails if the function does not have the form of Go's.
func (m *meter) scanGo(body []byte, at int) (_ scannedFunction, ok bool) {
	s := goScanner{reader: reader{rest: body}, imports: m.imports}
	s.scannedFunction = scannedFunction{body: body, at: at, neverReturns: true}
	s.skip(2 * s.number()) // the locals
	first := s.offset()
	if !s.scanTable() {
		return scannedFunction{}, false
	}
	s.points = []point{{at: first, size: len(s.rest) / goBytesPerByte}}
	for len(s.rest) > 1 && !s.failed { // the last byte ends the function
		s.scanInstruction()
	}
	return s.scannedFunction, !s.failed && s.depth == 0
}

func (s *goScanner) offset() int { return len(s.body) - len(s.rest) }

// accept consumes code if it comes next.
func (s *goScanner) accept(code string) bool {
	if len(s.rest) < len(code) || string(s.rest[:len(code)]) != code {
		return false
	}
	s.take(len(code))
	return true
}

// scanTable reads the code up to the end of the br_table instruction.
func (s *goScanner) scanTable() (ok bool) {
	const loadSP, block, loop, dispatch = "\x23\x00\x21\x01", "\x02\x40", "\x03\x40", "\x20\x00\x0e"
	s.accept(loadSP)
	for ; ; s.depth++ {
		if s.loop == 0 && s.accept(loop) {
			s.loop = s.depth + 1
		} else if !s.accept(block) {
			break
		}
	}
	if !s.accept(dispatch) {
		return false
	}
	for count := s.number() + 1; count > 0 && !s.failed; count-- {
		segment := s.number()
		s.table = append(s.table, segment)
		s.failed = s.failed || segment >= s.depth-s.loop
	}
	s.level = s.depth
	return !s.failed
}

func (s *goScanner) scanInstruction() {
	at := s.offset()
	op := s.instruction()
	if s.failed {
		return
	}
	operand, _ := binary.Uvarint(s.body[at+1:])

	switch op {
	case opBlock, opIf:
		s.depth++
	case opEnd:
		s.onEnd()
	case opBr, opBrIf:
		if s.loop != 0 && s.depth-operand == s.loop {
			s.onJump(at)
		}
	case opCall:
		s.onCall(operand)
	case opCallIndirect:
		s.calls = true
	case opReturn:
		s.neverReturns = false
	case opLoop, opBrTable:
		s.failed = true
	case opMisc:
		length, isConstant := s.constantAt(s.previous[1])
		if isBulk(s.body[at:]) && (!isConstant || length > shortBulkMax) {
			s.points = append(s.points, point{at: at, bulk: true})
		}
	}

	s.previous = [2]int{s.previous[1], at}
}

// constantAt returns the operand of the instruction at an offset, if that is an i32.const that is
// not negative.
func (s *goScanner) constantAt(at int) (value uint64, ok bool) {
	value, n := binary.Uvarint(s.body[at+1:])
	return value, at > 0 && s.body[at] == opI32Const && n > 0 && s.body[at+n]&0x40 == 0
}

func (s *goScanner) onEnd() {
	s.failed = s.depth == 0
	if s.failed {
		return
	}

	s.depth--
	if s.depth < s.level {
		s.level = s.depth
		s.segments = append(s.segments, s.offset())
	}
	if s.depth < s.loop {
		s.loop = 0
	}
}

// onJump handles the branch to the loop at an offset. Go sets local 0 directly before it.
func (s *goScanner) onJump(at int) {
	position, isConstant := s.constantAt(s.previous[0])
	setsPosition := string(s.body[s.previous[1]:at]) == "\x21\x00"
	if !isConstant || !setsPosition || position >= uint64(len(s.table)) {
		s.points = append(s.points, point{at: at})
	} else if target := s.table[position]; target < uint64(len(s.segments)) {
		size := (at - s.segments[target]) / goBytesPerByte
		s.points = append(s.points, point{at: s.previous[0], size: size})
	}
}

func (s *goScanner) onCall(callee uint64) {
	switch {
	case callee < s.imports: // the import counts its own work
	case s.depth > s.level: // in an if instruction, Go only panics or grows the stack
		s.rareCalls = append(s.rareCalls, callee-s.imports)
	default:
		s.directCalls = append(s.directCalls, callee-s.imports)
	}
}

// resolveGoCalls sets the field calls of the Go functions. Many small ones call only to panic or to
// grow the stack. They need no first point, because those callees get one.
func resolveGoCalls(all []scannedFunction) {
	for i := range all {
		f := &all[i]
		for _, callee := range f.directCalls {
			if callee < uint64(len(all)) && all[callee].neverReturns {
				f.rareCalls = append(f.rareCalls, callee)
			} else {
				f.calls = true
			}
		}
		for _, callee := range f.rareCalls {
			if callee < uint64(len(all)) {
				all[callee].calls = true
			}
		}
	}
}
