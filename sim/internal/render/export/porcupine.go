package export

import (
	"fmt"
	"io"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/record"
)

// porcupineMax is the maximum number of requests in Porcupine's visualization. Later requests are
// omitted.
const porcupineMax = 2000

// writePorcupine writes Porcupine's HTML visualization of the client history, using the checker's
// model of a key.
func writePorcupine(w io.Writer, run *Run) error {
	tail := record.NewTail(porcupineMax)
	requests, gap := 0, false
	observe := func(r *record.Record) {
		if r.Kind == record.Invoked && r.Action != record.OpenSession {
			requests++
		}
		if requests <= porcupineMax && !gap {
			tail.Observe(r)
		}
	}
	if err := run.Play(observe, func(trace.Gap) { gap = true }); err != nil {
		return err
	}
	if requests == 0 {
		return fmt.Errorf("%s has no history: its clients send no requests", run.Name)
	}
	history := linearizability.History{Model: keymodel.Standard, Requests: tail.Operations()}
	return history.Visualize(w, requests-len(history.Requests))
}
