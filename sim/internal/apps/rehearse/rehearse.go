// Package rehearse lets one more thing fail at each step of a plan, and finds the steps at which
// that leaves nobody to answer.
//
// The steps are the faults of a scenario, in the order in which they begin: restarts, handovers,
// changes of members. What only ends others, such as a heal, is no step. Whether a failure is an
// outage is counted: the plan is run, and at each moment of it tracker.Servers says who could do
// without whom. That needs no luck, and few seeds. How long the outage is needs a run of its own,
// in which the server fails at the worst moment of the step. No later step begins then: who carries
// out a plan stops when a server is missing. Start reading at [Rehearsal.Run]:
//
//	rehearse.go  the plan, and what can fail
//	survey.go    how the plan goes, and who could fail when
//	trial.go     one failure at one step, as a scenario, and how long nobody is answered
//	run.go       all of them, seed after seed
//	cure.go      what would have helped
//	report.go    the answer and the table
//	outlast.go   clients that ask until a plan is over
package rehearse

import (
	"errors"
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/checkname"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Rehearsal is a plan, and what came of it when something else failed. New makes one.
type Rehearsal struct {
	plan  *scenario.Scenario
	file  []string // what it says, before anything was changed
	leads bool     // whether it names the first leader
	steps []int    // faults of the plan, by place, in the order in which they begin

	victims []victim
	trials  []trial      // by their turns
	worst   []outcome    // of each trial, over all seeds
	cures   map[int]cure // of trials, by their place

	seeds   campaign.Seeds // all of them
	surveys []*survey      // with each
	tried   int            // with how many of them trials were run
	hurried bool           // there was no time for more
}

// The limits of a plan. Each step fails each server, with each seed.
const (
	mostSteps   = 30
	mostVictims = 12
)

// victim is what fails: a server, or all servers of a region. The first is nobody.
type victim struct {
	name    string
	servers raft.ServerSet
}

const nobody = 0

// way is how something fails.
type way struct {
	do    record.Verb
	lasts vtime.Duration // 0 for good
	words string         // after a name
}

// A lost disk counts as a lost machine: a server that lacks a part of its log never serves again.
var ways = []way{
	{record.PowerLoss, 0, "fails permanently"},
	{record.Crash, vtime.Second, "crashes"},
}

// New returns the rehearsal of a plan. The error is a sentence for the user.
func New(s scenario.Resolved) (*Rehearsal, error) {
	r := &Rehearsal{plan: s.Copy(), file: s.Parts(), leads: s.Says("raft", "first_leader")}
	r.plan.Cluster.Nemesis = nil // it would hide what the plan does
	r.plan.Cluster.Settle = 0    // nothing heals by itself
	r.plan.ChecksOff = append(slices.Clone(s.ChecksOff), checkname.Finished)
	for i := range r.plan.Cluster.Faults {
		if !ends(&r.plan.Cluster.Faults[i]) {
			r.steps = append(r.steps, i)
		}
	}
	if len(r.steps) == 0 {
		const restart = `do = "restart", at = "2s", node = "n1", for = "1s"`
		return nil, errors.New("the plan has no steps; add a [[fault]] such as " + restart +
			" (a restart without \"for\" only starts a server that is down)")
	}
	r.findVictims()
	switch {
	case len(r.steps) > mostSteps:
		return nil, fmt.Errorf("the plan has %d steps; the limit is %d", len(r.steps), mostSteps)
	case len(r.victims)-1 > mostVictims:
		return nil, fmt.Errorf("the plan has %d servers and regions that can fail; the limit is %d",
			len(r.victims)-1, mostVictims)
	}
	return r, nil
}

// findVictims lists the servers that the plan can have at some time, and the regions that have
// several of them, but not all.
func (r *Rehearsal) findVictims() {
	r.victims = []victim{{name: "none"}}
	servers := raft.Servers(r.plan.Cluster.Identities())
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		r.victims = append(r.victims, victim{id.String(), raft.SetOf(id)})
	}
	var regions []victim
	for _, p := range r.plan.Cluster.Network.Places {
		i := slices.IndexFunc(regions, func(v victim) bool { return v.name == p.Region })
		if i < 0 {
			i, regions = len(regions), append(regions, victim{name: p.Region})
		}
		regions[i].servers |= raft.SetOf(p.Server) & servers // a client has none
	}
	for _, v := range regions {
		if v.servers.Len() > 1 && v.servers != servers {
			r.victims = append(r.victims, v)
		}
	}
}

// name describes a step.
func (r *Rehearsal) name(step int) string {
	f := r.fault(step)
	what := vocabulary.FaultText(f.String())
	for before := range step {
		if f.After != "" && r.fault(before).Name == f.After {
			return fmt.Sprintf("%s, after step %d", what, before+1)
		}
	}
	return what + ", " + f.Begins()
}

// fault returns the fault that is a step.
func (r *Rehearsal) fault(step int) *fault.Fault { return &r.plan.Cluster.Faults[r.steps[step]] }

// ends reports whether a fault only ends what others have begun.
func ends(f *fault.Fault) bool {
	return f.Do == record.Restart || f.Do == record.Resume || f.Do == record.Heal
}
