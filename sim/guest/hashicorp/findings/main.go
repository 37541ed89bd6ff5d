// Command findings reproduces failures of github.com/hashicorp/raft v1.7.3 under delayed messages
// and slow disks. Each finding is a file that runs a three-server cluster through the library's
// public API, without the simulator. For example:
//
//	go run ./findings old-votes
package main

import (
	"fmt"
	"os"
)

var findings = []struct {
	name string
	show func()
}{
	{"fallen-term", fallenTerm},
	{"half-vote", halfVote},
	{"late-term", lateTerm},
	{"learner-confirms", learnerConfirms},
	{"old-leader", oldLeader},
	{"old-log", oldLog},
	{"old-votes", oldVotes},
	{"stale-entry", staleEntry},
}

func main() {
	for _, f := range findings {
		if len(os.Args) == 2 && os.Args[1] == f.name {
			f.show()
			return
		}
	}
	fmt.Fprintln(os.Stderr, "Specify one of these findings:")
	for _, f := range findings {
		fmt.Fprintln(os.Stderr, "  "+f.name)
	}
	os.Exit(2)
}
