package disk_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
)

// writeStatus is the status of a write in the model.
type writeStatus int

const (
	waiting writeStatus = iota
	syncing
	claimed // falsely reported as durable by a sync
	durable
	lost
)

// modelWrite is a write in the reference model, which never discards writes.
type modelWrite struct {
	out      raft.Output
	snapshot raft.Snapshot // the server's own snapshot; if set, out is zero
	status   writeStatus
}

// apply applies the write to a state, without modifying any slice that the state shares.
func (w *modelWrite) apply(to *raft.Durable) {
	if w.out.SaveHardState {
		to.HardState = w.out.HardState
	}
	if w.snapshot.Index != 0 {
		to.Snapshot = w.snapshot
	}
	if w.out.InstallSnapshot {
		to.Snapshot = w.out.Snapshot
		if w.out.DiscardLog {
			to.Base = to.Snapshot.LogState
			to.Entries = nil
		}
		modelCut(to, to.Snapshot.Index)
	}
	modelCut(to, w.out.CutThrough)
	if w.out.SaveFrom != 0 {
		kept := slices.Clone(to.Entries[:w.out.SaveFrom-1-to.Base.Index])
		to.Entries = append(kept, w.out.Entries...)
	}
}

// modelCut compacts log through the given index, one entry at a time.
func modelCut(log *raft.Durable, through raft.Index) {
	for log.Base.Index < through {
		log.Base = raft.LogState{Index: log.Base.Index + 1, Term: log.Entries[0].Term}
		log.Entries = log.Entries[1:]
	}
}

// modelEnd returns the last entry of log, or its base if it is empty.
func modelEnd(log *raft.Durable) raft.LogState {
	end := *log
	modelCut(&end, end.Base.Index+raft.Index(len(end.Entries)))
	return end.Base
}

// diskMachine is a state machine test that compares a disk with a reference model. The model is a
// list of writes, which is replayed from the start to compute the expected contents.
type diskMachine struct {
	disk    *disk.Disk
	config  disk.Config
	initial raft.Durable // state before the first write that is replayed
	writes  []modelWrite
	syncs   []uint64 // numbers of all syncs so far
	syncing bool     // the last of those syncs is in progress
	stall   bool
	due     bool // that sync is waiting only for the stall to end
	term    raft.Term
}

func newDiskMachine(config disk.Config) *diskMachine {
	return &diskMachine{disk: newDisk(config), config: config}
}

// replay returns the state after applying, in order, the writes that have one of the given
// statuses.
func (m *diskMachine) replay(fates ...writeStatus) raft.Durable {
	state := m.initial
	for _, w := range m.writes {
		if slices.Contains(fates, w.status) {
			w.apply(&state)
		}
	}
	return state
}

func (m *diskMachine) changeStatus(from, to writeStatus) {
	for i := range m.writes {
		if m.writes[i].status == from {
			m.writes[i].status = to
		}
	}
}

func (m *diskMachine) write(t *rapid.T, out raft.Output) {
	kept := out
	kept.Entries = slices.Clone(out.Entries)
	m.add(t, m.disk.Write(&out), modelWrite{out: kept})
	overwrite(&out)
}

func (m *diskMachine) add(t *rapid.T, number uint64, w modelWrite) {
	m.writes = append(m.writes, w)
	if number != uint64(len(m.writes)) {
		t.Fatalf("got write number %d, want %d", number, len(m.writes))
	}
}

// issued returns the state after all issued writes, which is the state that the server sees.
func (m *diskMachine) issued() (state raft.Durable, last raft.Index) {
	state = m.replay(waiting, syncing, claimed, durable)
	return state, modelEnd(&state).Index
}

