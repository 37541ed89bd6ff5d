package kernel

import (
	"encoding/binary"
	"fmt"
	"slices"

	"raftkv/sim/internal/wholeserver/kernel/tcp"
)

// An errno is the result of a call: 0, or an error number of WASI.
type errno = uint64

// The errors that packages files and tcp do not define.
const (
	errAccess       errno = 2
	errAgain        errno = 6
	errBadFile      errno = 8
	errInvalid      errno = 28
	errIO           errno = 29
	errTooMany      errno = 33
	errNoDevice     errno = 43
	errNoMemory     errno = 48
	errNotSupported errno = 52
	errNotSocket    errno = 57
	errNoAddress    errno = 60
	errPipe         errno = 64
	errNotSeekable  errno = 70
)

// A Function implements an import of a program. It receives the arguments and returns the result.
// Each one first names its arguments. An argument named result is the address of further results.
type Function = func(p *Process, args []uint64) uint64

// Call returns the implementation of the import with the given name, from WASI or from the module
// "sim". An unknown call fails with ENOSYS.
func Call(name string) Function {
	for _, table := range []map[string]Function{processCalls(), fileCalls(), socketCalls()} {
		if f := table[name]; f != nil {
			return f
		}
	}
	return fail(errNotSupported)
}

func fail(err errno) Function { return func(*Process, []uint64) errno { return err } }

func processCalls() map[string]Function {
	return map[string]Function{
		"args_sizes_get":    (*Process).argSizes,
		"args_get":          (*Process).args,
		"environ_sizes_get": (*Process).envSizes,
		"environ_get":       (*Process).env,
		"clock_time_get":    (*Process).readClock,
		"random_get":        (*Process).readRandom,
		"proc_exit":         (*Process).exit,
		"sched_yield":       (*Process).onRefuel,
		"preemptible":       (*Process).preemptible,
		"offer_stacks":      (*Process).offerStacks,
		"goroutine":         (*Process).onGoroutine,
		"holder":            (*Process).onHolder,
		"frame":             (*Process).onFrame,
		"panicking":         (*Process).onPanic,
		"recovered":         (*Process).onRecovered,
		"not_implemented":   (*Process).onMissingCall,
		"process_id":        (*Process).id,
		"own_ip":            (*Process).ownIP,
		"stall":             (*Process).stall,
		"counters":          (*Process).addCounters,

		"poll_oneoff":         (*Process).poll,
		"fd_read":             (*Process).read,
		"fd_write":            (*Process).write,
		"fd_close":            (*Process).close,
		"dup":                 (*Process).dup,
		"dup2":                (*Process).dup2,
		"pipe":                (*Process).openPipe,
		"fd_fdstat_get":       (*Process).describe,
		"fd_fdstat_set_flags": fail(0),
		"requests":            (*Process).openRequests,
		"signals":             (*Process).openSignals,
	}
}

// bytes returns a part of the program's memory. It panics if the part does not exist, which ends
// the process as a segmentation fault would.
func (p *Process) bytes(at, size uint64) []byte {
	memory := p.cpu.Memory()
	if size > uint64(len(memory)) || at > uint64(len(memory))-size {
		panic(fmt.Errorf("a system call refers to the invalid address %#x", at))
	}
	return memory[at : at+size]
}

func (p *Process) text(at, size uint64) string { return string(p.bytes(at, size)) }

func (p *Process) put32(at uint64, v uint32) { binary.LittleEndian.PutUint32(p.bytes(at, 4), v) }

func (p *Process) put64(at, v uint64) { binary.LittleEndian.PutUint64(p.bytes(at, 8), v) }

func (p *Process) argSizes(a []uint64) errno { return p.sizes(p.command.Args, a) }
func (p *Process) args(a []uint64) errno     { return p.list(p.command.Args, a) }
func (p *Process) envSizes(a []uint64) errno { return p.sizes(p.command.Env, a) }
func (p *Process) env(a []uint64) errno      { return p.list(p.command.Env, a) }

// sizes implements args_sizes_get and environ_sizes_get.
func (p *Process) sizes(strings []string, a []uint64) errno {
	countResult := a[0]
	sizeResult := a[1]
	size := 0
	for _, s := range strings {
		size += len(s) + 1
	}
	p.put32(countResult, uint32(len(strings)))
	p.put32(sizeResult, uint32(size))
	return 0
}

// list implements args_get and environ_get.
func (p *Process) list(strings []string, a []uint64) errno {
	pointers := a[0]
	at := a[1]
	for i, s := range strings {
		p.put32(pointers+4*uint64(i), uint32(at))
		at += uint64(copy(p.bytes(at, uint64(len(s)+1)), s+"\x00"))
	}
	return 0
}

func (p *Process) readClock(a []uint64) errno {
	id := a[0]
	result := a[2]
	p.put64(result, uint64(p.clock(id)))
	return 0
}

func (p *Process) readRandom(a []uint64) errno {
	buffer := p.bytes(a[0], a[1])
	_, err := randomDevice{process: p}.read(buffer)
	return err
}

// missingNotedMax is the number of different calls that the timeline shows as not implemented, for
// each machine.
const missingNotedMax = 100

// onMissingCall notes a call that has failed with ENOSYS, unless the machine has noted it before.
func (p *Process) onMissingCall(a []uint64) errno {
	call := p.text(a[0], a[1])
	if len(p.missing) < missingNotedMax && !slices.Contains(p.missing, call) {
		p.missing = append(p.missing, call)
		p.host.Note("gets ENOSYS from " + call)
	}
	return 0
}

// id returns the process ID. It differs after a restart, so that a PID file is seen to be stale.
func (p *Process) id([]uint64) uint64 { return uint64(1000*p.starts + p.number) }

// ownIP returns the address of the machine's network interface.
func (p *Process) ownIP([]uint64) uint64 { return tcp.Subnet + uint64(p.number) }

// A generator is a linear congruential generator (Knuth's MMIX). Only its high bits are random.
type generator uint64

func newGenerator(h Host) generator {
	return generator(h.Random(1<<30))<<30 | generator(h.Random(1<<30))
}

// below returns a number in [0, n). The argument must be less than 2³².
func (g *generator) below(n int) int {
	*g = *g*6364136223846793005 + 1442695040888963407
	return int(uint64(*g) >> 32 * uint64(n) >> 32)
}
