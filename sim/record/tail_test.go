package record_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// randomRun returns the records of a random run of client requests, and the history that the
// clients observed.
func randomRun(random *rand.Rand, count int) (records []record.Record, history []record.Operation) {
	open := map[uint32]int{} // index of each client's pending request
	for i := range uint64(count) {
		client := 1 + random.Uint32N(4)
		r := record.Record{Event: i / 2, At: vtime.Time(i / 3), Client: client}
		index, pending := open[client]
		switch {
		case random.IntN(3) == 0:
			r = record.Record{Kind: record.Sent, Number: i}
		case !pending:
			r.Kind, r.Operation, r.Action = record.Invoked, uint32(i), record.Action(1+random.IntN(4))
			r.Key = "k"
			r.Value = "v"
			r.Index = 7
			if r.Action == record.OpenSession {
				break
			}
			open[client] = len(history)
			history = append(history, record.Operation{Client: client, Number: r.Operation,
				Action: r.Action, Key: "k", Value: "v", Invoked: i + 1, InvokedAt: r.At})
		default:
			delete(open, client)
			o := &history[index]
			r.Kind = record.Returned
			r.Operation = o.Number
			r.Value = "read"
			r.Outcome = record.Outcome(1 + random.IntN(int(record.Superseded)))
			r.Index = 8
			r.EntryTerm = 9
			o.Event = r.Event
			o.Returned = i + 1
			o.ReturnedAt = r.At
			o.Outcome = r.Outcome
			o.Read = "read"
			if o.Outcome != record.Unknown {
				o.Position = raft.LogState{Index: 8, Term: 9}
			}
		}
		records = append(records, r)
	}
	return records, history
}

func TestTheTailIsTheEndOfWhatClientsSaw(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		records, want := randomRun(random, random.IntN(100))
		limit := 1 + random.IntN(30)
		tail := record.NewTail(limit)
		for i := range records {
			tail.Observe(&records[i])
		}
		omitted := max(0, len(want)-limit)
		if got := tail.Operations(); tail.Omitted() != omitted || !slices.Equal(got, want[omitted:]) {
			t.Fatalf("seed %d: of %d requests %d are kept, %d omitted\n%+v\nwant\n%+v", seed,
				len(want), limit, tail.Omitted(), got, want[omitted:])
		}
	}
}
