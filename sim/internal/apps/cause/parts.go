package cause

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/scenario"
)

// parts tests each part of the failing scenario by removing it and by changing it. If time runs
// out, it returns the parts that were tested completely.
func (f *finder) parts(s *scenario.Scenario) (parts []Part) {
	add := func(p Part) {
		if !f.stopped {
			parts = append(parts, p)
		}
	}
	for i := range s.Cluster.Faults {
		add(f.fault(s, i))
		if s.Cluster.Faults[i].For != 0 {
			add(f.length(s, i))
		}
	}
	for i := range s.Cluster.Network.Exceptions {
		add(f.message(s, i))
	}
	for i := range s.Cluster.Client.Script {
		add(f.request(s, i))
	}
	for i := range s.Cluster.Waits {
		add(f.wait(s, i))
	}
	for i := range s.Cluster.Own {
		add(f.serverSettings(s, i))
	}
	f.settings(s, add)
	return parts
}

// part reports progress and returns a Part with the given description and no results.
func (f *finder) part(description string) Part {
	if f.options.Progress != nil && !f.stopped {
		f.options.Progress(description)
	}
	return Part{Description: description}
}

// serverSettings reruns the scenario without the settings specific to one server.
func (f *finder) serverSettings(s *scenario.Scenario, i int) Part {
	var differs []string
	for _, d := range s.Settings() {
		if d.Table == "[[server]]" && d.Element == i && d.Key != "name" {
			differs = append(differs, d.Key+" = "+d.Value)
		}
	}
	p := f.part(s.Cluster.Own[i].Server.String() + " with " + strings.Join(differs, ", "))
	p.Without = f.try(change(s, func(s *scenario.Scenario) {
		s.Cluster.Own = slices.Delete(s.Cluster.Own, i, i+1)
	}))
	return p
}

func (f *finder) fault(s *scenario.Scenario, i int) Part {
	original := &s.Cluster.Faults[i]
	p := f.part(vocabulary.FaultText(original.String()) + ", " + original.Begins())
	p.Without = f.try(change(s, func(s *scenario.Scenario) {
		s.Cluster.Faults = slices.Delete(s.Cluster.Faults, i, i+1)
	}))
	if original.AtMoment() || f.began[i] > 0 {
		f.move(&p, s, f.began[i].Sub(0), func(s *scenario.Scenario, at vtime.Duration) {
			moved := &s.Cluster.Faults[i]
			moved.At, moved.When, moved.After = vtime.Time(at), coverage.Condition{}, ""
		})
	}
	if original.Node.Kind == fault.Named && original.Node.Servers.Len() == 1 {
		f.retarget(&p, s, original.Node.Servers.Next(raft.None),
			func(s *scenario.Scenario, id raft.ServerID) {
				s.Cluster.Faults[i].Node = fault.On(id)
			})
	}
	return p
}

// length reruns the scenario with fault i never ending, ending earlier, and ending later.
func (f *finder) length(s *scenario.Scenario, i int) Part {
	lasts := s.Cluster.Faults[i].For
	set := func(s *scenario.Scenario, lasts vtime.Duration) { s.Cluster.Faults[i].For = lasts }
	p := f.part("the end of that fault")
	p.Description = "  its end, after " + lasts.String()
	p.Without = f.try(change(s, func(s *scenario.Scenario) { set(s, 0) }))
	f.move(&p, s, lasts, func(s *scenario.Scenario, lasts vtime.Duration) { set(s, max(1, lasts)) })
	return p
}

func (f *finder) message(s *scenario.Scenario, i int) Part {
	e := &s.Cluster.Network.Exceptions[i]
	p := f.part(e.String())
	p.Without = f.try(change(s, func(s *scenario.Scenario) {
		s.Cluster.Network.Exceptions = slices.Delete(s.Cluster.Network.Exceptions, i, i+1)
	}))
	if e.By != 0 {
		f.move(&p, s, e.By, func(s *scenario.Scenario, by vtime.Duration) {
			s.Cluster.Network.Exceptions[i].By = by
		})
	}
	if e.To.Server != raft.None {
		f.retarget(&p, s, e.To.Server, func(s *scenario.Scenario, id raft.ServerID) {
			s.Cluster.Network.Exceptions[i].To.Server = id
		})
	}
	return p
}

