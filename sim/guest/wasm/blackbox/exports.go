//go:build wasip1

package blackbox

import (
	"bytes"
	"os"
	"time"
	"unsafe"

	"raftkv/sim/guest/wasm/internal/threads"
)

// This file declares the imports of sim.h and defines the exports.

var (
	startServer func(*Config) Server
	server      Server
	started     = make(chan struct{}) // closed when server is set
	syncs       []chan struct{}       // one for each unfinished Sync, oldest first

	describeMessage func(name string, data []byte) string // may be nil
)

// boot is struct sim_boot.
type boot struct {
	id, servers, restarted                        int64
	minElection, maxElection, heartbeat           time.Duration
	snapshotEvery, trailingEntries, snapshotChunk int64
}

//go:wasmexport on_boot
func onBoot(at unsafe.Pointer) {
	if startServer == nil {
		panic("blackbox: no init function has called Run")
	}
	b := *(*boot)(at)
	threads.Start()
	seedRandom()
	threads.MayStall = true
	threads.Run(func() {
		server = startServer(&Config{
			ID: int(b.id), Servers: int(b.servers), Restarted: b.restarted != 0,
			MinElection: b.minElection, MaxElection: b.maxElection, Heartbeat: b.heartbeat,
			SnapshotEvery: int(b.snapshotEvery), TrailingEntries: int(b.trailingEntries),
			SnapshotChunk: int(b.snapshotChunk),
		})
		close(started)
	})
}

//go:wasmexport on_message
func onMessage(from uint32, at unsafe.Pointer, size uint32) {
	data := clone(at, size)
	threads.Run(func() {
		<-started
		server.Receive(int(from), data)
	})
}

//go:wasmexport on_submit
func onSubmit(request uint64, at unsafe.Pointer, size uint32) {
	command := clone(at, size)
	threads.Run(func() {
		<-started
		server.Submit(request, command)
	})
}

//go:wasmexport on_lost
func onLost(to uint32, at unsafe.Pointer, size uint32) {
	if handler, ok := server.(LossHandler); ok {
		data := clone(at, size)
		threads.Run(func() { handler.Lost(int(to), data) })
	}
}

//go:wasmexport on_synced
func onSynced() {
	close(syncs[0])
	syncs = syncs[1:]
	threads.Settle()
}

//go:wasmexport on_stuck
func onStuck() { os.Stdout.WriteString(blockedGoroutines()) }

//go:wasmexport on_describe
func onDescribe(name unsafe.Pointer, nameSize uint32, at unsafe.Pointer, size uint32) {
	if describeMessage != nil {
		os.Stdout.WriteString(describeMessage(string(clone(name, nameSize)), clone(at, size)))
	}
}

func clone(at unsafe.Pointer, size uint32) []byte {
	if size == 0 {
		return nil
	}
	return bytes.Clone(unsafe.Slice((*byte)(at), size))
}

//go:wasmimport sim transmit
func transmit(to uint32, name string, data unsafe.Pointer, size uint32)

//go:wasmimport sim load
func load(file string) uint32

//go:wasmimport sim append
func appendFile(file string, data unsafe.Pointer, size uint32)

//go:wasmimport sim replace
func replaceFile(file string, data unsafe.Pointer, size uint32)

//go:wasmimport sim sync
func syncAll()

//go:wasmimport sim begin_sync
func beginSync()

//go:wasmimport sim applied
func applied(index uint64, command unsafe.Pointer, size uint32)

//go:wasmimport sim reject
func reject(request uint64)

//go:wasmimport sim get_snapshot
func getSnapshot() uint32

//go:wasmimport sim restore
func restore(snapshot unsafe.Pointer, size uint32)

//go:wasmimport sim report_role
func reportRole(role uint32, term uint64)

//go:wasmimport sim setting
func setting(name string) uint32

//go:wasmimport sim result
func result(into unsafe.Pointer)

//go:wasmimport sim fail
func fail(name, message string)
