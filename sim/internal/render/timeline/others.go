package timeline

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// isOther reports whether a type of message has no specific wording, because a user has added it
// to raft/. Any such message may be a cause, so none is left out.
func isOther(t raft.MessageType) bool { return t > raft.ReadIndexResponse }

// An otherMessage is a message of such a type that a server has sent to one or more servers.
type otherMessage struct {
	text string
	to   raft.ServerSet
}

// gatherOther adds a sent message to the current step, if its type has no wording.
func (s *Printer) gatherOther(r *record.Record) {
	if !isOther(r.Message) {
		return
	}
	c := &s.step
	text := s.vocab.MessageFields(r)
	if last := len(c.others) - 1; last >= 0 && c.others[last].text == text {
		c.others[last].to = c.others[last].to.With(r.Peer)
	} else if len(c.others) < raft.MaxServers {
		c.others = append(c.others, otherMessage{text, raft.ServerSet(0).With(r.Peer)})
	}
}

func (s *Printer) printOtherReceived(c *step) {
	if r := &c.delivered; isOther(r.Message) {
		s.printServer(c.server, actionText(s.vocab, r, 0, indexRange{}))
	}
}

func (s *Printer) printOthersSent(c *step) {
	for _, m := range c.others {
		s.printServer(c.server, fmt.Sprintf("sends %s to %s", m.text, names(m.to)))
	}
}
