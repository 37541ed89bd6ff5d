package optimizer

import (
	"encoding/binary"
	"slices"
)

// An opcode is a WebAssembly opcode, with its prefix in the high byte, or a pseudo-instruction.
type opcode uint16

const (
	opUnreachable  opcode = 0x00
	opNop          opcode = 0x01
	opBlock        opcode = 0x02
	opLoop         opcode = 0x03
	opIf           opcode = 0x04
	opEnd          opcode = 0x0b
	opBr           opcode = 0x0c
	opBrIf         opcode = 0x0d
	opBrTable      opcode = 0x0e
	opReturn       opcode = 0x0f
	opCall         opcode = 0x10
	opCallIndirect opcode = 0x11
	opDrop         opcode = 0x1a
	opSelect       opcode = 0x1b
	opLocalGet     opcode = 0x20
	opLocalSet     opcode = 0x21
	opLocalTee     opcode = 0x22
	opGlobalGet    opcode = 0x23
	opGlobalSet    opcode = 0x24
	opI32Load      opcode = 0x28 // the first load
	opI64Load      opcode = 0x29
	opI32Load8U    opcode = 0x2d
	opI64Load8U    opcode = 0x31
	opI64Load16U   opcode = 0x33
	opI64Load32U   opcode = 0x35 // the last load
	opI64Store     opcode = 0x37
	opI64Store8    opcode = 0x3c
	opI64Store16   opcode = 0x3d
	opI64Store32   opcode = 0x3e // the last store
	opI32Const     opcode = 0x41
	opI64Const     opcode = 0x42
	opF32Const     opcode = 0x43
	opF64Const     opcode = 0x44
	opI32Eqz       opcode = 0x45
	opI32Eq        opcode = 0x46
	opI32LtU       opcode = 0x49
	opI32GeU       opcode = 0x4f
	opI64Eqz       opcode = 0x50
	opI64Eq        opcode = 0x51
	opI64LtS       opcode = 0x53
	opI32Add       opcode = 0x6a
	opI32Sub       opcode = 0x6b
	opI64Add       opcode = 0x7c
	opI64Sub       opcode = 0x7d
	opI32Wrap      opcode = 0xa7
	opI64ExtendU   opcode = 0xad
	opLastNumeric  opcode = 0xc4
	opTruncSat     opcode = 0xfc00 // the first of eight
	opMemoryCopy   opcode = 0xfc0a
	opMemoryFill   opcode = 0xfc0b
	opV128Load     opcode = 0xfd00
	opV128Store    opcode = 0xfd0b
	opV128Zero     opcode = 0xfd0c // v128.const 0
)

// Pseudo-instructions. SP is the value of Go's stack pointer at the start of the function.
const (
	opFrame    opcode = 0x100 + iota // pushes SP+n as an i32
	opFrame64                        // pushes SP+n as an i64
	opSetSP                          // sets the stack pointer to SP+n
	opGoReturn                       // sets the stack pointer to SP+n and returns 0
	opBase                           // pushes the base address of a load or store; see [base]
)

// Value types, and the type of a block that has no parameters or results.
const (
	typeNone = 0x40
	typeI32  = 0x7f
)

// Go's registers.
const (
	localPC  = 0 // the position at which to start or continue
	localSP  = 1 // a copy of globalSP
	globalSP = 0
	globalG  = 2 // the current goroutine
)

// An instruction is a decoded instruction.
type instruction struct {
	op   opcode
	base base  // for opBase
	n    int64 // the constant, index, or memory offset; for opBase, the end offset of the access
}

func op(code opcode, n int64) instruction { return instruction{op: code, n: n} }

func (c opcode) isLoad() bool { return (c >= opI32Load && c <= opI64Load32U) || c == opV128Load }

func (c opcode) isStore() bool {
	return (c > opI64Load32U && c <= opI64Store32) ||
		c == opV128Store
}

func (c opcode) isCall() bool { return c == opCall || c == opCallIndirect }

// width returns the number of bytes that a load or store accesses.
func (c opcode) width() int64 {
	if c > opI64Store32 {
		return 16
	}
	const widths = "4848" + "1122" + "112244" + "4848" + "12" + "124" // in order of opcode
	return int64(widths[c-opI32Load] - '0')
}

// effect returns how many operands an instruction pops and how many it pushes. It does not handle
// structured control instructions.
func (m *Module) effect(in instruction) (pops, pushes int) {
	switch c := in.op; {
	case c == opCall:
		t := m.Types[m.Functions[in.n]]
		return t.Params, t.Results
	case c == opCallIndirect:
		return m.Types[in.n].Params + 1, m.Types[in.n].Results
	case c == opUnreachable, c == opSetSP, c == opGoReturn:
		return 0, 0
	case c == opReturn, c == opDrop, c == opLocalSet, c == opGlobalSet:
		return 1, 0
	case c == opLocalGet, c == opGlobalGet, c >= opI32Const && c <= opF64Const, c == opV128Zero,
		c == opFrame, c == opFrame64:
		return 0, 1
	case c.isStore():
		return 2, 0
	case c == opSelect:
		return 3, 1
	case c == opMemoryCopy, c == opMemoryFill:
		return 3, 0
	case c >= opI32Eq && c <= 0x66 && c != opI64Eqz, // comparisons
		c >= opI32Add && c <= 0x78, c >= opI64Add && c <= 0x8a, // integer arithmetic
		c >= 0x92 && c <= 0x98, c >= 0xa0 && c <= 0xa6: // floating-point arithmetic
		return 2, 1
	}
	return 1, 1
}

