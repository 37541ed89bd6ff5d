package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// staleEntry shows a follower applying an entry that no other server has. The new leader sends its
// commit index without the corresponding entries, because it determines what to send before it
// backs off (replication.go:170 and 213 in v1.7.3). The follower then commits up to the end of its
// own log (raft.go:1568), instead of only the prefix known to match the leader's.
func staleEntry() {
	var cut atomic.Bool
	failed := make(chan bool, 100)
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if !cut.Load() || (from != "n1" && to != "n1") {
			return true
		}
		_, isAppend := message.(*raft.AppendEntriesRequest)
		if isAppend && from == "n3" && !isHeartbeat(message) {
			failed <- true
		}
		return false
	})
	defer end()
	disk := slowDisk{n3.logs, make(chan bool)}
	n3.logs = disk
	start(n1, n2, n3)

	n1.becomeLeader()
	n1.commit("x=1")
	await("x=1", n1, n2, n3)
	cut.Store(true)
	refused := n1.Apply([]byte("y=1"), 0)
	fmt.Printf("n1 is partitioned and receives the write y=1. It responds: %v.\n", refused.Error())
	n3.takeOver(n2)
	fmt.Println("The disk of n3 stalls.")
	fmt.Println("n3 cannot reach n1, and backs off exponentially.")
	for range 9 {
		<-failed
	}
	cut.Store(false)
	time.Sleep(300 * time.Millisecond) // part of n3's current backoff of 1,280ms
	close(disk.works)
	fmt.Println("n1 reconnects, and the disk recovers.")
	n3.commit("x=3")
	n3.commit("z=3")
	printApplied("z=3", n1, n2, n3)
}

// slowDisk is a LogStore that blocks the write of a new leader's no-op, in any term after 2, until
// works is closed.
type slowDisk struct {
	raft.LogStore
	works chan bool
}

func (d slowDisk) StoreLogs(entries []*raft.Log) error {
	if entries[0].Type == raft.LogNoop && entries[0].Term > 2 {
		<-d.works
	}
	return d.LogStore.StoreLogs(entries)
}
