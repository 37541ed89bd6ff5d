package lab

import (
	"raftkv/sim/internal/lab/world"
	"raftkv/sim/scenario"
)

// Halt runs the scenario with the given seed through the given event and then halts the simulation.
// It returns a copy of the cluster's state and the first violation so far, if any. It returns an
// error if the run ends at or before that event, or if the scenario's manual steps ([[step]]
// tables) begin before that event.
func (l *Lab) Halt(s *scenario.Scenario, seed, event uint64) (*world.Halted, *Violation, error) {
	halted, violation, err := l.inner().Halt(s, seed, event)
	return world.Convert(halted), violation, err
}
