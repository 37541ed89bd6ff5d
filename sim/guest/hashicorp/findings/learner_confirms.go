package main

import (
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// learnerConfirms: VerifyLeader confirms a leader that has been replaced. It counts the answer of a
// server that has no vote (raft.go:983 in v1.7.2) as half of a majority.
func learnerConfirms() {
	var apart atomic.Bool
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if _, handsOver := message.(*raft.TimeoutNowRequest); handsOver {
			apart.Store(true)
			return true
		}
		isOld := func(name raft.ServerID) bool { return name == "n1" || name == "n4" }
		return !apart.Load() || isOld(from) == isOld(to)
	})
	defer end()
	n1.config.LeaderLeaseTimeout = 10 * timeout // else it steps down, if the machine is slow
	start(n1, n2, n3)

	n1.lead()
	n4 := newServer("n4", n1.network)
	defer func() { n4.Shutdown() }()
	n4.run()
	must(n1.AddNonvoter(n4.name, n4.LocalAddr(), 0, 0).Error())
	fmt.Println("n4 joins as a non-voter.")
	n1.confirm("x=1")
	await("x=1", n1, n2, n3, n4)
	n1.LeadershipTransferToServer(n2.name, n2.LocalAddr())
	fmt.Println("n1 transfers leadership to n2, and is partitioned together with n4.")
	n2.lead()
	n2.confirm("x=2")
	must(n1.VerifyLeader().Error())
	fmt.Printf("VerifyLeader succeeds on n1. It has applied %s.\n", strings.Join(n1.has, ", "))
}
