package wasm

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"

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
	case "args_get", "sched_yield":
		return succeed
	case "fd_close", "fd_fdstat_set_flags": // the descriptor stays open and keeps its flags
		return withFile(succeed)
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
		return withFile(fdStat)
	case "fd_read":
		return fdRead
	case "fd_write":
		return fdWrite
	case "poll_oneoff":
		return poll
	case "proc_exit":
		return exit
	case "random_get":
		return random
	}
	if kind, _, _ := strings.Cut(name, "_"); kind == "fd" || kind == "sock" || kind == "path" {
		if name != "path_symlink" { // its first argument is not a descriptor
			return withFile(unsupported)
		}
	}
	return unsupported
}

// wasiTypes lists the types of the WASI functions that are implemented.
var wasiTypes = map[string]string{
	"args_get": "i32 i32 -> i32", "args_sizes_get": "i32 i32 -> i32",
	"environ_get": "i32 i32 -> i32", "environ_sizes_get": "i32 i32 -> i32",
	"clock_res_get": "i32 i32 -> i32", "clock_time_get": "i32 i64 i32 -> i32",
	"fd_close": "i32 -> i32", "fd_fdstat_get": "i32 i32 -> i32",
	"fd_fdstat_set_flags": "i32 i32 -> i32", "fd_prestat_get": "i32 i32 -> i32",
	"fd_prestat_dir_name": "i32 i32 i32 -> i32", "fd_read": "i32 i32 i32 i32 -> i32",
	"fd_write": "i32 i32 i32 i32 -> i32", "poll_oneoff": "i32 i32 i32 i32 -> i32",
	"proc_exit": "i32", "random_get": "i32 i32 -> i32", "sched_yield": "-> i32",
}

// WASI error numbers.
const (
	errnoAgain        = 6
	errnoBadFile      = 8
	errnoInvalid      = 28
	errnoNotSupported = 52
)

// WASI file types and flags.
const (
	terminal    = 2
	stream      = 6
	nonblocking = 4
	hangup      = 1
)

// WASI rights.
const (
	rightRead  = 1 << 1
	rightWrite = 1 << 6
	rightPoll  = 1 << 27
)

// WASI clocks. The others are the monotonic clock and two that measure CPU time. All three return
// the simulated time.
const (
	realtimeClock = 0
	clockCount    = 4
)

// The standard file descriptors. Standard input is empty.
const (
	stdin = iota
	stdout
	stderr
)

// rights returns the rights of a file descriptor, or 0 if it is not open.
func (i *instance) rights(fd uint64) uint64 {
	switch {
	case fd == stdin, fd == eventsFile && i.program.threads:
		return rightRead | rightPoll
	case fd == stdout, fd == stderr:
		return rightWrite | rightPoll
	}
	return 0
}

// withFile returns a function that calls f if the first argument is an open file descriptor.
func withFile(f hostFunction) hostFunction {
	return func(i *instance, stack []uint64) {
		if len(stack) > 0 && i.rights(stack[0]) == 0 {
			stack[0] = errnoBadFile
			return
		}
		f(i, stack)
	}
}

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
	part := layout.Part(i.bytes(), 0, uint32(at), uint32(size))
	i.hostWork += uint64(len(part)) / 4 // the next call to charge checks the limit
	return part
}

func resolution(i *instance, stack []uint64) {
	if stack[0] >= clockCount {
		stack[0] = errnoInvalid
		return
	}
	i.put64(stack[1], 1)
	stack[0] = 0
}

// wallClockStart is the wall clock time at the start of every run, in nanoseconds since the Unix
// epoch. The value is arbitrary.
const wallClockStart = 1_700_000_000_000_000_000

func clockTime(i *instance, stack []uint64) {
	if stack[0] >= clockCount {
		stack[0] = errnoInvalid
		return
	}
	i.put64(stack[2], i.timeOf(stack[0]))
	stack[0] = 0
}

// timeOf returns the current time of a clock.
func (i *instance) timeOf(clock uint64) uint64 {
	if clock == realtimeClock {
		return uint64(i.now + wallClockStart + i.clockOffset)
	}
	return uint64(i.now)
}

func random(i *instance, stack []uint64) {
	buf := i.slice(stack[0], stack[1])
	i.charge(16 * uint64(len(buf)))
	for ; len(buf) > 0; buf = buf[1:] {
		buf[0] = byte(i.random(256))
	}
	stack[0] = 0
}

// fdStat implements fd_fdstat_get. Standard output and standard error are terminals, so that a
// libc flushes each line. Other files are streams, and eventsFile is nonblocking.
func fdStat(i *instance, stack []uint64) {
	stat := i.slice(stack[1], 24)
	clear(stat)
	stat[0] = stream
	switch uint32(stack[0]) {
	case stdout, stderr:
		stat[0] = terminal
	case eventsFile:
		stat[2] = nonblocking
	}
	binary.LittleEndian.PutUint64(stat[8:], i.rights(stack[0]))
	stack[0] = 0
}

// outputMax is the maximum number of bytes of printed output that an instance keeps.
const outputMax = 4096

