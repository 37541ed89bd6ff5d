package chart

import (
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// faults is the faults of a run: those that are over, and those in force.
type faults struct {
	state  tracker.Faults
	over   []span
	healed vtime.Time // the whole cluster, or a core of it; 0 if it has not
}

func (f *faults) observe(r *record.Record) {
	switch {
	case r.Kind == record.Healed:
		f.healed = r.At
	case r.Kind == record.FaultEnded:
		for _, one := range f.state.InForce() {
			if one.Number == r.Number {
				f.over = append(f.over, spanOf(&one, r.At))
			}
		}
	case r.Verb == record.Heal || r.Verb == record.Restart || r.Verb == record.Resume:
		// What they do shows where other faults end.
	case r.Success && !r.Lasts():
		once := tracker.Fault{Verb: r.Verb, Text: r.Text, Since: r.At}
		f.over = append(f.over, spanOf(&once, r.At))
	}
	f.state.Observe(r)
}

func spanOf(f *tracker.Fault, to vtime.Time) span {
	return span{from: f.Since, to: to, text: vocabulary.FaultText(f.Text), stored: f.Text}
}

// through returns all faults through now, in the order in which they began.
func (f *faults) through(now vtime.Time) []span {
	var open []span
	for _, one := range f.state.InForce() {
		open = append(open, spanOf(&one, now))
	}
	return inOrder(f.over, open, now)
}
