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

// timeout is how long a server waits for a leader if it is to stand for election. All others wait
// an hour, so that they do not stand, however slow the machine is.
const timeout = 500 * time.Millisecond

// server is a server of the library. What it writes to can be replaced before it starts.
type server struct {
	*raft.Raft
	*wire
	config    *raft.Config
	logs      raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	applied   applied
	has       []string // what it has applied
}

// newCluster returns three servers that are connected by TCP, and what ends them.
func newCluster(n network) (n1, n2, n3 *server, end func()) {
	n1, n2, n3 = newServer("n1", n), newServer("n2", n), newServer("n3", n)
	hangs := time.AfterFunc(time.Minute, func() {
		panic("timed out after a minute waiting for a step that occurs with hashicorp/raft v1.7.2")
	})
	return n1, n2, n3, func() {
		hangs.Stop()
		for _, s := range []*server{n1, n2, n3} {
			s.Shutdown()
		}
	}
}

func newServer(name raft.ServerID, n network) *server {
	tcp, err := raft.NewTCPTransport("127.0.0.1:0", nil, 3, time.Minute, io.Discard)
	must(err)
	disk := raft.NewInmemStore()
	c := raft.DefaultConfig()
	c.LocalID, c.LogOutput = name, io.Discard
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = time.Hour, time.Hour, timeout
	c.CommitTimeout = 5 * time.Millisecond
	return &server{
		wire: &wire{tcp, name, n, make(chan bool, 100)}, config: c, logs: disk, stable: disk,
		snapshots: raft.NewInmemSnapshotStore(),
		applied:   make(applied, 100),
	}
}

func start(servers ...*server) {
	var founders raft.Configuration
	for _, s := range servers {
		founders.Servers = append(founders.Servers, raft.Server{ID: s.name, Address: s.LocalAddr()})
	}
	for _, s := range servers {
		must(raft.BootstrapCluster(s.config, s.logs, s.stable, s.snapshots, s.wire, founders))
		s.run()
	}
}

func (s *server) run() {
	var err error
	s.Raft, err = raft.NewRaft(s.config, s.applied, s.logs, s.stable, s.snapshots, s.wire)
	must(err)
}

// waits sets how long a server waits for a leader before it stands for election.
func (s *server) waits(d time.Duration) {
	c := s.ReloadableConfig()
	c.HeartbeatTimeout = d
	must(s.ReloadConfig(c))
}

func (s *server) lead() {
	s.waits(s.config.LeaderLeaseTimeout) // the shortest that the library allows
	for !<-s.LeaderCh() {                // it may have led before
	}
	fmt.Printf("%s is leader in term %d.\n", s.name, s.CurrentTerm())
}

// succeed has a server lead in the place of one that is cut off. The third server votes for it
// once it no longer hears from that one either.
func (s *server) succeed(third *server) {
	third.waits(timeout)
	<-third.refused
	s.lead()
}

// confirm returns when the server has told its client that the command is done.
func (s *server) confirm(command string) {
	err := raft.ErrLeadershipTransferInProgress // for a moment after it has failed
	for errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		err = s.Apply([]byte(command), 0).Error()
	}
	must(err)
	fmt.Printf("%s acknowledges %s.\n", s.name, command)
}

// await returns when the servers have applied a command.
func await(command string, servers ...*server) {
	for _, s := range servers {
		for !slices.Contains(s.has, command) {
			s.has = append(s.has, <-s.applied)
		}
	}
}

// compare prints what each server has applied, through the last command.
func compare(last string, servers ...*server) {
	await(last, servers...)
	for _, s := range servers {
		fmt.Printf("%s has applied %s.\n", s.name, strings.Join(s.has, ", "))
	}
}

// event returns a channel that is closed when the function is called, however often.
func event() (happened chan bool, happens func()) {
	happened = make(chan bool)
	return happened, sync.OnceFunc(func() { close(happened) })
}

// applied is a state machine that only passes on what it gets.
type applied chan string

func (a applied) Apply(l *raft.Log) any             { a <- string(l.Data); return nil }
func (applied) Snapshot() (raft.FSMSnapshot, error) { return nothing{}, nil }
func (applied) Restore(io.ReadCloser) error         { return nil }

// nothing is the content of a snapshot.
type nothing struct{}

func (nothing) Persist(to raft.SnapshotSink) error { return to.Close() }
func (nothing) Release()                           {}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
