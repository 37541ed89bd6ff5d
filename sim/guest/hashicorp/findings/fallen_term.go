package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// fallenTerm shows a server that votes for a new leader, reverts to the old leader's term, and
// helps the old leader commit a write. Heartbeats are handled outside the main goroutine, and both
// goroutines write the term (raft.go:1465 and 1668 in v1.7.3), so the older term can be written
// last.
func fallenTerm() {
	var n2Alone, n3Alone atomic.Bool
	beats := make(chan bool)
	late := make(chan bool)
	responded, signalResponse := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isAppend := message.(*raft.AppendEntriesRequest)
		_, isResponse := message.(*raft.AppendEntriesResponse)
		switch {
		case n3Alone.Load():
			if isResponse && from == "n1" {
				signalResponse()
			}
			return from != "n3" && to != "n3"
		case n2Alone.Load() && from == "n2" && to == "n1" && isHeartbeat(message):
			<-beats
		case n2Alone.Load() && from == "n2" && to == "n1":
			<-late
		case n2Alone.Load():
			return from != "n2" && to != "n2" && !isAppend
		}
		return true
	})
	defer end()
	disk := &termDisk{StableStore: n1.stable, begins: make(chan bool), ends: make(chan bool)}
	n1.stable = disk
	n2.config.LeaderLeaseTimeout = 10 * timeout // keep n2 from stepping down while partitioned
	start(n1, n2, n3)

	n2.becomeLeader()
	n2.commit("x=2")
	await("x=2", n1, n2, n3)
	n2Alone.Store(true)
	n1.setHeartbeatTimeout(timeout)
	<-n1.preVoteRejected
	fmt.Println("n2 is partitioned. n1 starts a pre-vote, and n3 rejects it.")
	disk.slow.Store(true)
	close(beats)
	<-disk.begins
	fmt.Println("A heartbeat from n2 reaches n1, which is about to write term 2 to its disk.")
	n3.becomeLeader()
	fmt.Printf("n1 has voted for it, and is in term %d.\n", n1.CurrentTerm())
	n3Alone.Store(true)
	close(disk.ends)
	<-responded
	fmt.Printf("n1 writes term 2 to its disk, and is in term %d.\n", n1.CurrentTerm())
	close(late)
	fmt.Println("n3 is partitioned, and n2 is connected to n1.")
	n2.commit("y=2")
	await("y=2", n1, n2)
	n2Alone.Store(false)
	n3Alone.Store(false)
	fmt.Println("The partition heals.")
	n3.commit("z=3")
	printApplied("z=3", n1, n2, n3)
}

// termDisk is a StableStore that blocks the next write of the current term once slow is set.
type termDisk struct {
	raft.StableStore
	slow         atomic.Bool
	begins, ends chan bool
}

func (d *termDisk) SetUint64(key []byte, value uint64) error {
	if string(key) == "CurrentTerm" && d.slow.CompareAndSwap(true, false) {
		d.begins <- true
		<-d.ends
	}
	return d.StableStore.SetUint64(key, value)
}
