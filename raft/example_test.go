package raft_test

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

// Three servers in one process elect a leader and replicate a command. A real program has a disk, a
// network and timers instead of the few lines in step and deliver.
func Example() {
	var (
		nodes   [4]raft.Node // n1, n2 and n3, indexed by identity
		outs    [4]raft.Output
		applied [4]raft.Index
		network []raft.Message
	)

	// step tells a node what happened, and carries out what the node then asks for.
	var step func(id raft.ServerID, in raft.Input)
	step = func(id raft.ServerID, in raft.Input) {
		n := &nodes[id]
		out := &outs[id]
		n.Step(&in, out)
		for _, m := range out.Messages {
			m.Entries = slices.Clone(m.Entries) // the node reuses their memory
			network = append(network, m)
		}
		for applied[id] < out.ApplyThrough {
			applied[id]++
			if e := n.Entry(applied[id]); e.Kind == raft.Command {
				fmt.Printf("%v applies %s\n", id, e.Command)
			}
		}
		if out.SaveHardState || out.SaveFrom != 0 { // this disk is done at once
			step(id, raft.Input{Type: raft.Persisted, Persistence: raft.Persistence{
				HardState: n.Hard(),
				LogState:  raft.LogState{Index: n.LastIndex(), Term: n.LastTerm()},
			}})
		}
	}

	// deliver takes messages to their receivers until none is left.
	deliver := func() {
		for len(network) > 0 {
			m := network[0]
			network = network[1:]
			step(m.To, raft.Input{Type: raft.Receive, Message: &m})
		}
	}

	for id := raft.ServerID(1); id <= 3; id++ {
		nodes[id].Init(id, raft.Membership{Voters: raft.Servers(3)}, raft.Options{}, &outs[id])
	}
	step(1, raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
	deliver()
	fmt.Println("the leader is", nodes[3].Leader())

	step(1, raft.Input{Type: raft.Propose, Command: "x=1"})
	deliver()
	// Output:
	// the leader is n1
	// n1 applies x=1
	// n2 applies x=1
	// n3 applies x=1
}
