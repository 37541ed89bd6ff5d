// Command findings shows what github.com/hashicorp/raft v1.7.2 does when messages are late, or a
// disk is slow. Each finding has a file, in which three servers run, and uses the library's API
// alone.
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
