package server

import (
	"math/bits"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
)

// ID returns the server's identity.
func (s *Server) ID() raft.ServerID { return s.id }

// State returns whether the server runs.
func (s *Server) State() State { return s.state }

// Node returns the server's Raft node, to be read only; nil if it runs a guest.
func (s *Server) Node() *raft.Node {
	if s.guest != nil {
		return nil
	}
	return &s.node
}

// Applied returns the index of the last entry that the store has applied.
func (s *Server) Applied() raft.Index { return s.applied }

// Busy reports whether the server's own code is being executed, including the code of its node and
// disk. After a panic there, it stays true. It is false while observers handle the server's
// records: their panics are not the server's.
func (s *Server) Busy() bool { return s.busy && !s.recorder.HandsOut() }

// Disk returns the server's disk.
func (s *Server) Disk() *disk.Disk { return &s.disk }

// Store returns the server's store, to be read only.
func (s *Server) Store() *kv.Store { return &s.store }

// Due returns when a timer fires; vtime.Never if it is not armed, is overdue, or the server has
// halted.
func (s *Server) Due(timer raft.Timer) vtime.Time {
	if s.halted {
		return vtime.Never
	}
	return s.timers.timers[timer].Deadline()
}

// Overdue returns the timers that ran out while the server could not handle it.
func (s *Server) Overdue() raft.TimerSet { return s.timers.overdue }

// FirstOverdue returns the overdue timer with the lowest number, or 0.
func (s *Server) FirstOverdue() raft.Timer {
	if s.timers.overdue == 0 {
		return 0
	}
	return raft.Timer(bits.TrailingZeros8(uint8(s.timers.overdue)))
}

// HeldCount returns how many messages wait for the disk.
func (s *Server) HeldCount() int { return len(s.held) - s.released }

// Held returns the messages that wait for the disk, in order. They belong to the server.
func (s *Server) Held() []HeldMessage { return s.held[s.released:] }

// Reads returns the requests that the server is to answer from its store, in order of arrival. They
// belong to the server.
func (s *Server) Reads() []Reading { return s.reads }

// Waiting returns the requests whose entries are still to be applied, in the order of the log. They
// belong to the server.
func (s *Server) Waiting() []Proposal { return s.waiting }
