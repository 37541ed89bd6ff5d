package main

import (
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// learnerConfirms shows VerifyLeader succeeding on a leader that has been replaced. VerifyLeader
// counts the response of a non-voter toward the majority (raft.go:983 in v1.7.3).
func learnerConfirms() {
	var partitioned atomic.Bool
	n1, n2, n3, end := newCluster(func(from, to raft.ServerID, message any) bool {
		if _, isTransfer := message.(*raft.TimeoutNowRequest); isTransfer {
			partitioned.Store(true)
			return true
		}
		isOld := func(name raft.ServerID) bool { return name == "n1" || name == "n4" }
		return !partitioned.Load() || isOld(from) == isOld(to)
	})
	defer end()
	n1.config.LeaderLeaseTimeout = 10 * timeout // keep n1 from stepping down on a slow machine
	start(n1, n2, n3)

	n1.becomeLeader()
	n4 := newServer("n4", n1.network)
	defer func() { n4.Shutdown() }()
	n4.run()
	must(n1.AddNonvoter(n4.name, n4.LocalAddr(), 0, 0).Error())
	fmt.Println("n4 joins as a non-voter.")
	n1.commit("x=1")
	await("x=1", n1, n2, n3, n4)
	n1.LeadershipTransferToServer(n2.name, n2.LocalAddr())
	fmt.Println("n1 transfers leadership to n2, and is partitioned together with n4.")
	n2.becomeLeader()
	n2.commit("x=2")
	must(n1.VerifyLeader().Error())
	fmt.Printf("VerifyLeader succeeds on n1. It has applied %s.\n", strings.Join(n1.commands, ", "))
}
