package lab

import (
	"fmt"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// syncs calls check with the start time and duration of each of a server's syncs, in order. A sync
// starts with a write, or when the previous sync ends if more writes are waiting.
func (a recordedRun) syncs(id raft.ServerID, check func(began vtime.Time, takes vtime.Duration)) {
	var written uint64
	var began vtime.Time
	underWay := false
	for _, r := range a.at(id) {
		switch r.Kind {
		case record.Crashed:
			underWay = false
		case record.Written:
			written = r.Number
			if !underWay {
				began = r.At
				underWay = true
			}
		case record.Persisted:
			check(began, r.At.Sub(began))
			began = r.At
			underWay = r.Number < written
		}
	}
}

// TestSlowDisksTakeLonger checks that slow_disk delays exactly the syncs that start on its targets
// while it is active.
func TestSlowDisksTakeLonger(t *testing.T) {
	slow, quick := 0, 0
	s := fixedTiming(t, 2, `{at = "1s", do = "slow_disk", nodes = ["n2", "n4"], by = "20ms", for = "1s"}`, "")
	for seed := range uint64(5) {
		all := recordRun(t, s, seed)
		for id := raft.ServerID(1); id <= 5; id++ {
			all.syncs(id, func(began vtime.Time, takes vtime.Duration) {
				want := ms
				if (id == 2 || id == 4) && inForce(began) {
					want += 20 * ms
					slow++
				} else {
					quick++
				}
				if takes != want {
					t.Fatalf("seed %d: a sync of %v from %v takes %v, want %v", seed, id, began, takes, want)
				}
			})
		}
	}
	if slow < 300 || quick < 1500 {
		t.Errorf("got %d slow and %d normal syncs, want at least 300 and 1500", slow, quick)
	}
}

// TestStallStore_LeaderCommitsButDoesNotApply checks that a leader with a stalled state machine
// stays leader and commits entries, which its followers apply. In every read mode, the leader
// neither applies entries nor responds until the stall ends, and then it responds at once.
func TestStallStore_LeaderCommitsButDoesNotApply(t *testing.T) {
	for _, reads := range []server.Reads{server.ReadLog, server.ReadIndex, server.ReadLease} {
		s := fixedTiming(t, 2, `{at = "1s", do = "stall_store", node = "n1", for = "1s"}`, "")
		s.Cluster.Server.Reads = reads
		for seed := range deeptest.Of[uint64](4, 20) {
			all := recordRun(t, s, seed)
			during := all.during(faultBegins, faultEnds)
			own := during.at(1)
			if n := len(own.of(record.Applied)) + len(own.of(record.Answered)); n > 0 {
				t.Fatalf("reads %d, seed %d: n1 applied or responded %d times during the stall, want 0", reads, seed, n)
			}
			if beats := own.of(record.TimerFired); len(beats) < 99 {
				t.Fatalf("reads %d, seed %d: n1 sent %d heartbeats during the stall, want at least 99",
					reads, seed, len(beats))
			}
			if len(own.of(record.Committed)) == 0 || len(during.at(2).of(record.Applied)) == 0 {
				t.Fatalf("reads %d, seed %d: during the stall, n1 committed %d times and n2 applied %d entries, "+
					"want some of each",
					reads, seed, len(own.of(record.Committed)), len(during.at(2).of(record.Applied)))
			}
			if n := len(all.of(record.BecameCandidate)); n != 1 {
				t.Fatalf("reads %d, seed %d: got %d elections, want only that of n1", reads, seed, n)
			}
			if n := len(all.at(1).during(faultEnds, faultEnds+ms).of(record.Answered)); n == 0 {
				t.Fatalf("reads %d, seed %d: n1 sent no response within 1ms after the stall", reads, seed)
			}
		}
	}
}

// TestStallStore_DeposedLeaderRejectsUnconfirmedReads checks that a leader rejects unconfirmed
// reads when it steps down, even if earlier reads are waiting for its stalled state machine.
func TestStallStore_DeposedLeaderRejectsUnconfirmedReads(t *testing.T) {
	s := fixedTiming(t, 5, `{at = "1s", do = "stall_store", node = "n1", for = "1s"},
		{at = "1100ms", do = "isolate", node = "n1", for = "700ms"}`, "")
	s.Cluster.Server.Reads = server.ReadIndex
	refused := 0
	for seed := range uint64(20) {
		taken := map[[2]uint32]bool{}
		confirmed := false
		for _, r := range recordRun(t, s, seed).at(1).during(faultBegins, faultEnds) {
			switch request := [2]uint32{r.Client, r.Operation}; r.Kind {
			case record.TakenToRead:
				taken[request] = true
				confirmed = confirmed || r.At < instant(faultBegins+80*ms)
			case record.Refused:
				if confirmed && taken[request] {
					refused++
				}
			}
		}
	}
	if refused == 0 {
		t.Error("n1 rejected no read during the stall, want at least one")
	}
}

// TestStallDisk_DelaysSyncsUntilItEnds checks that no write becomes durable during a disk stall,
// and that all waiting writes do when it ends. Meanwhile the server stays leader and commits the
// entries that its followers have persisted.
func TestStallDisk_DelaysSyncsUntilItEnds(t *testing.T) {
	s := fixedTiming(t, 2, `{at = "1s", do = "stall_disk", node = "n1", for = "1s"}`, "")
	for seed := range uint64(20) {
		all := recordRun(t, s, seed)
		own := all.during(faultBegins, faultEnds).at(1)
		if n := len(own.of(record.Persisted)); n > 0 {
			t.Fatalf("seed %d: n1 completed %d syncs during the stall, want 0", seed, n)
		}
		// n1 sends heartbeats to four followers every 10ms, in addition to replicating requests.
		beats := own.where(func(r *record.Record) bool { return r.Kind == record.TimerFired })
		if len(beats) < 99 || len(own.of(record.Sent)) < 396 {
			t.Fatalf("seed %d: n1 fired %d timers and sent %d messages during the stall, want at least 99 and 396",
				seed, len(beats), len(own.of(record.Sent)))
		}
		if n := len(own.of(record.Answered)); n < 50 {
			t.Fatalf("seed %d: n1 sent %d responses during the stall, want at least 50", seed, n)
		}
		if n := len(all.of(record.BecameCandidate)); n != 1 {
			t.Fatalf("seed %d: got %d elections, want only that of n1", seed, n)
		}
		// The first sync that starts during the stall completes when the stall ends.
		news := all.during(faultEnds, 3*vtime.Second).at(1).of(record.Persisted)
		if len(news) == 0 || news[0].At != instant(faultEnds) {
			t.Fatalf("seed %d: n1 completed no sync at the end of the stall", seed)
		}
		writes := own.of(record.Written)
		caughtUp := all.during(faultEnds, faultEnds+ms+1).at(1).of(record.Persisted)
		if last := caughtUp[len(caughtUp)-1]; last.Number < writes[len(writes)-1].Number {
			t.Fatalf("seed %d: one sync after the stall, n1 has persisted write %d, want %d",
				seed, last.Number, writes[len(writes)-1].Number)
		}
	}
}

// diskState is a server's durable state, as its records report it.
type diskState struct {
	term raft.Term
	vote raft.ServerID
	last raft.Index
}

func diskOf(r *record.Record) diskState { return diskState{r.Term, r.Peer, r.Index} }

// disks tracks each server's durable state and log length through the recording. It calls restarted
// at each restart. The arguments are the position of the restart's record in a, and the server's
// durable state and log length before the crash.
func (a recordedRun) disks(restarted func(id raft.ServerID, at int, durable diskState, log raft.Index)) {
	var durable [6]diskState
	var log, atCrash [6]raft.Index
	for i := range a {
		r := &a[i]
		switch r.Kind {
		case record.Persisted:
			durable[r.Server] = diskOf(r)
		case record.Appended, record.Truncated, record.Recovered:
			log[r.Server] = r.Index
		case record.Crashed:
			atCrash[r.Server] = log[r.Server]
			log[r.Server] = 0
		case record.Restarted:
			restarted(r.Server, i, durable[r.Server], atCrash[r.Server])
			durable[r.Server] = diskOf(r)
		}
	}
}

// TestCrash_DuringDiskStallLosesPendingWrites checks that a crash loses the writes that were
// waiting for a stalled disk, and that the stall continues after the restart.
func TestCrash_DuringDiskStallLosesPendingWrites(t *testing.T) {
	s := fixedTiming(t, 2, `{at = "1s", do = "stall_disk", node = "n1", for = "1s"},
		{at = "1500ms", do = "crash", node = "n1", for = "100ms"}`, "")
	for seed := range uint64(20) {
		all := recordRun(t, s, seed)
		back := 0
		all.disks(func(_ raft.ServerID, at int, durable diskState, log raft.Index) {
			back++
			if diskOf(&all[at]) != durable || durable.last+20 > log {
				t.Fatalf("seed %d: n1 restarted with %+v, "+
					"want the durable %+v, at least 20 entries short of its log of %d",
					seed, diskOf(&all[at]), durable, log)
			}
		})
		if back != 1 {
			t.Fatalf("seed %d: n1 restarted %d times, want 1", seed, back)
		}
		if n := len(all.during(faultBegins, faultEnds).at(1).of(record.Persisted)); n > 0 {
			t.Fatalf("seed %d: n1 completed %d syncs during the stall, want 0 even after the crash", seed, n)
		}
		if n := len(all.during(faultEnds, 3*vtime.Second).at(1).of(record.Persisted)); n == 0 {
			t.Fatalf("seed %d: n1 completed no sync after the stall", seed)
		}
	}
}

// TestCrash_OfAllServersKeepsDurableState crashes all servers in one event. It checks that each
// restarts with its durable state but without its unsynced writes, and that the cluster recovers.
func TestCrash_OfAllServersKeepsDurableState(t *testing.T) {
	lost := 0
	for seed := range deeptest.Of[uint64](10, 30) {
		fault := fmt.Sprintf(
			`{at = "%dms", do = "crash", nodes = ["n1", "n2", "n3", "n4", "n5"], for = "200ms"}`, 500+seed)
		const fsync = "[storage]\nfsync = {dist = \"uniform\", min = \"1ms\", max = \"9ms\"}"
		all := recordRun(t, fixedTiming(t, 3, fault, fsync), seed)
		crashed := all.of(record.Crashed)
		if len(crashed) != 5 || crashed[0].Event != crashed[4].Event {
			t.Fatalf("seed %d: %d servers crash, want 5 at once", seed, len(crashed))
		}
		all.disks(func(id raft.ServerID, at int, durable diskState, log raft.Index) {
			if diskOf(&all[at]) != durable {
				t.Fatalf("seed %d: %v restarted with %+v, want %+v", seed, id, diskOf(&all[at]), durable)
			}
			if durable.last < log {
				lost++
			}
		})
		if n := len(all.during(vtime.Second+500*ms, 3*vtime.Second).of(record.Answered)); n < 100 {
			t.Fatalf("seed %d: got %d responses after the restart, want at least 100", seed, n)
		}
	}
	if lost < deeptest.Of(10, 30) {
		t.Errorf("%d restarts lost unsynced writes, want at least %d", lost, deeptest.Of(10, 30))
	}
}

// TestCrash_BeforeSyncLosesWrite checks, for each write in turn, that a crash before the sync
// loses the write.
func TestCrash_BeforeSyncLosesWrite(t *testing.T) {
	for nth := 1; nth <= deeptest.Of(12, 40); nth++ {
		s := fixedTiming(t, 2,
			fmt.Sprintf(`{when = "written n2 #%d", do = "crash", node = "n2", for = "50ms"}`, nth), "")
		all := recordRun(t, s, uint64(nth))
		i := all.first(t, 0, record.Crashed, 2)
		if all[i-2].Kind != record.Written || all[i-2].Server != 2 || all[i-1].Kind != record.FaultBegan ||
			int(all[i-2].Number) != nth {
			t.Fatalf("got %v and %v before the crash, want write %d of n2 and the fault",
				all[i-2].Kind, all[i-1].Kind, nth)
		}
		write := all[i-2]
		all.disks(func(_ raft.ServerID, at int, durable diskState, log raft.Index) {
			if diskOf(&all[at]) != durable {
				t.Fatalf("write %d: n2 restarted with %+v, want the durable %+v", nth, diskOf(&all[at]), durable)
			}
			if (write.Index != 0 && durable.last >= write.Index) || write.Term > durable.term+1 {
				t.Fatalf("write %d (%+v) does not follow the durable state %+v, want it lost in the crash",
					nth, write, durable)
			}
		})
	}
}

// TestCrash_AfterSyncDropsHeldMessages checks that a crash right after a sync drops the
// messages that were waiting for it, although the data is durable.
func TestCrash_AfterSyncDropsHeldMessages(t *testing.T) {
	unsent := 0
	for nth := 1; nth <= deeptest.Of(12, 40); nth++ {
		fault := fmt.Sprintf(`{when = "persisted n2 #%d", do = "crash", node = "n2", for = "50ms"}`, nth)
		all := recordRun(t, fixedTiming(t, 2, fault, ""), uint64(nth)).at(2)
		i := all.first(t, 0, record.Crashed, 2)
		news := all[:i].of(record.Persisted)
		waited := 0
		for _, r := range all[:i].of(record.Held) {
			if r.Number <= news[nth-1].Number && (nth == 1 || r.Number > news[nth-2].Number) {
				waited++
			}
		}
		unsent += waited
		persisted := news[nth-1]
		for j := all.first(t, 0, record.Persisted, 2); j < i; j++ {
			if all[j].Kind == record.Sent && all[j].Event >= persisted.Event {
				t.Fatalf("sync %d: n2 sent %+v between the sync and the crash, want no message", nth, all[j])
			}
		}
		// After the restart, n2 takes no action until it receives an input.
		back := all.first(t, i, record.Restarted, 2)
		for _, r := range all[back+1:] {
			if stepKinds[r.Kind] {
				break
			}
			if actionKinds[r.Kind] {
				t.Fatalf("sync %d: after the restart, n2 performed %+v before any input", nth, r)
			}
		}
		if diskOf(&all[back]) != diskOf(&persisted) {
			t.Fatalf("sync %d: n2 restarted with %+v, want %+v", nth, diskOf(&all[back]), diskOf(&persisted))
		}
	}
	if unsent < deeptest.Of(9, 30) {
		t.Errorf("%d messages waited for the syncs, want at least %d", unsent, deeptest.Of(9, 30))
	}
}
