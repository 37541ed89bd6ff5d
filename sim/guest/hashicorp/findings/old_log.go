package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// oldLog: a server that installs a snapshot keeps its old log, with what was never committed: it
// only cuts it to the last 10,240 entries (raft.go:1946 in v1.7.2). When it leads, it sends that to
// a server that begins with an empty log: it takes any entry that it finds at an index
// (replication.go:621). Barriers fill the logs here, in the place of other writes.
func oldLog() {
	var cut atomic.Bool
	offered, offers := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if _, isSnapshot := message.(*raft.InstallSnapshotRequest); isSnapshot && to == "n4" {
			offers()
			return false
		}
		return !cut.Load() || from != "n1" && to != "n1"
	})
	defer end()
	start(n1, n2, n3)

	n1.lead()
	n1.confirm("x=1")
	await("x=1", n1, n2, n3)
	cut.Store(true)
	refused := n1.Apply([]byte("y=1"), 0)
	n1.fill(200)
	fmt.Printf("n1 is partitioned and receives the write y=1. It responds: %v.\n", refused.Error())
	n3.succeed(n2)
	n3.confirm("x=3")
	must(n3.fill(11_000).Error())
	must(n3.Snapshot().Error())
	fmt.Println("11,000 entries later, n3 takes a snapshot and compacts its log.")
	cut.Store(false)
	n3.handOver(n1)
	fmt.Println("n1 reconnects, installs the snapshot, and becomes leader.")

	n4 := newServer("n4", n1.network)
	defer func() { n4.Shutdown() }()
	n4.run()
	must(n1.AddVoter(n4.name, n4.LocalAddr(), 0, 0).Error())
	<-offered
	fmt.Println("n4 joins. n1 sends it entries. Before it sends the snapshot, it transfers " +
		"leadership to n2.")
	n1.handOver(n2)
	n2.confirm("z=2")
	compare("z=2", n2, n3, n4)
}

// fill has a leader append entries that are no writes.
func (s *server) fill(count int) (last raft.Future) {
	for range count {
		last = s.Barrier(0)
	}
	return last
}

func (s *server) handOver(to *server) {
	s.LeadershipTransferToServer(to.name, to.LocalAddr())
	for !<-to.LeaderCh() {
	}
}