func (m *diskMachine) drawOutput(t *rapid.T) raft.Output {
	m.term++
	var out raft.Output
	what := rapid.SampledFrom([]string{"entries", "hard state", "both"}).Draw(t, "what")
	if what != "entries" {
		out = *hardState(m.term, raft.ServerID(rapid.IntRange(0, 3).Draw(t, "vote")))
	}
	if what != "hard state" {
		log, last := m.issued()
		first := max(log.Base.Index+1, last-min(last, 2))
		out.SaveFrom = drawIndex(t, "from", first, last+1)
		for range rapid.IntRange(1, 3).Draw(t, "count") {
			out.Entries = append(out.Entries, entriesOf(m.term)...)
		}
	}
	return out
}

func (m *diskMachine) Write(t *rapid.T) { m.write(t, m.drawOutput(t)) }

func drawIndex(t *rapid.T, what string, from, through raft.Index) raft.Index {
	if from > through {
		t.Skip("no such index")
	}
	return raft.Index(rapid.Uint64Range(uint64(from), uint64(through)).Draw(t, what))
}

// snapshotAt returns a snapshot that ends at index. If the log is shorter, the last entry gets a
// new term.
func (m *diskMachine) snapshotAt(log raft.Durable, index raft.Index) raft.Snapshot {
	m.term++
	s := raft.Snapshot{
		LogState: raft.LogState{Index: index, Term: m.term}, Data: fmt.Sprint("as of ", m.term),
		Membership: raft.Membership{Voters: raft.SetOf(raft.ServerID(m.term%5 + 1))},
	}
	if index <= modelEnd(&log).Index {
		modelCut(&log, index)
		s.LogState = log.Base
	}
	return s
}

// TakeSnapshot writes the server's own snapshot, which ends at an entry in the log.
func (m *diskMachine) TakeSnapshot(t *rapid.T) {
	log, last := m.issued()
	s := m.snapshotAt(log, drawIndex(t, "through", log.Snapshot.Index+1, last))
	m.add(t, m.disk.WriteSnapshot(s), modelWrite{snapshot: s})
}

// InstallSnapshot writes a leader's snapshot, and discards the log if it conflicts with the
// snapshot.
func (m *diskMachine) InstallSnapshot(t *rapid.T) {
	log, last := m.issued()
	index := drawIndex(t, "through", max(log.Snapshot.Index, log.Base.Index)+1, last+3)
	out := raft.Output{
		InstallSnapshot: true, Snapshot: m.snapshotAt(log, index),
		DiscardLog: index > last || rapid.Bool().Draw(t, "discards"),
	}
	if rapid.Bool().Draw(t, "in a new term") {
		out.SaveHardState = true
		out.HardState = raft.HardState{CurrentTerm: m.term}
	}
	m.write(t, out)
}

// Cut compacts entries that the snapshot covers.
func (m *diskMachine) Cut(t *rapid.T) {
	log, last := m.issued()
	through := drawIndex(t, "through", log.Base.Index+1, min(log.Snapshot.Index, last))
	m.write(t, raft.Output{CutThrough: through})
}

func (m *diskMachine) Sync(t *rapid.T) {
	if !m.disk.WantsSync() {
		t.Skip("nothing to sync")
	}
	_, number := m.disk.Sync()
	if slices.Contains(m.syncs, number) {
		t.Fatalf("got sync number %d again, want a new one", number)
	}
	m.syncs = append(m.syncs, number)
	m.syncing = true
	m.changeStatus(waiting, syncing)
}

func (m *diskMachine) Complete(t *rapid.T) {
	if !m.syncing {
		t.Skip("no sync is in progress")
	}
	m.disk.CompleteSync(m.syncs[len(m.syncs)-1])
	m.due = true
	m.complete()
}

// complete completes the sync that is due, unless the disk is stalled.
func (m *diskMachine) complete() {
	if !m.due || m.stall {
		return
	}
	m.syncing = false
	m.due = false
	number := m.syncs[len(m.syncs)-1]
	if m.config.LieSync.Hit(stream(1).Draw(number, random.SyncLie)) {
		m.changeStatus(syncing, claimed)
		return
	}
	m.changeStatus(syncing, durable)
	m.changeStatus(claimed, durable)
}

func (m *diskMachine) Stall(t *rapid.T) {
	m.stall = rapid.Bool().Draw(t, "stalled")
	m.disk.SetCondition(disk.Condition{Stalled: m.stall})
	m.complete()
}

