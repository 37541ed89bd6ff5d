package hint

import (
	"testing"

	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

func TestAssumptionsOfADescription(t *testing.T) {
	faults := &world.Config{Faults: []fault.Fault{{Drift: int64(random.One / 10)}}}
	strict := assumptionsOf(new(world.Config), &claims.Server{MaxDrift: random.One / 20, SteadyClock: true})
	tolerant := assumptionsOf(new(world.Config),
		&claims.Server{MaxDrift: random.One / 10, DiskFaults: faultverb.OfFiles})
	for _, verb := range []record.Verb{record.ClockDrift, record.ClockJump, record.IOError} {
		began := &record.Record{Verb: verb, Number: 1, Servers: 1 << 1}
		if a, b := strict.brokenBy(began, faults), tolerant.brokenBy(began, faults); a == "" || b != "" {
			t.Errorf("%v breaks %q and %q, want only an assumption of the strict description", verb, a, b)
		}
	}
}
