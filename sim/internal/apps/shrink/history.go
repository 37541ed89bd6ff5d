package shrink

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// A history describes the faults of a failing run, up to its violation.
type history struct {
	faults   []injection    // in the order of the scenario
	end      vtime.Time     // the time of the violation or, if earlier, the end of the fault phase
	violator raft.ServerID  // the server at which the violation was detected, or None
	unit     vtime.Duration // see timeUnit
}

// An injection is a fault that has begun.
type injection struct {
	listed fault.Fault // as in the scenario
	// actual has the start time, duration, and servers that the fault had in the run. It does not
	// depend on other faults.
	actual fault.Fault
	leader raft.ServerID // the most recently elected leader when the fault began, or None
	weight uint64        // the relative probability that a variant keeps the fault

	event   uint64        // the event in which the fault began
	context stepContext   // for a stall, the context in which it began
	inputs  []stepContext // for a stall, the contexts of the preceding messages
	ahead   bool          // for a stall, the server's log was longer than all others
}

func isStall(f *injection) bool { return f.actual.Do == record.Stall }

func isNoStall(f *injection) bool { return !isStall(f) }

// aftermath returns the time from the end of the last fault to run.end.
func (run *history) aftermath() vtime.Duration {
	var end vtime.Time
	for _, f := range run.faults {
		end = max(end, f.actual.At.Add(f.actual.For))
	}
	return max(0, run.end.Sub(end))
}

// observe reruns the current case and returns its history.
func (h *shrinker) observe() *history {
	c := &h.best.Scenario.Cluster
	v := &h.best.Violation
	run := &history{end: min(v.At, vtime.Time(c.Duration)), unit: timeUnit(c)}

	all := make([]injection, len(c.Faults))
	leader := raft.None
	var steps stepLog
	stop := lab.AfterEvent(v.Event)
	h.observer.RunUntil(h.best.Scenario, h.best.Seed, stop, func(r *record.Record) {
		if r.Event == v.Event && r.Kind == v.Record {
			run.violator = r.Server
		}
		steps.observe(r)
		switch r.Kind {
		case record.BecameLeader:
			leader = r.Server
		case record.FaultBegan:
			f := c.Faults[fault.IndexOf(r)]
			all[fault.IndexOf(r)] = injection{
				listed: f, actual: asInjected(f, r), leader: leader, event: r.Event,
				context: stepContext{role: steps.servers[r.Server].role},
				ahead:   steps.isAhead(r.Server),
			}
		case record.FaultEnded:
			if f := &all[fault.IndexOf(r)].actual; f.For != 0 {
				f.For = max(1, r.At.Sub(f.At))
			}
		}
	})
	h.spent += v.Event

	run.faults = world.Filter(all, func(f *injection) bool {
		f.weight = run.weightOf(&f.actual)
		if isStall(f) {
			f.context = steps.contextOf(f)
			f.inputs = steps.inputsBefore(f)
		}
		return f.listed.Do != 0
	})
	return run
}

// asInjected returns f with the start time and the servers of the record began.
func asInjected(f fault.Fault, began *record.Record) fault.Fault {
	f.At = began.At
	f.When = coverage.Condition{}
	f.After = ""
	f.Name = ""
	if f.Node.Kind == fault.Named && began.Servers != 0 {
		f.Node.Servers = began.Servers // keeps their order
	} else if f.Node.Kind != 0 && began.Servers != 0 {
		f.Node = fault.Target{Kind: fault.Named, Servers: began.Servers}
	}
	return f
}

// timeUnit returns the time scale of c, which is a long election timeout.
func timeUnit(c *world.Config) vtime.Duration {
	timeout := vtime.Duration(c.TimeoutOf(1).Usual())
	if timeout == 0 { // the scenario has no timers
		return 300 * vtime.Millisecond
	}
	return roundUp(min(timeout, 60*vtime.Second), 10*vtime.Millisecond)
}

// weightOf estimates how likely it is that the failure needs f. The weight falls with the time
// between the end of f and the violation. The highest weight goes to a stall that has just ended on
// the violating server, because a race surfaces when the stalled thread resumes. Among the
// remaining faults, stalls weigh less, because most of them have little effect.
func (run *history) weightOf(f *fault.Fault) uint64 {
	distance := run.end.Sub(f.At.Add(f.For))
	if distance < 0 || (f.For == 0 && f.Lasts()) { // still active
		distance = run.unit / 2
	}
	switch {
	case f.Do != record.Stall:
		distance = run.unit/8 + distance/4
	case !f.Node.Servers.Has(run.violator):
		distance += run.unit / 8
	}
	const scale = 1000
	return 1 + uint64(scale*run.unit/(distance+run.unit/32))
}
