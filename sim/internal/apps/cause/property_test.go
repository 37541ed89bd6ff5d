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

// drawMiss builds a scenario that misses its limit because of known faults or settings, among
// harmless ones. It returns the beginnings of the descriptions of those parts.
func drawMiss(t *rapid.T) (file string, known []string) {
	var faults, settings []string
	add := func(keys string, args ...any) { faults = append(faults, "{"+fmt.Sprintf(keys, args...)+"}") }
	names := []string{"n1", "n2", "n3"}
	if rapid.Bool().Draw(t, "grows") {
		add(`at = "200ms", do = "add_node"`)
		add(`at = "500ms", do = "add_node"`)
		names = append(names, "n4", "n5")
	}
	order := rapid.Permutation(names).Draw(t, "order")
	crash := func(n int) {
		for i, name := range order[:n] {
			add(`at = "%dms", do = "crash", node = %q, for = "1500ms"`, 1000+10*i, name)
			known = append(known, "crash "+name)
		}
	}

	limit := `max_unavailable = "1200ms"`
	switch rapid.SampledFrom([]string{"quorum", "margin", "stall", "timeout", "latency"}).Draw(t, "cause") {
	case "quorum":
		crash(len(names)/2 + 1)
	case "margin":
		crash(len(names) / 2)
		limit = "min_margin = 1"
	case "stall":
		add(`at = "1s", do = "stall_store", node = "leader", for = "1500ms"`)
		known = []string{"stall_store"}
	case "timeout":
		add(`at = "1s", do = "crash", node = "leader"`)
		settings = []string{`raft.election_timeout = "1500ms..1700ms"`}
		known = []string{"crash leader", "raft.election_timeout"}
	case "latency":
		settings = []string{`network.latency = "25ms"`}
		known = []string{"network.latency"}
		limit = `max_cost.p50 = "70ms"`
	}

	// A cluster that has grown tolerates a further crash, but the original one would not.
	if len(names) == 5 && rapid.Bool().Draw(t, "crash") {
		add(`at = "3500ms", do = "crash", node = "follower", for = "200ms"`)
	}
	if rapid.Bool().Draw(t, "slow link") {
		add(`at = "700ms", do = "slow_link", node = "follower", by = "1ms", for = "100ms"`)
	}
	harmless := rapid.SampledFrom([]string{`raft.batch_max = 32`, `storage.fsync = "1ms"`, `store.sessions_max = 500`})
	settings = append(settings, rapid.SliceOfDistinct(harmless, rapid.ID).Draw(t, "settings")...)
	return fmt.Sprintf(`num_nodes = 3
		duration = "4s"
		workload = {stop = "end", arrivals.rate = 30, retry = "50ms", timeout = "250ms"}
		%s
		fault = [%s]
		expect.%s`, strings.Join(settings, "\n"), strings.Join(faults, ", "), limit), known
}

func TestFind_RequiresOnlyTheKnownCauses(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	checks.Set(strconv.Itoa(deeptest.Of(8, 100)))
	rapid.Check(t, func(t *rapid.T) {
		file, known := drawMiss(t)
		s, err := scenario.Parse("miss.toml", []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		r := new(lab.Lab).Run(s, 1, nil)
		if lab.FirstMiss(&r) == nil {
			t.Fatalf("got %v, want a miss\n%s", r.Status, file)
		}
		small, _ := shrink.Limit(s, 1, lab.FirstMiss(&r), shrink.Options{Events: shrink.DefaultEvents})
		if small.Remains != "" {
			t.Fatalf("%s\n%s", small.Remains, file)
		}

		causes, _ := Find(small.Scenario, small.Seed, Options{Miss: small.Miss})
		found := 0
		for _, p := range causes.Parts {
			isKnown := slices.ContainsFunc(known, func(k string) bool { return strings.HasPrefix(p.Description, k) })
			isRequired := p.Without.IsKnown() && !p.Without.Fails()
			// A crash of a new server needs the change that adds it.
			if isRequired != isKnown && !strings.HasPrefix(p.Description, "add_node") {
				t.Fatalf("without %s: %v; want it required: %v\n%s", p.Description, p.Without, isKnown, file)
			}
			if isKnown {
				found++
			}
		}
		if found != len(known) {
			t.Fatalf("got %d of the causes %q\n%s\n%s", found, known, file, small.Scenario.Short())
		}
	})
}
