package check

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

func TestAnomalyKinds(t *testing.T) {
	const healed = ", heal, probe p, fence 1 p, fence 2 p"
	for steps, want := range map[string]AnomalyKind{
		"write a, write b, get a, get b" + healed:                                  StaleRead,
		"write a, get -" + healed + ", read 1 a":                                   StaleRead,
		"write a, write b, get a" + healed + ", read 1 a, read 2 a":                WriteLost,
		"write a, exit 1" + healed + ", read 1 -":                                  WriteLost,
		"write a, clear, get a" + healed + ", read 1 a":                            WriteLost,
		"write a?, get a, write b, get b, get a" + healed + ", read 1 a":           AppliedTwice,
		"write a?, get a, write b, get b, get a" + healed + ", read 1 b":           StaleRead,
		"write a, write b" + healed + ", read 1 b, read 2 a":                       Diverged,
		"write a, write b, get a, write c" + healed + ", read 1 c":                 StaleOrLost,
		"write a, get -, clear" + healed + ", read 1 -":                            StaleOrLost,
		"write a?, get a, write b, get a, write c" + healed + ", read 1 c":         StaleOrLost,
		"write a, get z" + healed:                                                  Unwritten,
		"write a, write b?" + healed + ", read 1 b, read 2 a, fence 1 p, read 1 b": Diverged,

		"write a, get -, write b?" + healed + ", read 1 a, read 2 b":         StaleRead,
		"write a, get -, read 2 -, write b" + healed + ", read 1 b":          WriteLost,
		"write a, get -, write b, read 2 -, write c" + healed + ", read 1 c": StaleOrLost,
	} {
		var checker Checker
		resetWhole(&checker, stored.WholeServer)
		observe(&checker, wholeRun(stored.WholeServer, steps))
		checker.Finish()
		if v := checker.First(); v == nil || AnomalyOf(v).Kind != want {
			t.Errorf("%s: the violation is %+v, want %q", steps, v, want)
		}
	}
}

func TestHasWrongRead(t *testing.T) {
	for steps, want := range map[string]bool{"write a, write b, get b": false, "write a, write b, get a": true} {
		var checker Checker
		resetWhole(&checker, stored.WholeServer)
		records := wholeRun(stored.WholeServer, steps)
		observe(&checker, records[:len(records)-1])
		if checker.HasWrongRead("") != want || checker.HasWrongRead("liveness") || checker.First() != nil {
			t.Errorf("%s: HasWrongRead is %v with the violation %v, want %v and none", steps,
				checker.HasWrongRead(""), checker.First(), want)
		}
	}
}

// historyWithClears returns a linearizable history of one key with five clients. A third of its clears are pending,
// and those take effect with the given probability in percent. The requests take effect 10 units apart, and
// extend up to overlap units to either side.
func historyWithClears(seed uint64, requests, effective int, overlap uint64) *History {
	const clients = 5
	random, h, state := rand.New(rand.NewPCG(seed, 0)), new(History), cell{}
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
			state = cell{true, o.Value}
		case o.Action == record.Get:
			_, o.Outcome, o.Read = state.do(record.Get, "")
		case random.IntN(3) > 0:
			state = cell{}
		default:
			o.Outcome = record.Unknown
			if random.IntN(100) < effective {
				state = cell{}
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
		if first, isDecided := h.firstFailure(); first != nil || !isDecided {
			t.Errorf("%d%% take effect: verdict %v, decided %v", effective, first, isDecided)
		}
		old := h.Requests[slices.IndexFunc(h.Requests, func(o record.Operation) bool { return o.Value != "" })]
		h.Label, h.Requests = labelInRun, append(h.Requests, record.Operation{
			Client: 1, Action: record.Get, Key: "k", Outcome: record.OK, Read: old.Value,
			Invoked: 1e6, Returned: 1e6 + 1,
		})
		if first, _ := h.firstFailure(); first == nil || first.Answer.Invoked != 1e6 {
			t.Errorf("%d%% take effect: the verdict on a final stale read is %v", effective, first)
		}
	}
}
