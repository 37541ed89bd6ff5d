package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// staleEntry: a follower applies an entry that no other server has. Its new leader says how far
// the log is committed, and does not send what it holds there: it looks up what there is to send,
// and then waits before it tries again (replication.go:170 and 213 in v1.7.2). The follower
// commits as far as its own log goes (raft.go:1568), and not only as far as it is known to agree
// with the leader's.
func staleEntry() {
	var cut atomic.Bool
	failed := make(chan bool, 100)
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if !cut.Load() || from != "n1" && to != "n1" {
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

	n1.lead()
	n1.confirm("x=1")
	await("x=1", n1, n2, n3)
	cut.Store(true)
	refused := n1.Apply([]byte("y=1"), 0)
	fmt.Printf("n1 is partitioned and receives the write y=1. It responds: %v.\n", refused.Error())
	n3.succeed(n2)
	fmt.Println("The disk of n3 is slow.")
	fmt.Println("n3 cannot reach n1, and backs off exponentially.")
	for range 9 {
		<-failed
	}
	cut.Store(false)
	time.Sleep(300 * time.Millisecond) // of the 1,280 that it waits now
	close(disk.works)
	fmt.Println("n1 reconnects, and the disk works.")
	n3.confirm("x=3")
	n3.confirm("z=3")
	compare("z=3", n1, n2, n3)
}

// slowDisk does not store the first entry of a leader until it works.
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