// CompleteStale delivers the completion of an old sync, one that has already completed or was
// canceled by a crash.
func (m *diskMachine) CompleteStale(t *rapid.T) {
	stale := m.syncs
	if m.syncing {
		stale = stale[:len(stale)-1]
	}
	if len(stale) == 0 {
		t.Skip("no sync has ended")
	}
	m.disk.CompleteSync(rapid.SampledFrom(stale).Draw(t, "sync"))
}

// Crash crashes the disk and, at random, also recovers it.
func (m *diskMachine) Crash(t *rapid.T) {
	m.disk.Crash()
	if rapid.Bool().Draw(t, "starts again") {
		if _, err := m.disk.Recover(); err != nil {
			t.Fatal(err)
		}
	}
	m.syncing = false
	m.due = false
	after := durable
	if m.config.LoseUnsynced {
		after = lost
	}
	m.changeStatus(waiting, after)
	m.changeStatus(syncing, after)
	m.changeStatus(claimed, after)
}

func (m *diskMachine) Reset(t *rapid.T) {
	if len(m.writes) < 10 {
		t.Skip("too few writes")
	}
	m.disk.Reset(&m.config, stream(1))
	*m = diskMachine{disk: m.disk, config: m.config}
}

func (m *diskMachine) Check(t *rapid.T) {
	want := m.replay(durable)
	got := m.disk.Durable()
	same := got.HardState == want.HardState && got.Snapshot == want.Snapshot && got.Base == want.Base
	if !same || !slices.Equal(got.Entries, want.Entries) {
		t.Fatalf("the disk holds %+v, want %+v", got, want)
	}
	m.compareBytes(t)
	var stable, pending uint64
	for i, w := range m.writes {
		if w.status == claimed || w.status == durable || w.status == lost {
			stable = uint64(i + 1)
		}
		if w.status == waiting {
			pending++
		}
	}
	if m.disk.Issued() != uint64(len(m.writes)) || m.disk.Stable() != stable {
		t.Fatalf("issued %d, stable %d, want %d and %d",
			m.disk.Issued(), m.disk.Stable(), len(m.writes), stable)
	}
	if wants := m.disk.WantsSync(); wants != (!m.syncing && pending > 0) {
		t.Fatalf("WantsSync() = %v, want %v with %d writes waiting and syncing %v",
			wants, !wants, pending, m.syncing)
	}
	says := m.replay(claimed, durable)
	attests := raft.Persistence{HardState: says.HardState, LogState: modelEnd(&says)}
	if m.disk.Persistence() != attests {
		t.Fatalf("Persistence() = %+v, want %+v", m.disk.Persistence(), attests)
	}
}

// compareBytes checks that the fast path for an undamaged disk returns the same state as decoding
// its bytes.
func (m *diskMachine) compareBytes(t *rapid.T) {
	taken, _ := m.disk.Read()
	taken.Entries = slices.Clone(taken.Entries)
	read, err := m.disk.ReadBytes()
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(taken.Entries, read.Entries) {
		t.Fatalf("Read() has entries %+v, want %+v as from ReadBytes", taken.Entries, read.Entries)
	}
	taken.Entries, read.Entries = nil, nil
	if !reflect.DeepEqual(taken, read) {
		t.Fatalf("Read() = %+v, want %+v as from ReadBytes", taken, read)
	}
}

func TestTheDiskMatchesItsModel(t *testing.T) {
	for _, config := range []disk.Config{losing, keeping} {
		for _, config.LieSync = range []random.Ratio{0, random.One / 2, random.One} {
			name := fmt.Sprintf("lose_unsynced=%v,lie_sync=%v", config.LoseUnsynced, config.LieSync)
			t.Run(name, func(t *testing.T) {
				rapid.Check(t, func(t *rapid.T) {
					t.Repeat(rapid.StateMachineActions(newDiskMachine(config)))
				})
			})
		}
	}
}
