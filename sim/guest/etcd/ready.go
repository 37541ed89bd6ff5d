package etcd

import (
	"encoding/binary"
	"math"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftkv/raft"
)

// processReady processes the node's Ready structs until none is left or one must wait for the disk.
func (s *adapter) processReady(out *raft.Output) {
	for s.pendingReady == nil && (s.node.HasReady() || s.leaveJoint()) {
		ready := s.node.Ready()
		s.updateState(&ready)
		s.confirmReads(ready.ReadStates, out)
		if !s.async {
			s.pendingReady = &ready
			s.save(ready.Snapshot, ready.Entries, out)
			s.apply(ready.CommittedEntries, out)
		}

		for _, m := range ready.Messages {
			switch m.GetTo() {
			case etcd.LocalAppendThread:
				s.save(m.Snapshot, m.Entries, out)
				s.respond(m.Responses, out)
			case etcd.LocalApplyThread:
				s.apply(m.Entries, out)
				s.deliverLocal(m.Responses)
			default:
				s.send(m, out)
			}
		}
		s.advance()
	}

	if out.SaveFrom != 0 { // the step may have appended more than once
		after := uint64(s.view.Last.Index) + 1
		entries, err := s.log.Entries(uint64(out.SaveFrom), after, math.MaxUint64)
		must(err)
		out.Entries = make([]raft.Entry, len(entries))
		for i, e := range entries {
			out.Entries[i] = entryFrom(e)
		}
	}
}

// updateState updates the view from the SoftState and HardState in ready.
func (s *adapter) updateState(ready *etcd.Ready) {
	if now := ready.SoftState; now != nil {
		s.view.Role = roles[now.RaftState]
		s.view.Leader = raft.ServerID(now.Lead)
	}
	if now := ready.HardState; !etcd.IsEmptyHardState(now) {
		s.view.CurrentTerm = raft.Term(now.GetTerm())
		s.view.VotedFor = raft.ServerID(now.GetVote())
		s.view.Commit.Index = raft.Index(now.GetCommit())
	}
}

var roles = [...]raft.Role{
	etcd.StateFollower: raft.Follower, etcd.StatePreCandidate: raft.PreCandidate,
	etcd.StateCandidate: raft.Candidate, etcd.StateLeader: raft.Leader,
}

// advance calls Advance for the pending Ready once all of its writes are durable.
func (s *adapter) advance() {
	if s.pendingReady != nil && len(s.writes) == 0 {
		s.node.Advance(*s.pendingReady)
		s.pendingReady = nil
	}
}

// save writes the snapshot, the entries, and any change to the hard state to disk.
func (s *adapter) save(snapshot *pb.Snapshot, entries []*pb.Entry, out *raft.Output) {
	if !etcd.IsEmptySnap(snapshot) {
		out.InstallSnapshot = true
		out.DiscardLog = true
		out.Snapshot = snapshotFrom(snapshot)
		out.Snapshot.Membership = s.offer.Membership
		must(s.log.ApplySnapshot(snapshotTo(&out.Snapshot)))
		s.view.Snapshot = out.Snapshot.LogState
		s.view.Membership = out.Snapshot.Membership
		s.applied = out.Snapshot.Index
	}

	if len(entries) > 0 {
		must(s.log.Append(entries))
		from := raft.Index(entries[0].GetIndex())
		if out.SaveFrom == 0 || from < out.SaveFrom {
			out.SaveFrom = from
		}
	}

	s.updateLogBounds()
	s.view.Commit = s.entryAt(uint64(s.view.Commit.Index))

	now := raft.Persistence{HardState: s.view.HardState, LogState: s.view.Last}
	if now.HardState != s.last.HardState {
		out.SaveHardState = true
		out.HardState = now.HardState
	}
	if now != s.last {
		s.last = now
		s.writes = append(s.writes, write{state: now})
	}
}

// respond sends the responses that must follow the pending writes. The simulator holds messages to
// other servers until the writes are durable. Messages to the node itself are delivered by
// onPersisted.
func (s *adapter) respond(messages []*pb.Message, out *raft.Output) {
	var own []*pb.Message
	for _, m := range messages {
		if m.GetTo() == uint64(s.id) {
			own = append(own, m)
		} else {
			s.send(m, out)
		}
	}
	if n := len(s.writes); n > 0 {
		s.writes[n-1].responses = append(s.writes[n-1].responses, own...)
	} else {
		s.deliverLocal(own)
	}
}

// onPersisted delivers the messages that were waiting for the disk to reach state p. A disk state
// identifies a write because no state ever recurs: terms only increase, and within a term the log
// only gains entries from that term's leader.
func (s *adapter) onPersisted(p *raft.Persistence) {
	for i := len(s.writes) - 1; i >= 0; i-- {
		if s.writes[i].state != *p {
			continue
		}
		done := s.writes[:i+1]
		s.writes = s.writes[i+1:]
		for _, w := range done {
			s.deliverLocal(w.responses)
		}
		s.advance()
		return
	}
}

// deliverLocal delivers messages from the node itself or from its storage threads to the node.
func (s *adapter) deliverLocal(messages []*pb.Message) {
	for _, m := range messages {
		_ = s.node.Step(m) // an error means that the message is stale
	}
}

func (s *adapter) apply(entries []*pb.Entry, out *raft.Output) {
	for _, e := range entries {
		s.applied = raft.Index(e.GetIndex())
		out.ApplyThrough = s.applied
		if e.GetType() == pb.EntryConfChangeV2 {
			change := entryFrom(e)
			s.applyMembership(change.Membership())
			// The library requires the commit index to be persisted, so that a restarted server
			// does not use an outdated configuration.
			out.SaveHardState = true
			out.HardState = s.view.HardState
		}
	}
}

// confirmReads reports confirmed reads to the simulator. The node confirms reads in order.
func (s *adapter) confirmReads(reads []etcd.ReadState, out *raft.Output) {
	for _, r := range reads {
		out.ReadThrough = max(out.ReadThrough, binary.BigEndian.Uint64(r.RequestCtx))
		out.ReadIndex = max(out.ReadIndex, raft.Index(r.Index))
	}
}

func (s *adapter) send(m *pb.Message, out *raft.Output) {
	out.Messages = append(out.Messages, s.messageFrom(m))
	if m.GetType() == pb.MsgSnap {
		s.snapshots[m.GetTo()] = 1
	}
}

// Holds reports whether m must wait for the pending disk writes. Responses that the library
// attaches to a write must wait. So must vote requests, if holdsRequests is set.
func (s *adapter) Holds(m *raft.Message) bool {
	switch m.Type {
	case raft.RequestVote:
		return s.holdsRequests && len(s.writes) > 0
	case raft.RequestVoteResponse, raft.PreVoteResponse, raft.InstallSnapshotResponse:
		return len(s.writes) > 0
	case raft.AppendEntriesResponse:
		return m.Data != heartbeat && len(s.writes) > 0
	}
	return false
}