func (f *finder) request(s *scenario.Scenario, i int) Part {
	r := &s.Cluster.Client.Script[i]
	p := f.part(requestText(r))
	p.Without = f.try(change(s, func(s *scenario.Scenario) {
		s.Cluster.Client.Script = slices.Delete(s.Cluster.Client.Script, i, i+1)
		s.Cluster.Client.Requests = 0
	}))
	f.move(&p, s, vtime.Duration(r.At), func(s *scenario.Scenario, at vtime.Duration) {
		s.Cluster.Client.Script[i].At = vtime.Time(at)
	})
	if r.Via != raft.None {
		f.retarget(&p, s, r.Via, func(s *scenario.Scenario, id raft.ServerID) {
			s.Cluster.Client.Script[i].Via = id
		})
	}
	return p
}

func requestText(r *client.Scripted) string {
	to := ""
	if r.Via != raft.None {
		to = " to " + r.Via.String()
	}
	return fmt.Sprintf("c%d sends %s%s at %v", r.Client,
		vocabulary.Request(r.Action, r.Key, r.Value, r.OldValue), to, vtime.Duration(r.At))
}

// wait reruns the scenario several times with random election timeouts for one server.
func (f *finder) wait(s *scenario.Scenario, i int) Part {
	w := &s.Cluster.Waits[i]
	p := f.part(fmt.Sprintf("%v's election timeout of %v", w.Server, w.Spans[0]))
	if len(w.Spans) > 1 {
		p.Description = fmt.Sprintf("%v's election timeouts %v", w.Server, w.Spans)
	}
	for seed := range uint64(Tries) {
		drawn := change(s, func(s *scenario.Scenario) {
			s.Cluster.Waits[i] = s.Cluster.DrawWaits(w.Server, ^seed)
		})
		p.Without.add(f.run(drawn, f.seed), &f.first)
	}
	return p
}

// structural lists the settings that are not tested, because they define the size and basic setup
// of the scenario.
var structural = []string{
	"name", "num_nodes", "num_clients", "protocol", "duration", "settle", "waits", "latency",
	"requests_per_client", "seed",
}

// partTables lists the arrays of tables whose elements are tested as separate parts.
var partTables = []string{"[[fault]]", "[[message]]", "[[workload.script]]", "[[server]]"}

// settings resets each non-default setting to its default in turn, and reruns the scenario.
func (f *finder) settings(s *scenario.Scenario, add func(Part)) {
	all := s.Changed()
	for i, d := range all {
		if d.Table == "[expect]" || slices.Contains(structural, d.Key) ||
			slices.Contains(partTables, d.Table) {
			continue
		}
		without, err := scenario.Of(slices.Delete(slices.Clone(all), i, i+1))
		if err == nil {
			p := f.part(d.Path() + " = " + d.Value)
			p.Without = f.try(without)
			add(p)
		}
	}
}

// change returns a copy of s that has been modified by edit.
func change(s *scenario.Scenario, edit func(*scenario.Scenario)) *scenario.Scenario {
	copied := s.Copy()
	edit(copied)
	copied.Cluster.Tidy()
	return copied
}

// shifts lists the amounts by which move changes a time. They are tried in order until the failure
// disappears.
var shifts = []vtime.Duration{
	vtime.Millisecond, 2 * vtime.Millisecond, 5 * vtime.Millisecond, 10 * vtime.Millisecond,
	20 * vtime.Millisecond, 50 * vtime.Millisecond, 100 * vtime.Millisecond,
	200 * vtime.Millisecond, 500 * vtime.Millisecond, vtime.Second,
}

// move finds how far a part's time can be decreased and increased while the scenario still fails.
func (f *finder) move(
	p *Part, s *scenario.Scenario, current vtime.Duration,
	set func(*scenario.Scenario, vtime.Duration),
) {
	try := func(to vtime.Duration) bool {
		return to >= 0 && f.try(change(s, func(s *scenario.Scenario) { set(s, to) })).Fails()
	}
	p.Moves = true
	for _, step := range shifts {
		if !try(current - step) {
			break
		}
		p.Less = step
	}
	for _, step := range shifts {
		if !try(current + step) {
			break
		}
		p.More = step
	}
}

// retarget tests a part with each of the other servers as its target.
func (f *finder) retarget(
	p *Part, s *scenario.Scenario, current raft.ServerID,
	set func(*scenario.Scenario, raft.ServerID),
) {
	for id := raft.ServerID(1); int(id) <= s.Cluster.Servers; id++ {
		if id != current {
			other := change(s, func(s *scenario.Scenario) { set(s, id) })
			p.Others = append(p.Others, Retarget{id.String(), f.try(other)})
		}
	}
}
