package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// oldLog shows uncommitted entries surviving a snapshot. A server that installs a snapshot keeps
// the last 10,240 entries of its old log, even uncommitted ones (raft.go:1946 in v1.7.3). If it
// later becomes leader, it sends them to a new server, because replication uses whichever entry the
// log has at an index (replication.go:623). Here barriers fill the logs instead of client writes.
func oldLog() {
	var cut atomic.Bool
	offered, signalOffer := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if _, isSnapshot := message.(*raft.InstallSnapshotRequest); isSnapshot && to == "n4" {
			signalOffer()
			return false
		}
		return !cut.Load() || (from != "n1" && to != "n1")
	})
	defer end()
	start(n1, n2, n3)

	n1.becomeLeader()
	n1.commit("x=1")
	await("x=1", n1, n2, n3)
	cut.Store(true)
	refused := n1.Apply([]byte("y=1"), 0)
	n1.fill(200)
	fmt.Printf("n1 is partitioned and receives the write y=1. It responds: %v.\n", refused.Error())
	n3.takeOver(n2)
	n3.commit("x=3")
	must(n3.fill(11_000).Error())
	must(n3.Snapshot().Error())
	fmt.Println("11,000 entries later, n3 takes a snapshot and compacts its log.")
	cut.Store(false)
	n3.transferTo(n1)
	fmt.Println("n1 reconnects, installs the snapshot, and becomes leader.")

	n4 := newServer("n4", n1.network)
	defer func() { n4.Shutdown() }()
	n4.run()
	must(n1.AddVoter(n4.name, n4.LocalAddr(), 0, 0).Error())
	<-offered
	fmt.Println("n4 joins. n1 sends it entries. Before it sends the snapshot, it transfers " +
		"leadership to n2.")
	n1.transferTo(n2)
	n2.commit("z=2")
	printApplied("z=2", n2, n3, n4)
}

// fill makes the leader append count barrier entries, and returns the future of the last one.
func (s *node) fill(count int) (last raft.Future) {
	for range count {
		last = s.Barrier(0)
	}
	return last
}

func (s *node) transferTo(to *node) {
	s.LeadershipTransferToServer(to.name, to.LocalAddr())
	for !<-to.LeaderCh() {
	}
}
