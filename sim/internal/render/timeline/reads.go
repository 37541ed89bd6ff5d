package timeline

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// gatherRead records that a server accepted a read that bypasses the log (thesis §6.4).
func (s *Printer) gatherRead(r *record.Record) {
	s.step.acceptedRead = *r
	if a := s.findRequest(r); a != nil {
		a.server, a.missed, a.reading = r.Server, false, true
	}
}

// printReads prints that a server received reads, confirmed its leadership, served the reads, or
// rejected them.
func (s *Printer) printReads(c *step, server *serverView) {
	if m := &c.delivered; m.Message == raft.AppendEntriesResponse && m.Term == server.Term {
		server.confirmed = server.confirmed.With(m.Server)
	}
	if r := &c.acceptedRead; r.Kind != 0 {
		if c.sent.to != 0 {
			server.confirmed = 0
		}
		s.printServer(c.server, fmt.Sprintf("receives %s's %s%s", record.ClientName(r.Client),
			s.requestText(r), s.readText(c, server)))
	} else if c.read.count > 0 {
		still := ""
		if server.confirmed != 0 {
			still = fmt.Sprintf("is confirmed as leader by %s, ", names(server.confirmed))
		}
		s.printServer(c.server, still+s.storeText(c))
		server.confirmed = 0
	}
	if c.rejectedReads.count > 0 {
		s.printServer(c.server, "is no longer leader and rejects pending reads from "+
			c.rejectedReads.names())
	}
}

// storeText names the clients whose reads the server serves from its state machine.
func (s *Printer) storeText(c *step) string {
	return s.sprintf("serves %s from its state machine at %v", c.read.names(), c.readThrough)
}

// readText describes how a server handles a read that it has just accepted.
func (s *Printer) readText(c *step, server *serverView) string {
	behind := s.committed - min(s.committed, c.readThrough)
	switch {
	case c.acceptedRead.Success && c.read.count == 0:
		return ", which waits because the state machine has not applied anything yet"
	case c.acceptedRead.Success && behind > 0:
		return ", " + s.storeText(c) + fmt.Sprintf(", %d behind the commit index", behind)
	case c.read.count > 0:
		return ", " + s.storeText(c) + pick(s.options.Servers > 1, " under its lease", "")
	case c.sent.to != 0:
		return fmt.Sprintf(", confirms its leadership with %s%s", names(c.sent.reached()),
			c.sent.lossText(server))
	case server.Log.Term(server.Commit) != server.Term:
		return s.sprintf(", which waits until a proposal from %v is %s", server.Term,
			s.vocab.Committed)
	}
	return ", which waits for the next heartbeat round"
}
