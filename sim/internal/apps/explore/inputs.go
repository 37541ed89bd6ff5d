package explore

import (
	"cmp"
	"fmt"
	"slices"

	raft "raftkv/raft/api"
)

// An action is a kind of event on a server. The zero action is the delivery of a message.
type action uint8

// The kinds of actions. A scope limits how often the actions listed above earlyTimeout may occur,
// so each state counts their occurrences.
const (
	// The election timer fires. If the minimum election timer is armed, it fires first.
	timeout         action = iota + 1
	propose                // a client proposes a command
	heartbeat              // the heartbeat timer fires
	crash                  // the server loses its volatile state and restarts
	snapshot               // a snapshot of the state machine becomes durable
	read                   // a client requests a ReadIndex read
	transfer               // an operator requests a leadership transfer (thesis §3.10)
	change                 // an operator requests a membership change (thesis §4)
	unreachable            // the transport reports that another server is down
	earlyTimeout           // the election timer fires before the minimum election timer
	minTimeout             // the minimum election timer fires
	transferTimeout        // the transfer timer fires
	leaseExpiry            // the lease timer fires
	persist                // all pending writes become durable
	persistFirst           // the oldest pending writes become durable, but not all
	actionCount            // one more than the highest action

	counters = earlyTimeout // the length of an array indexed by [action.counter]
)

// counter returns the action whose limit also applies to the action a, or 0 if there is no limit.
func (a action) counter() action {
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

// actionInfo lists the input that each action delivers. For an action that a scope can exclude, it
// also lists the name that the report uses.
var actionInfo = [actionCount]struct {
	inputKind
	name string
}{
	0:               {inputKind{raft.Receive, 0}, ""},
	timeout:         {inputKind{raft.Timeout, raft.ElectionTimer}, ""},
	propose:         {inputKind{raft.Propose, 0}, "commands"},
	heartbeat:       {inputKind{raft.Timeout, raft.HeartbeatTimer}, "heartbeat timeouts"},
	crash:           {inputKind{}, "crashes"},
	snapshot:        {inputKind{raft.SnapshotTaken, 0}, "snapshots"},
	read:            {inputKind{raft.Read, 0}, "ReadIndex reads"},
	transfer:        {inputKind{raft.TransferLeadership, 0}, "leadership transfers"},
	change:          {inputKind{raft.ChangeMembership, 0}, "membership changes"},
	unreachable:     {inputKind{raft.Unreachable, 0}, "reports of unreachable servers"},
	earlyTimeout:    {inputKind{raft.Timeout, raft.ElectionTimer}, "early election timeouts"},
	minTimeout:      {inputKind{raft.Timeout, raft.MinElectionTimer}, ""},
	transferTimeout: {inputKind{raft.Timeout, raft.TransferTimer}, ""},
	leaseExpiry:     {inputKind{raft.Timeout, raft.LeaseTimer}, ""},
	persist:         {inputKind{raft.Persisted, 0}, ""},
	persistFirst:    {inputKind{raft.Persisted, 0}, ""},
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

// omittedInputs returns the names of the events that never occur in the scope. These are the
// actions that the scope excludes, and the elements of kinds that no action delivers.
func (s *Scope) omittedInputs(kinds []inputKind) (names []string) {
	var delivered []inputKind
	for a := range actionCount {
		delivered = append(delivered, actionInfo[a].inputKind)
		if s.limit(a) == 0 {
			names = append(names, actionInfo[a].name)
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

// limit returns how often an action may occur in one execution.
func (s *Scope) limit(a action) int {
	switch a {
	case timeout:
		return cmp.Or(s.Timeouts, unlimited)
	case earlyTimeout:
		if !s.EarlyTimeouts {
			return 0
		}
		return s.limit(timeout)
	case change:
		// The counter of this action is a bit mask, not a count; see [cluster].
		return min(s.changeTargets().Len(), 1) << changesMax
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

// timers returns the timers whose armed status is part of the state. The election timer is not
// among them, because a scenario can fire that timer even if it is not armed.
func (s *Scope) timers() (set raft.TimerSet) {
	for a := range actionCount {
		if t := actionInfo[a].timer; t != 0 && t != raft.ElectionTimer && s.limit(a) > 0 {
			set |= 1 << t
		}
	}
	return set
}

// canHappen reports whether an action can occur on the server. The result never depends on the
// server's role: requests reach any server, and a timer stays armed when the role changes.
func (s *serverState) canHappen(a action) bool {
	if s.isBlocked() && a != persist && a != persistFirst {
		return a == crash
	}
	switch a {
	case heartbeat, minTimeout, transferTimeout, leaseExpiry:
		return s.armed.Has(actionInfo[a].timer)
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
func (s *serverState) awaitsMinElection() bool {
	return s.Role != raft.Leader && s.armed.Has(raft.MinElectionTimer)
}

// variants returns the number of variants of an action that can occur on a server; see [move].
func (s *Scope) variants(on *serverState, a action) int {
	if s.limit(a) == 0 || !on.canHappen(a) {
		return 0
	}
	switch a {
	case transfer, unreachable:
		return s.allServers().Len()
	case change:
		return slices.Index(append(s.Changes[:], 0), 0)
	case snapshot:
		return min(on.readySnapshots(), unlimited)
	case persistFirst:
		return min(len(on.earlier), unlimited)
	}
	return 1
}
