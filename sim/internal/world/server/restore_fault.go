package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
)

// This file makes restores fail. A server whose store rejects a snapshot panics, because it has
// nothing to serve from. That is a violation, unless the simulator has truncated the snapshot: the
// panic then only ends the process.

// FailRestores sets whether the store receives each snapshot with its end missing.
func (s *Server) FailRestores(fail bool) { s.failsRestores = fail }

// HasFailedRestore reports whether the last process has ended, or is about to, because of
// [Server.FailRestores].
func (s *Server) HasFailedRestore() bool { return s.restoreFailed }

// HasMetFailRestore reports whether [Server.FailRestores] has affected any restore of this run.
func (s *Server) HasMetFailRestore() bool { return s.metFailRestore }

// loadStore passes an encoded store to the store, or a random prefix of it while restores fail.
func (s *Server) loadStore(data string) error {
	if !s.failsRestores || data == "" {
		return s.store.Restore(data)
	}
	draw := s.timers.stream.Draw(s.boots+uint64(len(data)), random.RestoredBytes)
	err := s.store.Restore(data[:random.Below(draw, uint64(len(data)))])
	s.prefixRejected = err != nil
	s.metFailRestore = true
	return err
}

// survivesRestore calls [Server.restore], and reports whether the process is still running. A
// panic of the store itself is passed on.
func (s *Server) survivesRestore(from *raft.Snapshot) (survives bool) {
	s.prefixRejected = false
	defer func() { s.restoreFailed = s.prefixRejected && recover() != nil }()
	s.restore(from)
	return true
}

// survivesStart reports whether a server that is down gets past restoring the snapshot on its disk.
// It leaves the server as it was.
func (s *Server) survivesStart(from *raft.Snapshot) bool {
	if !s.failsRestores || from.Index == 0 {
		return true
	}
	survives := s.survivesRestore(from)
	s.clearVolatile()
	return survives
}
