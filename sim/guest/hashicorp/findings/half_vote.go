package main

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// halfVote shows that a vote is not persisted atomically. A server writes the vote's term and then
// its candidate (raft.go:2130 in v1.7.3). If the second write fails or the server crashes before
// it, the disk pairs the new term with the previous candidate. The server then votes for that
// candidate without comparing logs.
func halfVote() {
	var n1Cut, n3Cut atomic.Bool
	late := make(chan bool)
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		q, isVote := message.(*raft.RequestVoteRequest)
		_, isAppend := message.(*raft.AppendEntriesRequest)
		_, isTransfer := message.(*raft.TimeoutNowRequest)
		switch {
		case isTransfer && from == "n3":
			<-late
		case isVote && q.Term == 3: // in term 3, only n1 receives a vote request
			return to == "n1"
		case isVote:
			return to == "n2"
		case isAppend && from == "n3" && to == "n1" && n1Cut.Load():
			return false
		}
		return !n3Cut.Load() || (from != "n3" && to != "n3")
	})
	defer end()
	disk := &voteDisk{StableStore: n2.stable, failed: make(chan bool, 1)}
	n2.stable = disk
	start(n1, n2, n3)

	n1.becomeLeader()
	fmt.Println("n2 has voted for it.")
	n1.commit("x=1")
	n1.LeadershipTransferToServer("n3", n3.LocalAddr())
	<-n3.LeaderCh()
	n1.setHeartbeatTimeout(time.Hour)
	fmt.Printf("n1 transfers leadership to n3, and votes for it. n3 is leader in term %d.\n",
		n3.CurrentTerm())
	n3.commit("x=2")
	await("x=2", n1, n2, n3)
	refused := n3.LeadershipTransferToServer("n1", n1.LocalAddr())
	fmt.Println("n3 starts a leadership transfer to n1. The message to n1 is delayed.")
	fmt.Printf("n3 responds: %v.\n", refused.Error())
	n1Cut.Store(true)
	fmt.Println("n1 no longer hears from n3.")
	n3.commit("y=3")
	await("y=3", n2, n3)

	n3Cut.Store(true)
	<-n3.LeaderCh()
	disk.fails.Store(true)
	n3Cut.Store(false)
	n3.setHeartbeatTimeout(timeout)
	<-disk.failed
	fmt.Println("n3 was briefly partitioned and starts another election, in term 4.")
	fmt.Println("n2 writes the term of its vote for n3, but fails to write the candidate's name.")
	close(late)
	for !<-n1.LeaderCh() { // skip the earlier loss of leadership
	}
	fmt.Printf("The message reaches n1. With the vote of n2, it is leader in term %d.\n",
		n1.CurrentTerm())
	n1.commit("z=1")
	printApplied("z=1", n1, n2, n3)
}

// voteDisk is a StableStore that fails the next write of a vote's candidate once fails is set.
type voteDisk struct {
	raft.StableStore
	fails  atomic.Bool
	failed chan bool
}

func (d *voteDisk) Set(key, value []byte) error {
	if string(key) == "LastVoteCand" && d.fails.CompareAndSwap(true, false) {
		d.failed <- true
		return errors.New("injected disk failure")
	}
	return d.StableStore.Set(key, value)
}
