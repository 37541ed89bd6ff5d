//go:build wasip1

package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/guest/wasm/internal/threads"
	"raftkv/sim/guest/wasm/layout"
)

// A program that supports snapshot_every decides for itself when to take a snapshot. Its main
// package must export this function:
//
//	//go:wasmexport snapshot_taken
//	func snapshotTaken(at uint32) { server.SnapshotTaken(at) }

// snapshotCh receives the snapshot in progress.
var snapshotCh chan *raft.Snapshot

// TakeSnapshot asks the simulator to snapshot the key-value store, which serves as the program's
// state machine and has applied all entries through [State].Commit. The returned function blocks
// until the snapshot is durable, and returns it. Only one snapshot may be in progress at a time.
func TakeSnapshot() (written func() *raft.Snapshot) {
	reportState()
	done := make(chan *raft.Snapshot, 1)
	snapshotCh = done
	takeSnapshot()
	return func() *raft.Snapshot { return <-done }
}

// SnapshotTaken implements the snapshot_taken export.
func SnapshotTaken(at uint32) {
	s := new(raft.Snapshot)
	read(at, (*layout.Snapshot)(s))
	select {
	case snapshotCh <- s:
	default: // the program has abandoned the snapshot
	}
	threads.Settle()
}

// InstallSnapshot installs a snapshot from the leader and blocks until it is durable. The snapshot
// replaces the state machine and the log entries that it covers, or the whole log if discardLog is
// set.
func InstallSnapshot(s *raft.Snapshot, discardLog bool) {
	reportState()
	discards := uint32(0)
	if discardLog {
		discards = 1
	}
	install(put((*layout.Snapshot)(s)), discards)
	awaitWrite()
}

// CutLog compacts the log through an index, which a snapshot must cover, and blocks until the
// change is durable.
func CutLog(through raft.Index) {
	reportState()
	cutLog(uint64(through))
	awaitWrite()
}

//go:wasmimport sim take_snapshot
func takeSnapshot()

//go:wasmimport sim install
func install(snapshot, discardLog uint32)

//go:wasmimport sim cut_log
func cutLog(through uint64)
