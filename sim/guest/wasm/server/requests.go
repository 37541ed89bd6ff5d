//go:build wasip1

package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/guest/wasm/internal/threads"
)

// Ask implements the exports of sim.h that can reject a request synchronously: read_index,
// transfer_leader, and change_membership. For the last two, request is 0. Ask calls f on its own
// goroutine, where f may block. If f returns a nonzero refusal before all goroutines block, Ask
// reports it to the simulator; a later refusal is discarded.
func Ask(request uint64, f func() raft.Refusal) {
	asking := true
	threads.Run(func() {
		if why := f(); why != 0 && asking {
			refuse(request, uint32(why))
		}
	})
	asking = false
}

// Read allows the read with the given number, and all earlier reads, to be served once the entry at
// index is applied.
func Read(number uint64, index raft.Index) {
	reportState()
	confirm(number, uint64(index))
}

//go:wasmimport sim read
func confirm(through, index uint64)
