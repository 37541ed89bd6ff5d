package wasm

import (
	"encoding/binary"
	"slices"

	"raftkv/sim/guest/wasm/internal/optimizer"
)

// This file splits a module into sections and encodes instructions. The format is specified at
// https://webassembly.github.io/spec/core/binary.

// Section IDs, in file order.
const (
	customSection    = 0 // may occur anywhere
	typeSection      = 1
	importSection    = 2
	functionSection  = 3
	memorySection    = 5
	globalSection    = 6
	exportSection    = 7
	startSection     = 8
	dataCountSection = 12
	codeSection      = 10
	dataSection      = 11
)

// Kinds of imports and exports.
const (
	exportFunction = 0
	exportTable    = 1
	exportMemory   = 2
	exportGlobal   = 3
)

// Value and block types.
const (
	typeNone = 0x40
	typeI64  = 0x7e
	typeI32  = 0x7f
)

// Opcodes.
const (
	opUnreachable  = 0x00
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opEnd          = 0x0b
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	opLocalGet     = 0x20
	opGlobalGet    = 0x23
	opGlobalSet    = 0x24
	opI64Store     = 0x37
	opMemoryGrow   = 0x40
	opI32Const     = 0x41
	opI64Const     = 0x42
	opI32GeU       = 0x4f
	opI64LtS       = 0x53
	opI64GeS       = 0x59
	opI32ShrU      = 0x76
	opI64Add       = 0x7c
	opI64Sub       = 0x7d
	opI64ExtendU   = 0xad
	opMisc         = 0xfc
)

// A rawSection is a section that has not been decoded.
type rawSection struct {
	id   byte
	body []byte
}

// A sectionList holds the sections of a module in file order.
type sectionList []rawSection

// splitSections returns the sections of a module. The header must be valid.
func splitSections(code []byte) (list sectionList, ok bool) {
	r := reader{rest: code[8:]}
	for len(r.rest) > 0 {
		id := r.take(1)[0]
		list = append(list, rawSection{id, r.take(int(r.number()))})
	}
	return list, !r.failed
}

// join returns the module that consists of the header and the sections.
func (l sectionList) join(header []byte) []byte {
	size := len(header)
	for _, s := range l {
		size += 1 + binary.MaxVarintLen32 + len(s.body)
	}
	code := append(make([]byte, 0, size), header...)
	for _, s := range l {
		code = appendSection(code, s.id, s.body)
	}
	return code
}

// body returns the body of a section, or nil if the module has no such section.
func (l sectionList) body(id byte) []byte {
	if at := slices.IndexFunc(l, func(s rawSection) bool { return s.id == id }); at >= 0 {
		return l[at].body
	}
	return nil
}

// count returns the number with which a section starts, or 0 if the module has no such section.
func (l sectionList) count(id byte) uint64 {
	count, _ := binary.Uvarint(l.body(id))
	return count
}

// each calls read for each item of the vector that a section holds, and reports whether the section
// is well formed.
func (l sectionList) each(id byte, read func(*reader)) (ok bool) {
	r := reader{rest: l.body(id)}
	for count := r.number(); count > 0 && !r.failed; count-- {
		read(&r)
	}
	return l.body(id) == nil || (!r.failed && len(r.rest) == 0)
}

// signatures returns the function types of the type section.
func (l sectionList) signatures() (types []optimizer.Signature) {
	l.each(typeSection, func(r *reader) {
		r.skip(1)
		types = append(types, optimizer.Signature{Params: r.valueTypes(), Results: r.valueTypes()})
	})
	return types
}

// valueTypes skips a vector of value types and returns its length.
func (r *reader) valueTypes() (length int) {
	for count := r.number(); count > 0 && !r.failed; count-- {
		if t := r.take(1)[0]; t == 0x63 || t == 0x64 { // a reference, followed by its heap type
			r.skip(1)
		}
		length++
	}
	return length
}

// parameters returns the number of parameters of each function that is not imported. It omits
// functions whose type does not exist.
func (l sectionList) parameters() (counts []int) {
	types := l.signatures()
	l.each(functionSection, func(r *reader) {
		if t := r.number(); t < uint64(len(types)) {
			counts = append(counts, types[t].Params)
		}
	})
	return counts
}

// set replaces the body of a section, or inserts the section if the module has none.
func (l *sectionList) set(id byte, body []byte) {
	at := slices.IndexFunc(*l, func(s rawSection) bool { return s.id == id })
	if at >= 0 {
		(*l)[at].body = body
		return
	}
	// Only the data count section is out of order, and it follows all that the loader inserts.
	at = slices.IndexFunc(*l, func(s rawSection) bool { return s.id > id })
	if at < 0 {
		at = len(*l)
	}
	*l = slices.Insert(*l, at, rawSection{id, body})
}

// add appends items to the vector that a section holds.
func (l *sectionList) add(id byte, items ...[]byte) {
	r := reader{rest: l.body(id)}
	count := binary.AppendUvarint(nil, r.number()+uint64(len(items)))
	l.set(id, slices.Concat(count, r.rest, slices.Concat(items...)))
}

func (l *sectionList) remove(id byte) {
	*l = slices.DeleteFunc(*l, func(s rawSection) bool { return s.id == id })
}

// custom returns the name and the contents of a custom section. For other sections, name is empty.
func (s rawSection) custom() (name string, contents []byte) {
	if s.id != customSection {
		return "", nil
	}
	r := reader{rest: s.body}
	name = string(r.take(int(r.number())))
	return name, r.rest
}

func appendName(code []byte, name string) []byte {
	return append(binary.AppendUvarint(code, uint64(len(name))), name...)
}

// export returns an item of the export section.
func export(name string, kind byte, index uint64) []byte {
	return binary.AppendUvarint(append(appendName(nil, name), kind), index)
}

// countImports returns the number of functions and globals in an import section.
func countImports(section []byte) (functions, globals uint64, ok bool) {
	if section == nil {
		return 0, 0, true
	}
	r := reader{rest: section}
	for count := r.number(); count > 0 && !r.failed; count-- {
		r.take(int(r.number())) // module
		r.take(int(r.number())) // name
		switch r.take(1)[0] {
		case exportFunction:
			functions++
			r.skip(1)
		case exportTable:
			r.skip(1) // element type
			r.skip(1 + r.number()&1)
		case exportMemory:
			r.skip(1 + r.number()&1) // minimum, and maximum if present
		default:
			globals++
			r.skip(2)
		}
	}
	return functions, globals, !r.failed
}

// An assembly is a sequence of instructions. Its methods append to it, like the built-in append.
type assembly []byte

// ops appends opcodes and one-byte operands.
func (a assembly) ops(ops ...byte) assembly { return append(a, ops...) }

// with appends an instruction that has one unsigned operand.
func (a assembly) with(op byte, operand uint64) assembly {
	return binary.AppendUvarint(append(a, op), operand)
}

func (a assembly) i32(value int32) assembly {
	return appendSigned(append(a, opI32Const), int64(value))
}

func (a assembly) i64(value int64) assembly { return appendSigned(append(a, opI64Const), value) }

// appendSigned appends a number in signed LEB128.
func appendSigned(code []byte, value int64) []byte {
	for value < -0x40 || value >= 0x40 {
		code = append(code, byte(value)|0x80)
		value = value >> 7
	}
	return append(code, byte(value)&0x7f)
}
