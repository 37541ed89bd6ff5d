package raft

import "encoding/binary"

// AppendState appends all fields of the message to b, as bytes. A part of variable length begins
// with its length, so that no two messages have the same bytes.
func (m *Message) AppendState(b []byte) []byte {
	var flags uint64
	for i, flag := range [...]bool{m.Transfer, m.VoteGranted, m.Success, m.Lacks, m.Done} {
		if flag {
			flags |= 1 << i
		}
	}

	b = appendNumbers(b, uint64(m.Type), uint64(m.From), uint64(m.To), uint64(m.Term), flags,
		uint64(m.LastLogIndex), uint64(m.LastLogTerm),
		uint64(m.PrevLogIndex), uint64(m.PrevLogTerm), uint64(len(m.Entries)))
	for i := range m.Entries {
		e := &m.Entries[i]
		b = appendNumbers(b, uint64(e.Term), uint64(e.Kind), uint64(len(e.Command)))
		b = append(b, e.Command...)
	}
	b = appendNumbers(b, uint64(m.LeaderCommit), m.Number, m.Round,
		uint64(m.MatchIndex), uint64(m.MatchTerm), uint64(m.ConflictIndex), uint64(m.ConflictTerm),
		uint64(m.LastIncluded.Index), uint64(m.LastIncluded.Term),
		uint64(m.Membership.Voters), uint64(m.Membership.Outgoing), uint64(m.Membership.Learners),
		m.Offset, uint64(len(m.Data)))
	return append(b, m.Data...)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}
