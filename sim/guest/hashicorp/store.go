//go:build wasip1

package main

import (
	"cmp"
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	core "raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/server"
)

// store implements the library's LogStore, StableStore, and SnapshotStore. Writes block until they
// are durable.
type store struct {
	id        core.ServerID
	logs      []*raft.Log // sorted by index; installing a snapshot can leave a gap
	base      core.Index  // the index before the first entry of the simulator's log
	bootstrap *raft.Log   // the bootstrap entry, which holds the initial membership
	term      uint64
	voteTerm  uint64
	vote      []byte
	writing   int              // number of term and vote writes in progress
	requests  map[*byte]uint64 // proposals not yet in the log, keyed by the command's address

	snapshots []*snapshot // newest first
}

// newStore returns a store with the server's persistent state. A server that joins later does not
// know the initial membership. Its bootstrap entry is empty, so it starts no elections.
func newStore(s *guest.Start) *store {
	disk := &store{
		id: s.ID, base: s.Disk.Base.Index, term: termTo(s.Disk.CurrentTerm),
		requests: map[*byte]uint64{},
	}
	if vote := s.Disk.VotedFor; vote != core.None {
		disk.voteTerm = disk.term
		disk.vote = []byte(nameOf(vote))
	}
	disk.bootstrap = &raft.Log{
		Index: 1, Term: 1, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(configurationTo(s.Founders)),
	}
	if disk.base == 0 {
		disk.logs = []*raft.Log{disk.bootstrap}
	}
	disk.logs = append(disk.logs, logsAfter(indexTo(disk.base), s.Disk.Entries)...)
	if has := &s.Disk.Snapshot; has.Index != 0 {
		disk.addSnapshot(snapshotTo(has, indexTo(has.Index)))
	}
	return disk
}

// trackProposal associates a command with its client request.
func (s *store) trackProposal(command []byte, request uint64) { s.requests[&command[0]] = request }

// withdraw stops tracking a rejected command. It returns true if the command never reached the log.
func (s *store) withdraw(command []byte) bool {
	_, waits := s.requests[&command[0]]
	delete(s.requests, &command[0])
	return waits
}

// writeVote persists the current term and the last vote. The simulator stores a single term for
// both. The library writes a vote's term before its candidate, so between those writes the disk
// pairs the new term with the previous candidate.
func (s *store) writeVote() {
	term := s.term
	vote := core.None
	if s.voteTerm >= s.term && s.vote != nil {
		term = s.voteTerm
		vote = idOf(string(s.vote))
	}
	s.writing++
	server.SaveVote(termFrom(term), vote)
	s.writing--
}

func (s *store) SetUint64(key []byte, value uint64) error {
	switch string(key) {
	case "CurrentTerm":
		if value == s.term && s.writing == 0 {
			return nil // already durable
		}
		s.term = value
	case "LastVoteTerm":
		s.voteTerm = value
	default:
		return errors.New("unknown key")
	}
	s.writeVote()
	return nil
}

func (s *store) Set(key, value []byte) error {
	if string(key) != "LastVoteCand" {
		return errors.New("unknown key")
	}
	s.vote = value
	s.writeVote()
	return nil
}

// errNotFound reports a missing key. The library recognizes it by this exact text.
var errNotFound = errors.New("not found")

func (s *store) GetUint64(key []byte) (uint64, error) {
	switch string(key) {
	case "CurrentTerm":
		return s.term, nil
	case "LastVoteTerm":
		return s.voteTerm, nil
	}
	return 0, errNotFound
}

func (s *store) Get(key []byte) ([]byte, error) {
	if string(key) != "LastVoteCand" || s.vote == nil {
		return nil, errNotFound
	}
	return s.vote, nil
}

func (s *store) FirstIndex() (uint64, error) {
	if len(s.logs) == 0 {
		return 0, nil
	}
	return s.logs[0].Index, nil
}

func (s *store) LastIndex() (uint64, error) {
	if len(s.logs) == 0 {
		return 0, nil
	}
	return s.logs[len(s.logs)-1].Index, nil
}

// find returns the position in s.logs at which the entry with the given index is or would be.
func (s *store) find(index uint64) (at int, found bool) {
	return slices.BinarySearchFunc(s.logs, index, func(l *raft.Log, index uint64) int {
		return cmp.Compare(l.Index, index)
	})
}

func (s *store) GetLog(index uint64, log *raft.Log) error {
	at, found := s.find(index)
	if !found {
		return raft.ErrLogNotFound
	}
	*log = *s.logs[at]
	return nil
}

func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

func (s *store) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if len(l.Data) == 0 {
			continue
		}
		if request, ours := s.requests[&l.Data[0]]; ours {
			delete(s.requests, &l.Data[0])
			server.Accept(request, core.LogState{Index: indexFrom(l.Index), Term: termFrom(l.Term)})
		}
	}
	s.save(logs[0].Index, logs)
	at, _ := s.find(logs[0].Index)
	s.logs = append(s.logs[:at], logs...) // entries become visible only once they are durable
	return nil
}

// save replaces the simulator's log from an index onward with logs. It skips entries that the
// simulator has compacted, which a snapshot covers.
func (s *store) save(from uint64, logs []*raft.Log) {
	for indexFrom(from) <= s.base {
		from++
		if len(logs) > 0 {
			logs = logs[1:]
		}
	}
	server.SaveLog(indexFrom(from), entriesFrom(logs))
}

// DeleteRange truncates a suffix of the log, or compacts a prefix that a snapshot covers.
func (s *store) DeleteRange(from, through uint64) error {
	if len(s.snapshots) == 0 || through > s.snapshots[0].Index {
		s.save(from, nil)
	} else if cut := indexFrom(through); cut > s.base {
		s.base = cut
		server.CutLog(cut)
	}
	begin, _ := s.find(from)
	end, _ := s.find(through + 1)
	s.logs = slices.Delete(slices.Clone(s.logs), begin, end)
	return nil
}
