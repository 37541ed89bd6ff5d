package journal_test

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk/journal"
)

var (
	voters = raft.Membership{Voters: raft.Servers(3), Outgoing: raft.Servers(2), Learners: raft.SetOf(9)}
	store  = raft.Snapshot{
		LogState: raft.LogState{Index: 2, Term: 1}, Membership: voters, Data: "the store",
	}
)

// chain returns records of every kind. They save a vote, append three entries, snapshot and compact
// the first two entries, and finally overwrite the third entry in a new term without a vote.
func chain() []journal.Record {
	hard := raft.HardState{CurrentTerm: 1, VotedFor: 2}
	last := func(index raft.Index, term raft.Term) raft.LogState {
		return raft.LogState{Index: index, Term: term}
	}
	return []journal.Record{
		{Number: 1, HardState: hard},
		{Number: 2, Previous: 1, HardState: hard, Last: last(3, 1), Entries: []raft.Entry{
			{Term: 1, Kind: raft.NoOp}, {Term: 1, Kind: raft.Command, Command: "a\x00b"},
			{Term: 1, Kind: raft.Configuration, Command: voters.Encode()},
		}},
		{Number: 5, Previous: 2, HardState: hard, Last: last(3, 1), Snapshot: &store},
		{Number: 6, Previous: 5, HardState: hard, Base: last(2, 1), Last: last(3, 1)},
		{Number: 7, Previous: 6, HardState: raft.HardState{CurrentTerm: 4}, Base: last(2, 1),
			Last: last(3, 4), Before: last(2, 1), Entries: []raft.Entry{{Term: 4, Kind: raft.NoOp}}},
	}
}

// durable is the state that results from all records of chain.
var durable = raft.Durable{
	HardState: raft.HardState{CurrentTerm: 4}, Snapshot: store, Base: store.LogState,
	Entries: []raft.Entry{{Term: 4, Kind: raft.NoOp}},
}

// after returns the boundary that a sync of the first count records writes.
func after(sequence uint64, count int) journal.Boundary {
	if count == 0 {
		return journal.Boundary{Sequence: sequence}
	}
	r := chain()[count-1]
	return journal.Boundary{
		Sequence: sequence, First: 1, Number: r.Number, HardState: r.HardState, Last: r.Last,
	}
}

// disk is an encoded journal: the bytes of each record and of both boundaries.
type disk struct {
	records    [][]byte
	boundaries [2][]byte
}

// synced returns a disk with all records of chain. The older boundary covers the first before
// records, and the newer boundary covers the first now records.
func synced(before, now int) *disk {
	var d disk
	for _, r := range chain() {
		d.records = append(d.records, r.Append(nil))
	}
	for i, b := range []journal.Boundary{after(1, before), after(2, now)} {
		d.boundaries[i] = b.Append(nil)
	}
	return &d
}

func (d *disk) recover() (journal.Recovery, error) {
	return journal.Recover(d.boundaries, 0, func(uint64) []byte { return slices.Concat(d.records...) })
}

func (d *disk) mustRecover(t *testing.T) journal.Recovery {
	t.Helper()
	r, err := d.recover()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRecoveryReturnsWhatWasWritten(t *testing.T) {
	for _, count := range []int{0, 2, 5} { // unsynced records are recovered too if they are intact
		got := synced(0, count).mustRecover(t)
		want := journal.Recovery{Durable: durable, Through: 7, Newest: 1}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("with %d durable: got\n%+v, want\n%+v", count, got, want)
		}
	}
}

// TestRecover_TruncatesTornTail checks that a damaged record after the boundary ends the log and
// does not count as data loss.
func TestRecover_TruncatesTornTail(t *testing.T) {
	d := synced(1, 4)
	last := d.records[4]
	for length := range last {
		d.records[4] = last[:length]
		got := d.mustRecover(t)
		if got.Through != 6 || got.Damage != "" || got.Lacks != (raft.Loss{}) {
			t.Fatalf("torn after %d bytes: got Through %d, loss %+v, and damage %q, want 6 and no loss or damage",
				length, got.Through, got.Lacks, got.Damage)
		}
		if got.CurrentTerm != 1 || len(got.Entries) != 1 || got.Entries[0].Kind != raft.Configuration {
			t.Fatalf("torn after %d bytes: got %+v, want term 1 and only the configuration entry",
				length, got.Durable)
		}
	}
}

