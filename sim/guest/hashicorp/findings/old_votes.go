package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// oldVotes: votes of an old term make a candidate the leader of a new one, which has a leader. The
// candidate does not compare the terms (raft.go:375 in v1.7.2), and a heartbeat raises its own
// while it waits for votes.
func oldVotes() {
	var told atomic.Bool
	voted, late := make(chan bool, 2), make(chan bool)
	heard, hears := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isVote := message.(*raft.RequestVoteResponse)
		_, isAnswer := message.(*raft.AppendEntriesResponse)
		switch {
		case isVote && to == "n1":
			voted <- true
			<-late
		case isAnswer && from == "n1":
			hears()
		case !isAnswer && from == "n3" && to == "n1": // one heartbeat arrives, and nothing else
			return isHeartbeat(message) && told.CompareAndSwap(false, true)
		}
		return true
	})
	defer end()
	start(n1, n2, n3)

	n1.waits(timeout)
	<-voted
	<-voted
	fmt.Printf("n1 starts an election in term %d. Its votes are delayed.\n", n1.CurrentTerm())
	n3.lead()
	n3.confirm("x=3")
	<-heard
	fmt.Printf("A heartbeat from n3 moves n1 to term %d.\n", n1.CurrentTerm())
	close(late)
	<-n1.LeaderCh()
	fmt.Printf("The votes reach n1. It is leader in term %d too.\n", n1.CurrentTerm())
	n1.confirm("x=1")
	n1.confirm("y=1")
	compare("y=1", n1, n2, n3)
}
