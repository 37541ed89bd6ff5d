// Package layout reads and writes the structs of sim.h in a WebAssembly module's memory. It is used
// both by the simulator and by modules written in Go.
package layout

import (
	"encoding/binary"
	"fmt"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
)

// A Struct is a Go value that corresponds to a struct in sim.h.
type Struct interface {
	words() int // the size of the struct in 64-bit words
	rest() int  // the size in bytes of the data that it points to
	walk(v *codec)
}

const (
	wordSize   = 8
	entryWords = 3
)

// Size returns the encoded size of s in bytes, including the data that it points to.
func Size(s Struct) int { return s.words()*wordSize + s.rest() }

// Write encodes s at address at, followed by the data that it points to. base is the address of
// memory[0].
func Write(memory []byte, base, at uint32, s Struct) {
	v := codec{memory: memory, base: base, writes: true, end: at + uint32(s.words()*wordSize)}
	v.walk(at, s)
}

// Read decodes s from address at. base is the address of memory[0].
func Read(memory []byte, base, at uint32, s Struct) {
	v := codec{memory: memory, base: base}
	v.walk(at, s)
}

// Part returns the size bytes of memory at address at, where base is the address of memory[0]. It
// panics if the range is out of bounds, as a pointer from a module may be.
func Part(memory []byte, base, at, size uint32) []byte {
	from := uint64(at) - uint64(base)
	if at < base || from+uint64(size) > uint64(len(memory)) {
		panic(fmt.Sprintf("the module points to %d bytes at %d, outside its memory of %d", size, at,
			len(memory)))
	}
	return memory[from : from+uint64(size) : from+uint64(size)]
}

// A codec walks a struct word by word, either reading or writing it, so that each struct's layout
// is defined only once.
type codec struct {
	memory []byte
	base   uint32
	writes bool
	next   int    // the index in memory of the next word
	end    uint32 // the address at which to write the next pointed-to data
}

func (v *codec) walk(at uint32, s Struct) {
	Part(v.memory, v.base, at, uint32(s.words()*wordSize)) // check the bounds
	outer := v.next
	v.next = int(at - v.base)
	s.walk(v)
	v.next = outer
}

// word reads or writes the next word.
func (v *codec) word(value *uint64) {
	word := (*[wordSize]byte)(v.memory[v.next:])
	v.next += wordSize
	if v.writes {
		binary.LittleEndian.PutUint64(word[:], *value)
	} else {
		*value = binary.LittleEndian.Uint64(word[:])
	}
}

func long[T ~uint64 | ~int64](v *codec, value *T) {
	n := uint64(*value)
	v.word(&n)
	*value = T(n)
}

func short[T ~uint8](v *codec, value *T) {
	n := uint64(*value)
	v.word(&n)
	if n > 255 {
		panic(fmt.Sprintf("the module says %d where at most 255 makes sense", n))
	}
	*value = T(n)
}

func count(v *codec, value *int) {
	n := uint64(*value)
	v.word(&n)
	*value = int(n)
}

func flag(v *codec, value *bool) {
	var n uint64
	if *value {
		n = 1
	}
	v.word(&n)
	*value = n != 0
}

// pointer reads or writes a word that holds the address and length of an array whose elements have
// the given size.
func (v *codec) pointer(count, size int) (at uint32, _ int) {
	word := uint64(count)<<32 | uint64(v.end)
	v.word(&word)
	at = uint32(word)
	count = int(word >> 32)
	if v.writes {
		v.end += uint32(padded(count * size))
	} else if uint64(count)*uint64(size) > uint64(len(v.memory)) {
		panic(fmt.Sprintf("the module points to %d things, more than its memory can have", count))
	}
	return at, count
}

func padded(size int) int { return (size + wordSize - 1) &^ (wordSize - 1) }

func text(v *codec, value *string) {
	at, size := v.pointer(len(*value), 1)
	switch {
	case size == 0:
		*value = ""
	case v.writes:
		copy(Part(v.memory, v.base, at, uint32(size)), *value)
	default:
		*value = string(Part(v.memory, v.base, at, uint32(size)))
	}
}

// Entries is an array of struct sim_entry. Before reading into it, set its length to the number of
// entries.
type Entries []raft.Entry

