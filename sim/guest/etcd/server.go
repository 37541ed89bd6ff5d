package etcd

import (
	"encoding/binary"
	"math"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// An adapter wraps a RawNode and implements the parts that the library leaves to the application.
//
// The adapter processes the node's Ready structs after every step. The view therefore matches the
// node's log, and the log field holds the entries that are durable or being written.
type adapter struct {
	storageMode
	id      raft.ServerID
	options raft.Options

	node                 *etcd.RawNode
	log                  *etcd.MemoryStorage
	view                 guest.View
	clock                clock
	writes               []write          // writes in progress, oldest first
	last                 raft.Persistence // the disk's state once those writes complete
	offer                *raft.Message    // the InstallSnapshot received in this step, or nil
	applied, configIndex raft.Index       // last applied entry; last proposed configuration

	pendingReady *etcd.Ready // the Ready waiting for the disk; nil with AsyncStorageWrites

	reads     uint64                   // number of reads received since the start
	snapshots [raft.MaxServers + 1]int // heartbeats since each server was sent a snapshot, or 0
}

// A write is a disk write in progress. It holds the resulting disk state and the messages to
// deliver to the node on completion.
type write struct {
	state     raft.Persistence
	responses []*pb.Message
}

func newAdapter(mode storageMode, start *guest.Start, out *raft.Output) *adapter {
	o := start.Options
	s := &adapter{storageMode: mode, id: start.ID, options: o, log: etcd.NewMemoryStorage()}
	s.clock.ticks = max(start.Heartbeats, minElectionTicks)
	s.recover(start)

	config := &etcd.Config{
		ID: uint64(start.ID), Storage: s.log, Applied: uint64(start.Disk.Snapshot.Index),
		ElectionTick: s.clock.ticks, HeartbeatTick: 1,
		AsyncStorageWrites: mode.async,
		MaxSizePerMsg:      math.MaxUint64, MaxCommittedSizePerReady: math.MaxUint64,
		MaxInflightMsgs: o.InflightMax,
		CheckQuorum:     o.CheckQuorum, PreVote: o.PreVote, StepDownOnRemoval: true,
		DisableProposalForwarding: true,
	}
	if config.MaxInflightMsgs == 0 {
		config.MaxInflightMsgs = raft.DefaultInflightMax
	}
	if limit := uint64(o.InflightBytes); limit != 0 {
		config.MaxSizePerMsg = limit
		config.MaxInflightBytes = limit
	}
	if o.LeaseReads {
		config.ReadOnlyOption = etcd.ReadOnlyLeaseBased
	}
	node, err := etcd.NewRawNode(config)
	must(err)
	s.node = node
	s.view.Role = raft.Follower
	s.processReady(out)
	s.clock.start(out)
	return s
}

func must(err error) {
	if err != nil {
		panic("etcd: " + err.Error())
	}
}

// recover loads the persistent state into the node's MemoryStorage.
func (s *adapter) recover(start *guest.Start) {
	disk := &start.Disk
	founders := start.Founders
	snapshot := &disk.Snapshot
	if disk.Base.Index < snapshot.Index { // the log overlaps the snapshot
		must(s.log.ApplySnapshot(snapshotTo(&raft.Snapshot{LogState: disk.Base})))
	} else if snapshot.Index != 0 {
		must(s.log.ApplySnapshot(snapshotTo(snapshot)))
	} else {
		must(s.log.ApplySnapshot(snapshotTo(&raft.Snapshot{Membership: founders})))
	}
	must(s.log.Append(entriesTo(disk.Base.Index, disk.Entries)))
	if disk.Base.Index < snapshot.Index {
		to := snapshotTo(snapshot)
		_, err := s.log.CreateSnapshot(uint64(snapshot.Index), to.Metadata.ConfState, to.Data)
		must(err)
	}

	s.applied = snapshot.Index
	end := disk.Base.Index + raft.Index(len(disk.Entries))
	committed := min(start.Commit, end)
	commit := uint64(max(snapshot.Index, committed))
	must(s.log.SetHardState(&pb.HardState{
		Term: new(uint64(disk.CurrentTerm)), Vote: new(uint64(disk.VotedFor)), Commit: &commit,
	}))

	s.view.HardState = disk.HardState
	s.view.Snapshot = snapshot.LogState
	s.view.Membership = founders
	if snapshot.Index != 0 {
		s.view.Membership = snapshot.Membership
	}
	s.updateLogBounds()
	s.view.Commit = s.entryAt(commit)
	s.last = raft.Persistence{HardState: disk.HardState, LogState: s.view.Last}
}

// updateLogBounds updates the view's first and last log positions.
func (s *adapter) updateLogBounds() {
	first, _ := s.log.FirstIndex() // MemoryStorage returns no errors from these methods
	last, _ := s.log.LastIndex()
	s.view.First = raft.Index(first)
	s.view.Last = s.entryAt(last)
}

// entryAt returns the index and term of a log entry.
func (s *adapter) entryAt(index uint64) raft.LogState {
	term, err := s.log.Term(index)
	if err != nil {
		term = 0 // the entry has been compacted
	}
	return raft.LogState{Index: raft.Index(index), Term: raft.Term(term)}
}

// View reports the server's state to the simulator.
func (s *adapter) View() guest.View { return s.view }

// Entry returns the log entry at index.
func (s *adapter) Entry(index raft.Index) raft.Entry {
	entries, err := s.log.Entries(uint64(index), uint64(index)+1, math.MaxUint64)
	must(err)
	return entryFrom(entries[0])
}

// Step passes an input to the node and processes the resulting Ready structs.
func (s *adapter) Step(in *raft.Input, out *raft.Output) {
	before := s.view
	s.offer = nil

	switch in.Type {
	case raft.Receive:
		if in.Message.Type == raft.InstallSnapshot {
			s.offer = in.Message
		}
		_ = s.node.Step(s.messageTo(in.Message)) // an error means that the node ignored the message
	case raft.Timeout:
		s.onTimeout(in.Timer, out)
	case raft.Propose:
		s.propose(in.Command, out)
	case raft.Persisted:
		s.onPersisted(&in.Persistence)
	case raft.Read:
		s.read(out)
	case raft.TransferLeadership:
		s.transfer(in.Target, out)
	case raft.SnapshotTaken:
		s.onSnapshotTaken(&in.Snapshot, out)
	case raft.ChangeMembership:
		s.changeMembership(in, out)
	case raft.Unreachable:
		s.node.ReportUnreachable(uint64(in.Target))
	}

	s.processReady(out)
	s.view.Changing = s.isChanging()
	if out.Refusal == 0 && in.Type == raft.Propose {
		out.Proposed = s.view.Last
	}
	s.setTimers(&before, in, out)
	out.DropReads = before.Role == raft.Leader && s.view.Role != raft.Leader
}

func (s *adapter) propose(command string, out *raft.Output) {
	limit := raft.Index(s.options.ProposalsMax)
	if limit == 0 {
		limit = raft.DefaultProposalsMax
	}
	switch {
	case s.view.Role != raft.Leader:
		out.Refusal = raft.NotLeader
	case s.view.Last.Index-s.view.Commit.Index >= limit:
		out.Refusal = raft.TooManyProposals
	case s.node.Propose([]byte(command)) != nil:
		out.Refusal = raft.Transferring
	}
}

func (s *adapter) read(out *raft.Output) {
	if s.view.Role != raft.Leader {
		out.Refusal = raft.NotLeader
		return
	}
	s.reads++
	out.Reading = s.reads
	s.node.ReadIndex(binary.BigEndian.AppendUint64(nil, s.reads))
}

func (s *adapter) transfer(to raft.ServerID, out *raft.Output) {
	switch {
	case s.view.Role != raft.Leader:
		out.Refusal = raft.NotLeader
	case to == s.id || !s.view.Membership.Voters.Has(to):
		out.Refusal = raft.NoSuccessor
	default:
		s.node.TransferLeader(uint64(to))
	}
}

// onSnapshotTaken compacts the entries that a new snapshot covers, except for the last
// TrailingEntries of them.
func (s *adapter) onSnapshotTaken(snapshot *raft.Snapshot, out *raft.Output) {
	to := snapshotTo(snapshot)
	_, err := s.log.CreateSnapshot(uint64(snapshot.Index), to.Metadata.ConfState, to.Data)
	if err == etcd.ErrSnapOutOfDate {
		return // a newer snapshot has been installed
	}
	must(err)
	s.view.Snapshot = snapshot.LogState
	through := snapshot.Index - min(snapshot.Index, raft.Index(s.options.TrailingEntries))
	if s.log.Compact(uint64(through)) == nil {
		out.CutThrough = through
		s.updateLogBounds()
	}
}
