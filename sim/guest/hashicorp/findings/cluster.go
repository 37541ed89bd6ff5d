package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// timeout is the heartbeat timeout of a server that should start an election. All other servers use
// one hour, so that they start none even on a slow machine.
const timeout = 500 * time.Millisecond

// A node is one instance of the library. Its stores can be replaced before it starts.
type node struct {
	*raft.Raft
	*faultyTransport
	config    *raft.Config
	logs      raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	applied   channelFSM
	commands  []string // the commands applied so far
}

// newCluster returns three servers connected by TCP, and a function that shuts them down.
func newCluster(n network) (n1, n2, n3 *node, end func()) {
	n1 = newServer("n1", n)
	n2 = newServer("n2", n)
	n3 = newServer("n3", n)
	watchdog := time.AfterFunc(time.Minute, func() {
		panic("timed out after a minute waiting for a step that occurs with hashicorp/raft v1.7.3")
	})
	return n1, n2, n3, func() {
		watchdog.Stop()
		for _, s := range []*node{n1, n2, n3} {
			s.Shutdown()
		}
	}
}

func newServer(name raft.ServerID, n network) *node {
	tcp, err := raft.NewTCPTransport("127.0.0.1:0", nil, 3, time.Minute, io.Discard)
	must(err)
	disk := raft.NewInmemStore()
	c := raft.DefaultConfig()
	c.LocalID = name
	c.LogOutput = io.Discard
	c.HeartbeatTimeout = time.Hour
	c.ElectionTimeout = time.Hour
	c.LeaderLeaseTimeout = timeout
	c.CommitTimeout = 5 * time.Millisecond
	return &node{
		faultyTransport: &faultyTransport{tcp, name, n, make(chan bool, 100)},

		config: c, logs: disk, stable: disk,
		snapshots: raft.NewInmemSnapshotStore(),
		applied:   make(channelFSM, 100),
	}
}

func start(servers ...*node) {
	var founders raft.Configuration
	for _, s := range servers {
		founders.Servers = append(founders.Servers, raft.Server{ID: s.name, Address: s.LocalAddr()})
	}
	for _, s := range servers {
		must(raft.BootstrapCluster(
			s.config, s.logs, s.stable, s.snapshots, s.faultyTransport, founders))
		s.run()
	}
}

func (s *node) run() {
	var err error
	s.Raft, err = raft.NewRaft(
		s.config, s.applied, s.logs, s.stable, s.snapshots, s.faultyTransport)
	must(err)
}

// setHeartbeatTimeout sets how long the server waits for a leader before it starts an election.
func (s *node) setHeartbeatTimeout(d time.Duration) {
	c := s.ReloadableConfig()
	c.HeartbeatTimeout = d
	must(s.ReloadConfig(c))
}

func (s *node) becomeLeader() {
	s.setHeartbeatTimeout(s.config.LeaderLeaseTimeout) // the minimum that the library allows
	for !<-s.LeaderCh() {                              // skip a stale loss of leadership
	}
	fmt.Printf("%s is leader in term %d.\n", s.name, s.CurrentTerm())
}

// takeOver makes s replace a partitioned leader. The third server votes for s only after its own
// heartbeat timeout has expired.
func (s *node) takeOver(third *node) {
	third.setHeartbeatTimeout(timeout)
	<-third.preVoteRejected
	s.becomeLeader()
}

// commit submits a command and waits until the server acknowledges it.
func (s *node) commit(command string) {
	err := raft.ErrLeadershipTransferInProgress // returned briefly after a failed transfer
	for errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		err = s.Apply([]byte(command), 0).Error()
	}
	must(err)
	fmt.Printf("%s acknowledges %s.\n", s.name, command)
}

// await waits until the servers have applied a command.
func await(command string, servers ...*node) {
	for _, s := range servers {
		for !slices.Contains(s.commands, command) {
			s.commands = append(s.commands, <-s.applied)
		}
	}
}

// printApplied waits until the servers have applied the command last, and prints the commands that
// each has applied.
func printApplied(last string, servers ...*node) {
	await(last, servers...)
	for _, s := range servers {
		fmt.Printf("%s has applied %s.\n", s.name, strings.Join(s.commands, ", "))
	}
}

// event returns a channel and a function that closes it. The function may be called repeatedly.
func event() (done chan bool, signal func()) {
	done = make(chan bool)
	return done, sync.OnceFunc(func() { close(done) })
}

// channelFSM is a state machine that sends each command to a channel.
type channelFSM chan string

func (a channelFSM) Apply(l *raft.Log) any             { a <- string(l.Data); return nil }
func (channelFSM) Snapshot() (raft.FSMSnapshot, error) { return emptySnapshot{}, nil }
func (channelFSM) Restore(io.ReadCloser) error         { return nil }

// emptySnapshot implements raft.FSMSnapshot without any data.
type emptySnapshot struct{}

func (emptySnapshot) Persist(to raft.SnapshotSink) error { return to.Close() }
func (emptySnapshot) Release()                           {}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
