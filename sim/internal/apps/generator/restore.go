package generator

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Restore reads the saved run of a generated scenario, and gives it the expectations of g. It
// returns an error if the run contradicts g's settings. Any version may have generated it, so the
// test is whether a setting would change the run.
func (g *Generator) Restore(path string) (*scenario.Scenario, error) {
	saved, err := scenario.Find(path)
	if err != nil {
		return nil, err
	}

	s := saved.Scenario
	switch {
	case s.Seed == nil || s.Name != g.template.Name:
		return nil, errors.New("it is not a generated scenario")
	case g.seed != nil && *g.seed != *s.Seed:
		return nil, mismatch("seed")
	case s.Cluster.Server.Protocol != "" && g.template.Cluster.Server.Protocol == "":
		return nil, mismatch("protocol")
	case s.Cluster.Server.Reads == server.ReadStale && !g.template.Says("raft", "reads"):
		return nil, mismatch("raft.reads")
	}
	for _, a := range g.singleKeys() {
		if !g.agrees(s, path, a) {
			return nil, mismatch(a.Key)
		}
	}
	if g.takesDownTooMany(s) {
		return nil, mismatch("nemesis.max_down")
	}
	if i := slices.IndexFunc(s.Cluster.Faults, g.excludes); i >= 0 {
		return nil, fmt.Errorf("the settings exclude its fault %q", s.Cluster.Faults[i].Do)
	}

	s.Expect = g.template.Expect
	if !g.template.Says("expect", "min_answered_ratio") {
		s.Expect.MinAnsweredRatio = 0
	}
	return s, nil
}

func mismatch(key string) error { return fmt.Errorf("it has another value of %s", key) }

// singleKeys returns the final value of each key that the settings give. It splits a table such as
// raft={...}, which as a whole would also reset the generated keys.
func (g *Generator) singleKeys() (all []scenario.Assignment) {
	final := g.template.Settings()
	for _, a := range g.settings {
		before := len(all)
		for _, d := range final {
			table, key, _ := strings.Cut(d.Path(), ".")
			isSet := strings.HasPrefix(a.Key+".", d.Path()+".") ||
				(a.Key == table && g.template.Says(table, key))
			if isSet && !strings.HasPrefix(d.Table, "[[") {
				all = append(all, scenario.Assignment{Key: d.Path(), Value: d.Value})
			}
		}
		if len(all) == before { // it is a list, or a default that files omit
			all = append(all, a)
		}
	}
	return all
}

// agrees reports whether s, which was read from path, has the setting a.
func (g *Generator) agrees(s *scenario.Scenario, path string, a scenario.Assignment) bool {
	own := s.Cluster.Faults
	table := a.Key[:strings.IndexAny(a.Key+".", ".[")]
	switch {
	case table == "expect", table == "nemesis", strings.HasPrefix(a.Key, "guest.stalls"):
		return true // a saved run has none; see excludes
	case table == "client_faults":
		namesClient := func(f fault.Fault) bool { return len(f.NamedClients()) > 0 }
		return a.Value != "false" || !slices.ContainsFunc(own, namesClient)
	case table == "server": // random roles add to these tables
		return !slices.ContainsFunc(g.template.Settings(), func(want scenario.Setting) bool {
			isSame := func(d scenario.Setting) bool {
				return d.Path() == want.Path() && d.Value == want.Value
			}
			return want.Table == "[[server]]" && !slices.ContainsFunc(s.Settings(), isSame)
		})
	case table == "fault":
		listed := g.template.Cluster.Of(*s.Seed).Faults
		own = own[:min(len(listed), len(own))]
		return slices.EqualFunc(listed, own, func(a, b fault.Fault) bool {
			return a.String() == b.String() && a.Begins() == b.Begins()
		})
	}
	in, err := scenario.Named(path)
	if err != nil {
		return false
	}
	in.Set = []scenario.Assignment{a}
	toml.Tolerate(&in) // another setting may supply what a needs
	changed, err := scenario.Read(in)
	return err == nil && bytes.Equal(resolved(changed.Scenario), resolved(s))
}

// resolved returns the file of s, with the values that its seed samples from ranges.
func resolved(s *scenario.Scenario) []byte {
	s = s.Copy()
	s.Cluster = s.Cluster.Of(*s.Seed)
	s.Cluster.Client.DropExpectations()
	return s.TOML()
}

// excludes reports whether the settings rule out a generated fault.
func (g *Generator) excludes(f fault.Fault) bool {
	c := &g.template.Cluster
	if slices.ContainsFunc(c.Faults, func(listed fault.Fault) bool { return listed.Do == f.Do }) {
		return false
	}
	if f.Do == record.ForceCluster || c.Nemesis == nil {
		return f.Do == record.ForceCluster && g.Linearizable
	}

	p := c.Nemesis
	sets := func(key string) bool { return g.template.Says("nemesis", key) }
	hasPatterns := slices.Max(p.Kinds[fault.Bridge:]) > 0 // these combine many verbs
	isListedAsCut := f.Do == record.Isolate && p.Kinds[record.Cut] > 0
	// The nemesis does not choose the stalls, so its kinds do not restrict them.
	isAllowed := p.Kinds[f.Do] > 0 || isListedAsCut || f.Do == record.Stall
	isEarly := f.AtMoment() && f.At < p.Start
	isOtherKind := sets("kinds") && !hasPatterns && !isAllowed
	return isOtherKind || (sets("start") && isEarly)
}

// takesDownTooMany reports whether the settings keep a majority running, but the timed faults that
// were generated for s do not.
func (g *Generator) takesDownTooMany(s *scenario.Scenario) bool {
	c := &g.template.Cluster
	if !g.template.Says("nemesis", "max_down") || c.Nemesis.Majority {
		return false
	}
	generated := s.Cluster.Faults[len(c.Faults):]
	for _, last := range generated {
		var down raft.ServerSet
		for _, f := range generated {
			isActive := f.AtMoment() && f.At <= last.At && (f.For == 0 || last.At < f.At.Add(f.For))
			if f.Do.TakesDown() && isActive && !f.SpareMajority {
				down |= f.Node.Servers
			}
		}
		if 2*down.Len() >= s.Cluster.Identities() {
			return true
		}
	}
	return false
}
