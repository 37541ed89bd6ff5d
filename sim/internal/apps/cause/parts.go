package cause

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/scenario"
)

// parts tries the case without each of its parts, and with each of them changed. If time runs out,
// it returns the parts that were tried.
func (f *finder) parts(s *scenario.Scenario) (parts []Part) {
	add := func(p Part) {
		if !f.over {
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
		add(f.own(s, i))
	}
	f.settings(s, add)
	return parts
}

// part returns a part about which nothing is known yet.
func (f *finder) part(what string) Part {
	if f.options.Tell != nil && !f.over {
		f.options.Tell(what)
	}
	return Part{What: what}
}

// own tries the case without the differences of one server.
func (f *finder) own(s *scenario.Scenario, i int) Part {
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
	of := &s.Cluster.Faults[i]
	p := f.part(vocabulary.FaultText(of.String()) + ", " + of.Begins())
	p.Without = f.try(change(s, func(s *scenario.Scenario) {
		s.Cluster.Faults = slices.Delete(s.Cluster.Faults, i, i+1)
	}))
	if of.AtMoment() || f.began[i] > 0 {
		f.move(&p, s, f.began[i].Sub(0), func(s *scenario.Scenario, at vtime.Duration) {
			moved := &s.Cluster.Faults[i]
			moved.At, moved.When, moved.After = vtime.Time(at), coverage.Condition{}, ""
		})
	}
	if of.Node.Kind == fault.Named && of.Node.Servers.Len() == 1 {
		f.elsewhere(&p, s, of.Node.Servers.Next(raft.None),
			func(s *scenario.Scenario, id raft.ServerID) {
				s.Cluster.Faults[i].Node = fault.On(id)
			})
	}
	return p
}

// length tries the case with a fault that never ends, or that ends earlier or later.
func (f *finder) length(s *scenario.Scenario, i int) Part {
	lasts := s.Cluster.Faults[i].For
	set := func(s *scenario.Scenario, lasts vtime.Duration) { s.Cluster.Faults[i].For = lasts }
	p := f.part("  its end, after " + lasts.String())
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
		f.elsewhere(&p, s, e.To.Server, func(s *scenario.Scenario, id raft.ServerID) {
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
		f.elsewhere(&p, s, r.Via, func(s *scenario.Scenario, id raft.ServerID) {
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
		vocabulary.Request(r.Action, r.Key, r.Value), to, vtime.Duration(r.At))
}

// wait tries the case with random election timeouts of one server, several times.
func (f *finder) wait(s *scenario.Scenario, i int) Part {
	w := &s.Cluster.Waits[i]
	p := f.part(fmt.Sprintf("%v's election timeout of %v", w.Server, w.Spans[0]))
	if len(w.Spans) > 1 {
		p.What = fmt.Sprintf("%v's election timeouts %v", w.Server, w.Spans)
	}
	for seed := range uint64(Tries) {
		drawn := change(s, func(s *scenario.Scenario) {
			s.Cluster.Waits[i] = s.Cluster.DrawWaits(w.Server, ^seed)
		})
		p.Without.add(f.convict(drawn, f.seed), &f.first)
	}
	return p
}

// structural are settings that are not tried: they say how much there is of everything.
var structural = []string{
	"name", "num_nodes", "num_clients", "protocol", "duration", "settle", "waits", "latency",
	"requests_per_client", "seed",
}

// inParts are the tables of which each element is a part.
var inParts = []string{"[[fault]]", "[[message]]", "[[workload.script]]", "[[server]]"}

// settings tries the case with the default of each setting in the place of its value.
func (f *finder) settings(s *scenario.Scenario, add func(Part)) {
	all := s.Changed()
	for i, d := range all {
		if d.Table == "[expect]" || slices.Contains(structural, d.Key) ||
			slices.Contains(inParts, d.Table) {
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

// change returns a copy of a scenario, changed.
func change(s *scenario.Scenario, how func(*scenario.Scenario)) *scenario.Scenario {
	own := s.Copy()
	how(own)
	own.Cluster.Tidy()
	return own
}

// steps are the changes of a time that are tried, in order, as long as the case still fails.
var steps = []vtime.Duration{
	vtime.Millisecond, 2 * vtime.Millisecond, 5 * vtime.Millisecond, 10 * vtime.Millisecond,
	20 * vtime.Millisecond, 50 * vtime.Millisecond, 100 * vtime.Millisecond,
	200 * vtime.Millisecond, 500 * vtime.Millisecond, vtime.Second,
}

// move tries a part with shorter and longer times.
func (f *finder) move(
	p *Part, s *scenario.Scenario, is vtime.Duration, set func(*scenario.Scenario, vtime.Duration),
) {
	try := func(to vtime.Duration) bool {
		return to >= 0 && f.try(change(s, func(s *scenario.Scenario) { set(s, to) })).Fails()
	}
	p.Moves = true
	for _, step := range steps {
		if !try(is - step) {
			break
		}
		p.Less = step
	}
	for _, step := range steps {
		if !try(is + step) {
			break
		}
		p.More = step
	}
}

// elsewhere tries a part with each of the other servers.
func (f *finder) elsewhere(
	p *Part, s *scenario.Scenario, is raft.ServerID, set func(*scenario.Scenario, raft.ServerID),
) {
	for id := raft.ServerID(1); int(id) <= s.Cluster.Servers; id++ {
		if id != is {
			other := change(s, func(s *scenario.Scenario) { set(s, id) })
			p.Others = append(p.Others, Other{id.String(), f.try(other)})
		}
	}
}
