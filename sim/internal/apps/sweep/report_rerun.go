package sweep

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// shortest writes the seed of g's shortest run and whether a rerun reproduced it.
func (t *textWriter) shortest(g *Group) {
	l := &g.Shortest
	run := fmt.Sprintf("seed %d, %s", l.Seed, text.Count(l.Events, "event"))
	switch {
	case g.Rerun == nil && l.Events == 0: // it has hung, so its length is unknown
		t.entry("shortest", "seed %d", l.Seed)
	case g.Rerun == nil:
		t.entry("shortest", "%s", run)
	case g.Differs() && (l.Trace == 0 || g.Rerun.Hash == 0): // a run that hangs has no hash
		t.entry("shortest", "%s; NOT REPRODUCIBLE: the result of a rerun differs in these JSON "+
			"fields: %s. %s", run, strings.Join(l.differences(lineOf(g.Rerun)), ", "),
			g.nondeterminismHint())
	case g.Differs() && l.Trace == hashText(g.Rerun.Hash):
		t.entry("shortest", "%s; NOT REPRODUCIBLE: a rerun has the same trace hash, but its "+
			"result differs in these JSON fields: %s. %s", run,
			strings.Join(l.differences(lineOf(g.Rerun)), ", "), g.nondeterminismHint())
	case g.Differs():
		t.entry("shortest", "%s; NOT REPRODUCIBLE: a rerun has trace hash %v, not %v. %s", run,
			g.Rerun.Hash, l.Trace, g.nondeterminismHint())
	case l.Trace == 0:
		t.entry("shortest", "%s; confirmed by a rerun", run)
	default:
		t.entry("shortest", "%s; confirmed by a rerun (trace hash %v)", run, l.Trace)
	}
}

// nondeterminismHint returns the likely reason why the rerun differs.
func (g *Group) nondeterminismHint() string {
	if g.leaksState {
		return "Reruns of this seed agree with each other, so the code under test must have kept " +
			"state from an earlier seed's run."
	}
	return "The code is not deterministic. Look for map iteration, wall-clock time, goroutines, " +
		"or math/rand."
}
