package cause

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// branchesMax is the approximate number of evenly spaced branch points; see [Branch].
const branchesMax = 40

// branches reruns the failing scenario from evenly spaced events up to the violation. Each rerun
// matches the original run through its event and uses new random values afterward. This finds the
// interval in which the failure became inevitable. branches then reruns from every event of that
// interval.
func (f *finder) branches(s *scenario.Scenario, last uint64) []Branch {
	step := max(1, last/branchesMax)
	if !f.canAfford(last / step * Tries * last) { // a part of the branches shows nothing
		f.stopped = true
		return nil
	}
	f.times = make([]vtime.Time, last+1)
	f.observer.Run(s, f.seed, func(r *record.Record) {
		if r.Event <= last {
			f.times[r.Event] = r.At
		}
	})
	var branches []Branch
	try := func(event uint64) bool {
		t := Branch{Event: event, At: f.times[event]}
		for fresh := range uint64(Tries) {
			if f.shouldStop() {
				return false
			}
			conviction := f.lab.ConvictAnew(s, f.seed, event, ^fresh, f.eventLimit())
			run := f.conclude(s, f.seed, conviction)
			if run.status == lab.Undecided {
				t.CutShort++
			} else if run.Violation != nil && run.IsLike(&f.first) {
				t.Fails++
			}
		}
		branches = append(branches, t)
		return t.Fails == Tries
	}
	avoidable := uint64(0) // the last event from which some rerun avoids the failure
	for event := uint64(0); event < last; event += step {
		if !try(event) {
			avoidable = event
		}
	}
	for event := avoidable + 1; event < min(avoidable+step, last); event++ {
		try(event)
	}
	slices.SortFunc(branches, func(a, b Branch) int { return cmp.Compare(a.Event, b.Event) })
	return branches
}

// Limits on model checking. A proof is attempted only for the last provedMax events before the
// violation, and each attempt visits at most statesMax states.
const (
	provedMax = 200
	statesMax = 20_000
)

// proof uses model checking to find the earliest event after which the failure is inevitable. It
// works backward from the violation until a proof fails or it reaches event number earliest.
func (f *finder) proof(s *scenario.Scenario, earliest uint64) (p Proof) {
	last := f.first.Event
	rule := explore.Rule(f.first.Check.String())
	for event := last - 1; event >= max(1, earliest) && last-event <= provedMax; event-- {
		halted, _, err := f.observer.Halt(s, f.seed, event)
		if err != nil || f.shouldStop() {
			break
		}
		states, inevitable := explore.Inevitable(halted, s.Cluster.Server.Protocol, rule, statesMax)
		if !inevitable {
			break
		}
		p = Proof{event, f.times[event], states}
	}
	return p
}
