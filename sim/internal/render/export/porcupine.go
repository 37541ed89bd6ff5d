package export

import (
	"fmt"
	"io"
	"math"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/record"
)

// porcupineMax is the maximum number of requests in Porcupine's visualization.
const porcupineMax = 2000

// writePorcupine writes Porcupine's HTML visualization of the client history, using the checker's
// model of a key.
func writePorcupine(w io.Writer, run *Run) error {
	tail := record.NewTail(math.MaxInt)
	requests, gap := 0, false
	observe := func(r *record.Record) {
		if r.Kind == record.Invoked && r.Action != record.OpenSession {
			requests++
		}
		if !gap {
			tail.Observe(r)
		}
	}
	if err := run.Play(observe, func(trace.Gap) { gap = true }); err != nil {
		return err
	}
	if requests == 0 {
		return fmt.Errorf("%s has no history: its clients send no requests", run.Name)
	}

	shown := &linearizability.History{Model: keymodel.Standard, Requests: tail.Operations()}
	if len(shown.Requests) > porcupineMax {
		search := *shown // it words an explanation, which needs labels
		search.Label = func(*record.Operation) (_, _ string) { return "", "" }
		if run.IsLinearizable != nil && run.IsLinearizable() {
			search.Requests = nil // with many clients, the search takes far longer than the run
		}
		if failure, _ := search.FirstFailure(); failure != nil {
			shown, _ = shown.Counterexample(failure)
		} else {
			shown.Requests = shown.Requests[:porcupineMax]
		}
	}
	return shown.Visualize(w, requests-len(shown.Requests))
}
