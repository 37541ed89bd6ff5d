package explore

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/raft"
)

// An act is a kind of event on a server. The zero act is the delivery of a message.
type act uint8

// A state counts the acts before earlyTimeout.
const (
	timeout      act = iota + 1 // the election timer fires, after the minimum one if armed
	propose                     // a client proposes a command
	heartbeat                   // the heartbeat timer fires
	crash                       // the server loses what is not durable and restarts
	snapshot                    // a snapshot of the state machine becomes durable
	read                        // a client requests a ReadIndex read
	transfer                    // an operator requests a leadership transfer (thesis §3.10)
	change                      // an operator requests a membership change (thesis §4)
	unreachable                 // the transport reports that another server is down
	earlyTimeout                // the election timer fires while the minimum one is still armed
	silence                     // the minimum election timer fires
	abort                       // the transfer timer fires
	leaseExpiry                 // the lease timer fires
	persist                     // all pending writes become durable
	persistFirst                // the oldest pending writes become durable, but not all
	acts                        // one more than the highest act

	counters = earlyTimeout // the length of an array indexed by [act.counter]
)

// counter returns the act whose limit a counts against, or 0 if it has no limit.
func (a act) counter() act {
	switch {
	case a == earlyTimeout:
		return timeout
	case a >= counters:
		return 0
	}
	return a
}

// An inputKind is a type of input and, for a timeout, its timer.
type inputKind struct {
	input raft.InputType
	timer raft.Timer
}

// actInfo lists the input that each act delivers. For an act that a scope can exclude, it also has
// the name that the report uses.
var actInfo = [acts]struct {
	inputKind
	name string
}{
	0:            {inputKind{raft.Receive, 0}, ""},
	timeout:      {inputKind{raft.Timeout, raft.ElectionTimer}, ""},
	propose:      {inputKind{raft.Propose, 0}, "commands"},
	heartbeat:    {inputKind{raft.Timeout, raft.HeartbeatTimer}, "heartbeat timeouts"},
	crash:        {inputKind{}, "crashes"},
	snapshot:     {inputKind{raft.SnapshotTaken, 0}, "snapshots"},
	read:         {inputKind{raft.Read, 0}, "ReadIndex reads"},
	transfer:     {inputKind{raft.TransferLeadership, 0}, "leadership transfers"},
	change:       {inputKind{raft.ChangeMembership, 0}, "membership changes"},
	unreachable:  {inputKind{raft.Unreachable, 0}, "reports of unreachable servers"},
	earlyTimeout: {inputKind{raft.Timeout, raft.ElectionTimer}, "early election timeouts"},
	silence:      {inputKind{raft.Timeout, raft.MinElectionTimer}, ""},
	abort:        {inputKind{raft.Timeout, raft.TransferTimer}, ""},
	leaseExpiry:  {inputKind{raft.Timeout, raft.LeaseTimer}, ""},
	persist:      {inputKind{raft.Persisted, 0}, ""},
	persistFirst: {inputKind{raft.Persisted, 0}, ""},
}

// inputKinds returns every kind of input that package raft defines.
func inputKinds() (all []inputKind) {
	for t := raft.InputType(1); t < raft.InputTypeCount; t++ {
		if t != raft.Timeout {
			all = append(all, inputKind{input: t})
			continue
		}
		for timer := raft.Timer(1); timer < raft.TimerCount; timer++ {
			all = append(all, inputKind{t, timer})
		}
	}
	return all
}

// omittedInputs names the events that never occur in the scope: the acts that it excludes, and any
// of the given kinds of input that no act delivers.
func (s *Scope) omittedInputs(kinds []inputKind) (names []string) {
	var delivered []inputKind
	for a := range acts {
		delivered = append(delivered, actInfo[a].inputKind)
		if s.limit(a) == 0 {
			names = append(names, actInfo[a].name)
		}
	}
	for _, k := range kinds {
		switch {
		case slices.Contains(delivered, k):
		case k.input == raft.Timeout:
			names = append(names, fmt.Sprintf("timeouts of the %v timer", k.timer))
		default:
			names = append(names, fmt.Sprintf("inputs of type %d", k.input))
		}
	}
	return names
}

// limit returns how often an act may occur in one execution.
func (s *Scope) limit(a act) int {
	switch a {
	case timeout:
		return cmp.Or(s.Timeouts, unlimited)
	case earlyTimeout:
		if !s.EarlyTimeouts {
			return 0
		}
		return s.limit(timeout)
	case change:
		return min(s.wanted().Len(), 1) << changesMax // see [cluster]
	case propose:
		return s.Commands
	case crash:
		return s.Crashes
	case heartbeat:
		return s.Heartbeats
	case snapshot:
		return s.Snapshots
	case read:
		return s.Reads
	case transfer:
		return s.Transfers
	case unreachable:
		return s.Unreachable
	}
	return unlimited
}

// timers returns the timers whose state matters in the scope. The election timer is not among them,
// because a scenario can fire it even if it is not armed.
func (s *Scope) timers() (set raft.TimerSet) {
	for a := range acts {
		if t := actInfo[a].timer; t != 0 && t != raft.ElectionTimer && s.limit(a) > 0 {
			set |= 1 << t
		}
	}
	return set
}

// canHappen reports whether an act can occur on the server. It never depends on the server's role:
// requests reach any server, and a timer stays armed when the role changes.
func (s *server) canHappen(a act) bool {
	if s.isBlocked() && a != persist && a != persistFirst {
		return a == crash
	}
	switch a {
	case heartbeat, silence, abort, leaseExpiry:
		return s.armed.Has(actInfo[a].timer)
	case earlyTimeout:
		return s.awaitsMinElection()
	case snapshot:
		return s.readySnapshots() > 0
	case persist:
		return s.behind
	case persistFirst:
		return len(s.earlier) > 0
	}
	return true
}

// awaitsMinElection reports whether the minimum election timer normally fires before the server's
// next election timeout.
func (s *server) awaitsMinElection() bool {
	return s.Role != raft.Leader && s.armed.Has(raft.MinElectionTimer)
}

// variants returns how many forms of an act can occur on a server; see [move].
func (s *Scope) variants(on *server, a act) int {
	if s.limit(a) == 0 || !on.canHappen(a) {
		return 0
	}
	switch a {
	case transfer, unreachable:
		return s.everybody().Len()
	case change:
		return slices.Index(append(s.Changes[:], 0), 0)
	case snapshot:
		return min(on.readySnapshots(), unlimited)
	case persistFirst:
		return min(len(on.earlier), unlimited)
	}
	return 1
}
