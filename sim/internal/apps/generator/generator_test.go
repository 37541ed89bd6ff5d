package generator

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"pgregory.net/rapid"

	"raftkv/sim/guest"
	"raftkv/sim/internal/space"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/scenario"
)

// excluded lists the keys and fault types that are never generated, each with the reason. An entry
// also covers nested keys.
var excluded = map[string]string{
	"min_duration":          "only the saved scenario of a run with until_leader and a nemesis needs it",
	"protocol":              "the caller chooses the implementation",
	"seed":                  "the caller draws it",
	"generate":              "it selects the generator",
	"client_faults":         "it restricts the generator",
	"workload.sessions":     "a retry without a session can be executed twice",
	"max_events":            "it is not sampled, and only a rare scenario needs a higher limit",
	"settle":                "the automatic bound is the strictest that is allowed",
	"name":                  "it does not affect a run",
	"description":           "it does not affect a run",
	"study":                 "it does not affect a run",
	"simulation_version":    "it describes a saved file",
	"recorded_failure":      "it describes a saved file",
	"recorded_hash":         "it describes a saved file",
	"recorded_symptom":      "it describes a saved file",
	"recorded_identity":     "it describes a saved file",
	"recorded_origin":       "it describes a saved file",
	"recorded_losses":       "it describes a saved file",
	"recorded_directory":    "it describes a saved file",
	"guest.settings":        "only the implementation interprets it",
	"guest.coverpkg":        "it needs a whole server",
	"guest.env":             "only the implementation interprets it",
	"checks":                "it only selects what is checked",
	"expect":                "a random expectation need not hold; the property makes the assertions",
	"raft.deposed_leader":   "its default follows raft.timers, so both behaviors are generated",
	"storage.lie_sync":      "no Raft implementation survives disks that lose synced writes",
	"storage.unrestricted":  "it lets damage destroy a quorum of the disks",
	"fault.do=revert_disk":  "restoring an old copy of a disk is an operator error",
	"fault.do=stall":        "it needs a line of the implementation's source; guest.stalls chooses lines at random",
	"fault.wait":            "only the stalls and upgrades of whole servers need it",
	"choices":               "only the description of a whole server defines them",
	"fault.do=action":       "it needs a whole server with actions",
	"fault.call":            "it belongs to an action",
	"fault.matching":        "only a whole server has file calls and output",
	"fault.file":            "only the user knows the names of a server's files",
	"fault.peer":            "it belongs to an action",
	"fault.do=upgrade":      "it needs a whole server with two versions",
	"fault.at_line":         "only stall has it",
	"workload.start":        "it only times the requests, as the sampled think times and bursts do",
	"workload.retry_max":    "it only times the retries, as the sampled delays do",
	"workload.stop":         "likewise",
	"workload.pool":         "it sends the same requests as [workload]; package lab tests random pools",
	"workload.preload":      "it needs a whole server with a preload",
	"guest.stalls.locks":    "only whole servers get it",
	"guest.stalls.per_line": "only whole servers get it, and they are not among the protocols of this test",

	"workload.script.expect":       "a random expectation need not hold",
	"workload.script.expect_value": "a random expectation need not hold",
}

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

// A schema is the part of a JSON Schema that names keys and verbs.
type schema struct {
	Properties map[string]*schema
	Items      *schema
	AnyOf      []*schema
	Enum       []any
}

// addNames adds to names the dotted name of each key at or below path. It also adds a name for each
// fault type, that is, each value of a key named "do".
func (s *schema) addNames(names map[string]bool, path string) {
	for name, child := range s.Properties {
		name = strings.TrimPrefix(path+"."+name, ".")
		names[name] = true
		child.addNames(names, name)
	}
	for _, alternative := range s.AnyOf {
		alternative.addNames(names, path)
	}
	if s.Items != nil {
		s.Items.addNames(names, path)
	}
	if strings.HasSuffix(path, ".do") {
		for _, verb := range s.Enum {
			names[path+"="+verb.(string)] = true
		}
	}
}

// addUsedNames is like addNames for a decoded TOML value.
func addUsedNames(names map[string]bool, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, child := range value {
			name = strings.TrimPrefix(path+"."+name, ".")
			names[name] = true
			addUsedNames(names, name, child)
		}
	case []any:
		for _, element := range value {
			addUsedNames(names, path, element)
		}
	case string:
		names[path+"="+value] = true
	}
}

func isExcluded(name string) bool {
	for prefix := range excluded {
		if name == prefix || strings.HasPrefix(name, prefix+".") {
			return true
		}
	}
	return false
}

func TestEveryKeyAndVerbIsGenerated(t *testing.T) {
	var root schema
	if err := json.Unmarshal(scenario.JSONSchema(), &root); err != nil {
		t.Fatal(err)
	}
	missing, used := map[string]bool{}, map[string]bool{}
	root.addNames(missing, "")
	for name := range excluded {
		if !missing[name] {
			t.Errorf("%s is excluded, but is not in the schema", name)
		}
	}
	maps.DeleteFunc(missing, func(name string, _ bool) bool { return isExcluded(name) })
	own, threaded := newGenerator(t), newGenerator(t, "protocol=threaded")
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
		addUsedNames(used, "", document)
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return used[name] })
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		t.Errorf("%s is never generated; generate it, or add it to excluded with a reason", name)
	}
	for name := range excluded {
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
