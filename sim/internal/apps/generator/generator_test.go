package generator

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"pgregory.net/rapid"

	"raftkv/sim/guest"
	"raftkv/sim/internal/space"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/testutil/schemakeys"
	"raftkv/sim/scenario"
)

func init() {
	guest.Register(guest.Protocol{Name: "minimal"})
	guest.Register(guest.Protocol{Name: "threaded", Threads: true, Follows: []string{"stall"}})
}

func newGenerator(t *testing.T, settings ...string) *Generator {
	t.Helper()
	var set []scenario.Assignment
	for _, text := range settings {
		a, err := scenario.ParseAssignment(text, "test")
		if err != nil {
			t.Fatal(err)
		}
		set = append(set, a)
	}
	g, err := New(set...)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func example(g *Generator, seed int) drawn { return rapid.Custom(g.draw).Example(seed) }

func TestEveryKeyAndVerbIsGenerated(t *testing.T) {
	missing := schemakeys.All()
	used := map[string]bool{}
	for name := range schemakeys.NotGenerated {
		if !missing[name] {
			t.Errorf("%s is excluded, but is not in the schema", name)
		}
	}
	maps.DeleteFunc(missing, func(name string, _ bool) bool { return !schemakeys.IsGenerated(name) })
	own := newGenerator(t)
	threaded := newGenerator(t, "protocol=threaded")
	for seed := 0; seed < 20_000 && len(missing) > 0; seed++ {
		g := own
		if missing["guest"] { // only an implementation with threads accepts these keys
			g = threaded
		}
		_, text := g.template.Generate(space.Seeded(uint64(seed)))
		var document map[string]any
		if err := toml.Unmarshal([]byte(text), &document); err != nil {
			t.Fatal(err)
		}
		schemakeys.AddUsed(used, "", document)
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return used[name] })
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		t.Errorf("%s is never generated; generate it, or add it to schemakeys.NotGenerated with a reason", name)
	}
	for name := range schemakeys.NotGenerated {
		if used[name] && name != "expect" && name != "name" && name != "protocol" { // the template sets these
			t.Errorf("%s is excluded, but is generated", name)
		}
	}
}

func TestSettingsConstrainScenarios(t *testing.T) {
	minimal := newGenerator(t, "protocol=minimal", "num_nodes=2")
	leases := newGenerator(t, "raft.reads=lease")
	faults := 0
	for seed := range 30 {
		d := example(minimal, seed)
		if c := d.scenario.Cluster; c.Servers != 2 || c.Server.Protocol != "minimal" || c.Server.SnapshotEvery != 0 {
			t.Errorf("seed %d: %d servers run %q:\n%s", seed, c.Servers, c.Server.Protocol, d.text)
		}
		faults += len(d.scenario.Cluster.Faults)
		for _, feature := range []string{"_node\"", "transfer_leader\"", "\npre_vote", "\ncheck_quorum", "priority"} {
			if strings.Contains(d.text, feature) {
				t.Errorf("seed %d: the implementation does not support %q:\n%s", seed, feature, d.text)
			}
		}
		if d := example(leases, seed); strings.Contains(d.text, "clock_jump") || d.scenario.Cluster.MostDrift() >
			d.scenario.Cluster.Rho {
			t.Errorf("seed %d: the clocks are unfit for leases:\n%s", seed, d.text)
		}
	}
	if faults < 10 {
		t.Errorf("30 scenarios have only %d faults", faults)
	}
}
