package world

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// A chunkLog notes when a server has acknowledged more of a snapshot than ever before.
type chunkLog struct {
	current snapshotTransfer
	offset  uint64 // the highest in that transfer
	times   []vtime.Time
}

// A snapshotTransfer identifies the sending of a snapshot. If any field changes, it starts over.
type snapshotTransfer struct {
	term  raft.Term
	index raft.Index
	boots uint64 // of the receiver
}

// noteChunk is called when a server sends an InstallSnapshotResponse.
func (l *links) noteChunk(m *raft.Message) {
	c := &l.chunks[m.From]
	t := snapshotTransfer{m.Term, m.LastIncluded.Index, l.cluster.servers[m.From].Boots()}
	if t != c.current {
		c.current = t
		c.offset = 0
	}
	if m.Offset > c.offset && !m.Done {
		c.offset = m.Offset
		c.times = append(c.times, l.recorder.Now())
	}
}

// HasStoredChunk reports whether a server has acknowledged a new part of a snapshot in a period,
// which excludes its end.
func (w *World) HasStoredChunk(id raft.ServerID, in vtime.Span) bool {
	times := w.links.chunks[id].times
	i, _ := slices.BinarySearch(times, in.From)
	return i < len(times) && times[i] < in.To
}
