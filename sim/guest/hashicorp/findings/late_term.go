package main

import (
	"bytes"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// lateTerm: a leader writes an entry in a term that another server leads. It looks up the term
// when it writes (raft.go:1248 in v1.7.2), and a heartbeat can raise that while its main goroutine
// does something else. Here that writes a line to the log file of the program.
func lateTerm() {
	var cut atomic.Bool
	heard, hears := event()
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		_, isAnswer := message.(*raft.AppendEntriesResponse)
		if isAnswer && from == "n1" && to == "n3" {
			hears()
		}
		return !cut.Load() || from != "n1" && to != "n1"
	})
	defer end()
	file := slowFile{make(chan bool), make(chan bool)}
	n1.config.LogOutput = file
	start(n1, n2, n3)

	n1.lead()
	n1.confirm("x=1")
	await("x=1", n1, n2, n3)
	removed := n1.RemoveServer("n3", 0, 0)
	<-file.begins
	fmt.Println("n1 is asked to remove n3. It first logs a message about that, and the write " +
		"blocks.")
	cut.Store(true)
	fmt.Println("n1 is partitioned.")
	n3.succeed(n2)
	n3.confirm("x=3")
	cut.Store(false)
	<-heard
	fmt.Printf("n1 reconnects. A heartbeat from n3 moves it to term %d.\n", n1.CurrentTerm())
	close(file.ends)
	fmt.Printf("The write completes. n1 responds: %v.\n", removed.Error())
	n3.confirm("y=3")
	await("y=3", n1, n2, n3)
	for _, s := range []*server{n1, n2, n3} {
		fmt.Printf("Membership according to %s:", s.name)
		for _, member := range s.GetConfiguration().Configuration().Servers {
			fmt.Print(" ", member.ID)
		}
		fmt.Println()
	}
}

// slowFile takes long for the line in which a leader says that it changes the configuration.
type slowFile struct{ begins, ends chan bool }

func (f slowFile) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("updating configuration")) {
		f.begins <- true
		<-f.ends
	}
	return len(line), nil
}
