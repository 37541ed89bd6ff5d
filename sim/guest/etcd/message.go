package etcd

import (
	"encoding/binary"

	pb "go.etcd.io/raft/v3/raftpb"

	"raftkv/raft"
)

// heartbeat is the Data that marks an AppendEntries as a MsgHeartbeat, and an AppendEntriesResponse
// as a MsgHeartbeatResp. The Raft paper has no separate types for these.
const heartbeat = "heartbeat"

// transfer is the Context of a vote request that results from a leadership transfer.
const transfer = "CampaignTransfer"

// messageFrom converts a library message to a simulator message. messageTo is its inverse.
func (s *adapter) messageFrom(m *pb.Message) raft.Message {
	to := raft.Message{Term: raft.Term(m.GetTerm())}
	to.From = raft.ServerID(m.GetFrom())
	to.To = raft.ServerID(m.GetTo())
	index := raft.Index(m.GetIndex())
	term := raft.Term(m.GetLogTerm())

	switch m.GetType() {
	case pb.MsgApp:
		to.Type = raft.AppendEntries
		to.PrevLogIndex = index
		to.PrevLogTerm = term
		to.LeaderCommit = raft.Index(m.GetCommit())
		to.Entries = make([]raft.Entry, len(m.Entries))
		for i, e := range m.Entries {
			to.Entries[i] = entryFrom(e)
		}
	case pb.MsgHeartbeat:
		// The leader sets Commit no higher than the follower's match index.
		to.Type = raft.AppendEntries
		to.Data = heartbeat
		to.Round = roundOf(m.Context)
		known := s.entryAt(m.GetCommit())
		to.PrevLogIndex = known.Index
		to.PrevLogTerm = known.Term
		to.LeaderCommit = known.Index
	case pb.MsgAppResp:
		s.fillAppendResponse(&to, m)
	case pb.MsgHeartbeatResp:
		to.Type = raft.AppendEntriesResponse
		to.Success = true
		to.Data = heartbeat
		to.Round = roundOf(m.Context)
	case pb.MsgVote, pb.MsgPreVote:
		to.Type = raft.RequestVote
		to.LastLogIndex = index
		to.LastLogTerm = term
		to.Transfer = string(m.Context) == transfer
		if m.GetType() == pb.MsgPreVote {
			to.Type = raft.PreVote
		}
	case pb.MsgVoteResp:
		to.Type = raft.RequestVoteResponse
		to.VoteGranted = !m.GetReject()
	case pb.MsgPreVoteResp:
		to.Type = raft.PreVoteResponse
		to.VoteGranted = !m.GetReject()
	case pb.MsgTimeoutNow:
		to.Type = raft.TimeoutNow
	case pb.MsgSnap:
		snapshot := snapshotFrom(m.Snapshot)
		to.Type = raft.InstallSnapshot
		to.Done = true
		to.Data = snapshot.Data
		to.LastIncluded = snapshot.LogState
		to.Membership = snapshot.Membership
	default:
		panic("etcd: no word for " + m.GetType().String())
	}
	return to
}

// fillAppendResponse sets the fields of to that correspond to m, a MsgAppResp. The library also
// uses that type to acknowledge a snapshot.
func (s *adapter) fillAppendResponse(to *raft.Message, m *pb.Message) {
	to.Type = raft.AppendEntriesResponse
	if m.GetReject() {
		to.PrevLogIndex = raft.Index(m.GetIndex())
		to.ConflictIndex = raft.Index(m.GetRejectHint())
		to.ConflictTerm = raft.Term(m.GetLogTerm())
		return
	}

	match := s.entryAt(m.GetIndex())
	to.MatchIndex = match.Index
	to.MatchTerm = match.Term
	if s.offer != nil {
		to.Type = raft.InstallSnapshotResponse
		to.Done = true
		return
	}
	to.Success = true
}

