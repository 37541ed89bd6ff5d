package check

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"raftkv/sim/record"
)

// What is left of a history is no reason for a verdict unless the whole is: a part that explains nothing wrong has an
// order, and one that explains a verdict has none.
func TestCoreHasNoOrderAndOthersHave(t *testing.T) {
	orders, cores, smaller := 0, 0, 0
	for seed := range uint64(6000) {
		random := rand.New(rand.NewPCG(seed, 2))
		operations := drawn(random, 4+random.IntN(20), 1+random.IntN(4), ofOthers)
		for range random.IntN(6) {
			mutate(random, operations)
		}
		h := History{Requests: inOrder(operations), Words: wordsOfRun}
		w := window{words: wordsOfRun, budget: stepBudget}
		for i := range h.Requests {
			if o := &h.Requests[i]; showsSomething(o) {
				w.requests = append(w.requests, o)
			}
		}
		verdicts := h.Judge()
		if len(verdicts) == 0 && len(w.requests) > 0 {
			kept := []*record.Operation{w.requests[random.IntN(len(w.requests))]}
			for _, o := range w.requests {
				if random.IntN(3) == 0 && o != kept[0] {
					kept = append(kept, o)
				}
			}
			if part := w.only(kept[0], kept); part.order(part.requests, forever) == impossible {
				t.Fatalf("seed %d: all has an order, but not this part:\n%+v\nof\n%+v", seed,
					texts(part.requests), texts(w.requests))
			}
			orders++
		} else if len(verdicts) > 0 && verdicts[0].Answer != nil {
			all := len(w.requests)
			if !w.keepCore(verdicts[0].Answer) || w.order(w.requests, verdicts[0].Answer.Returned) != impossible {
				t.Fatalf("seed %d: what explains %s has an order:\n%+v", seed, verdicts[0].Message, texts(w.requests))
			}
			if cores++; len(w.requests) < all {
				smaller++
			}
		}
	}
	if orders < 1000 || cores < 1000 || smaller < cores/2 {
		t.Errorf("%d parts have an order, %d have none, %d of them smaller than all: the test tests little",
			orders, cores, smaller)
	}
}

func texts(requests []*record.Operation) (all []string) {
	for _, o := range requests {
		all = append(all, fmt.Sprintf("%d-%d %v: %v %s\n", o.Invoked, o.Returned, o, o.Outcome, o.Read))
	}
	return all
}
