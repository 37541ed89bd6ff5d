package disk_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/internal/world/disk/journal"
)

// TestRecoveryNeverForgetsAVote checks that after any permitted sequence of damage and restarts, the
// journal returns no older term or vote than was synced, or refuses to start. It needs many short
// histories, because one fault rarely hits the byte that another has changed.
func TestRecoveryNeverForgetsAVote(t *testing.T) {
	const seeds, restarts = 20_000, 12
	configs := []disk.Config{
		{}, {LoseUnsynced: true}, {LoseUnsynced: true, Torn: random.One},
		{LoseUnsynced: true, Torn: random.One / 2, Reorder: random.One / 2},
	}
	recovered := 0
	for seed := range uint64(seeds) {
		v := voter{random: rand.New(rand.NewPCG(seed, 1))}
		v.disk.Reset(&configs[v.random.IntN(len(configs))], stream(seed))
		for range restarts {
			for range 1 + v.random.IntN(3) {
				v.write()
			}
			if err := v.restart(); errors.Is(err, journal.ErrNoBoundary) {
				break
			} else if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			recovered++
		}
	}
	if recovered < seeds*restarts/2 {
		t.Errorf("%d of %d restarts succeeded, want at least half", recovered, seeds*restarts)
	}
}

// A voter saves terms, votes, and entries on a disk that it damages at random.
type voter struct {
	disk   disk.Disk
	random *rand.Rand

	latest   raft.HardState
	synced   raft.HardState   // or recovered, which a server relies on just as much
	unsynced []raft.HardState // those written since
	chain    []uint64         // the writes that no recovery has dropped
}

func (v *voter) oneIn(n int) bool { return v.random.IntN(n) == 0 }

// write saves a newer term or vote, and may begin or complete a sync.
func (v *voter) write() {
	if v.latest.CurrentTerm == 0 || v.latest.VotedFor != raft.None || v.oneIn(2) {
		v.latest.CurrentTerm++
	}
	v.latest.VotedFor = raft.ServerID(v.random.IntN(4))
	out := new(raft.Output)
	if v.oneIn(4) {
		out = entries(v.disk.LastIndex()+1, v.latest.CurrentTerm)
	}
	out.SaveHardState = true
	out.HardState = v.latest
	if v.oneIn(3) {
		v.disk.FaultNextWrite(disk.LostWrite)
	} else if v.oneIn(10) {
		v.disk.FaultNextWrite(disk.MisdirectedWrite)
	}
	v.chain = append(v.chain, v.disk.Write(out))
	v.unsynced = append(v.unsynced, v.latest)
	if v.disk.WantsSync() && !v.oneIn(4) {
		if _, number := v.disk.Sync(); !v.oneIn(4) {
			v.disk.CompleteSync(number)
			v.synced = v.latest
			v.unsynced = nil
		}
	}
	if v.oneIn(4) {
		v.disk.FlipBit()
	}
}

// restart crashes and recovers the disk, and checks the result.
func (v *voter) restart() error {
	v.disk.Crash()
	if v.oneIn(8) {
		v.disk.FlipBit()
	}
	r, err := v.disk.Recover()
	if err != nil {
		return err
	}
	isRecovered := func(h raft.HardState) bool {
		return h.CurrentTerm == r.CurrentTerm && h.VotedFor == r.VotedFor
	}
	if !isRecovered(v.synced) && !slices.ContainsFunc(v.unsynced, isRecovered) {
		return fmt.Errorf("recovered %+v, but %+v was synced", r.HardState, v.synced)
	}
	kept := slices.Index(v.chain, r.Through) + 1
	if kept == 0 && r.Through != 0 {
		return fmt.Errorf("recovered write %d, which an earlier recovery had dropped", r.Through)
	}
	v.latest = r.HardState
	v.synced = r.HardState
	v.unsynced = nil
	v.chain = v.chain[:kept]
	return nil
}