func (s *adapter) messageTo(m *raft.Message) *pb.Message {
	to := &pb.Message{
		From: new(uint64(m.From)), To: new(uint64(m.To)), Term: new(uint64(m.Term)),
	}
	kind := pb.MsgApp
	switch m.Type {
	case raft.AppendEntries:
		to.Commit = new(uint64(m.LeaderCommit))
		if m.Data == heartbeat {
			kind = pb.MsgHeartbeat
			to.Context = contextOf(m.Round)
			break
		}
		to.Index = new(uint64(m.PrevLogIndex))
		to.LogTerm = new(uint64(m.PrevLogTerm))
		to.Entries = entriesTo(m.PrevLogIndex, m.Entries)
	case raft.AppendEntriesResponse:
		kind = pb.MsgAppResp
		switch {
		case m.Data == heartbeat:
			kind = pb.MsgHeartbeatResp
			to.Context = contextOf(m.Round)
		case m.Success:
			to.Index = new(uint64(m.MatchIndex))
		default:
			to.Reject = new(true)
			to.Index = new(uint64(m.PrevLogIndex))
			to.RejectHint = new(uint64(m.ConflictIndex))
			to.LogTerm = new(uint64(m.ConflictTerm))
		}
	case raft.RequestVote, raft.PreVote:
		kind = pb.MsgVote
		if m.Type == raft.PreVote {
			kind = pb.MsgPreVote
		}
		to.Index = new(uint64(m.LastLogIndex))
		to.LogTerm = new(uint64(m.LastLogTerm))
		if m.Transfer {
			to.Context = []byte(transfer)
		}
	case raft.RequestVoteResponse:
		kind = pb.MsgVoteResp
		to.Reject = new(!m.VoteGranted)
	case raft.PreVoteResponse:
		kind = pb.MsgPreVoteResp
		to.Reject = new(!m.VoteGranted)
	case raft.TimeoutNow:
		kind = pb.MsgTimeoutNow
	case raft.InstallSnapshot:
		kind = pb.MsgSnap
		to.Snapshot = snapshotTo(&raft.Snapshot{
			LogState: m.LastIncluded, Membership: s.withSelf(m.Membership), Data: m.Data,
		})
	case raft.InstallSnapshotResponse:
		kind = pb.MsgAppResp
		to.Index = new(uint64(m.MatchIndex))
	}

	to.Type = kind.Enum()
	return to
}

// roundOf returns the ReadIndex round in the Context of a heartbeat, or 0 if there is none.
func roundOf(context []byte) uint64 {
	if len(context) == 0 {
		return 0
	}
	return binary.LittleEndian.Uint64(context)
}

func contextOf(round uint64) []byte {
	if round == 0 {
		return nil
	}
	return binary.LittleEndian.AppendUint64(nil, round)
}

// entryFrom converts a library entry to a simulator entry. An entry without data is a leader's
// no-op, because commands are never empty.
func entryFrom(e *pb.Entry) raft.Entry {
	term := raft.Term(e.GetTerm())
	switch {
	case e.GetType() == pb.EntryConfChangeV2:
		return raft.Entry{Term: term, Kind: raft.Configuration, Command: commandOf(e)}
	case len(e.Data) == 0:
		return raft.Entry{Term: term, Kind: raft.NoOp}
	}
	return raft.Entry{Term: term, Kind: raft.Command, Command: string(e.Data)}
}

// entriesTo converts simulator entries to library entries, numbering them from after+1.
func entriesTo(after raft.Index, entries []raft.Entry) []*pb.Entry {
	to := make([]*pb.Entry, len(entries))
	for i := range entries {
		after++
		to[i] = &pb.Entry{Term: new(uint64(entries[i].Term)), Index: new(uint64(after))}
		switch command := entries[i].Command; entries[i].Kind {
		case raft.Command:
			to[i].Data = []byte(command)
		case raft.Configuration:
			to[i].Type = pb.EntryConfChangeV2.Enum()
			to[i].Data = dataOf(command)
		}
	}
	return to
}

func snapshotFrom(s *pb.Snapshot) raft.Snapshot {
	return raft.Snapshot{
		LogState: raft.LogState{
			Index: raft.Index(s.Metadata.GetIndex()), Term: raft.Term(s.Metadata.GetTerm()),
		},
		Membership: membershipFrom(s.Metadata.ConfState), Data: string(s.Data),
	}
}

func snapshotTo(s *raft.Snapshot) *pb.Snapshot {
	return &pb.Snapshot{Data: []byte(s.Data), Metadata: &pb.SnapshotMetadata{
		Index: new(uint64(s.Index)), Term: new(uint64(s.Term)),
		ConfState: membershipTo(s.Membership),
	}}
}