func (e Entries) words() int { return entryWords * len(e) }

func (e Entries) rest() (size int) {
	for i := range e {
		size += padded(len(e[i].Command))
	}
	return size
}

func (e Entries) walk(v *codec) {
	for i := range e {
		long(v, &e[i].Term)
		short(v, &e[i].Kind)
		text(v, &e[i].Command)
	}
}

func entries(v *codec, value *[]raft.Entry) {
	at, count := v.pointer(len(*value), entryWords*wordSize)
	if !v.writes {
		*value = nil
		if count > 0 {
			*value = make([]raft.Entry, count)
		}
	}
	if count > 0 {
		v.walk(at, Entries(*value))
	}
}

func members(v *codec, m *raft.Membership) {
	long(v, &m.Voters)
	long(v, &m.Outgoing)
	long(v, &m.Learners)
}

// Snapshot is a struct sim_snapshot.
type Snapshot raft.Snapshot

func (s *Snapshot) words() int { return 6 }
func (s *Snapshot) rest() int  { return padded(len(s.Data)) }

func (s *Snapshot) walk(v *codec) {
	long(v, &s.Index)
	long(v, &s.Term)
	members(v, &s.Membership)
	text(v, &s.Data)
}

// Start is a struct sim_start.
type Start guest.Start

func (s *Start) words() int { return 24 }

func (s *Start) rest() int {
	return padded(len(s.Disk.Snapshot.Data)) + Size(Entries(s.Disk.Entries))
}

func (s *Start) walk(v *codec) {
	short(v, &s.ID)
	members(v, &s.Founders)
	long(v, &s.Disk.CurrentTerm)
	short(v, &s.Disk.VotedFor)
	(*Snapshot)(&s.Disk.Snapshot).walk(v)
	long(v, &s.Disk.Base.Index)
	long(v, &s.Disk.Base.Term)
	entries(v, &s.Disk.Entries)
	flag(v, &s.Options.PreVote)
	flag(v, &s.Options.CheckQuorum)
	long(v, &s.MinElection)
	long(v, &s.MaxElection)
	long(v, &s.Heartbeat)
	count(v, &s.SnapshotEvery)
	count(v, &s.Options.TrailingEntries)
	long(v, &s.Retransmit)
	count(v, &s.Options.SnapshotChunk)
}

// Boot is a struct sim_boot. It can only be written.
type Boot guest.Start

func (b *Boot) words() int { return 9 }
func (b *Boot) rest() int  { return 0 }

func (b *Boot) walk(v *codec) {
	servers := b.Founders.Voters.Len()
	short(v, &b.ID)
	count(v, &servers)
	flag(v, &b.Again)
	long(v, &b.MinElection)
	long(v, &b.MaxElection)
	long(v, &b.Heartbeat)
	count(v, &b.SnapshotEvery)
	count(v, &b.Options.TrailingEntries)
	count(v, &b.Options.SnapshotChunk)
}

// Message is a struct sim_message.
type Message raft.Message

func (m *Message) words() int { return 27 }
func (m *Message) rest() int  { return Size(Entries(m.Entries)) + padded(len(m.Data)) }

func (m *Message) walk(v *codec) {
	short(v, &m.Type)
	short(v, &m.From)
	short(v, &m.To)
	long(v, &m.Term)
	flag(v, &m.Transfer)
	flag(v, &m.VoteGranted)
	long(v, &m.LastLogIndex)
	long(v, &m.LastLogTerm)
	long(v, &m.PrevLogIndex)
	long(v, &m.PrevLogTerm)
	entries(v, &m.Entries)
	long(v, &m.LeaderCommit)
	flag(v, &m.Success)
	long(v, &m.MatchIndex)
	long(v, &m.MatchTerm)
	long(v, &m.ConflictIndex)
	long(v, &m.ConflictTerm)
	v.word(&m.Number)
	v.word(&m.Round)
	long(v, &m.LastIncluded.Index)
	long(v, &m.LastIncluded.Term)
	members(v, &m.Membership)
	v.word(&m.Offset)
	flag(v, &m.Done)
	text(v, &m.Data)
}
