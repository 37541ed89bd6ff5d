package network

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Exception drops, delays, or duplicates one specific message, regardless of the parameters of its
// link.
type Exception struct {
	From, To Party
	Type     raft.MessageType // 0 matches any type; client messages have no type
	Nth      uint64           // selects the Nth matching message, starting at 1
	Since    vtime.Time       // time at which counting starts
	Do       ExceptionKind
	By       vtime.Duration // extra delay of the message (Delay) or its duplicate (Copy)

	// Request, if not 0, matches only the requests with this operation, and the responses to them.
	Request record.Action
}

// A Subject identifies the type of a message, or the operation of a request.
type Subject struct {
	Type    raft.MessageType // of a message between servers
	Request record.Action    // of a request or a response
}

// Party is the sender or receiver of a message. Exactly one of Server and Client is set.
type Party struct {
	Server raft.ServerID
	Client uint32
}

// String returns the name of the party, such as "n1" or "c1".
func (p Party) String() string {
	if p.Client != 0 {
		return fmt.Sprintf("c%d", p.Client)
	}
	return p.Server.String()
}

// String describes which message the exception selects and what it does to that message.
func (e *Exception) String() string {
	kind := "message"
	if e.Type != 0 {
		kind = e.Type.String()
	}
	if e.Request != 0 {
		kind = e.Request.String() + " request"
		if e.To.Client != 0 {
			kind = e.Request.String() + " response"
		}
	}
	text := fmt.Sprintf("%s #%d from %v to %v ", kind, e.Nth, e.From, e.To)
	if e.Since != 0 {
		text += fmt.Sprintf("since %v ", e.Since)
	}
	return text + e.Effect()
}

// Effect describes what the exception does to its message, as in "is dropped".
func (e *Exception) Effect() string {
	switch e.Do {
	case Drop:
		return "is dropped"
	case Copy:
		return "is duplicated"
	}
	return "is delayed by " + e.By.String()
}

// Delays reports whether the exception delays its message.
func (e *Exception) Delays() bool { return e.Do == Delay }

// Drops reports whether the exception drops its message.
func (e *Exception) Drops() bool { return e.Do == Drop }

// ExceptionKind is the action that an [Exception] applies to its message.
type ExceptionKind uint8

// The kinds of exceptions.
const (
	Drop ExceptionKind = iota + 1
	Delay
	Copy // has no effect on client messages unless clients use sessions
)

// Concerns reports whether a message from e.From to e.To with the given type and send time counts
// toward e.Nth. It disregards e.Request.
func (e *Exception) Concerns(t raft.MessageType, at vtime.Time) bool {
	return at >= e.Since && (e.Type == 0 || e.Type == t)
}

// pairExceptions holds the exceptions for messages from one party to another.
type pairExceptions struct {
	from, to   Party
	exceptions []countedException
}

// countedException is an exception and the number of matching messages sent so far.
type countedException struct {
	Exception
	index int // in Config.Exceptions
	sent  uint64
}

func (n *Network) resetExceptions() {
	n.exceptions = n.exceptions[:0]
	for i, e := range n.config.Exceptions {
		pair := n.exceptionsFor(e.From, e.To)
		if pair == nil {
			n.exceptions = append(n.exceptions, pairExceptions{from: e.From, to: e.To})
			pair = &n.exceptions[len(n.exceptions)-1]
		}
		pair.exceptions = append(pair.exceptions, countedException{Exception: e, index: i})
	}
}

// exceptionsFor returns the exceptions for messages from one party to another, or nil if there are
// none.
func (n *Network) exceptionsFor(from, to Party) *pairExceptions {
	for i := range n.exceptions {
		if pair := &n.exceptions[i]; pair.from == from && pair.to == to {
			return pair
		}
	}
	return nil
}

// ApplyExceptions takes the [Fate] of a message that was just sent, and returns it as modified by
// any matching exceptions. If the configuration has exceptions, ApplyExceptions must be called
// exactly once for each message.
func (n *Network) ApplyExceptions(
	from, to Party, about Subject, now vtime.Time, fate Fate,
) Fate {
	pair := n.exceptionsFor(from, to)
	if pair == nil {
		return fate
	}
	for i := range pair.exceptions {
		e := &pair.exceptions[i]
		if !e.Concerns(about.Type, now) || (e.Request != 0 && e.Request != about.Request) {
			continue
		}
		e.sent++
		if e.sent == e.Nth {
			fate = e.apply(fate)
		}
	}
	if fate.Copies > 1 && from.Client+to.Client != 0 && !n.config.Sessions {
		fate.Copies = 1
	}
	return fate
}

// MatchCounts returns the number of messages that have counted toward each exception, in the order
// of the configuration. It is empty after [Network.Reseed].
func (n *Network) MatchCounts() []uint64 {
	if len(n.exceptions) == 0 {
		return nil
	}
	counts := make([]uint64, len(n.config.Exceptions))
	for _, pair := range n.exceptions {
		for _, e := range pair.exceptions {
			counts[e.index] = e.sent
		}
	}
	return counts
}

// apply returns fate with the exception applied. It does not affect a message that is already
// lost.
func (e *Exception) apply(fate Fate) Fate {
	if fate.Copies == 0 {
		return fate
	}
	switch e.Do {
	case Drop:
		return Fate{Lost: RandomLoss}
	case Delay:
		fate.Delay += e.By
		fate.CopyDelay += e.By
	case Copy:
		fate.Copies = 2
		fate.CopyDelay = fate.Delay + e.By
	}
	return fate
}
