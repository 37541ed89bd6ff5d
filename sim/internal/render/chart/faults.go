package chart

import (
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// faults collects the finished and active faults of a run.
type faults struct {
	state      tracker.Faults
	finished   []span
	healed     vtime.Time // when the cluster, or a majority of it, was healed; 0 if it was not
	isExtended bool       // the run has healed only to elect a leader, which figures omit
}

func (f *faults) observe(r *record.Record) {
	switch {
	case r.Kind == record.Healed:
		f.healed = r.At
		f.isExtended = r.Ending != 0
	case r.Kind == record.FaultEnded:
		for _, fault := range f.state.Active() {
			if fault.Number == r.Number {
				f.finished = append(f.finished, spanOf(&fault, r.At))
			}
		}
	case faultverb.Of(r.Verb).Span == faultverb.Ending:
		// This record only ends earlier faults, so it is not drawn as a fault itself.
	case r.Success && !r.Lasts():
		once := tracker.Fault{Verb: r.Verb, Text: r.Text, Since: r.At}
		f.finished = append(f.finished, spanOf(&once, r.At))
	}
	f.state.Observe(r)
}

func spanOf(f *tracker.Fault, to vtime.Time) span {
	return span{from: f.Since, to: to, text: vocabulary.FaultText(f.Text), stored: f.Text}
}

// through returns all faults up to now, ordered by start time.
func (f *faults) through(now vtime.Time) []span {
	var open []span
	for _, fault := range f.state.Active() {
		open = append(open, spanOf(&fault, now))
	}
	return mergeSpans(f.finished, open, now)
}
