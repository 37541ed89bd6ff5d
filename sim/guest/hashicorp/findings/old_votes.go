package main

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// oldVotes shows votes from an old term electing a second leader in a newer term. A heartbeat
// increases the candidate's term while it waits for votes, and the candidate does not check that a
// vote is for its current term (raft.go:375 in v1.7.3).
func oldVotes() {
	var delivered atomic.Bool
	voted := make(chan bool, 2)
	late := make(chan bool)
	heard, signalHeard := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isVote := message.(*raft.RequestVoteResponse)
		_, isResponse := message.(*raft.AppendEntriesResponse)
		switch {
		case isVote && to == "n1":
			voted <- true
			<-late
		case isResponse && from == "n1":
			signalHeard()
		case !isResponse && from == "n3" && to == "n1": // deliver only one heartbeat
			return isHeartbeat(message) && delivered.CompareAndSwap(false, true)
		}
		return true
	})
	defer end()
	start(n1, n2, n3)

	n1.setHeartbeatTimeout(timeout)
	<-voted
	<-voted
	fmt.Printf("n1 starts an election in term %d. Its votes are delayed.\n", n1.CurrentTerm())
	n3.becomeLeader()
	n3.commit("x=3")
	<-heard
	fmt.Printf("A heartbeat from n3 moves n1 to term %d.\n", n1.CurrentTerm())
	close(late)
	<-n1.LeaderCh()
	fmt.Printf("The votes reach n1. It is leader in term %d too.\n", n1.CurrentTerm())
	n1.commit("x=1")
	n1.commit("y=1")
	printApplied("y=1", n1, n2, n3)
}
