package wasm

import (
	"encoding/binary"
	"fmt"

	"github.com/tetratelabs/wazero/api"
)

// Go's scheduler reads the clock about a dozen times per event, and a call to the host is slow. The
// time is constant during a call into the module, so the loader lets a Go module read it from
// globals instead.

// clockGlobals is the number of WASI clocks that have a global: the wall clock and the monotonic
// clock.
const clockGlobals = 2

// clockName returns the name of the exported global that holds a clock's time.
func clockName(clock uint64) string { return fmt.Sprint("sim.clock.", clock) }

// addLocalClock redirects the calls of an imported clock_time_get to a new function that reads
// globals. The module must import nothing but functions. It returns the bodies with that of the new
// function appended.
func (l *sectionList) addLocalClock(bodies [][]byte, imported, typeIndex, added uint64) [][]byte {
	first := l.count(globalSection)
	for clock := range uint64(clockGlobals) {
		l.add(globalSection, []byte{typeI64, 1, opI64Const, 0, opEnd})
		l.add(exportSection, export(clockName(clock), exportGlobal, first+clock))
	}
	l.add(functionSection, binary.AppendUvarint(nil, typeIndex))
	for i, body := range bodies {
		if len(body) <= wrapperMax {
			bodies[i] = redirect(body, imported, added)
		}
	}
	const clock, precision, result = 0, 1, 2 // the parameters

	code := assembly{0} // no locals
	code = code.with(opLocalGet, clock).i32(clockGlobals).ops(opI32GeU, opIf, typeNone).
		with(opLocalGet, clock).with(opLocalGet, precision).with(opLocalGet, result).
		with(opCall, imported).ops(opReturn, opEnd)
	if l.isCommand() {
		for global := first; global < first+clockGlobals; global++ {
			code = code.with(opGlobalGet, global).i64(readingTime).ops(opI64Add).
				with(opGlobalSet, global)
		}
	}
	code = code.with(opLocalGet, result).with(opGlobalGet, first+1).with(opGlobalGet, first).
		with(opLocalGet, clock).ops(opSelect, opI64Store, 0, 0).i32(0).ops(opEnd)
	return append(bodies, code)
}

// readingTime is the time in nanoseconds by which each reading advances the clocks of a [command].
const readingTime = 10

// wrapperMax is the maximum size in bytes of the function through which Go calls clock_time_get.
const wrapperMax = 128

// redirect returns a function's body with the calls of one function replaced by calls of another.
func redirect(body []byte, from, to uint64) []byte {
	r := reader{rest: body}
	r.skip(2 * r.number()) // the locals
	changed := append(assembly{}, body[:len(body)-len(r.rest)]...)
	for len(r.rest) > 0 {
		text := r.rest
		op := r.instruction()
		if callee, _ := binary.Uvarint(text[1:]); op == opCall && callee == from {
			changed = changed.with(opCall, to)
		} else {
			changed = append(changed, text[:len(text)-len(r.rest)]...)
		}
	}
	if r.failed {
		return body
	}
	return changed
}

// A localClock is a global that holds a clock's time, and its value.
type localClock struct {
	global api.MutableGlobal // nil if the module calls the host instead
	time   uint64
}

// setLocalClocks updates the globals that hold the time.
func (i *instance) setLocalClocks() {
	for id := range i.clocks {
		c := &i.clocks[id]
		now := i.timeOf(uint64(id))
		if c.global != nil && c.time != now {
			c.time = now
			c.global.Set(now)
		}
	}
}
