package explore

import (
	"slices"

	"raftkv/raft"
)

// cluster is a state of the servers, and of what decides what can happen to them.
type cluster struct {
	Happened  [counters]uint8 // counts each limited act; for changes, one bit each
	Committed uint32          // the longest log that any server has ever applied
	Servers   [placesMax]uint32
}

// state is a state of the cluster and its network.
type state struct {
	Cluster  cluster
	Messages []uint32 // that can still arrive, in the order of their places in [steps]
}

// messagesMax is how many messages a state can have.
const messagesMax = 1<<8 - 1

// move is something that happens in a state: an act, to a server, or 0, and a message arrives.
type move struct {
	Act act
	At  uint8 // the place of the server or of the message in the state
	// To selects the variant of the act: the place of the target of transfer or unreachable, or an
	// index into Scope.Changes, server.snapshotAt, or server.earlier.
	To uint8
}

// explorer finds what follows from states. Several may do so at once, as long as none learns.
type explorer struct {
	*steps
	learns bool // steps that are not known yet
	missed bool // one of them
}

// step returns the step that an input leads to.
func (e *explorer) step(in input) *step {
	if at, isKnown := e.of[in]; isKnown {
		return &e.taken[at]
	}
	if e.learns {
		return e.learn(in)
	}
	e.missed = true
	return &step{}
}

// input returns the input that a move gives to a server. Its number is the number of a command, the
// variant of an act or, for a read, how many entries were committed before it.
func (s *steps) input(from *state, m move) input {
	c, number := &from.Cluster, int(m.To)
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

// arrival returns the input that a message gives to its receiver.
func (s *steps) arrival(c *cluster, m uint32) input {
	return input{Server: c.Servers[s.receivers[m]], Number: m}
}

// moves calls visit for each move that leads from a state to another. A message that changes
// nothing may as well arrive later, or never.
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
		for _, m := range e.servers[server].can {
			happened := from.Cluster.Happened[m.Act.counter()]
			if m.Act == change && happened>>m.To&1 != 0 || int(happened) >= e.limits[m.Act] {
				continue
			}
			m.At = uint8(i)
			try(m)
		}
	}
}

// after returns the state after a move.
func (e *explorer) after(from *state, m move, s *step) state {
	c, who := from.Cluster, int(m.At)
	messages := make([]uint32, 0, len(from.Messages)+len(s.sent))
	messages = append(messages, from.Messages...)
	if m.Act == 0 {
		message := from.Messages[m.At]
		who = int(e.receivers[message])
		if !e.repeats(message) {
			messages = slices.Delete(messages, int(m.At), int(m.At)+1)
		}
	} else if m.Act == change {
		c.Happened[change] |= 1 << m.To
	} else if e.limits[m.Act] < unlimited {
		c.Happened[m.Act.counter()]++
	}
	c.Servers[who] = s.to
	if applied := e.servers[s.to].applied; s.applies &&
		len(e.committed[applied].entries) > len(e.committed[c.Committed].entries) {
		c.Committed = applied
	}
	if s.turns {
		messages = slices.DeleteFunc(messages, func(m uint32) bool {
			return int(e.receivers[m]) == who && e.step(e.arrival(&c, m)).isDead
		})
	}
	for _, m := range s.sent {
		// A message that arrives again and again stands for any number of them.
		at, isThere := slices.BinarySearch(messages, m)
		if !(isThere && e.repeats(m)) && !e.step(e.arrival(&c, m)).isDead {
			messages = slices.Insert(messages, at, m)
		}
	}
	if len(messages) > messagesMax {
		panic("explore: too many messages in flight")
	}
	return state{c, messages}
}

// repeats reports whether a message may arrive again and again. Servers may ask for pre-votes
// without end, and always say the same.
func (e *explorer) repeats(m uint32) bool {
	t := e.messages[m].Type
	isEndless := e.scope.Timeouts == 0 && !e.exact
	return e.scope.Copies || isEndless && (t == raft.PreVote || t == raft.PreVoteResponse)
}
