package main

import (
	"bytes"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// lateTerm shows a leader that appends an entry in another leader's term. The leader reads its term
// when it appends (raft.go:1248 in v1.7.3), and a heartbeat can increase the term while the main
// goroutine is busy. Here the main goroutine is blocked writing to the log file.
func lateTerm() {
	var cut atomic.Bool
	heard, signalHeard := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isResponse := message.(*raft.AppendEntriesResponse)
		if isResponse && from == "n1" && to == "n3" {
			signalHeard()
		}
		return !cut.Load() || (from != "n1" && to != "n1")
	})
	defer end()
	file := slowFile{make(chan bool), make(chan bool)}
	n1.config.LogOutput = file
	start(n1, n2, n3)

	n1.becomeLeader()
	n1.commit("x=1")
	await("x=1", n1, n2, n3)
	removed := n1.RemoveServer("n3", 0, 0)
	<-file.begins
	fmt.Println("n1 is asked to remove n3. It first logs a message about that, and the write " +
		"blocks.")
	cut.Store(true)
	fmt.Println("n1 is partitioned.")
	n3.takeOver(n2)
	n3.commit("x=3")
	cut.Store(false)
	<-heard
	fmt.Printf("n1 reconnects. A heartbeat from n3 moves it to term %d.\n", n1.CurrentTerm())
	close(file.ends)
	fmt.Printf("The write completes. n1 responds: %v.\n", removed.Error())
	n3.commit("y=3")
	await("y=3", n1, n2, n3)
	for _, s := range []*node{n1, n2, n3} {
		fmt.Printf("Membership according to %s:", s.name)
		for _, member := range s.GetConfiguration().Configuration().Servers {
			fmt.Print(" ", member.ID)
		}
		fmt.Println()
	}
}

// slowFile is a log file that blocks when the leader logs a configuration change.
type slowFile struct{ begins, ends chan bool }

func (f slowFile) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("updating configuration")) {
		f.begins <- true
		<-f.ends
	}
	return len(line), nil
}
