package main

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// halfVote: a server writes the term of its vote, and then for whom it is (raft.go:2130 in
// v1.7.2). If the second write fails, or the server crashes before it, its disk has the new term
// with the candidate of the last vote. It then votes for that one without a look at its log.
func halfVote() {
	var n1Cut, n3Cut atomic.Bool
	late := make(chan bool)
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		q, isVote := message.(*raft.RequestVoteRequest)
		_, isAppend := message.(*raft.AppendEntriesRequest)
		_, isHandover := message.(*raft.TimeoutNowRequest)
		switch {
		case isHandover && from == "n3":
			<-late
		case isVote && q.Term == 3: // one vote is enough
			return to == "n1"
		case isVote:
			return to == "n2"
		case isAppend && from == "n3" && to == "n1" && n1Cut.Load():
			return false
		}
		return !n3Cut.Load() || from != "n3" && to != "n3"
	})
	defer end()
	disk := &voteDisk{StableStore: n2.stable, failed: make(chan bool, 1)}
	n2.stable = disk
	start(n1, n2, n3)

	n1.lead()
	fmt.Println("n2 has voted for it.")
	n1.confirm("x=1")
	n1.LeadershipTransferToServer("n3", n3.LocalAddr())
	<-n3.LeaderCh()
	n1.waits(time.Hour)
	fmt.Printf("n1 transfers leadership to n3, and votes for it. n3 is leader in term %d.\n",
		n3.CurrentTerm())
	n3.confirm("x=2")
	await("x=2", n1, n2, n3)
	refused := n3.LeadershipTransferToServer("n1", n1.LocalAddr())
	fmt.Println("n3 starts a leadership transfer to n1. The message to n1 is delayed.")
	fmt.Printf("n3 answers: %v.\n", refused.Error())
	n1Cut.Store(true)
	fmt.Println("n1 no longer hears from n3.")
	n3.confirm("y=3")
	await("y=3", n2, n3)

	n3Cut.Store(true)
	<-n3.LeaderCh()
	disk.fails.Store(true)
	n3Cut.Store(false)
	n3.waits(timeout)
	<-disk.failed
	fmt.Println("n3 was briefly partitioned and starts another election, in term 4.")
	fmt.Println("n2 writes the term of its vote for n3, but fails to write the candidate's name.")
	close(late)
	for !<-n1.LeaderCh() { // it has led before
	}
	fmt.Printf("The message reaches n1. With the vote of n2, it is leader in term %d.\n",
		n1.CurrentTerm())
	n1.confirm("z=1")
	compare("z=1", n1, n2, n3)
}

// voteDisk fails once to write for whom a vote is.
type voteDisk struct {
	raft.StableStore
	fails  atomic.Bool
	failed chan bool
}

func (d *voteDisk) Set(key, value []byte) error {
	if string(key) == "LastVoteCand" && d.fails.CompareAndSwap(true, false) {
		d.failed <- true
		return errors.New("the disk fails")
	}
	return d.StableStore.Set(key, value)
}