// TestRecordsMissingBeforeTheBoundaryAreReported checks that a damaged record before the boundary
// ends the log, and that recovery reports how far the log extended. The term and vote come from the
// boundary.
func TestRecordsMissingBeforeTheBoundaryAreReported(t *testing.T) {
	for at, through := range []uint64{0, 1, 2, 5, 6} {
		whole := synced(4, 5)
		for bit := range 8 * len(whole.records[at]) {
			d := synced(4, 5)
			d.records[at][bit/8] ^= 1 << (bit % 8)
			got := d.mustRecover(t)
			if got.Through != through {
				t.Fatalf("record %d, bit %d: through %d, want %d", at, bit, got.Through, through)
			}
			if got.HardState.CurrentTerm != 4 || got.Lacks.LogState != (raft.LogState{Index: 3, Term: 4}) {
				t.Fatalf("record %d, bit %d: got %+v, want term 4 and a loss through index 3 of term 4",
					at, bit, got.HardState)
			}
			if got.Damage == "" {
				t.Fatalf("record %d, bit %d: got no description of the damage, want one", at, bit)
			}
		}
	}
}

// TestRecover_UsesOlderBoundaryIfNewerIsDamaged checks that recovery uses the older boundary if the
// newer one is damaged, and keeps the records after it.
func TestRecover_UsesOlderBoundaryIfNewerIsDamaged(t *testing.T) {
	for bit := range 8 * len(synced(3, 5).boundaries[1]) {
		d := synced(3, 5)
		d.boundaries[1][bit/8] ^= 1 << (bit % 8)
		got := d.mustRecover(t)
		if want := (journal.Recovery{Durable: durable, Through: 7}); !reflect.DeepEqual(got, want) {
			t.Fatalf("bit %d: got\n%+v, want\n%+v", bit, got, want)
		}
	}
}

func TestRecover_FailsIfBothBoundariesAreDamaged(t *testing.T) {
	d := synced(3, 5)
	d.boundaries[0], d.boundaries[1] = d.boundaries[0][:9], nil
	if _, err := d.recover(); !errors.Is(err, journal.ErrNoBoundary) {
		t.Fatalf("got %v, want %v", err, journal.ErrNoBoundary)
	}
}

// TestRecover_DetectsMisdirectedWrite checks that a misdirected write counts as damage even though
// its checksum is valid.
func TestRecover_DetectsMisdirectedWrite(t *testing.T) {
	for from := range chain() {
		for to := range chain() {
			d := synced(4, 5)
			if from == to {
				continue
			}
			d.records[to] = d.records[from]
			got := d.mustRecover(t)
			if got.Damage == "" || got.Lacks.LogState != (raft.LogState{Index: 3, Term: 4}) {
				t.Errorf("record %d written over %d: got %+v and damage %q, "+
					"want damage and a loss through index 3 of term 4", from, to, got.HardState, got.Damage)
			}
		}
	}
}

// TestRecover_KeepsUnrepairedLossAfterFurtherLoss checks that an unrepaired loss survives further
// recoveries, even if more data is lost.
func TestRecover_KeepsUnrepairedLossAfterFurtherLoss(t *testing.T) {
	first := raft.Loss{LogState: raft.LogState{Index: 9, Term: 3}, Highest: 4}
	d := synced(4, 5)
	b := after(3, 5)
	b.HardState.Lacks = first
	d.boundaries[0] = b.Append(nil)
	if got := d.mustRecover(t); got.Lacks != first {
		t.Errorf("got loss %+v, want %+v", got.Lacks, first)
	}
	d.records[2] = nil
	if got := d.mustRecover(t); got.Lacks != first {
		t.Errorf("after a second loss: got %+v, want %+v", got.Lacks, first)
	}
}

// TestRecover_LossIncludesHighestSurvivingTerm checks that Loss.Highest includes the terms of the
// surviving log, which may be higher than those of the lost entries. That happens if the lost write
// came from a later leader that overwrote the log with entries from an earlier term.
func TestRecover_LossIncludesHighestSurvivingTerm(t *testing.T) {
	hard := raft.HardState{CurrentTerm: 8}
	old := raft.LogState{Index: 1, Term: 6}
	last := raft.LogState{Index: 2, Term: 3}
	entry := func(term raft.Term) raft.Entry { return raft.Entry{Term: term, Kind: raft.NoOp} }
	records := []journal.Record{
		{Number: 1, HardState: hard, Last: old, Entries: []raft.Entry{entry(6)}},
		{Number: 2, Previous: 1, HardState: hard, Last: last, Entries: []raft.Entry{entry(3), entry(3)}},
	}
	boundary := journal.Boundary{Sequence: 1, First: 1, Number: 2, HardState: hard, Last: last}
	got, err := journal.Recover([2][]byte{boundary.Append(nil), nil}, 0, func(uint64) []byte {
		return records[0].Append(nil) // the second record is lost
	})
	if want := (raft.Loss{LogState: last, Highest: 6}); err != nil || got.Lacks != want {
		t.Errorf("got loss %+v and error %v, want %+v and no error", got.Lacks, err, want)
	}
}
