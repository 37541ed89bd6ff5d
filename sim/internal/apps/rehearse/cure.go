package rehearse

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// cure is another way to carry out a plan, or a step. It counts only if with all seeds the worst
// outage of a kind is none then, and no step is one that was not.
type cure struct {
	kind   cureKind
	words  string
	change variant
	isPlan bool    // it is for the whole plan, not for the worst step
	whole  bool    // no step is left that is an outage of that kind
	left   outcome // the worst that becomes of the failure
}

// A cureKind identifies a cure regardless of its description.
type cureKind int

const (
	cureHandOver cureKind = iota + 1 // transfer leadership before the step
	curePostpone                     // move the step after later membership changes
	cureWait                         // let all servers catch up before each step
	cureReplace                      // replace failed servers before the step
	cureGrow                         // use a larger cluster
)

// variant changes a plan, whose steps go like that with a seed.
type variant func(p *Rehearsal, went []begun, seed uint64, world *timelimit.Lab)

// FindCures looks for what helps against the worst outage of each kind, the cheapest first. What it
// has not proved when it is stopped does not count.
func (r *Rehearsal) FindCures(o campaign.Options) error {
	r.cures = map[int]cure{}
	for k := range kinds {
		worst := r.worstOf(k.has)
		for _, c := range r.possibleCures(r.trials[worst], &r.worst[worst]) {
			helps, err := r.helps(&c, r.trials[worst], o)
			if err != nil {
				return err
			}
			isShorter := r.trials[worst].outage || 2*c.left.outage < r.worst[worst].outage
			if helps && isShorter && !c.left.forGood && c.left.wrong == "" {
				r.cures[worst] = c
				break
			}
		}
	}
	return nil
}

// possibleCures lists what may help against an outage, or against a step that takes a leader down
// for which another takes long.
func (r *Rehearsal) possibleCures(worst trial, o *outcome) (all []cure) {
	step := worst.step
	handsOver := cure{
		kind: cureHandOver, words: "transfer leadership to another server first",
		change: handOver(step),
	}
	switch isStep := step != none && step < len(r.steps); {
	case !worst.outage && worst.kind() == alone && isStep && o.outage > vtime.Second:
		return []cure{handsOver}
	case !worst.outage:
		return nil
	case isStep:
		for to := step + 1; r.isChange(to) && !happens(r.fault(step)); to++ {
			words := fmt.Sprintf("postpone this step until after step %d", to+1)
			all = append(all, cure{kind: curePostpone, words: words, change: postpone(step, to)})
		}
		all = append(all, cure{kind: cureWait, change: wait, isPlan: true,
			words: "wait before each step until all servers are up and have caught up"})
		if dead := r.dead(step); dead != 0 {
			words := fmt.Sprintf("replace %v first", dead)
			all = append(all, cure{kind: cureReplace, words: words, change: replace(step, dead)})
		}
		all = append(all, handsOver)
	}
	if more := r.larger(); more != 0 {
		words := fmt.Sprintf("use %d servers", more)
		all = append(all, cure{kind: cureGrow, isPlan: true, words: words,
			change: func(p *Rehearsal, _ []begun, _ uint64, _ *timelimit.Lab) {
				p.plan.Cluster.Servers = more
				p.findVictims()
			}})
	}
	return all
}

// larger returns the next size that clusters have, 3, 5 or 7; 0 if there is none, or the plan has
// numbers of its own, as it changes them. In which region another would stand is not known.
func (r *Rehearsal) larger() int {
	more := (r.plan.Cluster.Servers + 1) | 1
	for step := range r.steps {
		if r.isChange(step) || r.fault(step).Do == record.StallStore { // a majority is no help then
			return 0
		}
	}
	if more > 7 || len(r.plan.Cluster.Network.Places) > 0 {
		return 0
	}
	return more
}

// isChange reports whether there is such a step, and it changes the members.
func (r *Rehearsal) isChange(step int) bool {
	return step < len(r.steps) && r.fault(step).Do.ChangesMembership()
}

