package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// oldLeader shows two of three servers that are connected but cannot elect a leader. One of them
// heard from the old leader just as it became a candidate (raft.go:1471 in v1.7.3). For as long as
// this server remains a candidate, it believes that the old leader is still in charge, and so it
// rejects all other candidates.
func oldLeader() {
	var cut atomic.Bool
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, _ any) bool {
		return !cut.Load() || (from != "n1" && to != "n1")
	})
	defer end()
	disk := &termDisk{StableStore: n1.stable, begins: make(chan bool), ends: make(chan bool)}
	n1.stable = disk
	start(n1, n2, n3)

	n2.becomeLeader()
	n2.commit("x=2")
	await("x=2", n1, n2, n3)
	disk.slow.Store(true)
	n2.LeadershipTransferToServer(n1.name, n1.LocalAddr())
	<-disk.begins
	fmt.Println("n2 transfers leadership to n1, which is about to write term 3 to its disk.")
	for n1.leader() != "n2" {
		time.Sleep(time.Millisecond)
	}
	fmt.Println("A heartbeat from n2 reaches n1.")
	cut.Store(true)
	close(disk.ends)
	fmt.Println("n1 is partitioned, and n2 remains leader.")
	n2.commit("y=2")
	await("y=2", n2, n3)
	must(n2.Shutdown().Error())
	cut.Store(false)
	fmt.Println("n2 fails, and n1 reconnects.")
	for _, s := range []*node{n1, n3} {
		c := s.ReloadableConfig()
		c.HeartbeatTimeout = timeout
		c.ElectionTimeout = timeout
		must(s.ReloadConfig(c))
	}
	for range 5 {
		<-n1.preVoteRejected
		<-n3.preVoteRejected
	}
	fmt.Printf("n1 and n3 have denied each other their votes five times. n1 considers %s the "+
		"leader.\n", n1.leader())
}

func (s *node) leader() raft.ServerID {
	_, name := s.LeaderWithID()
	return name
}
