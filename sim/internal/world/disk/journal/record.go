package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"raftkv/raft"
	"raftkv/sim/internal/stored"
)

// Record is one write. All of it becomes durable together, or nothing.
type Record struct {
	Number   uint64 // of the write, from 1; numbers grow, and are never used again
	Previous uint64 // of the write before it in the chain; 0 for none

	// HardState, Base and Last describe the state after the write, even if it did not change them:
	// the log begins after Base and ends with Last.
	HardState raft.HardState
	Base      raft.LogState
	Last      raft.LogState

	// Entries are new. They follow Before, and replace what followed it.
	Before  raft.LogState
	Entries []raft.Entry

	Snapshot *raft.Snapshot // a new one, or nil
}

// Boundary is written at the end of a sync: the chain is durable through a record.
type Boundary struct {
	Sequence uint64 // of the boundaries, from 1
	First    uint64 // the first record that is needed, or the lowest number that can come next
	Number   uint64 // of the last record; 0 for none

	HardState raft.HardState // after the last record
	Last      raft.LogState
}

// A record is, as a boundary is
//
//	length    4 bytes, the lowest first: of the text
//	checksum  4 bytes, likewise: CRC-32C of the length and the text
//	text      numbers, as uvarints, and strings, each after its length
const headerBytes = 8

func checksum(length, text []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum(length, table), table, text)
}

// seal fills in the header at a place, for the text that follows it.
func seal(bytes []byte, at int) []byte {
	head, text := bytes[at:at+headerBytes], bytes[at+headerBytes:]
	binary.LittleEndian.PutUint32(head, uint32(len(text)))
	binary.LittleEndian.PutUint32(head[4:], checksum(head[:4], text))
	return bytes
}

// Append appends the record to bytes, as the built-in append does.
func (r *Record) Append(to []byte) []byte {
	at := len(to)
	to = append(to, make([]byte, headerBytes)...)
	to = appendNumbers(to, r.Number, r.Previous)
	to = appendHardState(to, r.HardState)
	to = appendLogStates(to, r.Base, r.Last, r.Before)
	to = appendNumbers(to, uint64(len(r.Entries)))
	for i := range r.Entries {
		e := &r.Entries[i]
		to = appendNumbers(to, uint64(e.Term), uint64(e.Kind))
		to = appendText(to, e.Command)
	}
	if r.Snapshot != nil {
		m := r.Snapshot.Membership
		to = appendLogStates(to, r.Snapshot.LogState)
		to = appendNumbers(to, uint64(m.Voters), uint64(m.Outgoing), uint64(m.Learners))
		to = appendText(to, r.Snapshot.Data)
	}
	return seal(to, at)
}

// Append appends the boundary to bytes, as the built-in append does.
func (b *Boundary) Append(to []byte) []byte {
	at := len(to)
	to = append(to, make([]byte, headerBytes)...)
	to = appendNumbers(to, b.Sequence, b.First, b.Number)
	to = appendHardState(to, b.HardState)
	return seal(appendLogStates(to, b.Last), at)
}

func appendHardState(to []byte, h raft.HardState) []byte {
	to = appendNumbers(to, uint64(h.CurrentTerm), uint64(h.VotedFor), uint64(h.Lacks.Highest))
	return appendLogStates(to, h.Lacks.LogState)
}

func appendLogStates(to []byte, states ...raft.LogState) []byte {
	for _, s := range states {
		to = appendNumbers(to, uint64(s.Index), uint64(s.Term))
	}
	return to
}

func appendNumbers(to []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		to = binary.AppendUvarint(to, n)
	}
	return to
}

func appendText(to []byte, text string) []byte {
	return append(appendNumbers(to, uint64(len(text))), text...)
}

// reader takes what it reads off the front of a text. After an error it returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

var (
	errCut      = errors.New(stored.WriteTruncated)
	errChecksum = errors.New(stored.WriteBadChecksum)
	errText     = errors.New(stored.WriteMalformed)
)

// open checks a sealed text, and returns it and what follows it.
func open(bytes []byte) (text reader, rest []byte, err error) {
	if len(bytes) < headerBytes {
		return reader{}, nil, errCut
	}
	head, after := bytes[:headerBytes], bytes[headerBytes:]
	length := uint64(binary.LittleEndian.Uint32(head))
	if length > uint64(len(after)) {
		return reader{}, nil, errCut
	}
	text.rest = after[:length]
	if binary.LittleEndian.Uint32(head[4:]) != checksum(head[:4], text.rest) {
		return reader{}, nil, errChecksum
	}
	return text, after[length:], nil
}

func readRecord(bytes []byte) (r Record, rest []byte, err error) {
	text, rest, err := open(bytes)
	if err != nil {
		return r, nil, err
	}
	r = Record{Number: text.number(), Previous: text.number(), HardState: text.hardState()}
	r.Base, r.Last, r.Before = text.logState(), text.logState(), text.logState()
	for range text.count() {
		r.Entries = append(r.Entries, text.entry())
	}
	if len(text.rest) > 0 {
		r.Snapshot = &raft.Snapshot{
			LogState: text.logState(),
			Membership: raft.Membership{
				Voters: text.servers(), Outgoing: text.servers(), Learners: text.servers(),
			},
			Data: text.string(),
		}
	}
	return r, rest, text.end()
}

func readBoundary(bytes []byte) (Boundary, error) {
	text, _, err := open(bytes)
	if err != nil {
		return Boundary{}, err
	}
	b := Boundary{
		Sequence: text.number(), First: text.number(), Number: text.number(),
		HardState: text.hardState(), Last: text.logState(),
	}
	return b, text.end()
}

// end returns an error if the text was malformed, or longer than what was read.
func (r *reader) end() error {
	if r.failed || len(r.rest) > 0 {
		return errText
	}
	return nil
}

func (r *reader) number() uint64 {
	n, length := binary.Uvarint(r.rest)
	if length <= 0 {
		r.rest, r.failed = nil, true
		return 0
	}
	r.rest = r.rest[length:]
	return n
}

// count reads how many items follow, each of which takes at least a byte.
func (r *reader) count() uint64 {
	n := r.number()
	if n > uint64(len(r.rest)) {
		r.rest, r.failed = nil, true
		return 0
	}
	return n
}

func (r *reader) string() string {
	n := r.count()
	text := string(r.rest[:n])
	r.rest = r.rest[n:]
	return text
}

func (r *reader) logState() raft.LogState {
	return raft.LogState{Index: raft.Index(r.number()), Term: raft.Term(r.number())}
}

func (r *reader) servers() raft.ServerSet { return raft.ServerSet(r.number()) }

func (r *reader) hardState() raft.HardState {
	h := raft.HardState{CurrentTerm: raft.Term(r.number()), VotedFor: r.server()}
	h.Lacks.Highest, h.Lacks.LogState = raft.Term(r.number()), r.logState()
	return h
}

func (r *reader) server() raft.ServerID {
	n := r.number()
	if n > raft.MaxServers {
		r.rest, r.failed = nil, true
		return raft.None
	}
	return raft.ServerID(n)
}

func (r *reader) entry() raft.Entry {
	e := raft.Entry{Term: raft.Term(r.number()), Kind: raft.EntryKind(r.number())}
	e.Command = r.string()
	if !e.IsSound() {
		r.rest, r.failed = nil, true
	}
	return e
}