// happens reports whether a step is nobody's plan: a server is gone for good.
func happens(f *fault.Fault) bool {
	return f.Do.Lasts() && !f.Do.ChangesMembership() && f.For == 0
}

// dead returns the servers that earlier steps have taken down for good.
func (r *Rehearsal) dead(step int) (dead raft.ServerSet) {
	w := r.surveys[0]
	for _, i := range r.steps[:step] {
		if f := &r.plan.Cluster.Faults[i]; f.Do.Lasts() && f.Node.Kind == fault.Named {
			dead |= f.Node.Servers & w.late // never back
		}
	}
	return dead
}

// begin has a step begin when another fault does, and be known by its name.
func begin(f *fault.Fault, like fault.Fault) {
	f.At, f.After, f.When, f.Name = like.At, like.After, like.When, like.Name
}

// postpone takes a step after some later ones, each of which begins when the one before it did.
func postpone(step, after int) variant {
	return func(p *Rehearsal, _ []begun, _ uint64, _ *timelimit.Lab) {
		last := *p.fault(after)
		for at := after; at > step; at-- {
			begin(p.fault(at), *p.fault(at - 1))
		}
		begin(p.fault(step), last)
	}
}

// before takes another step right before one.
func (r *Rehearsal) before(step int, first fault.Fault) {
	f := r.fault(step)
	begin(&first, *f)
	first.Name = fmt.Sprintf("before step %d", step+1) // the plan may have a "first" of its own
	begin(f, fault.Fault{After: first.Name, Name: f.Name})
	r.steps = slices.Insert(slices.Clone(r.steps), step, len(r.plan.Cluster.Faults))
	r.plan.Cluster.Faults = append(r.plan.Cluster.Faults, first)
}

// replace has dead servers replaced before a step.
func replace(step int, dead raft.ServerSet) variant {
	return func(p *Rehearsal, _ []begun, _ uint64, _ *timelimit.Lab) {
		p.before(step, fault.Fault{Do: record.ReplaceNode, Node: fault.Target{
			Kind: fault.Named, Servers: dead,
		}})
		p.findVictims()
	}
}

// handOver has the leader hand over before a step that strikes it.
func handOver(step int) variant {
	return func(p *Rehearsal, went []begun, _ uint64, _ *timelimit.Lab) {
		if was := &went[step]; was.leads {
			p.fault(step).Node = fault.Target{Kind: fault.Named, Servers: was.struck}
			p.before(step, fault.Fault{Do: record.TransferLeader, Node: p.successor(was.struck)})
		}
	}
}

// successor returns who should lead next: one of the highest priority, if not all are alike.
func (r *Rehearsal) successor(struck raft.ServerSet) fault.Target {
	priorities := r.plan.Cluster.Priorities()
	voters := r.plan.Cluster.Founders().Voters &^ struck
	best := voters.Next(raft.None)
	isChoice := false
	for id := best; id != raft.None; id = voters.Next(id) {
		isChoice = isChoice || priorities[id] != priorities[best]
		if priorities[id] > priorities[best] {
			best = id
		}
	}
	if !isChoice {
		return fault.Target{Kind: fault.Follower}
	}
	return fault.On(best)
}

// wait has each step wait until all servers have caught up that earlier ones have struck, but for
// those that never do.
func wait(p *Rehearsal, _ []begun, seed uint64, world *timelimit.Lab) {
	all := p.steps
	for step := 1; step < len(all); step++ {
		p.steps = all[:step]
		up := *p
		up.plan = p.plan.Copy()
		up.plan.Cluster.Faults = nil
		for _, i := range p.steps {
			up.plan.Cluster.Faults = append(up.plan.Cluster.Faults, p.plan.Cluster.Faults[i])
		}
		w := up.survey(seed, world)
		f := &p.plan.Cluster.Faults[all[step]]
		if happens(f) {
			continue
		}
		at := max(w.over, w.caughtUp).Add(vtime.Millisecond)
		if f.AtMoment() {
			at = max(at, f.At)
		}
		begin(f, fault.Fault{At: at, Name: f.Name})
	}
	p.steps = all
}

