package disk_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/internal/world/disk/journal"
)

// damageMachine extends diskMachine with all kinds of damage. It checks that the disk never
// silently loses data that it has reported as durable. After such a loss, recovery must either fail
// or report where the log used to end.
type damageMachine struct {
	*diskMachine
	injectDamage bool // inject damage in addition to crashes
	damaged      bool // damage was injected since the last recovery
	seen         *damageOutcomes
}

// damageOutcomes counts the results of recovery.
type damageOutcomes struct{ whole, lacking, refused, spared int }

func (m *damageMachine) Write(t *rapid.T) {
	out := m.drawOutput(t)
	log, _ := m.issued()
	out.HardState.Lacks = log.Lacks // only the node clears a loss
	m.write(t, out)
}

func (m *damageMachine) InstallSnapshot(t *rapid.T) { m.TakeSnapshot(t) }

func (m *damageMachine) CompleteStale(*rapid.T) {}
func (m *damageMachine) Reset(*rapid.T)         {}
func (m *damageMachine) Check(*rapid.T)         {}

func (m *damageMachine) Rot(t *rapid.T) {
	if !m.injectDamage {
		t.Skip("damage is disabled")
	}
	m.damaged = true
	for range rapid.IntRange(1, 4).Draw(t, "times") {
		m.disk.FlipBit()
	}
}

func (m *damageMachine) FaultNextWrite(t *rapid.T) {
	if !m.injectDamage {
		t.Skip("damage is disabled")
	}
	m.damaged = true
	m.disk.FaultNextWrite(disk.WriteFault(rapid.IntRange(1, 2).Draw(t, "how")))
}

func (m *damageMachine) Crash(t *rapid.T) {
	promised := m.replay(durable)
	m.disk.Crash()
	back, err := m.disk.Recover()
	if err != nil {
		m.seen.refused++
		m.disk.Reset(&m.config, stream(1))
		*m.diskMachine = diskMachine{disk: m.disk, config: m.config}
		return
	}
	if !m.injectDamage && m.disk.IsDamaged() {
		t.Fatal("IsDamaged() = true after only a crash, want false")
	}
	m.checkRecovery(t, promised, back)
	m.damaged = false
	back.Entries = slices.Clone(back.Entries)
	m.initial = back.Durable
	m.syncing = false
	m.due = false
	for _, before := range []writeStatus{waiting, syncing, claimed, durable} {
		m.changeStatus(before, lost)
	}
}

func (m *damageMachine) checkRecovery(t *rapid.T, promised raft.Durable, back journal.Recovery) {
	if from, ok := m.matchesPrefix(back.Durable); ok {
		m.seen.whole++
		if from > 0 {
			m.seen.spared++
		}
		return
	}
	if !m.damaged {
		t.Fatalf("undamaged disk: recovered %+v, want the durable %+v", back, promised)
	}
	m.seen.lacking++
	had := modelEnd(&promised)
	if promised.Lacks != (raft.Loss{}) {
		had = promised.Lacks.LogState // an earlier loss is not yet repaired
	}
	later := back.Lacks.Term >= had.Term // the sync in progress may have completed
	if back.Lacks.LogState != had && !later && journal.End(&back.Durable) != had {
		t.Fatalf("recovered %+v, want the durable %+v or a report of its loss", back, promised)
	}
	back.Lacks, promised.Lacks = raft.Loss{}, raft.Loss{}
	known := back.HardState == promised.HardState
	for _, w := range m.writes { // the sync in progress may have completed
		w.out.HardState.Lacks = raft.Loss{}
		known = known || (w.status == syncing && w.out.HardState == back.HardState)
	}
	if !known {
		t.Fatalf("recovered %+v, want the durable %+v", back.HardState, promised.HardState)
	}
}

// matchesPrefix reports whether back equals the state after the durable writes and a prefix of the
// pending writes. It also returns the length of that prefix.
func (m *damageMachine) matchesPrefix(back raft.Durable) (more int, ok bool) {
	state := m.replay(durable)
	equal := func() bool {
		return state.HardState == back.HardState && state.Snapshot == back.Snapshot &&
			state.Base == back.Base && slices.Equal(state.Entries, back.Entries)
	}
	for _, w := range m.writes {
		if w.status != waiting && w.status != syncing {
			continue
		}
		if equal() {
			return more, true
		}
		w.apply(&state)
		more++
	}
	return more, equal()
}

func TestADamagedDiskLosesNothingSilently(t *testing.T) {
	const often = random.One / 2
	var seen damageOutcomes
	for _, damages := range []bool{false, true} {
		for _, config := range []disk.Config{
			{}, {LoseUnsynced: true}, {LoseUnsynced: true, Torn: random.One},
			{LoseUnsynced: true, Reorder: random.One}, {LoseUnsynced: true, Torn: often, Reorder: often},
		} {
			rapid.Check(t, func(t *rapid.T) {
				m := &damageMachine{diskMachine: newDiskMachine(config), injectDamage: damages, seen: &seen}
				t.Repeat(rapid.StateMachineActions(m))
			})
		}
	}
	if !testing.Short() && min(seen.whole/10, seen.lacking, 10*seen.refused, seen.spared) < 50 {
		t.Errorf("got recovery outcomes %+v, want at least 500 whole, 50 lacking, 5 refused, and 50 spared",
			seen)
	}
}

// TestRecover_SkipsObsoleteDamagedWriteAgain checks that once a recovery has skipped a damaged
// write as obsolete, the next recovery skips it too. This must hold even if the newer write that
// superseded the damaged one is lost between the two recoveries.
func TestRecover_SkipsObsoleteDamagedWriteAgain(t *testing.T) {
	const runs = 50
	repaired := 0
	for seed := range uint64(runs) {
		var d disk.Disk
		d.Reset(&disk.Config{}, stream(seed))
		writeThrough := func(last raft.Index) {
			for i := d.Persistence().Index + 1; i <= last; i++ {
				d.Write(entries(i, 1))
				sync(&d)
			}
		}
		writeThrough(100)
		d.FlipBit()
		writeThrough(186)
		d.WriteSnapshot(raft.Snapshot{LogState: raft.LogState{Index: 186, Term: 1}})
		writeThrough(188)
		d.FlipBit()
		d.Write(&raft.Output{CutThrough: 186})
		sync(&d) // the disk now finds that most writes are obsolete
		d.Crash()
		back, err := d.Recover()
		if err != nil {
			continue
		}
		repaired++
		want := journal.End(&back.Durable)
		d.Crash()
		if back, err = d.Recover(); err != nil || journal.End(&back.Durable) != want {
			t.Errorf("seed %d: second recovery: got last entry %v and error %v, want %v and no error",
				seed, journal.End(&back.Durable), err, want)
		}
	}
	if repaired < runs/2 {
		t.Errorf("recovered %d disks, want at least %d", repaired, runs/2)
	}
}
