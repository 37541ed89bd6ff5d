// Package etcd makes go.etcd.io/raft/v3 a guest of the simulator, under four names:
//
//   - "etcd" has AsyncStorageWrites, and asks for votes when its disk holds its own;
//   - "etcd-async" has AsyncStorageWrites as the package documents it: it asks for votes at once;
//   - "etcd-lease" is "etcd", and can read under a lease (ReadOnlyLeaseBased);
//   - "etcd-ready" takes a Ready, waits for the disk, and calls Advance.
//
// Start reading at [server], which is one RawNode. ready.go carries out what the node wants,
// timers.go turns the simulator's timers into ticks, message.go translates messages and entries,
// and membership.go changes the configuration.
package etcd

import (
	"crypto/rand"
	"embed"
	"fmt"

	etcd "go.etcd.io/raft/v3"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// The patterns match the names that do not end in _test.go.
//
//go:embed *[^_]????.go *[^t]???.go *[^e]??.go *[^s]?.go *[^t].go
var source embed.FS

func init() {
	rand.Reader = ones{}
	etcd.SetLogger(logger{})
	register("etcd", storage{async: true, holdsRequests: true}, 0)
	register("etcd-async", storage{async: true}, 0)
	register("etcd-lease", storage{async: true, holdsRequests: true}, leastTicks, "lease")
	register("etcd-ready", storage{holdsRequests: true}, 0)
}

// leastTicks is how many ticks the package wants in an election timeout. A leader ticks with each
// heartbeat. If fewer fit, its lease is longer than the time for which its followers wait.
const leastTicks = 2

func register(name string, s storage, heartbeats int, more ...string) {
	follows := []string{
		"pre_vote", "check_quorum", "read_index", "inflight_max", "inflight_bytes",
		"proposals_max", "snapshot_every", "trailing_entries", "transfer_leader",
		"add_node", "remove_node", "replace_node", "promote",
	}
	guest.Register(guest.Protocol{
		Name: name, Source: source, Blocks: !s.async, Uniform: true, Heartbeats: heartbeats,
		Reachability: true,
		Command:      "go -C sim/guest/etcd run ./sim",
		Follows:      append(follows, more...),
		Start: func(start *guest.Start, out *raft.Output) guest.Guest {
			return begin(s, start, out)
		},
	})
}

// storage is how a server works with its disk.
type storage struct {
	async         bool // AsyncStorageWrites
	holdsRequests bool // a RequestVote waits until the disk holds the candidate's own vote
}

// ones is the chance of all nodes: the number 1, each time. The package draws election timeouts
// from crypto/rand. With this, each is ElectionTick + 1 ticks, and the simulator's timers decide
// how long that takes.
type ones struct{}

func (ones) Read(p []byte) (int, error) {
	clear(p)
	p[len(p)-1] = 1
	return len(p), nil
}

// logger discards what the package logs, except its panics.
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
