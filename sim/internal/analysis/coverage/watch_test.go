package coverage

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// randomRecords returns arbitrary records that follow the start of three servers. Most numbers are
// small, so that they often coincide; a few have the maximum value.
func randomRecords(seed uint64, count int) []record.Record {
	random := rand.New(rand.NewPCG(seed, 0))
	number := func() uint64 {
		if random.IntN(40) == 0 {
			return math.MaxUint64
		}
		return uint64(random.IntN(6))
	}
	server := func() raft.ServerID {
		if random.IntN(40) == 0 {
			return raft.ServerID(random.IntN(256))
		}
		return raft.ServerID(random.IntN(5))
	}
	records := make([]record.Record, count)
	for i := range records {
		records[i] = record.Record{
			Event: uint64(i/8 + 1), At: vtime.Time(i / 8 * 5 * int(vtime.Millisecond)),
			Kind:   record.Kind(random.IntN(int(record.KindCount) + 1)),
			Server: server(), Peer: server(), Term: raft.Term(number()),
			Message: raft.MessageType(random.IntN(int(raft.MessageTypeCount) + 1)), Number: number(),
			Index: raft.Index(number()), EntryTerm: raft.Term(number()), Count: uint32(number()),
			Success: random.IntN(2) == 0, Client: uint32(number()),
			Outcome: record.Outcome(random.IntN(int(record.OutcomeCount) + 1)),
			Verb:    record.Verb(random.IntN(int(record.VerbCount) + 1)),
			Text:    frozen.Refusal(raft.Refusal(random.IntN(5))),
			Entry:   raft.EntryKind(random.IntN(5)),
			Membership: raft.Membership{
				Voters: raft.ServerSet(random.IntN(32)), Outgoing: raft.ServerSet(random.IntN(2) * 6),
			},
		}
		if random.IntN(2) == 0 {
			records[i].Kind = frequentKinds[random.IntN(len(frequentKinds))]
		}
		if i < 3 {
			records[i].Kind, records[i].Server = record.Started, raft.ServerID(i+1)
		}
	}
	return records
}

// frequentKinds lists kinds that are generated more often because some marks need several of them.
var frequentKinds = []record.Kind{
	record.Sent, record.Sent, record.Lost, record.Delivered, record.Delivered, record.BecameLeader,
	record.Appended, record.FaultBegan, record.TakenToRead, record.Answered,
}

// TestTornStreamsDoNoHarm feeds arbitrary records to a Watch. The record kinds must be counted
// correctly, and each mark must occur only with the kind listed in the table.
func TestTornStreamsDoNoHarm(t *testing.T) {
	var all Counts
	for seed := range uint64(2200) {
		var w Watch
		var kinds, marks Counts
		for _, r := range randomRecords(seed, 300) {
			if r.Kind == record.Started {
				r.Success = seed >= 2000 // the last streams come from black boxes
			}
			w.Observe(&r)
			set := w.Current()
			if r.Kind > 0 && r.Kind < record.KindCount {
				kinds[r.Kind]++
			}
			for m := set.Next(0); m != 0; m = set.Next(m) {
				marks[m]++
				if m.At() != r.Kind {
					t.Fatalf("seed %d: %v comes with %v, want %v", seed, m, r.Kind, m.At())
				}
			}
		}
		if marks != *w.Counts() || !slices.Equal(kinds[:record.KindCount], marks[:record.KindCount]) {
			t.Fatalf("seed %d: counts\n%v, want\n%v, kinds\n%v", seed, *w.Counts(), marks, kinds)
		}
		all.Add(w.Counts())
	}
	for _, m := range all.Unseen(All()) {
		t.Errorf("the streams are too tame: they have no %v", m)
	}
}

// TestAUsedWatchIsANewOne checks that a Watch behaves like a new one after Reset.
func TestAUsedWatchIsANewOne(t *testing.T) {
	var used Watch
	for seed := range uint64(300) {
		var fresh Watch
		for i, r := range randomRecords(seed, 1+int(seed%300)) {
			used.Observe(&r)
			fresh.Observe(&r)
			if a, b := *used.Current(), *fresh.Current(); a != b {
				t.Fatalf("seed %d, record %d: %v in a used watch, %v in a new one", seed, i, a, b)
			}
		}
		if *used.Counts() != *fresh.Counts() {
			t.Fatalf("seed %d: the counts differ", seed)
		}
		used.Reset()
		rest := used
		rest.spare = nil
		isDirty := func(l *linkView) bool { return *l != linkView{} }
		if !reflect.DeepEqual(&rest, new(Watch)) || slices.ContainsFunc(used.spare, isDirty) {
			t.Fatalf("seed %d: a watch that was reset is not as new", seed)
		}
	}
}

func TestObserveDoesNotAllocate(t *testing.T) {
	records := randomRecords(1, 3000)
	conditions := []Condition{{What: SplitVote, Nth: 2}, {What: OfKind(record.Sent), Nth: 1}}
	var w Watch
	var triggers Triggers
	met := 0
	once := func() {
		w.Reset()
		triggers.Reset()
		for number, c := range conditions {
			triggers.Add(number, c)
		}
		for i := range records {
			w.Observe(&records[i])
			met += len(triggers.Observe(&records[i]))
		}
	}
	once()
	if n := testing.AllocsPerRun(10, once); n != 0 || met < len(conditions) {
		t.Errorf("%v allocations for %d records, want 0; %d conditions met", n, len(records), met)
	}
}

// BenchmarkObserve measures Observe on the most frequent record kinds.
func BenchmarkObserve(b *testing.B) {
	var records []record.Record
	for number := uint64(1); number <= 100; number++ {
		sent := record.Record{
			Event: 2 * number, Kind: record.Sent, Server: 1, Peer: 2, Term: 1, Number: number,
			Message: raft.AppendEntries, Success: true,
		}
		delivered := sent
		delivered.Kind = record.Delivered
		delivered.Event = 2*number + 1
		applied := record.Record{
			Event: 2*number + 1, Kind: record.Applied, Server: 2, Index: raft.Index(number),
		}
		records = append(records, sent, delivered, applied)
	}
	var w Watch
	b.ResetTimer()
	for range b.N {
		for i := range records {
			w.Observe(&records[i])
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(records)), "ns/record")
}
