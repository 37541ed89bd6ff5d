package lab

import (
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/batch/capture"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// recorded gives the embedded field an unexported name.
type recorded = capture.Holder

// runRecorded runs the world, which must have been reset for s, and fills the Lab's recording.
func (l *Lab) runRecorded(s *scenario.Scenario, seed uint64, e *wholeExplainer) Result {
	kept, hasEnded := capture.Of(l), false
	l.world.AddReader(func(records []record.Record) {
		if hasEnded {
			return // what a process does while it reports its goroutines is not part of the run
		}
		l.observe(records)
		kept.Add(records)
		if hasEnded = l.last.Kind == record.Finished; hasEnded {
			l.takeGoroutines(s, e)
		}
	})
	ending := l.world.Run()
	result := l.finish(s, seed, ending)
	kept.Drawn = l.world.ResolvedConfig()
	result.recorded, l.recorded = l.recorded, recorded{}
	l.endRun(ending)
	return result
}

// takeGoroutines examines the processes of a run that has just ended with a lack of progress,
// before the world closes them.
func (l *Lab) takeGoroutines(s *scenario.Scenario, e *wholeExplainer) {
	// Examining a process resumes it, which could add to its statement coverage.
	if s.Cluster.Server.CoverPkg != "" || l.last.Ending == record.Broken {
		return
	}
	for _, v := range l.checker.Violations() {
		if v.Event == l.last.Event && check.LacksProgress(&v) {
			e.stuck, e.stuckAt = inspect.GoroutinesOf(l.world), v.Event
			return
		}
	}
}
