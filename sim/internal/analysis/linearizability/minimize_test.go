package linearizability

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/record"
)

// TestCoreHasNoOrderAndOthersHave checks that reducing a history preserves the verdict. A
// linearizable history must stay linearizable under [Window.restrict], and a minimized
// counterexample must not be linearizable.
func TestCoreHasNoOrderAndOthersHave(t *testing.T) {
	orders := 0
	cores := 0
	smaller := 0
	for seed := range deeptest.Of[uint64](1500, 6000) {
		random := rand.New(rand.NewPCG(seed, 2))
		operations := oracle.Generate(random, 4+random.IntN(20), 1+random.IntN(4), oracle.AllActions)
		for range random.IntN(6) {
			oracle.Mutate(random, operations)
		}
		h := History{Model: oracle.Model, Requests: inOrder(operations), Label: label}
		w := Window{Model: oracle.Model, Label: label, Budget: StepBudget}
		for i := range h.Requests {
			if o := &h.Requests[i]; h.Model.Matters(o) {
				w.Requests = append(w.Requests, o)
			}
		}
		verdicts := h.CheckKeys()
		if len(verdicts) == 0 && len(w.Requests) > 0 {
			kept := []*record.Operation{w.Requests[random.IntN(len(w.Requests))]}
			for _, o := range w.Requests {
				if random.IntN(3) == 0 && o != kept[0] {
					kept = append(kept, o)
				}
			}
			if part := w.restrict(kept[0], kept); part.linearize(part.Requests, forever) == Impossible {
				t.Fatalf("seed %d: all has an order, but not this part:\n%+v\nof\n%+v", seed,
					formatOperations(part.Requests), formatOperations(w.Requests))
			}
			orders++
		} else if len(verdicts) > 0 && verdicts[0].Answer != nil {
			all := len(w.Requests)
			if !w.minimize(verdicts[0].Answer) || w.linearize(w.Requests, verdicts[0].Answer.Returned) != Impossible {
				t.Fatalf("seed %d: what explains %s has an order:\n%+v", seed, verdicts[0].Message,
					formatOperations(w.Requests))
			}
			cores++
			if len(w.Requests) < all {
				smaller++
			}
		}
	}
	if least := deeptest.Of(250, 1000); orders < least || cores < least || smaller < cores/2 {
		t.Errorf("%d parts have an order, %d have none, %d of them smaller than all: the test tests little",
			orders, cores, smaller)
	}
}

func formatOperations(requests []*record.Operation) (all []string) {
	for _, o := range requests {
		all = append(all, fmt.Sprintf("%d-%d %v: %v %s\n", o.Invoked, o.Returned, o, o.Outcome, o.Read))
	}
	return all
}
