package server

import raft "raftkv/raft/api"

// Deposed selects what a leader that steps down does with the requests whose entries it does not
// know to be committed. The next leader may still commit them, so it never rejects them.
//
// The zero value leaves the choice to the implementation; see [traits].holdsClients.
type Deposed uint8

// The behaviors of a deposed leader.
const (
	ReleasesClients Deposed = iota + 1 // it tells their clients, as hashicorp/raft does
	HoldsClients                       // it waits to apply or truncate each entry, as etcd does
)

// releaseClients is called when a leader steps down with the given commit index. It abandons the
// later proposals, so that their clients retry elsewhere, and returns their number. A client that
// does not retry keeps waiting, because this server is its only way to learn the outcome.
func (s *Server) releaseClients(commit raft.Index) (count uint32) {
	holds := s.config.Deposed == HoldsClients || (s.config.Deposed == 0 && s.traits.holdsClients)
	if holds || s.halted { // no client retries during manual stepping
		return 0
	}
	before := len(s.waiting)
	s.abandon(func(p *Proposal) bool { return p.Request.Retries && p.Position.Index > commit })
	return uint32(before - len(s.waiting))
}
