package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Caller selects unusual behavior that the contract of raftkv/raft allows its caller. The zero
// value selects none.
type Caller struct {
	// These fields are the mean intervals between inputs that have no cause, in the whole cluster.
	// Zero disables the input.
	FalseUnreachable vtime.Duration // see [Server.NotifyFalseUnreachable]
	RepeatPersisted  vtime.Duration // see [Server.CanRepeatPersisted]
	EarlyTimeouts    vtime.Duration // see [Server.ExpireEarly]
	InvalidChanges   vtime.Duration // requests for a configuration that no cluster can have

	// InitialSnapshot, unless zero, is the last entry of a snapshot of the empty store, which the
	// founders have on their disks when they first start.
	InitialSnapshot raft.LogState
	// DistinctSnapshots makes each incarnation of a server encode its snapshots differently.
	DistinctSnapshots bool
	// StaggeredSnapshots lengthens each snapshot interval by a random fraction, so that servers
	// take their snapshots at different indexes.
	StaggeredSnapshots bool
	// SkipCompaction is the probability that the disk keeps entries that it may delete.
	SkipCompaction random.Ratio
	// ReuseBuffers overwrites the memory of an input as soon as the node has returned.
	ReuseBuffers bool
	// MixedLimits gives the servers different limits on the size and number of requests.
	MixedLimits bool
}

// NotifyFalseUnreachable reports that server id is down, whether or not it is. To the protocol, a
// late or repeated report is the same as a false one.
func (s *Server) NotifyFalseUnreachable(id raft.ServerID) {
	s.emit(record.Record{Kind: record.Unreachable, Peer: id, Term: s.recorded.term, Success: true})
	s.in.Type = raft.Unreachable
	s.in.Target = id
	s.step()
}

// CanRepeatPersisted reports whether [Server.NotifyPersisted] would repeat the last report of this
// incarnation.
func (s *Server) CanRepeatPersisted() bool {
	return s.persistedIn == s.boots && !s.HasDiskUpdate() &&
		s.in.Persistence == s.disk.Persistence()
}

// ExpireEarly makes a running timer expire now, unless the contract forbids it; see [raft.Input].
func (s *Server) ExpireEarly(timer raft.Timer) {
	guardsLeader := timer == raft.MinElectionTimer ||
		(timer == raft.ElectionTimer && s.config.Raft.LeaseReads)
	if !guardsLeader && s.timers.timers[timer].Armed() {
		s.timers.armAt(timer, s.recorder.Now())
	}
}

// writeInitialSnapshot prepares the empty disk of a server that is not running, and returns its
// contents. It returns nil if the disk stays empty; see [Caller].InitialSnapshot.
func (s *Server) writeInitialSnapshot(founders raft.Membership) *raft.Durable {
	last := s.config.Caller.InitialSnapshot
	if last.Index == 0 || founders == (raft.Membership{}) {
		return nil
	}
	d := &raft.Durable{
		HardState: raft.HardState{CurrentTerm: last.Term}, Base: last,
		Snapshot: raft.Snapshot{
			LogState: last, Membership: founders, Data: string(s.encodeStore(nil)),
		},
	}
	s.disk.WriteOffline(&raft.Output{
		SaveHardState: true, HardState: d.HardState,
		InstallSnapshot: true, Snapshot: d.Snapshot, DiscardLog: true,
	})
	s.pending.stable = s.disk.Stable()
	return d
}

// snapshotDelay returns how many entries to add to the interval after the snapshot at an index.
func (s *Server) snapshotDelay(after raft.Index) raft.Index {
	if !s.config.Caller.StaggeredSnapshots {
		return 0
	}
	bits := s.timers.stream.Draw(uint64(after)+1, random.SnapshotDelay)
	return raft.Index(random.Below(bits, uint64(s.config.SnapshotEvery)+1))
}

// skipsCompaction reports whether the disk ignores the request to delete the log through an index.
func (s *Server) skipsCompaction(through raft.Index) bool {
	rate := s.config.Caller.SkipCompaction
	return rate != 0 && rate.Hit(s.timers.stream.Draw(uint64(through), random.SkipCompaction))
}

// encodeStore appends the contents of the store to buf, which must be empty. A distinct encoding
// starts with a byte that identifies the incarnation, and has that byte XORed into all the others.
// Chunks of two such encodings do not form a snapshot of the same state.
func (s *Server) encodeStore(buf []byte) []byte {
	if !s.config.Caller.DistinctSnapshots {
		return s.store.AppendSnapshot(buf)
	}
	mask := byte(s.id) + byte(s.boots)*(raft.MaxServers+1)
	buf = s.store.AppendSnapshot(append(buf, mask))
	xor(buf[1:], mask)
	return buf
}

// decodeStore replaces the contents of the store with the result of encodeStore on any server.
func (s *Server) decodeStore(data string) error {
	if s.config.Caller.DistinctSnapshots && data != "" {
		plain := []byte(data[1:])
		xor(plain, data[0])
		data = string(plain)
	}
	return s.loadStore(data)
}

func xor(data []byte, mask byte) {
	for i := range data {
		data[i] ^= mask
	}
}
