//go:build wasip1

// Command hashicorp runs github.com/hashicorp/raft, called "the library" below, in the simulator.
// It is a WebAssembly module that contains the unmodified library, including its goroutines and
// timers, and provides the store and the transport. To run it, name its directory as the protocol:
//
//	sim sweep stress -set protocol=sim/guest/hashicorp
package main

//points:in github.com/hashicorp/raft

import (
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	core "raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/server"
)

func init() { server.Run(start) }

func main() {}

//go:wasmexport pre_vote
func preVote() {}

// node adapts one instance of the library to [server.Server].
type node struct {
	raft        *raft.Raft
	disk        *store
	trans       *transport
	usesPreVote bool   // pre-vote is enabled
	settledTerm uint64 // the last term in which the server was not a candidate
	barrier
	forcedTerm uint64 // the last term in which TimeoutNow forced an election
}

var self *node

func start(s *guest.Start) server.Server {
	config := configFor(s)
	n := &node{usesPreVote: s.Options.PreVote, disk: newStore(s), trans: newTransport(s, config)}
	var err error
	n.raft, err = raft.NewRaft(config, fsm{}, n.disk, n.disk, n.disk, n.trans)
	if err != nil {
		panic(err)
	}
	self = n
	return n
}

// snapshotInterval is the interval at which the library checks whether a snapshot is due. The
// default of two minutes is longer than most runs.
const snapshotInterval = 100 * time.Millisecond

// configFor returns the library configuration for the scenario. Timeouts that the scenario does not
// set keep the ratios of the default configuration.
func configFor(s *guest.Start) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(nameOf(s.ID))
	if s.MinElection != 0 { // 0 means that the scenario disables timers
		config.HeartbeatTimeout = time.Duration(s.MinElection)
		config.CommitTimeout = time.Duration(s.Heartbeat)
	} else {
		config.HeartbeatTimeout = time.Hour
	}
	config.ElectionTimeout = config.HeartbeatTimeout
	config.LeaderLeaseTimeout = config.HeartbeatTimeout / 2
	config.PreVoteDisabled = !s.Options.PreVote
	config.ShutdownOnRemove = false // as in Consul
	config.SnapshotInterval = 1000 * time.Hour
	if s.SnapshotEvery != 0 {
		config.SnapshotInterval = snapshotInterval
		config.SnapshotThreshold = uint64(s.SnapshotEvery)
		config.TrailingLogs = uint64(s.Options.TrailingEntries)
	}
	config.Logger = hclog.NewNullLogger()
	return config
}

func (n *node) Receive(m *core.Message) { n.trans.receive(m) }

func (n *node) Propose(request uint64, command string) {
	data := []byte(command)
	n.disk.trackProposal(data, request)
	if err := n.raft.Apply(data, 0).Error(); err != nil && n.disk.withdraw(data) {
		server.Refuse(request, refusalFor(err))
	}
}

func (n *node) Elect() { n.forceElection(headerOf(n.disk.id)) }

// forceElection starts an election without a pre-vote, by passing the library the TimeoutNow
// request of a leadership transfer.
func (n *node) forceElection(header raft.RPCHeader) {
	if n.raft.State() != raft.Candidate {
		n.forcedTerm = n.raft.CurrentTerm()
	}
	n.trans.handle(&raft.TimeoutNowRequest{RPCHeader: header}, nil)
}

func (n *node) State() server.State {
	term := n.raft.CurrentTerm()
	now := server.State{
		Role: core.Follower, Term: termFrom(term), Commit: indexFrom(n.raft.CommitIndex()),
	}
	state := n.raft.State()
	if state != raft.Candidate {
		n.settledTerm = term
	}
	switch state {
	case raft.Candidate: // the term advances only once the new term is durable
		if term > n.settledTerm {
			now.Role = core.Candidate
		} else if n.usesPreVote && term != n.forcedTerm {
			now.Role = core.PreCandidate
		}
	case raft.Leader:
		now.Role = core.Leader
		now.Leader = n.disk.id
	case raft.Shutdown:
		panic("hashicorp: the server has shut down")
	case raft.Follower:
		now.Leader = n.trans.leaderOf(now.Term)
	}
	return now
}
