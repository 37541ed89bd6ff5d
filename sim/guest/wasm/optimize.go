package wasm

import (
	"bytes"
	"encoding/binary"

	"raftkv/sim/guest/wasm/internal/optimizer"
	"raftkv/sim/internal/system/gorelease"
)

// goVersion returns the version of Go that built the module, or "" if Go did not build it.
func (l sectionList) goVersion() string {
	for _, s := range l {
		name, contents := s.custom()
		_, rest, found := bytes.Cut(contents, []byte("\x08language\x01\x02Go"))
		if r := (reader{rest: rest}); name == "producers" && found {
			return string(r.take(int(r.number())))
		}
	}
	return ""
}

// adaptGo returns a module that starts and reads the clock faster than code, if Go built that. It
// makes no assumption about the release.
func adaptGo(code []byte) []byte {
	sections, ok := splitSections(code)
	if !ok || sections.goVersion() == "" {
		return code
	}
	m, clock, ok := sections.goModule()
	if !ok {
		return code
	}
	if clock >= 0 {
		sections.setBodies(sections.addLocalClock(m.Bodies, uint64(clock),
			uint64(m.Functions[clock]), uint64(len(m.Functions))))
	}
	sections.mergeData(m.Memory)
	return sections.join(code[:8])
}

// optimize returns a module that behaves like code but runs faster, if a tested release of Go built
// that. It also returns the number of functions that it has changed.
func optimize(code []byte) (changed []byte, functions int) {
	sections, ok := splitSections(code)
	if !ok || !gorelease.IsTested(sections.goVersion()) {
		return code, 0
	}
	m, _, ok := sections.goModule()
	if !ok {
		return code, 0
	}
	functions = optimizer.Optimize(m, inParallel)
	sections.setBodies(m.Bodies)
	return sections.join(code[:8]), functions
}

// setBodies replaces the code section.
func (l *sectionList) setBodies(bodies [][]byte) {
	size := binary.MaxVarintLen32
	for _, body := range bodies {
		size += binary.MaxVarintLen32 + len(body)
	}
	section := binary.AppendUvarint(make([]byte, 0, size), uint64(len(bodies)))
	for _, body := range bodies {
		section = append(binary.AppendUvarint(section, uint64(len(body))), body...)
	}
	l.set(codeSection, section)
}

// goModule returns the module's functions, and the index of the import clock_time_get or -1. It
// fails if the module is malformed or imports anything but functions.
func (l sectionList) goModule() (m *optimizer.Module, clock int, ok bool) {
	m = &optimizer.Module{Types: l.signatures(), Names: l.functionNames()}
	clock = -1
	addFunction := func(r *reader) {
		t := r.number()
		m.Functions = append(m.Functions, int(t))
		r.failed = r.failed || t >= uint64(len(m.Types))
	}
	ok = l.each(importSection, func(r *reader) {
		from := string(r.take(int(r.number())))
		name := string(r.take(int(r.number())))
		if from == "wasi_snapshot_preview1" && name == "clock_time_get" {
			clock = len(m.Functions)
		}
		r.failed = r.number() != exportFunction || r.failed
		addFunction(r)
	})
	ok = ok && l.each(functionSection, addFunction) && l.each(memorySection, func(r *reader) {
		hasMaximum := r.number() & 1
		m.Memory = int64(min(r.number(), memoryMax)) << 16
		r.skip(hasMaximum)
	}) && l.each(codeSection, func(r *reader) {
		m.Bodies = append(m.Bodies, r.take(int(r.number())))
	})
	return m, clock, ok && uint64(len(m.Bodies)) == l.count(functionSection)
}

// mergeData replaces the data segments with a single one, if they all have constant addresses below
// size. Go's linker emits up to 100,000 segments to save space, and wazero spends tens of
// milliseconds on them for each instance.
func (l *sectionList) mergeData(size int64) {
	var memory []byte
	ok := l.body(dataCountSection) == nil && l.body(dataSection) != nil
	complete := l.each(dataSection, func(r *reader) {
		ok = ok && string(r.take(2)) == "\x00\x41" // active, at an i32.const
		text := r.rest
		at := r.number()
		ok = ok && !r.failed && text[len(text)-len(r.rest)-1]&0x40 == 0 && r.take(1)[0] == opEnd
		data := r.take(int(r.number()))
		ok = ok && at < 1<<31 && int64(at)+int64(len(data)) <= size
		if ok {
			memory = append(memory, make([]byte, max(0, int(at)+len(data)-len(memory)))...)
			copy(memory[at:], data)
		}
	})
	if ok && complete {
		segment := assembly{1, 0}.i32(0).with(opEnd, uint64(len(memory)))
		l.set(dataSection, append(segment, memory...))
	}
}

// functionNames returns the names in a name section that starts with the names of functions.
func (l sectionList) functionNames() map[int]string {
	const functionNames = 1 // the ID of the subsection
	names := map[int]string{}
	for _, s := range l {
		name, contents := s.custom()
		if r := (reader{rest: contents}); name == "name" && r.number() == functionNames {
			r.skip(1) // size
			for count := r.number(); count > 0 && !r.failed; count-- {
				index := int(r.number())
				names[index] = string(r.take(int(r.number())))
			}
		}
	}
	return names
}
