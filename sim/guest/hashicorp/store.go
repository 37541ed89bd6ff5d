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

// store is the log and the stable store of a server. Whoever writes waits until the disk has it.
type store struct {
	id       core.ServerID
	logs     []*raft.Log // by their indexes; a snapshot from the leader can leave a gap
	base     core.Index  // the simulator's log begins after it
	founders *raft.Log   // the first entry
	term     uint64
	voteTerm uint64
	vote     []byte
	writing  int              // how many writes of these the disk does not have yet
	requests map[*byte]uint64 // that are not in the log yet, by the first byte of their commands

	snapshots []*snapshot // newest first
}

// newStore returns what the disk holds. A server that joins does not know the founders: its first
// entry names nobody, so that it stands for no election.
func newStore(s *guest.Start) *store {
	disk := &store{
		id: s.ID, base: s.Disk.Base.Index, term: termTo(s.Disk.CurrentTerm),
		requests: map[*byte]uint64{},
	}
	if vote := s.Disk.VotedFor; vote != core.None {
		disk.voteTerm, disk.vote = disk.term, []byte(nameOf(vote))
	}
	disk.founders = &raft.Log{
		Index: 1, Term: 1, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(configurationTo(s.Founders)),
	}
	if disk.base == 0 {
		disk.logs = []*raft.Log{disk.founders}
	}
	disk.logs = append(disk.logs, logsAfter(indexTo(disk.base), s.Disk.Entries)...)
	if has := &s.Disk.Snapshot; has.Index != 0 {
		disk.keep(snapshotTo(has, indexTo(has.Index)))
	}
	return disk
}

// proposed notes which request a command is from.
func (s *store) proposed(command []byte, request uint64) { s.requests[&command[0]] = request }

// withdrawn reports whether a command that was refused has never been in the log.
func (s *store) withdrawn(command []byte) bool {
	_, waits := s.requests[&command[0]]
	delete(s.requests, &command[0])
	return waits
}

// writeVote writes the current term and the last vote. The simulator has one term for both. The
// library writes the term of a vote before its candidate: until then, the disk has an earlier one.
func (s *store) writeVote() {
	term, vote := s.term, core.None
	if s.voteTerm >= s.term && s.vote != nil {
		term, vote = s.voteTerm, idOf(string(s.vote))
	}
	s.writing++
	server.SaveVote(termFrom(term), vote)
	s.writing--
}

func (s *store) SetUint64(key []byte, value uint64) error {
	switch string(key) {
	case "CurrentTerm":
		if value == s.term && s.writing == 0 {
			return nil // the disk has it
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

// find returns where the entry at an index is, or would be.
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
	s.logs = append(s.logs[:at], logs...) // others read them when the disk has them
	return nil
}

// save writes entries in place of all that the log has from an index on. What the simulator's log
// has no more, a snapshot stands for.
func (s *store) save(from uint64, logs []*raft.Log) {
	for indexFrom(from) <= s.base {
		if from++; len(logs) > 0 {
			logs = logs[1:]
		}
	}
	server.SaveLog(indexFrom(from), entriesFrom(logs))
}

// DeleteRange drops the end of the log, or its beginning, for which there is a snapshot.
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
