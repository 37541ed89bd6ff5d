// Package etcd runs go.etcd.io/raft/v3, called "the library" below, in the simulator. It registers
// four protocols:
//
//   - "etcd" uses AsyncStorageWrites, and requests votes only once its own vote is durable.
//   - "etcd-async" uses AsyncStorageWrites as documented, and requests votes immediately.
//   - "etcd-lease" is like "etcd", but also supports lease reads (ReadOnlyLeaseBased).
//   - "etcd-ready" takes a Ready, waits for the disk, and calls Advance.
//
// Start reading at [adapter] in server.go, which wraps one RawNode. ready.go processes the node's
// Ready structs, timers.go converts the simulator's timers to ticks, message.go translates messages
// and entries, and membership.go implements membership changes.
package etcd

import (
	"crypto/rand"
	"embed"
	"fmt"

	etcd "go.etcd.io/raft/v3"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// source holds the package's Go files, apart from hidden ones. The fingerprint ignores the tests.
//
//go:embed [^.]*.go
var source embed.FS

func init() {
	rand.Reader = constantReader{}
	etcd.SetLogger(logger{})
	register("etcd", storageMode{async: true, holdsRequests: true}, 0)
	register("etcd-async", storageMode{async: true}, 0)
	register("etcd-lease", storageMode{async: true, holdsRequests: true}, minElectionTicks, "lease")
	register("etcd-ready", storageMode{holdsRequests: true}, 0)
}

// minElectionTicks is the smallest ElectionTick that the library allows. A leader ticks once per
// heartbeat. If an election timeout is shorter than this many heartbeat intervals, the leader's
// lease outlasts its followers' timeouts.
const minElectionTicks = 2

func register(name string, s storageMode, heartbeats int, more ...string) {
	follows := []string{
		"pre_vote", "check_quorum", "read_index", "inflight_max", "inflight_bytes",
		"proposals_max", "snapshot_every", "trailing_entries", "transfer_leader",
		"add_node", "remove_node", "replace_node", "promote", "join_as",
	}
	guest.Register(guest.Protocol{
		Name: name, Source: source, Blocks: !s.async, Uniform: true, Heartbeats: heartbeats,
		Reachability: true, HoldsClients: true,
		Command: "go -C sim/guest/etcd run ./sim",
		Follows: append(follows, more...),
		Start: func(start *guest.Start, out *raft.Output) guest.Guest {
			return newAdapter(s, start, out)
		},
	})
}

// storageMode selects how a server uses its disk.
type storageMode struct {
	async         bool // use AsyncStorageWrites
	holdsRequests bool // hold each RequestVote until the candidate's own vote is durable
}

// constantReader replaces crypto/rand.Reader, from which the library samples election timeouts. It
// always yields the number 1, so every timeout is ElectionTick + 1 ticks, and the simulator's
// timers determine how long those ticks take.
type constantReader struct{}

func (constantReader) Read(p []byte) (int, error) {
	clear(p)
	p[len(p)-1] = 1
	return len(p), nil
}

// logger discards the library's log output. Its Fatal and Panic methods panic.
type logger struct{}

func (logger) Debug(...any)            {}
func (logger) Debugf(string, ...any)   {}
func (logger) Info(...any)             {}
func (logger) Infof(string, ...any)    {}
func (logger) Warning(...any)          {}
func (logger) Warningf(string, ...any) {}
func (logger) Error(...any)            {}
func (logger) Errorf(string, ...any)   {}

func (logger) Fatal(v ...any)                 { panic(fmt.Sprint(v...)) }
func (logger) Fatalf(format string, v ...any) { panic(fmt.Sprintf(format, v...)) }
func (logger) Panic(v ...any)                 { panic(fmt.Sprint(v...)) }
func (logger) Panicf(format string, v ...any) { panic(fmt.Sprintf(format, v...)) }
