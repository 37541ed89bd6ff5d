package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// fallenTerm: a server votes for a new leader, goes back to the term of the old one, and helps that
// to confirm a write. It handles heartbeats beside its main goroutine, and both write the term
// (raft.go:1465 and 1668 in v1.7.2): the one that begins first may write last.
func fallenTerm() {
	var n2Alone, n3Alone atomic.Bool
	beats, late := make(chan bool), make(chan bool)
	answered, answers := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isAppend := message.(*raft.AppendEntriesRequest)
		_, isAnswer := message.(*raft.AppendEntriesResponse)
		switch {
		case n3Alone.Load():
			if isAnswer && from == "n1" {
				answers()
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
	n2.config.LeaderLeaseTimeout = 10 * timeout // else it steps down while it is cut off
	start(n1, n2, n3)

	n2.lead()
	n2.confirm("x=2")
	await("x=2", n1, n2, n3)
	n2Alone.Store(true)
	n1.waits(timeout)
	<-n1.refused
	fmt.Println("n2 is partitioned. n1 starts a pre-vote, and n3 rejects it.")
	disk.slow.Store(true)
	close(beats)
	<-disk.begins
	fmt.Println("A heartbeat from n2 reaches n1, which is about to write term 2 to its disk.")
	n3.lead()
	fmt.Printf("n1 has voted for it, and is in term %d.\n", n1.CurrentTerm())
	n3Alone.Store(true)
	close(disk.ends)
	<-answered
	fmt.Printf("n1 writes term 2 to its disk, and is in term %d.\n", n1.CurrentTerm())
	close(late)
	fmt.Println("n3 is partitioned, and n2 is connected to n1.")
	n2.confirm("y=2")
	await("y=2", n1, n2)
	n2Alone.Store(false)
	n3Alone.Store(false)
	fmt.Println("The partition heals.")
	n3.confirm("z=3")
	compare("z=3", n1, n2, n3)
}

// termDisk lets others go first when it is to write a term.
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
