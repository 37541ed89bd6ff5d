package cause

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// turnsMax is the number of events, evenly spread, from which runs are continued.
const turnsMax = 40

// turns continues the run with other random numbers from events that are evenly spread up to the
// conviction. Around the last of them from which a run passes, it then tries every event.
func (f *finder) turns(s *scenario.Scenario, last uint64) []Turn {
	f.times = make([]vtime.Time, last+1)
	f.lab.Run(s, f.seed, func(r *record.Record) {
		if r.Event <= last {
			f.times[r.Event] = r.At
		}
	})
	var turns []Turn
	try := func(event uint64) bool {
		t := Turn{Event: event, At: f.times[event]}
		for fresh := range uint64(Tries) {
			if f.isOver() {
				return false
			}
			found := f.lab.ConvictAnew(s, f.seed, event, ^fresh, f.most()).Violation
			if found != nil && found.IsLike(&f.first) {
				t.Fails++
			}
		}
		turns = append(turns, t)
		return t.Fails == Tries
	}
	step := max(1, last/turnsMax)
	free := uint64(0) // the last moment from which a run does not fail
	for event := uint64(0); event < last; event += step {
		if !try(event) {
			free = event
		}
	}
	for event := free + 1; event < min(free+step, last); event++ {
		try(event)
	}
	slices.SortFunc(turns, func(a, b Turn) int { return cmp.Compare(a.Event, b.Event) })
	return turns
}

// The limits of a proof: of how many events before the conviction it is tried, and with how many
// states each.
const (
	provedMax = 200
	statesMax = 20_000
)

// proof goes back from the conviction while all histories fail, to the event earliest at most.
func (f *finder) proof(s *scenario.Scenario, earliest uint64) (p Proof) {
	last, rule := f.first.Event, explore.Rule(f.first.Check.String())
	for event := last - 1; event >= max(1, earliest) && last-event <= provedMax; event-- {
		halted, _, err := f.lab.Halt(s, f.seed, event)
		if err != nil || f.isOver() {
			break
		}
		states, is := explore.Inevitable(halted, s.Cluster.Server.Protocol, rule, statesMax)
		if !is {
			break
		}
		p = Proof{event, f.times[event], states}
	}
	return p
}
