package server

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// archivist is a program that writes and commits an entry with each heartbeat, and takes a snapshot when its
// election timer runs out.
type archivist struct {
	heir
	takes     bool
	unwritten []uint64 // what it was told with each Persisted
	taken     raft.Index
}

var archive *archivist

func init() {
	guest.Register(guest.Protocol{Name: "archivist", Start: func(*guest.Start, *raft.Output) guest.Guest {
		archive = &archivist{heir: heir{log: make([]raft.Entry, 1), role: raft.Follower}}
		return archive
	}})
}

func (a *archivist) Step(in *raft.Input, out *raft.Output) {
	a.takes = in.Type == raft.Timeout && in.Timer == raft.ElectionTimer
	if in.Type == raft.SnapshotTaken {
		a.taken = in.Snapshot.Index
	}
	if in.Type != raft.Timeout || a.takes {
		return
	}
	e := raft.Entry{Term: 1, Kind: raft.NoOp}
	a.log = append(a.log, e)
	out.SaveFrom, out.Entries = raft.Index(len(a.log)-1), []raft.Entry{e}
	out.ApplyThrough = out.SaveFrom
}

func (a *archivist) View() guest.View {
	v := a.heir.View()
	v.Commit = v.Last
	return v
}

func (*archivist) SetClock(int64, int64)    {}
func (a *archivist) Unwritten(count uint64) { a.unwritten = append(a.unwritten, count) }
func (*archivist) Wake() int64              { return 0 }
func (*archivist) HasMore() bool            { return false }
func (*archivist) Answers() []guest.Answer  { return nil }
func (*archivist) Printed() string          { return "" }
func (*archivist) Close()                   {}
func (a *archivist) TakesSnapshot() bool    { return a.takes }

// A program that decides itself has a snapshot of what is committed when it wants one, and not after every 3
// entries. The snapshot is no write of its own.
func TestAProgramDecidesWhenToTakeASnapshot(t *testing.T) {
	config := shortLogs()
	config.Protocol = "archivist"
	r := newRigOf(t, config)
	for range 5 {
		r.fire(raft.HeartbeatTimer)
	}
	r.syncDone()
	if r.fire(raft.ElectionTimer); !slices.Contains(r.news(), "snapshot_taken 5") {
		t.Errorf("its life is %q, want a snapshot through entry 5", r.journal)
	}
	r.fire(raft.HeartbeatTimer)
	r.syncDone() // of entries 2 to 5: the snapshot and entry 6 are still to be written
	if want := []uint64{4, 1}; !slices.Equal(archive.unwritten, want) {
		t.Errorf("the disk lacks %d of its writes, want %d", archive.unwritten, want)
	}
	if r.syncDone(); archive.taken != 5 {
		t.Errorf("the disk has a snapshot through %d, want 5", archive.taken)
	}
}