// fdWrite implements fd_write. It keeps the end of the output for the trace and for error messages.
func fdWrite(i *instance, stack []uint64) {
	if i.rights(stack[0])&rightWrite == 0 {
		stack[0] = errnoBadFile
		return
	}
	var written uint32
	for n := range stack[2] {
		text := i.ioVector(stack[1], n)
		written += uint32(len(text))
		i.print(text)
	}
	i.put32(stack[3], written)
	stack[0] = 0
}

// print appends text to the instance's output.
func (i *instance) print(text []byte) {
	kept := lastBytes(text, outputMax)
	all := keepFatalError(append(i.output, kept...))
	i.output = append(all[:0], lastBytes(all, outputMax)...)
	i.omitted += len(text) - len(kept) + len(all) - len(i.output)
}

// lastBytes returns at most size bytes from the end of text, without splitting a character.
func lastBytes(text []byte, size int) []byte {
	if len(text) <= size {
		return text
	}
	text = text[len(text)-size:]
	for n := 1; n < utf8.UTFMax && !utf8.RuneStart(text[0]); n++ {
		text = text[1:]
	}
	return text
}

// ioVector returns the nth buffer of the iovec array at an address.
func (i *instance) ioVector(at, n uint64) []byte {
	i.charge(128)
	pair := i.slice(at+8*n, 8)
	return layout.Part(i.bytes(), 0, binary.LittleEndian.Uint32(pair),
		binary.LittleEndian.Uint32(pair[4:]))
}

func fdRead(i *instance, stack []uint64) {
	switch {
	case i.rights(stack[0])&rightRead == 0:
		stack[0] = errnoBadFile
	case stack[0] == eventsFile:
		readEvents(i, stack)
	default:
		i.put32(stack[3], 0) // end of file
		stack[0] = 0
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
	if !i.idle {
		stack[0] = errnoAgain
		return
	}
	var read uint32
	for n := uint64(0); n < stack[2] && i.idle; n++ {
		if buf := i.ioVector(stack[1], n); len(buf) > 0 {
			buf[0] = 0
			read = 1
			i.idle = false
		}
	}
	i.put32(stack[3], read)
	stack[0] = 0
}

// Sizes and event types of poll_oneoff's arguments and results.
const (
	subscriptionSize = 48
	eventSize        = 32
	clockEvent       = 0
	readEvent        = 1
	writeEvent       = 2
)

// sleepsMax is the maximum number of sleeps in one call into a module. Sleeping does not advance
// the clock. Some sleeps must be allowed, because the Go runtime sleeps before it prints a panic
// message.
const sleepsMax = 1000

// A subscription is an element of poll_oneoff's first argument.
type subscription []byte

func (s subscription) kind() byte { return s[8] }

// target returns the clock or the file descriptor.
func (s subscription) target() uint64 { return uint64(binary.LittleEndian.Uint32(s[16:])) }

// remaining returns the time until a clock subscription is due, or 0 if it is due.
func (i *instance) remaining(s subscription) uint64 {
	timeout := binary.LittleEndian.Uint64(s[24:])
	if s[40]&1 != 0 { // the timeout is an absolute time
		timeout -= min(timeout, i.timeOf(s.target()))
	}
	return timeout
}

// poll implements poll_oneoff. It returns the events that have occurred. If there are none, all of
// the module's threads are blocked.
func poll(i *instance, stack []uint64) {
	in := stack[0]
	out := stack[1]
	count := stack[2]
	stack[0] = errnoInvalid
	var events uint32
	report := func(s subscription, errno, flags byte) {
		event := [eventSize]byte{8: errno, 10: s.kind(), 24: flags}
		copy(event[:8], s) // userdata
		copy(i.slice(out+uint64(events)*eventSize, eventSize), event[:])
		events++
	}
	var timer, waiter subscription // the earliest clock, and the read of eventsFile
	for n := range count {
		i.charge(32)
		s := subscription(i.slice(in+n*subscriptionSize, subscriptionSize))
		switch kind := s.kind(); {
		case kind > writeEvent, kind == clockEvent && s.target() >= clockCount:
			return
		case kind == clockEvent && i.remaining(s) == 0:
			report(s, 0, 0)
		case kind == clockEvent:
			if timer == nil || i.remaining(s) < i.remaining(timer) {
				timer = s
			}
		case kind == readEvent && i.rights(s.target())&rightRead == 0,
			kind == writeEvent && i.rights(s.target())&rightWrite == 0:
			report(s, errnoBadFile, 0)
		case s.target() == eventsFile:
			waiter = s
		case s.target() == stdin:
			report(s, 0, hangup)
		default:
			report(s, 0, 0)
		}
	}
	switch {
	case count == 0:
		return
	case events > 0:
	case waiter != nil:
		i.wake = 0
		i.idle = true
		if timer != nil && i.remaining(timer) <= uint64(math.MaxInt64-i.now) {
			i.wake = i.now + int64(i.remaining(timer))
		}
		report(waiter, 0, 0)
	default:
		i.sleep()
		report(timer, 0, 0)
	}
	i.put32(stack[3], events)
	stack[0] = 0
}

// sleep ends the call unless the module may sleep.
func (i *instance) sleep() {
	i.sleeps++
	switch {
	case !i.program.threads:
		panic("it waits in a step, which must return")
	case i.sleeps > sleepsMax:
		panic("its State waits, perhaps for a lock, and must return at once")
	}
}
