package server

import (
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/world/disk"
)

// HidesRoles reports whether the server is a black box that does not report its role.
func (c *Config) HidesRoles() bool {
	p, _ := guest.Named(c.Protocol)
	return p.Boot != nil && !p.Roles
}

// Files describes the files of a black box.
func (s *Server) Files() []disk.FileInfo { return s.machine.Files() }

// DelayedCalls returns the number of calls that a black box has made after a blocking sync that has
// not completed, and reports whether there is such a sync.
func (s *Server) DelayedCalls() (calls int, syncing bool) {
	b := s.blackBox
	return len(b.queue) - b.next, s.barrier != 0
}
