package wasm

import (
	"encoding/binary"
	"fmt"

	"raftkv/sim/guest/wasm/layout"
)

// A hostFunction implements an import. It reads its arguments from stack and writes its result
// there.
type hostFunction func(i *instance, stack []uint64)

// functionNamed returns the implementation of an import, or nil if there is none. Every WASI
// function can be imported, but most of them always fail, so a module cannot reach the host's
// files, sockets, or clocks.
func functionNamed(from, name string) hostFunction {
	if from == "sim" {
		return simImport(name)
	}
	if from != "wasi_snapshot_preview1" {
		return nil
	}
	switch name {
	case "args_get", "fd_close", "fd_fdstat_set_flags", "sched_yield":
		return succeed
	case "args_sizes_get":
		return emptySizes
	case "environ_sizes_get":
		return environSizes
	case "environ_get":
		return environGet
	case "fd_prestat_get", "fd_prestat_dir_name":
		return func(_ *instance, stack []uint64) { stack[0] = errnoBadFile }
	case "clock_res_get":
		return resolution
	case "clock_time_get":
		return clockTime
	case "fd_fdstat_get":
		return fdStat
	case "fd_read":
		return readEvents
	case "fd_write":
		return fdWrite
	case "poll_oneoff":
		return poll
	case "proc_exit":
		return exit
	case "random_get":
		return random
	}
	return unsupported
}

// WASI error numbers.
const (
	errnoAgain        = 6
	errnoBadFile      = 8
	errnoNotSupported = 52
)

// WASI file types and flags.
const (
	terminal    = 2
	stream      = 6
	nonblocking = 4
)

func succeed(_ *instance, stack []uint64) { stack[0] = 0 }

func unsupported(_ *instance, stack []uint64) {
	if len(stack) > 0 {
		stack[0] = errnoNotSupported
	}
}

// emptySizes implements args_sizes_get. A module has no arguments.
func emptySizes(i *instance, stack []uint64) {
	i.put32(stack[0], 0)
	i.put32(stack[1], 0)
	stack[0] = 0
}

func (i *instance) put32(at uint64, value uint32) {
	if !i.memory.WriteUint32Le(uint32(at), value) {
		i.slice(at, 4) // panics with a description of the bad address
	}
}

func (i *instance) put64(at, value uint64) {
	if !i.memory.WriteUint64Le(uint32(at), value) {
		i.slice(at, 8)
	}
}

func (i *instance) slice(at, size uint64) []byte {
	return layout.Part(i.bytes(), 0, uint32(at), uint32(size))
}

func resolution(i *instance, stack []uint64) {
	i.put64(stack[1], 1)
	stack[0] = 0
}

// wallClockStart is the wall clock time at the start of every run, in nanoseconds since the Unix
// epoch. The value is arbitrary.
const wallClockStart = 1_700_000_000_000_000_000

func clockTime(i *instance, stack []uint64) {
	now := i.now
	if uint32(stack[0]) == 0 { // CLOCK_REALTIME
		now += wallClockStart + i.clockOffset
	}
	i.put64(stack[2], uint64(now))
	stack[0] = 0
}

func random(i *instance, stack []uint64) {
	for buf := i.slice(stack[0], stack[1]); len(buf) > 0; buf = buf[1:] {
		buf[0] = byte(i.random(256))
	}
	stack[0] = 0
}

// fdStat implements fd_fdstat_get. Standard output and standard error are terminals, so that a
// libc flushes each line. Other files are streams, and eventsFile is nonblocking.
func fdStat(i *instance, stack []uint64) {
	stat := i.slice(stack[1], 24)
	clear(stat)
	switch stat[0] = stream; uint32(stack[0]) {
	case 1, 2:
		stat[0] = terminal
	case eventsFile:
		stat[2] = nonblocking
	}
	stack[0] = 0
}

// outputMax is the maximum number of bytes of printed output that an instance keeps.
const outputMax = 4096

// fdWrite implements fd_write. It keeps the end of the output for the trace and for error messages.
func fdWrite(i *instance, stack []uint64) {
	var written uint32
	for n := range stack[2] {
		pair := i.slice(stack[1]+8*n, 8)
		at, size := binary.LittleEndian.Uint32(pair), binary.LittleEndian.Uint32(pair[4:])
		i.print(layout.Part(i.bytes(), 0, at, size))
		written += size
	}
	i.put32(stack[3], written)
	stack[0] = 0
}

// print appends text to the instance's output.
func (i *instance) print(text []byte) {
	i.output = append(i.output, text...)
	if more := len(i.output) - outputMax; more > 0 {
		i.output = append(i.output[:0], i.output[more:]...)
		i.omitted += more
	}
}

func exit(_ *instance, stack []uint64) {
	panic(fmt.Errorf("it has ended itself, with exit code %d", uint32(stack[0])))
}

// A module with its own threads, such as goroutines, cannot tell when all of them are blocked. It
// finds out by reading from eventsFile, which has no data. Once every thread is blocked, the
// module's runtime calls [poll] with the time of its next timer. The simulator records that time
// and makes the file readable, so that the call into the module returns.

const eventsFile = 3

func readEvents(i *instance, stack []uint64) {
	if uint32(stack[0]) != eventsFile {
		stack[0] = errnoBadFile
		return
	}
	if !i.idle {
		stack[0] = errnoAgain
		return
	}
	i.idle = false
	pair := i.slice(stack[1], 4)
	layout.Part(i.bytes(), 0, binary.LittleEndian.Uint32(pair), 1)[0] = 0
	i.put32(stack[3], 1)
	stack[0] = 0
}

// Sizes and event types of poll_oneoff's arguments and results.
const (
	subscriptionSize = 48
	eventSize        = 32
	clockEvent       = 0
	readEvent        = 1
)

// sleepsMax is the maximum number of sleeps in one call into a module. Sleeping does not advance
// the clock. Some sleeps must be allowed, because the Go runtime sleeps before it prints a panic
// message.
const sleepsMax = 1000

func poll(i *instance, stack []uint64) {
	in, out, count := stack[0], stack[1], stack[2]
	var wake int64
	sleeps, waits := true, -1
	for n := range count {
		s := i.slice(in+n*subscriptionSize, subscriptionSize)
		switch s[8] {
		case clockEvent:
			after := int64(binary.LittleEndian.Uint64(s[24:]))
			if s[40]&1 != 0 { // the timeout is an absolute time
				if after -= i.now; binary.LittleEndian.Uint32(s[16:]) == 0 {
					after -= wallClockStart + i.clockOffset
				}
			}
			if after <= 0 {
				sleeps = false
			} else if at := i.now + after; at > 0 && (wake == 0 || at < wake) {
				wake = at
			}
		case readEvent:
			if binary.LittleEndian.Uint32(s[16:]) == eventsFile {
				waits = int(n)
			}
		}
	}
	happened := uint32(0)
	if sleeps && waits < 0 {
		i.sleeps++
		switch {
		case !i.threads:
			panic("it waits in a step, which must return")
		case i.sleeps > sleepsMax:
			panic("its State waits, perhaps for a lock, and must return at once")
		}
	} else if sleeps {
		i.wake, i.idle = wake, true
		event := i.slice(out, eventSize)
		clear(event)
		copy(event, i.slice(in+uint64(waits)*subscriptionSize, 8))
		event[10] = readEvent
		happened = 1
	}
	i.put32(stack[3], happened)
	stack[0] = 0
}