// proof is what a cure does with a seed.
type proof struct {
	outages []int // steps that are still an outage of that kind
	left    outcome
}

// helps reports whether a cure helps with all seeds.
func (r *Rehearsal) helps(c *cure, worst trial, o campaign.Options) (bool, error) {
	was, proved, helps := r.outages(worst.kind()), 0, true
	c.whole = true
	err := campaign.Run(new(campaign.Lines), o, campaign.Work[proof]{
		To:    uint64(len(r.surveys)),
		At:    func(number uint64) campaign.Place { return campaign.Place{Major: number} },
		Label: func(p campaign.Place) string { return fmt.Sprintf("%s: #%d", c.words, p.Major) },
		Run: func(world *timelimit.Lab, p campaign.Place) proof {
			return r.prove(c, worst, int(p.Major), world)
		},
		Add: func(one proof) bool {
			for _, step := range one.outages {
				c.whole = false
				helps = helps && step != worst.step && slices.Contains(was, step)
			}
			if one.left.isWorse(&c.left) {
				c.left = one.left
			}
			proved++
			return helps
		},
	})
	return helps && proved == len(r.surveys) && c.left.run != nil, err
}

// prove tries a cure with one of the seeds.
func (r *Rehearsal) prove(c *cure, worst trial, n int, world *timelimit.Lab) (p proof) {
	seed, changed, went := r.seeds.At(uint64(n)), *r, []begun{}
	changed.leads = true // who does now
	changed.plan, changed.steps = r.led(seed).Copy(), nil
	changed.plan.Cluster.Faults = nil
	for step, i := range r.steps {
		all := r.surveys[n].faults
		went, changed.steps = append(went, all[i]), append(changed.steps, step)
		changed.plan.Cluster.Faults = append(changed.plan.Cluster.Faults, r.complete(step, all))
	}
	c.change(&changed, went, seed, world)
	changed.surveys = []*survey{changed.survey(seed, world)}
	for _, step := range changed.outages(worst.kind()) {
		p.outages = append(p.outages, changed.original(step, len(r.steps)))
	}
	for step := none; step <= len(changed.steps); step++ {
		if again := worst; changed.original(step, len(r.steps)) == worst.step {
			again.step = step
			p.left = changed.try(again, seed, changed.surveys[0], world)
		}
	}
	return p
}

// original returns the step of a plan with so many steps that became a step of this one.
func (r *Rehearsal) original(step, steps int) int {
	switch {
	case step == none:
		return none
	case step == len(r.steps):
		return steps
	case r.steps[step] >= steps: // it is new
		return steps + 1
	}
	return r.steps[step]
}

// complete returns a step that lasts until what has ended it, so that it can be moved with that. It
// waits for no other that only ends something.
func (r *Rehearsal) complete(step int, all []begun) fault.Fault {
	f, was := *r.fault(step), &all[r.steps[step]]
	if was.at == vtime.Never {
		return f
	}
	if f.AtWithin.Kind != 0 {
		f.At, f.AtWithin = was.at, random.Distribution{}
	}
	if f.ForWithin.Kind != 0 {
		f.For, f.ForWithin = was.over.Sub(was.at), random.Distribution{}
	}
	for i := range all {
		other := &r.plan.Cluster.Faults[i]
		if !ends(other) {
			continue
		}
		if f.After != "" && f.After == other.Name {
			f.At, f.After = was.at, ""
		}
		if f.Do.Lasts() && all[i].at == was.over && was.over > was.at {
			f.For = was.over.Sub(was.at)
		}
	}
	return f
}

// outages returns the steps that are an outage of a kind.
func (r *Rehearsal) outages(k kind) (steps []int) {
	for step := none; step <= len(r.steps); step++ {
		for v := range r.victims {
			if k.has(trial{step: step, victim: v}) && r.isOutage(step, v) {
				steps = append(steps, step)
				break
			}
		}
	}
	return steps
}
