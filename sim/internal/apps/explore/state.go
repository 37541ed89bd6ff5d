package explore

import (
	"slices"

	raft "raftkv/raft/api"
)

// A cluster is a state without its messages: the servers, the committed log, and the counts of
// limited actions.
type cluster struct {
	Happened  [counters]uint8 // occurrences of each action; for change, a bit mask
	Committed uint32          // the longest log that any server has applied
	Servers   [clusterMax]uint32
}

// A state is a cluster and its messages in flight.
type state struct {
	Cluster  cluster
	Messages []uint32 // sorted indexes into the messages of the [stepTable]
}

// messagesMax is the maximum number of messages in a state.
const messagesMax = 1<<8 - 1

// A move is a transition from a state: an action on a server or, if Act is 0, the delivery of a
// message.
type move struct {
	Act action
	At  uint8 // position of the server or message in the state
	// To selects the variant of the action. For transfer and unreachable, it is the position of the
	// target server. Otherwise it is an index into Scope.Changes, serverState.snapshotAt, or
	// serverState.earlier.
	To uint8
}

// An explorer computes the successors of states. Several explorers may share a step table
// concurrently as long as none has mayCompute set.
type explorer struct {
	*stepTable
	mayCompute bool // missing steps may be computed and added to the table
	missed     bool // a step was missing and could not be computed
}

// step returns the step for an input. If the step is missing and may not be computed, step sets
// e.missed and returns an empty step.
func (e *explorer) step(in input) *step {
	if at, isKnown := e.byInput[in]; isKnown {
		return &e.taken[at]
	}
	if e.mayCompute {
		return e.compute(in)
	}
	e.missed = true
	return &step{}
}

// input returns the input that a move delivers to a server. For a proposal, the input's Number is
// the number of the command. For a read, it is the number of entries committed so far. For other
// actions, it is m.To.
func (s *stepTable) input(from *state, m move) input {
	c := &from.Cluster
	number := int(m.To)
	switch m.Act {
	case 0:
		return s.arrival(c, from.Messages[m.At])
	case propose:
		number = int(c.Happened[propose]) + 1
	case read:
		number = len(s.committed[c.Committed].entries)
	}
	return input{c.Servers[m.At], m.Act, uint32(number)}
}

// arrival returns the input that delivers message m to its receiver in c.
func (s *stepTable) arrival(c *cluster, m uint32) input {
	return input{Server: c.Servers[s.receivers[m]], Number: m}
}

// moves calls visit for each move that leads to a different state. It skips deliveries without
// effect, because such a message could equally arrive later or never.
func (e *explorer) moves(from *state, visit func(m move, s *step)) {
	try := func(m move) {
		if s := e.step(e.input(from, m)); s.isMove {
			visit(m, s)
		}
	}
	for i := range from.Messages {
		try(move{At: uint8(i)})
	}
	for i, server := range from.Cluster.Servers[:e.count] {
		for _, m := range e.servers[server].actions {
			happened := from.Cluster.Happened[m.Act.counter()]
			if (m.Act == change && happened>>m.To&1 != 0) || int(happened) >= e.limits[m.Act] {
				continue
			}
			m.At = uint8(i)
			try(m)
		}
	}
}

// after returns the state after a move.
func (e *explorer) after(from *state, m move, s *step) state {
	c := from.Cluster
	target := int(m.At)
	messages := make([]uint32, 0, len(from.Messages)+len(s.sent))
	messages = append(messages, from.Messages...)
	if m.Act == 0 {
		message := from.Messages[m.At]
		target = int(e.receivers[message])
		if !e.repeats(message) {
			messages = slices.Delete(messages, int(m.At), int(m.At)+1)
		}
	} else if m.Act == change {
		c.Happened[change] |= 1 << m.To
	} else if e.limits[m.Act] < unlimited {
		c.Happened[m.Act.counter()]++
	}

	c.Servers[target] = s.to
	applied := e.servers[s.to].applied
	if s.applies && len(e.committed[applied].entries) > len(e.committed[c.Committed].entries) {
		c.Committed = applied
	}

	if s.mayKillMessages {
		messages = slices.DeleteFunc(messages, func(m uint32) bool {
			return int(e.receivers[m]) == target && e.step(e.arrival(&c, m)).isDead
		})
	}
	for _, m := range s.sent {
		// One copy of a repeatable message represents any number of copies.
		at, present := slices.BinarySearch(messages, m)
		if !(present && e.repeats(m)) && !e.step(e.arrival(&c, m)).isDead {
			messages = slices.Insert(messages, at, m)
		}
	}
	if len(messages) > messagesMax {
		panic("explore: too many messages in flight")
	}
	return state{c, messages}
}

// repeats reports whether message m may be delivered any number of times. If the scope does not
// limit timeouts, pre-vote messages may always repeat, because a server can send the same ones
// indefinitely.
func (s *stepTable) repeats(m uint32) bool {
	t := s.messages[m].Type
	isEndless := s.scope.Timeouts == 0 && !s.exact
	return s.scope.Copies || (isEndless && (t == raft.PreVote || t == raft.PreVoteResponse))
}
