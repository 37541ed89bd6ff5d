package timeline

import (
	"fmt"

	"raftkv/raft"
)

// tellTransfer: a leader is asked to hand over, does so, or gives it up (thesis §3.10).
func (s *Story) tellTransfer(c *scene, server *shadow) {
	switch r := &c.transfer; {
	case r.Kind == 0:
		s.tellHandOver(c, server)
	case !r.Success:
		s.tellOf(c.server, fmt.Sprintf("is asked to hand over to %v, and does not: %s", r.Peer,
			s.words.Refusal(worded(r.Text))))
	case c.handed.Kind != 0:
		server.news(c.handOver())
		s.tellOf(c.server, s.say("is asked to hand over to %v, tells it to take over at once%s",
			r.Peer, c.handed.inVain()))
	default:
		s.tellOf(c.server, fmt.Sprintf("is asked to hand over to %v, %s", r.Peer,
			pick(c.before.Successor == r.Peer, "which it is about to do",
				"waits until that has its whole log")))
	}
	if c.timer == raft.TransferTimer && c.before.Successor != raft.None {
		s.tellOf(c.server, fmt.Sprintf("gives up handing over to %v, which is not elected in time",
			c.before.Successor))
	}
}

// tellHandOver: the successor has the whole log now. It may be told more than once. A leader that
// is in the configuration no more cannot wait for that (§4.2.2).
func (s *Story) tellHandOver(c *scene, server *shadow) {
	if c.handed.Kind == 0 || !server.news(c.handOver()) {
		return
	}
	log := pick(server.Role == raft.Leader, "has its whole log",
		"has as much of its log as anybody")
	s.tellOf(c.server, s.say("sees that %v %s: tells it to take over at once%s",
		c.handed.Peer, log, c.handed.inVain()))
}

func (c *scene) handOver() reaction {
	m := &c.handed
	return reaction{to: raft.TimeoutNow, peer: m.Peer, term: m.Term, lost: m.lost != ""}
}
