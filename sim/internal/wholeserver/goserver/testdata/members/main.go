// Members is a key-value server on raftkv/raft for the tests of actions and membership changes. The
// variable BUG plants a bug.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"raftkv/raft"
)

var (
	id     = flag.Int("id", 1, "the number of this server")
	voters = flag.String("voters", "", "the first members; empty for a server that joins")
	bug    = os.Getenv("BUG")
)

func main() {
	flag.Parse()
	var first raft.Membership
	for _, number := range strings.Fields(strings.ReplaceAll(*voters, ",", " ")) {
		first.Voters = first.Voters.With(serverID(number))
	}
	r := newReplica(first)
	go accept(":7000", r.receive)
	go accept(":6000", r.serve)
	for do := range r.tasks {
		do()
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func serverID(number string) raft.ServerID {
	n, err := strconv.Atoi(number)
	must(err)
	return raft.ServerID(n)
}

func accept(address string, handle func(net.Conn)) {
	l, err := net.Listen("tcp", address)
	must(err)
	for {
		c, err := l.Accept()
		must(err)
		go handle(c)
	}
}

// serve answers each line with "ok" and a value, with "rejected" if it has had no effect, or with
// "lost".
func (r *replica) serve(c net.Conn) {
	defer c.Close()
	for lines := bufio.NewScanner(c); lines.Scan(); {
		var result string
		switch verb, operand, _ := strings.Cut(lines.Text(), " "); verb {
		case "put", "get":
			for bug == "block-for-removed" && r.hasRunningNonmember() {
				time.Sleep(electionTimeout)
			}
			result = r.request(raft.Input{Type: raft.Propose, Command: lines.Text()})
		case "local":
			r.do(func() { result = "ok " + r.values[operand] })
		case "transfer":
			result = r.request(raft.Input{Type: raft.TransferLeadership, Target: serverID(operand)})
		case "snapshot":
			r.do(r.snapshotOnRequest)
			result = "ok"
		default:
			result = r.change(verb, serverID(operand))
		}
		fmt.Fprintln(c, strings.TrimSpace(result))
	}
}

// hasRunningNonmember reports whether server 2 has been removed, and still accepts connections.
func (r *replica) hasRunningNonmember() bool {
	isMember := true
	r.do(func() { isMember = r.node.Membership().Members().Has(2) })
	if isMember {
		return false
	}
	c, err := net.DialTimeout("tcp", "n2:6000", electionTimeout)
	return err == nil && c.Close() == nil
}

// request steps the node, and waits for the entry that it appends, if any.
func (r *replica) request(in raft.Input) string {
	result := make(chan string, 1)
	r.do(func() { r.step(in, result) })
	return await(result)
}

func await(result chan string) string {
	select {
	case text := <-result:
		return text
	case <-time.After(4 * electionTimeout):
		return "lost"
	}
}

// change changes the role of a server, and succeeds once that is known to be committed.
func (r *replica) change(verb string, server raft.ServerID) string {
	switch bug {
	case "refuse-changes":
		return "rejected"
	case "leader-refuses-changes":
		result := r.request(raft.Input{Type: raft.Propose, Command: "members"})
		return strings.Replace(result, "ok", "rejected by design", 1)
	case "ignore-changes":
		select {}
	}
	var wanted raft.Membership
	result := make(chan string, 1)
	r.do(func() {
		wanted = changed(r.node.Membership(), verb, server)
		r.step(raft.Input{Type: raft.ChangeMembership, Membership: wanted, SkipCatchUp: true}, result)
	})
	if text := await(result); !strings.HasPrefix(text, "ok") {
		return text
	}
	// Only a further entry shows that the configuration is current, and no longer joint.
	committed := r.request(raft.Input{Type: raft.Propose, Command: "members"})
	if committed != fmt.Sprint("ok ", wanted) || bug == "lost-response" {
		return "lost"
	}
	return "ok"
}

func changed(m raft.Membership, verb string, server raft.ServerID) raft.Membership {
	next := raft.Membership{Voters: m.Voters.Without(server), Learners: m.Learners.Without(server)}
	switch {
	case verb == "vote", verb == "learn" && m.Voters.Has(server):
		next.Voters = next.Voters.With(server)
	case verb == "learn", verb == "demote" && m.Members().Has(server):
		next.Learners = next.Learners.With(server)
	}
	return next
}
