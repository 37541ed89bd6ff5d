package network

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// Exception decides what becomes of a single message, whatever its link does to others.
type Exception struct {
	From, To Party
	Type     raft.MessageType // 0 for any; messages of clients have none
	Nth      uint64           // its number among such messages from one to the other, from 1
	Since    vtime.Time       // when that count begins
	Do       ExceptionKind
	By       vtime.Duration // by how much the message is late (Delay), or its copy (Copy)
}

// Party is the sender or receiver of a message: a server or a client; one of the two is set.
type Party struct {
	Server raft.ServerID
	Client uint32
}

// String returns the name of the party: n1, c1.
func (p Party) String() string {
	if p.Client != 0 {
		return fmt.Sprintf("c%d", p.Client)
	}
	return p.Server.String()
}

// String says in words which message is concerned, and what becomes of it.
func (e *Exception) String() string {
	kind := "message"
	if e.Type != 0 {
		kind = e.Type.String()
	}
	text := fmt.Sprintf("%s #%d from %v to %v ", kind, e.Nth, e.From, e.To)
	if e.Since != 0 {
		text += fmt.Sprintf("since %v ", e.Since)
	}
	switch e.Do {
	case Drop:
		return text + "is dropped"
	case Copy:
		return text + "is duplicated"
	}
	return text + "is delayed by " + e.By.String()
}

// ExceptionKind is the fate of the message.
type ExceptionKind uint8

// The kinds of exceptions.
const (
	Drop ExceptionKind = iota + 1
	Delay
	Copy // has no effect on messages of clients without sessions
)

// Concerns reports whether an exception counts a message of that type from its sender to its
// receiver, sent at that time.
func (e *Exception) Concerns(t raft.MessageType, at vtime.Time) bool {
	return at >= e.Since && (e.Type == 0 || e.Type == t)
}

// pairExceptions has the exceptions for messages from one party to another.
type pairExceptions struct {
	from, to   Party
	exceptions []counted
}

// counted is an exception with how many messages it has counted.
type counted struct {
	Exception
	sent uint64
}

func (n *Network) resetExceptions() {
	n.exceptions = n.exceptions[:0]
	for _, e := range n.config.Exceptions {
		own := n.exceptionsFor(e.From, e.To)
		if own == nil {
			n.exceptions = append(n.exceptions, pairExceptions{from: e.From, to: e.To})
			own = &n.exceptions[len(n.exceptions)-1]
		}
		own.exceptions = append(own.exceptions, counted{Exception: e})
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

// Except applies the exceptions to the fate of a message that was just sent. Where the
// configuration has any, it must be called once for each message.
func (n *Network) Except(from, to Party, t raft.MessageType, now vtime.Time, fate Fate) Fate {
	own := n.exceptionsFor(from, to)
	if own == nil {
		return fate
	}
	for i := range own.exceptions {
		e := &own.exceptions[i]
		if !e.Concerns(t, now) {
			continue
		}
		if e.sent++; e.sent == e.Nth {
			fate = e.change(fate)
		}
	}
	if fate.Copies > 1 && from.Client+to.Client != 0 && !n.config.Sessions {
		fate.Copies = 1
	}
	return fate
}

// change changes the fate of a message, unless it is lost.
func (e *Exception) change(fate Fate) Fate {
	if fate.Copies == 0 {
		return fate
	}
	switch e.Do {
	case Drop:
		return Fate{Lost: Chance}
	case Delay:
		fate.Delay += e.By
		fate.CopyDelay += e.By
	case Copy:
		fate.Copies, fate.CopyDelay = 2, fate.Delay+e.By
	}
	return fate
}