// A decoder reads the body of a function. Its results are meaningless once failed is set.
type decoder struct {
	*Module
	rest   []byte
	locals []byte // the types of the locals, starting with the parameter
	failed bool
}

// take returns the next n bytes, where n is at most 8.
func (d *decoder) take(n int) []byte {
	if n > len(d.rest) {
		d.failed = true
		d.rest = nil
		return make([]byte, 8)
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

// below reads an unsigned number that must be less than limit.
func (d *decoder) below(limit int64) int64 {
	value, n := binary.Uvarint(d.rest)
	if n <= 0 || value >= uint64(limit) {
		d.failed = true
		d.rest = nil
		return 0
	}
	d.rest = d.rest[n:]
	return int64(value)
}

func (d *decoder) signed() (value int64) {
	for shift := 0; ; shift += 7 {
		b := d.take(1)[0]
		if b < 0x80 {
			return value | int64(int8(b<<1)>>1)<<shift
		}
		value |= int64(b&0x7f) << shift
	}
}

// Go's functions have fewer than registers locals, and fewer than positions values of localPC.
const (
	registers = 64
	positions = 1 << 16
)

// decode returns the types of a function's locals, its instructions except for nops, and the
// labels of its br_table. It fails on code that Go's compiler does not emit.
func (m *Module) decode(body []byte) (locals []byte, code []instruction, table []int, ok bool) {
	d := decoder{Module: m, rest: body, locals: []byte{typeI32}}
	for range d.below(registers) {
		count := d.below(registers)
		d.locals = append(d.locals, slices.Repeat(d.take(1)[:1], int(count))...)
	}
	code = make([]instruction, 0, len(d.rest)/2+1)
	for len(d.rest) > 0 && !d.failed {
		in := d.instruction()
		if in.op == opBrTable {
			d.failed = d.failed || table != nil
			for range in.n + 1 {
				table = append(table, int(d.below(in.n+1)))
			}
		}
		if in.op != opNop {
			code = append(code, in)
		}
	}
	return d.locals, code, table, !d.failed
}

// instruction reads an instruction, except for the labels of a br_table.
func (d *decoder) instruction() instruction {
	in := op(opcode(d.take(1)[0]), 0)
	ok := true
	switch c := in.op; {
	case c >= opBlock && c <= opIf:
		ok = d.take(1)[0] == typeNone
	case c >= opBr && c <= opBrTable:
		in.n = d.below(positions)
	case c == opCall:
		in.n = d.below(int64(len(d.Functions)))
	case c == opCallIndirect:
		in.n = d.below(int64(len(d.Types)))
		d.below(1) // the table
	case c >= opLocalGet && c <= opLocalTee:
		in.n = d.below(int64(len(d.locals)))
	case c == opGlobalGet, c == opGlobalSet:
		in.n = d.below(registers)
	case c.isLoad(), c.isStore():
		d.below(4) // the alignment is only a hint
		in.n = d.below(1 << 30)
	case c == opI32Const, c == opI64Const:
		in.n = d.signed()
	case c == opF32Const:
		in.n = int64(binary.LittleEndian.Uint32(d.take(4)))
	case c == opF64Const:
		in.n = int64(binary.LittleEndian.Uint64(d.take(8)))
	case c == opTruncSat>>8:
		in.op = opTruncSat + opcode(d.below(0x100))
		switch in.op {
		case opMemoryCopy:
			d.take(2)
		case opMemoryFill:
			d.take(1)
		default:
			ok = in.op < opTruncSat+8
		}
	default:
		isNumeric := c >= opI32Eqz && c <= opLastNumeric
		isControl := c <= opNop || c == opEnd || c == opReturn
		ok = isNumeric || isControl || c == opDrop || c == opSelect
	}
	d.failed = d.failed || !ok
	return in
}

// encode appends an instruction that is not a pseudo-instruction.
func encode(code []byte, in instruction) []byte {
	if in.op > 0xff {
		code = append(code, byte(in.op>>8))
	}
	code = append(code, byte(in.op))

	switch c := in.op; {
	case c >= opBlock && c <= opIf:
		return append(code, typeNone)
	case c == opBr, c == opBrIf, c == opCall, c >= opLocalGet && c <= opGlobalSet:
		return binary.AppendUvarint(code, uint64(in.n))
	case c == opCallIndirect:
		return append(binary.AppendUvarint(code, uint64(in.n)), 0)
	case c.isLoad(), c.isStore():
		return binary.AppendUvarint(append(code, 0), uint64(in.n))
	case c == opI32Const, c == opI64Const:
		for ; in.n < -0x40 || in.n >= 0x40; in.n >>= 7 {
			code = append(code, byte(in.n)|0x80)
		}
		return append(code, byte(in.n)&0x7f)
	case c == opF32Const:
		return binary.LittleEndian.AppendUint32(code, uint32(in.n))
	case c == opF64Const:
		return binary.LittleEndian.AppendUint64(code, uint64(in.n))
	case c == opMemoryCopy:
		return append(code, 0, 0)
	case c == opMemoryFill:
		return append(code, 0)
	case c == opV128Zero:
		return append(code, make([]byte, 16)...)
	}
	return code
}
