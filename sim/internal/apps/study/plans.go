package study

import (
	"math"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Plans returns the scenarios that are compared as plans, one for each file: their faults are the
// steps. There are none if a single scenario is compared with itself, or nothing fails.
func (p *Plan) Plans() (all []*scenario.Scenario) {
	if len(p.Axes) == 0 || p.Axes[0].Key != Files {
		return nil
	}
	steps := 0
	for i := range p.Axes[0].Values {
		s := p.Cells[i*stride(p.Axes, 0)].Scenario
		if s == nil {
			return nil
		}
		steps += len(s.Cluster.Faults)
		all = append(all, s)
	}
	if steps == 0 {
		return nil
	}
	return all
}

// trialSeeds are the runs that show what plans differ in.
const trialSeeds = 3

// DifferBy returns the measures that count for plans, as -by has them: first whether they lose the
// majority, then for how long one more failure would be too much, then how long nobody can answer.
func (p *Plan) DifferBy() string {
	plans := p.Plans()
	if len(plans) == 0 {
		return Usual
	}
	for i, name := range ranked[:len(ranked)-1] {
		m, _ := MeasureNamed(name)
		least, most := math.Inf(1), 0.0
		for _, s := range plans {
			value := 0.0
			for seed := range uint64(trialSeeds) {
				var world timelimit.Lab
				world.Unread = lab.Unread{Hash: true, Marks: true}
				result := world.Run(s, seed+1, nil)
				value += m.of(&result)
			}
			least, most = min(least, value), max(most, value)
		}
		if most-least > little*most {
			return name + "," + ranked[i+1]
		}
	}
	return ranked[len(ranked)-1]
}

// ranked are the measures of plans, the most important first.
var ranked = []string{"standstill", "marginless", "downtime"}
