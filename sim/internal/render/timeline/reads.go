package timeline

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/record"
)

// gatherRead: a leader takes a request of which it makes no entry (thesis §6.4).
func (s *Story) gatherRead(r *record.Record) {
	s.scene.taken = *r
	if a := s.asker(r); a != nil {
		a.server, a.missed, a.reading = r.Server, false, true
	}
}

// tellReads: a leader takes requests to read, makes sure that it leads, answers them, or cannot.
func (s *Story) tellReads(c *scene, server *shadow) {
	if m := &c.delivered; m.Message == raft.AppendEntriesResponse && m.Term == server.Term {
		server.confirmed = server.confirmed.With(m.Server)
	}
	if r := &c.taken; r.Kind != 0 {
		if c.sent.to != 0 {
			server.confirmed = 0
		}
		s.tellOf(c.server, fmt.Sprintf("receives %s's %s%s", record.ClientName(r.Client), s.what(r),
			s.readText(c, server)))
	} else if c.read.count > 0 {
		still := ""
		if server.confirmed != 0 {
			still = fmt.Sprintf("is confirmed as leader by %s, ", names(server.confirmed))
		}
		s.tellOf(c.server, still+s.storeText(c))
		server.confirmed = 0
	}
	if c.unread.count > 0 {
		s.tellOf(c.server, "is no longer leader and rejects pending reads from "+c.unread.names())
	}
}

// storeText names the clients that a leader answers from its store.
func (s *Story) storeText(c *scene) string {
	return s.say("serves %s from its state machine at %v", c.read.names(), c.readThrough)
}

// readText tells how a leader goes on with a read that it has just taken.
func (s *Story) readText(c *scene, server *shadow) string {
	behind := s.committed - min(s.committed, c.readThrough)
	switch {
	case c.taken.Success && c.read.count == 0:
		return ", which waits because the state machine has not applied anything yet"
	case c.taken.Success && behind > 0:
		return ", " + s.storeText(c) + fmt.Sprintf(", %d behind the commit index", behind)
	case c.read.count > 0:
		return ", " + s.storeText(c) + pick(s.options.Servers > 1, " under its lease", "")
	case c.sent.to != 0:
		return fmt.Sprintf(", confirms its leadership with %s%s", names(c.sent.reached()),
			c.sent.lossText(server))
	case server.Log.Term(server.Commit) != server.Term:
		return s.say(", which waits until a proposal from %v is %s", server.Term, s.words.Committed)
	}
	return ", which waits for the next heartbeat round"
}
