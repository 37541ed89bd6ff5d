package cause

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// A generatedMiss is a scenario that misses its limit because of known faults or settings, among
// harmless ones.
type generatedMiss struct {
	faults, settings []string
	limit            string

	known     []string // the beginnings of the descriptions of the parts that the shrunk case needs
	hasSecond bool     // the scenario misses the limit without those parts too
}

func (m *generatedMiss) add(keys string, args ...any) {
	m.faults = append(m.faults, "{"+fmt.Sprintf(keys, args...)+"}")
}

func (m *generatedMiss) String() string {
	return fmt.Sprintf(`num_nodes = 3
		duration = "4s"
		workload = {stop = "end", arrivals.rate = 30, retry = "50ms", timeout = "250ms"}
		%s
		fault = [%s]
		expect.%s`, strings.Join(m.settings, "\n"), strings.Join(m.faults, ", "), m.limit)
}

// run returns the scenario, and its result with seed 1.
func (m *generatedMiss) run(t *rapid.T) (*scenario.Scenario, *lab.Result) {
	s, err := scenario.Parse("miss.toml", []byte(m.String()))
	if err != nil {
		t.Fatal(err)
	}
	return s, new(new(lab.Lab).Run(s, 1, nil))
}

var missKinds = []string{
	"quorum", "margin", "stall", "timeout", "latency", "startup", "tail", "two faults", "setting and fault",
}

func drawMiss(t *rapid.T) *generatedMiss {
	m := &generatedMiss{limit: `max_unavailable = "1200ms"`}
	harmless := []string{`raft.batch_max = 32`, `storage.fsync = "1ms"`, `store.sessions_max = 500`}
	m.settings = rapid.SliceOfDistinct(rapid.SampledFrom(harmless), rapid.ID).Draw(t, "settings")
	kind := rapid.SampledFrom(missKinds).Draw(t, "cause")

	names := []string{"n1", "n2", "n3"}
	// A wait counts from the first fault on, and a larger cluster has another tail.
	if kind != "startup" && kind != "tail" && rapid.Bool().Draw(t, "grows") {
		m.add(`at = "200ms", do = "add_node"`)
		m.add(`at = "500ms", do = "add_node"`)
		names = append(names, "n4", "n5")
	}
	m.addCause(t, kind, names)

	// A cluster that has grown tolerates a further crash, but the original one would not.
	if len(names) == 5 && rapid.Bool().Draw(t, "crash") {
		m.add(`at = "3500ms", do = "crash", node = "follower", for = "200ms"`)
	}
	if rapid.Bool().Draw(t, "slow link") {
		at := "700ms"
		if kind == "startup" {
			at = "1900ms"
		}
		m.add(`at = %q, do = "slow_link", node = "follower", by = "1ms", for = "100ms"`, at)
	}
	return m
}

// addCause adds the faults and settings that miss the limit in a cluster of the named servers.
func (m *generatedMiss) addCause(t *rapid.T, kind string, names []string) {
	crash := func(n int) {
		for i, name := range rapid.Permutation(names).Draw(t, "order")[:n] {
			m.add(`at = "%dms", do = "crash", node = %q, for = "1500ms"`, 1000+10*i, name)
			m.known = append(m.known, "crash "+name)
		}
	}
	const stall = `at = "%dms", do = "stall_store", node = "leader", for = "%dms"`
	switch kind {
	case "quorum":
		crash(len(names)/2 + 1)
	case "margin":
		crash(len(names) / 2)
		m.limit = "min_margin = 1"
	case "stall":
		m.add(stall, 1000, 1500)
		m.known = []string{"stall_store"}
	case "timeout":
		m.add(`at = "1s", do = "crash", node = "leader"`)
		m.settings = append(m.settings, `raft.election_timeout = "1500ms..1700ms"`)
		m.known = []string{"crash leader", "raft.election_timeout"}
	case "latency":
		m.settings = append(m.settings, `network.latency = "25ms"`)
		m.known = []string{"network.latency"}
		m.limit = `max_cost.p50 = "70ms"`
	case "startup": // the first election exceeds the limit too, but counts only without faults
		m.add(stall, rapid.IntRange(2000, 2400).Draw(t, "at"), 1500)
		m.settings = append(m.settings, `raft.first_leader = "none"`, `raft.election_timeout = "1300ms..1700ms"`)
		m.known = []string{"stall_store"}
	case "tail": // the default timeout misses this limit too, but only with a few seeds
		m.add(`at = "%dms", do = "crash", node = "leader"`, rapid.IntRange(1000, 2000).Draw(t, "at"))
		m.limit = `max_unavailable = "350ms"`
		if _, r := m.run(t); r.Status != lab.Pass {
			t.Skip("the seed is one of those few")
		}
		m.settings = append(m.settings, `raft.election_timeout = "450ms..650ms"`)
		m.known = []string{"crash leader", "raft.election_timeout"}
	case "two faults":
		m.add(stall, 1000, 1400)
		m.add(stall, 2500, 1400)
		m.known = []string{"stall_store"}
		m.hasSecond = true
	case "setting and fault":
		m.add(stall, rapid.IntRange(1000, 3000).Draw(t, "at"), 300)
		m.settings = append(m.settings, `network.latency = "40ms"`)
		m.known = []string{"network.latency"}
		m.limit = `max_cost.p99 = "150ms"`
		m.hasSecond = true
	}
}

// shrinkMiss shrinks a run that has missed a limit, and looks for a second cause as the command does.
func shrinkMiss(s *scenario.Scenario, r *lab.Result) shrink.Case {
	small, _ := shrink.Limit(s, r.Seed, lab.FirstMiss(r), shrink.Options{Events: shrink.DefaultEvents})
	if small.Remains == "" {
		small.Remains = Remains(small.Scenario, small.Original, small.Seed, Options{Miss: small.Miss})
	}
	return small
}

func TestFind_RequiresOnlyTheKnownCauses(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	checks.Set(strconv.Itoa(deeptest.Of(8, 100)))
	rapid.Check(t, checkKnownCauses)
}

func checkKnownCauses(t *rapid.T) {
	m := drawMiss(t)
	s, r := m.run(t)
	if lab.FirstMiss(r) == nil {
		t.Fatalf("got %v, want a miss\n%s", r.Status, m)
	}
	small := shrinkMiss(s, r)
	if (small.Remains != "") != m.hasSecond {
		t.Fatalf("got the note %q; want a second cause: %v\n%s", small.Remains, m.hasSecond, m)
	}

	causes, _ := Find(small.Scenario, small.Seed, Options{Miss: small.Miss})
	found := 0
	for _, p := range causes.Parts {
		isKnown := slices.ContainsFunc(m.known, func(k string) bool { return strings.HasPrefix(p.Description, k) })
		// A crash of a new server needs the change that adds it.
		if p.Without.IsRequired() != isKnown && !strings.HasPrefix(p.Description, "add_node") {
			t.Fatalf("without %s: %v; want it required: %v\n%s", p.Description, p.Without, isKnown, m)
		}
		if isKnown {
			found++
		}
	}
	if found != len(m.known) {
		t.Fatalf("got %d of the causes %q\n%s\n%s", found, m.known, m, small.Scenario.Short())
	}
}
