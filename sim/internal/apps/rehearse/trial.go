package rehearse

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// none in the place of a step: there is no plan yet, and something fails all the same. The place
// after the last step is the plan's end.
const none = -1

// trial is one failure during one step.
type trial struct {
	step, victim, way int
	outage            bool // too few are left then to answer
}

// turn returns a lower number for what matters more.
func (t trial) turn() int {
	if t.outage {
		return t.way
	}
	return len(ways) + t.way
}

// kind tells what is an outage in itself from what is one failure away from it.
type kind int

// The kinds of trials, in the order in which they matter.
const (
	always  kind = iota // something fails without the plan
	alone               // nothing fails but what the plan takes down
	failure             // something does at a step
	kinds
)

func (t trial) kind() kind {
	switch {
	case t.step == none:
		return always
	case t.victim == nobody:
		return alone
	}
	return failure
}

func (k kind) has(t trial) bool { return t.kind() == k }

// outcome is what came of a trial: the longest time from then on in which nobody was answered, or
// could have been. That clients wait for a server that is gone, though another leads, is not the
// plan's fault.
type outcome struct {
	outage  vtime.Duration
	forGood bool       // nobody was answered again
	wrong   string     // the check that failed, "" for none
	since   vtime.Time // when the step began, or something failed
	seed    uint64
	run     *scenario.Scenario // with which it is the same again; nil if it did not come about
}

// isWorse reports whether an outcome is worse than another.
func (o *outcome) isWorse(than *outcome) bool {
	switch {
	case (o.run != nil) != (than.run != nil):
		return o.run != nil
	case (o.wrong != "") != (than.wrong != ""):
		return o.wrong != ""
	case o.forGood || than.forGood:
		return !than.forGood
	}
	return o.outage > than.outage
}

// during returns when a step is the last that has begun. The first moment is that of the step.
func (r *Rehearsal) during(step int, w *survey) (from, to vtime.Time) {
	to = w.over + 1
	for i := range r.steps {
		switch at := w.faults[r.steps[i]].at; {
		case at == vtime.Never:
		case i == step:
			from = at
		case i > step:
			to = min(to, at)
		}
	}
	switch {
	case step == none:
		return max(to, 1) - 1, to
	case step == len(r.steps):
		return w.over + 1, vtime.Never
	case w.faults[r.steps[step]].at == vtime.Never:
		return vtime.Never, vtime.Never
	}
	return from, max(to, from+1)
}

// patience is how long a run goes on after the last that fails or ends in it: who is not answered
// by then never is.
const patience = 20 * vtime.Second

// scenario returns the plan up to the step of a trial, and its failure at the worst moment; nil if
// there is no such step with that seed, or nobody to fail.
func (r *Rehearsal) scenario(
	t trial, seed uint64, w *survey,
) (s *scenario.Scenario, at vtime.Time) {
	from, to := r.during(t.step, w)
	at, is := w.worst(t.victim, from, to)
	if from == vtime.Never || is >= missing {
		return nil, 0
	}
	const readable = vtime.Time(vtime.Millisecond)
	at = (at/readable + 1) * readable
	s = r.led(seed)
	failed := r.victims[t.victim].servers
	s.Cluster.Faults = nil
	end := at
	for i, f := range r.plan.Cluster.Faults {
		was := &w.faults[i]
		if was.at == vtime.Never || was.at >= to && !ends(&f) || t.step == none {
			continue
		}
		if f, ok := carriedOut(f, was, at, failed); ok {
			s.Cluster.Faults = append(s.Cluster.Faults, f)
			end = max(end, was.over)
		}
	}
	if failed != 0 {
		s.Cluster.Faults = append(s.Cluster.Faults, fault.Fault{
			At: at, Do: ways[t.way].do, For: ways[t.way].lasts,
			Node: fault.Target{Kind: fault.Named, Servers: failed},
		})
	}
	r.ask(s, (end.Sub(0)/vtime.Second+1)*vtime.Second+patience)
	s.Cluster.UntilLeader = false
	return s, at
}

// carriedOut returns a fault of the plan for a run in which some servers fail at a moment. Up to
// there that run is the one of the plan: what was left to chance is as it was. What only ends
// others later comes when it did, and does not restart the servers that have failed.
func carriedOut(
	f fault.Fault, was *begun, at vtime.Time, failed raft.ServerSet,
) (now fault.Fault, ok bool) {
	if f.AtWithin.Kind != 0 {
		f.At, f.AtWithin = was.at, random.Distribution{}
	}
	if f.ForWithin.Kind != 0 {
		f.For, f.ForWithin = was.over.Sub(was.at), random.Distribution{}
	}
	if f.Node.Kind != 0 && was.struck != 0 {
		f.Node = fault.Target{Kind: fault.Named, Servers: was.struck}
	}
	if !ends(&f) || was.at <= at {
		return f, true
	}
	f.At, f.After, f.When = was.at, "", fault.Fault{}.When
	if f.Node.Kind == 0 {
		return f, true
	}
	f.Node.Servers &^= failed
	return f, f.Node.Servers != 0
}

// try runs a trial with a seed in which the plan went like that.
func (r *Rehearsal) try(t trial, seed uint64, w *survey, world *timelimit.Lab) (o outcome) {
	s, at := r.scenario(t, seed, w)
	if s == nil {
		return outcome{}
	}
	answered := vtime.Time(0)
	world.Unread = lab.Unread{Hash: true, Marks: true, Until: at}
	result := world.Run(s, seed, func(r *record.Record) {
		if r.Kind == record.Returned && r.Outcome.Answered() {
			answered = r.At
		}
	})
	o = outcome{outage: outageOf(&result), since: at, seed: seed, run: s}
	end, isLeft := vtime.Time(result.Simulated), true // a majority, at the end
	for _, to := range result.Numbers.Margins.At(-1, end) {
		isLeft = to < end
	}
	o.forGood = !isLeft || answered <= result.UnavailableFrom && o.outage > patience/2
	if v := result.Violation; v != nil {
		o.wrong = v.Check.String()
	}
	return o
}

// outageOf returns the longest outage of a run, seen by clients or not.
func outageOf(r *lab.Result) vtime.Duration {
	return slices.Max(append(r.Numbers.Leaderless, r.Numbers.Downtime))
}
