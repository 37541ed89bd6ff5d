package server

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// snapshotProgram is a program that writes and commits an entry on each heartbeat, and requests a
// snapshot when its election timer fires.
type snapshotProgram struct {
	inheritingGuest
	takes     bool
	unwritten []uint64 // arguments of all calls to Unwritten
	taken     raft.Index
}

var lastProgram *snapshotProgram

func init() {
	guest.Register(guest.Protocol{Name: "archivist", Start: func(*guest.Start, *raft.Output) guest.Guest {
		lastProgram = &snapshotProgram{
			inheritingGuest: inheritingGuest{log: make([]raft.Entry, 1), role: raft.Follower},
		}
		return lastProgram
	}})
}

func (a *snapshotProgram) Step(in *raft.Input, out *raft.Output) {
	a.takes = in.Type == raft.Timeout && in.Timer == raft.ElectionTimer
	if in.Type == raft.SnapshotTaken {
		a.taken = in.Snapshot.Index
	}
	if in.Type != raft.Timeout || a.takes {
		return
	}
	e := raft.Entry{Term: 1, Kind: raft.NoOp}
	a.log = append(a.log, e)
	out.SaveFrom = raft.Index(len(a.log) - 1)
	out.Entries = []raft.Entry{e}
	out.ApplyThrough = out.SaveFrom
}

func (a *snapshotProgram) View() guest.View {
	v := a.inheritingGuest.View()
	v.Commit = v.Last
	return v
}

func (*snapshotProgram) SetClock(int64, int64)    {}
func (a *snapshotProgram) Unwritten(count uint64) { a.unwritten = append(a.unwritten, count) }
func (*snapshotProgram) Wake() int64              { return 0 }
func (*snapshotProgram) HasMore() bool            { return false }
func (*snapshotProgram) Answers() []guest.Answer  { return nil }
func (*snapshotProgram) Printed() string          { return "" }
func (*snapshotProgram) Close()                   {}
func (a *snapshotProgram) TakesSnapshot() bool    { return a.takes }

// TestAProgramDecidesWhenToTakeASnapshot checks that a guest.Snapshotter gets a snapshot of its
// committed entries when it asks for one, regardless of SnapshotEvery. The snapshot must not count
// as one of the program's writes.
func TestAProgramDecidesWhenToTakeASnapshot(t *testing.T) {
	config := snapshotConfig()
	config.Protocol = "archivist"
	r := newHarnessWith(t, config)
	for range 5 {
		r.fire(raft.HeartbeatTimer)
	}
	r.syncDone()
	r.fire(raft.ElectionTimer)
	if !slices.Contains(r.newLines(), "snapshot_taken 5") {
		t.Errorf("got journal %q, want a snapshot through entry 5", r.journal)
	}
	r.fire(raft.HeartbeatTimer)
	r.syncDone() // syncs entries 2 to 5, but not the snapshot or entry 6
	if want := []uint64{4, 1}; !slices.Equal(lastProgram.unwritten, want) {
		t.Errorf("got calls of Unwritten with %d, want %d", lastProgram.unwritten, want)
	}
	r.syncDone()
	if lastProgram.taken != 5 {
		t.Errorf("the disk has a snapshot through %d, want 5", lastProgram.taken)
	}
}
