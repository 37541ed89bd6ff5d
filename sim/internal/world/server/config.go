package server

import (
	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

// Config is the configuration of a server.
type Config struct {
	// Protocol is the name of the guest that the server runs; "" for raftkv/raft.
	Protocol string
	// Servers is how many servers there can ever be: a guest can send messages to no others.
	Servers int

	// Heartbeat is the time between two heartbeats of a leader; 0 means that it sends none.
	Heartbeat vtime.Duration
	// ElectionTimeout is how long a server waits for a leader or for votes (§5.2), in nanoseconds.
	// Constantly 0 means for ever.
	ElectionTimeout random.Distribution
	// CandidateTimeout is how long a server waits for votes instead, if that differs. The zero
	// Distribution means that it does not.
	CandidateTimeout random.Distribution
	// Reluctance is how much longer it waits for a leader than that, so that others stand first.
	Reluctance vtime.Duration
	// Waits are the first election timeouts, instead of random ones. A server takes one as it
	// starts, stands for election or stops leading, and keeps it as a follower.
	Waits []vtime.Duration
	// SameWaits makes the other election timeouts the same in each run, whatever its seed.
	SameWaits bool

	// MinElection is the shortest election timeout. For that long, a server refuses to depose a
	// leader that it has heard from (thesis §4.2.3). Lease is how long a leader's lease lasts
	// (§6.4.1), see [LeaseFor].
	MinElection vtime.Duration
	Lease       vtime.Duration

	// Retransmit is how long until the network sends a lost message again; 0 for never.
	Retransmit vtime.Duration

	// Reads is how gets are answered.
	Reads Reads

	// SnapshotEvery is the number of entries after which a server takes a snapshot of its store
	// (§7) and drops those entries from its log; 0 means never.
	SnapshotEvery int

	// SyncsBlock makes the server do nothing else while a sync is under way, like a single thread
	// that calls fsync. Otherwise only the messages wait that promise what the disk does not hold
	// yet.
	SyncsBlock bool
	// GroupCommit makes such a server first handle all that has arrived during a sync, and then
	// sync once for all of it. Until then only messages wait that promise what is written.
	// Otherwise it syncs after each step that writes.
	GroupCommit bool

	Raft  raft.Options
	Store kv.Options
	Disk  disk.Config
}

// Reads is how gets are answered: by the leader, or by any server.
type Reads uint8

// The ways to answer gets.
const (
	ReadLog   Reads = iota // through the log, like any command
	ReadIndex              // from the store, after a round of heartbeats (thesis §6.4)
	ReadLease              // from the store, at once while it has a lease (§6.4.1)
	ReadStale              // from the store, at once, by any server: it may miss what is committed
)

// LeaseFor returns how long a lease may last by the leader's clock, if a majority refuses to depose
// the leader for at least minElection by their clocks. No clock may run faster or slower than time
// by more than rho, in parts per billion, which must be less than 1e9. The thesis (§6.4.1) divides
// by the bound on the drift between two clocks; this is that bound.
func LeaseFor(minElection vtime.Duration, rho int64) vtime.Duration {
	lease := vtime.Scaled(minElection, uint64(billion-rho), uint64(billion+rho))
	if rho > 0 && lease > 0 {
		lease-- // that was rounded up
	}
	return lease
}
