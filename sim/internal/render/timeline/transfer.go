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
		s.tellOf(c.server, fmt.Sprintf("rejects a leadership transfer to %v: %s", r.Peer,
			s.words.Refusal(worded(r.Text))))
	case c.handed.Kind != 0:
		server.news(c.handOver())
		s.tellOf(c.server, s.say("starts a leadership transfer to %v and sends TimeoutNow%s",
			r.Peer, c.handed.inVain()))
	default:
		s.tellOf(c.server, fmt.Sprintf("%s a leadership transfer to %v%s",
			pick(c.before.Successor == r.Peer, "continues", "starts"), r.Peer,
			pick(c.before.Successor == r.Peer, "", " and waits for it to catch up")))
	}
	if c.timer == raft.TransferTimer && c.before.Successor != raft.None {
		s.tellOf(c.server, fmt.Sprintf("aborts the leadership transfer because %v was not "+
			"elected in time", c.before.Successor))
	}
}

// tellHandOver: the successor has the whole log now. It may be told more than once. A leader that
// is in the configuration no more cannot wait for that (§4.2.2).
func (s *Story) tellHandOver(c *scene, server *shadow) {
	if c.handed.Kind == 0 || !server.news(c.handOver()) {
		return
	}
	log := pick(server.Role == raft.Leader, "has caught up",
		"has the most up-to-date log")
	s.tellOf(c.server, s.say("sees that %v %s: sends TimeoutNow%s",
		c.handed.Peer, log, c.handed.inVain()))
}

func (c *scene) handOver() reaction {
	m := &c.handed
	return reaction{to: raft.TimeoutNow, peer: m.Peer, term: m.Term, lost: m.lost != ""}
}
