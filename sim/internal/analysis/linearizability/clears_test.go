package linearizability

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// historyWithClears returns a linearizable history of one key with five clients. A third of its clears are pending,
// and those take effect with the given probability in percent. The requests take effect 10 units apart, and
// extend up to overlap units to either side.
func historyWithClears(seed uint64, requests, effective int, overlap uint64) *History {
	const clients = 5
	random := rand.New(rand.NewPCG(seed, 0))
	h := &History{Model: keymodel.Standard}
	state := keymodel.State{}
	for i := range uint64(requests) {
		at := 10 * (i + clients) // when the request takes effect
		o := record.Operation{
			Client: uint32(i%clients + 1), Key: "k", Outcome: record.OK,
			Action:  []record.Action{record.Write, record.Write, record.Get, record.Get, record.Clear}[random.IntN(5)],
			Invoked: at - 1 - random.Uint64N(overlap), Returned: at + 1 + random.Uint64N(overlap),
		}
		switch {
		case o.Action == record.Write:
			o.Value = fmt.Sprint(i)
			state = keymodel.Holding(o.Value)
		case o.Action == record.Get:
			_, o.Outcome = keymodel.Execute(state, record.Get, "", "")
			o.Read = state.Value
		case random.IntN(3) > 0:
			state = keymodel.State{}
		default:
			o.Outcome = record.Unknown
			if random.IntN(100) < effective {
				state = keymodel.State{}
			}
		}
		h.Requests = append(h.Requests, o)
	}
	slices.SortStableFunc(h.Requests, func(a, b record.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	return h
}

// TestPendingClearsStayTractable checks that the search stays within its budget of steps in a history in which one
// request in 15 is a pending clear, whether or not the history is linearizable.
func TestPendingClearsStayTractable(t *testing.T) {
	for seed, effective := range []int{0, 0, 50, 50, 100, 100} {
		overlap := []uint64{8, 24}[seed%2] // the history has many segments, or few
		h := historyWithClears(uint64(seed), deeptest.Of(300, 1500), effective, overlap)
		h.extractPendingClears()
		if first, isDecided := h.FirstFailure(); first != nil || !isDecided {
			t.Errorf("%d%% take effect: verdict %v, decided %v", effective, first, isDecided)
		}
		old := h.Requests[slices.IndexFunc(h.Requests, func(o record.Operation) bool { return o.Value != "" })]
		h.Label, h.Requests = label, append(h.Requests, record.Operation{
			Client: 1, Action: record.Get, Key: "k", Outcome: record.OK, Read: old.Value,
			Invoked: 1e6, Returned: 1e6 + 1,
		})
		if first, _ := h.FirstFailure(); first == nil || first.Answer.Invoked != 1e6 {
			t.Errorf("%d%% take effect: the verdict on a final stale read is %v", effective, first)
		}
	}
}
