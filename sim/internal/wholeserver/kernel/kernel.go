// Package kernel is the operating system of a simulated machine, on which an unmodified Go server
// runs as a WebAssembly command. It implements WASI preview 1, and the further calls for sockets,
// syncs, mappings, and signals that package wasmbuild adds to the standard library.
//
// A process is a coroutine. It runs until it blocks, changes a file, or has used up a slice of
// work, and then returns control to the simulator. Virtual time passes only in between.
//
// Start reading at [Process] in process.go.
//
//	kernel.go      machines, and the interfaces to the simulator and to programs
//	process.go     running and suspending a process
//	slice.go       slices of work, and preemption
//	calls.go       the table of calls, and those about the process itself
//	cover.go       the counters of statement coverage
//	stacks.go      the stacks of goroutines
//	descriptor.go  reading, writing, and closing descriptors
//	poll.go        waiting for descriptors
//	device.go      the standard streams and the files in /dev
//	pipe.go        pipes, and the streams from the simulator
//	file.go        calls on open files, which package files stores
//	path.go        calls on names
//	stat.go        the attributes of files
//	sync.go        syncs
//	failure.go     disks that fail
//	lock.go        advisory locks
//	mapping.go     files that are mapped into memory
//	socket.go      calls on sockets, which package tcp implements
//	datagram.go    calls on UDP sockets
package kernel

import (
	"fmt"
	"path"
	"strings"

	"raftkv/sim/internal/wholeserver/kernel/files"
	"raftkv/sim/internal/wholeserver/kernel/tcp"
)

// A Host connects a machine to the simulator.
type Host interface {
	tcp.Link
	// WallClock returns the time of day, in nanoseconds since the start of the run.
	WallClock() int64
	// Random returns a number in [0, n).
	Random(n int) int
	// Print receives a line of the process's output.
	Print(line string)
	// Note receives a line about the process that is not its output.
	Note(line string)
	// Wrote reports a change to a file or a name. The argument call is the name of the system call.
	Wrote(call, path string, size int)
	// Damaged reports that a file is corrupt, or may change without a call that fails.
	Damaged(how string)
	// CallFailed reports that a call of the process has failed because of the disk.
	CallFailed(how string)
	// BeginSync starts a sync of the disk. The host calls [Process.Synced] once it has completed.
	BeginSync()
	// Hold returns how long a goroutine must stall at a source line, and Statements returns the
	// number of statements to run before the next call of Hold.
	Hold(line string, again bool) int64
	Statements() int
}

// A Program is a compiled command.
type Program interface {
	// Run executes the command until it traps or [Process.HasEnded], and returns the reason. It
	// calls [Process.Attach] first, and implements imports with [Call].
	Run(p *Process) error
	// HasPoints reports whether the command was built with preemption points.
	HasPoints() bool
}

// A CPU is the state of a running program.
type CPU interface {
	// Memory returns the program's memory. The result is valid until the program continues.
	Memory() []byte
	// SetClocks sets the times that the program reads, in nanoseconds. Each reading advances them
	// slightly, because programs use the time as a unique number.
	SetClocks(wall, monotonic int64)
	// Refuel starts a new slice, with 1/fraction of the usual work.
	Refuel(fraction uint64)
}

// Home is the working directory of every process.
const Home = "/srv"

// hostsPath is the path of the only source of host names.
const hostsPath = "/etc/hosts"

// A Machine is what survives the end of a process.
type Machine struct {
	Files *files.System
	Disk  Disk
	// Epoch is the date at which the run starts, in nanoseconds since 1970. Zero means 2030-01-01
	// UTC. It must not change once a process has started.
	Epoch int64

	hashSeed string // see [Machine.inHashOrder]

	installed []*files.Node // the files from [Machine.Install]
	missing   []string      // the calls that the timeline has shown as not implemented
	evictions []eviction

	number  int
	starts  int // the number of processes so far
	printed int // the number of bytes of their output
	network *tcp.Network
	host    Host
}

// NewMachine returns a machine with the given number, from 1, in a network of count machines.
func NewMachine(number, count int, network *tcp.Network, host Host) *Machine {
	m := &Machine{Files: files.New(host), number: number, network: network, host: host}
	for _, dir := range []string{Home, "/tmp"} {
		m.Files.Create(m.Files.Root, dir, files.Directory|0o700, files.NoFollow)
	}
	hosts := "127.0.0.1 localhost\n"
	for i := 1; i <= count; i++ {
		hosts += fmt.Sprintf("10.0.0.%d n%d\n", i, i)
	}
	m.Install(hostsPath, hosts)
	return m
}

// Install creates a durable file and its directories, or only those if the name ends with a slash.
// A relative name starts at [Home]. The text for /etc/hosts follows the machine's own entries.
// Install skips, with a note, any other file whose name is taken or invalid.
func (m *Machine) Install(name, text string) {
	if !path.IsAbs(name) {
		name = Home + "/" + name
	}
	dir := ""
	for element := range strings.SplitSeq(path.Dir(name), "/") {
		dir += element + "/"
		m.Files.Create(m.Files.Root, dir, files.Directory|0o700, files.NoFollow)
	}
	file, err := m.Files.Create(m.Files.Root, name, files.Regular|0o600, files.NoFollow)
	clean := path.Clean(name)
	switch {
	case strings.HasSuffix(name, "/"):
	case err == files.ErrExist && clean == hostsPath:
		file, _ = m.Files.Root.Lookup(hostsPath, files.NoFollow)
		m.Files.Write(file, []byte(text), file.Size())
	case err != 0 || isDevice(clean[1:]):
		m.host.Note("does not get the file " + clean + ", because the name is taken or invalid")
	default:
		m.Files.Write(file, []byte(text), 0)
		m.installed = append(m.installed, file)
	}
	m.Files.SyncAll()
}

// LockMark follows the position of a preemption point in a module if its line takes a lock.
const LockMark = " lock"
