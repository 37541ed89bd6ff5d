package lab

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestDrawn_ReproducesChaosRun checks that the scenario from Lab.Drawn reproduces the run after a
// round trip through TOML.
func TestDrawn_ReproducesChaosRun(t *testing.T) {
	t.Parallel()
	s := builtIn(t, "chaos")
	count := deeptest.Of[uint64](5, 40)
	if testing.Short() {
		count = 5
	}
	l := Lab{Unread: withHash}
	faults := 0
	for seed := uint64(1); seed <= count; seed++ {
		first := l.Run(s, seed, nil)
		text := l.Drawn(s, seed).TOML()
		drawn, err := scenario.Parse("chaos.toml", text)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, text)
		}
		if drawn.Cluster.Draws() {
			t.Fatalf("seed %d: the saved scenario still has random choices:\n%s", seed, text)
		}
		again := l.Run(drawn, seed, nil)
		if again.Hash != first.Hash || again.Events != first.Events {
			t.Fatalf("seed %d: the saved scenario has hash %v and %d events, want %v and %d",
				seed, again.Hash, again.Events, first.Hash, first.Events)
		}
		faults += len(drawn.Cluster.Faults)
	}
	if faults < 5*int(count) {
		t.Errorf("%d runs generated %d faults, want at least 5 per run", count, faults)
	}
}

// TestDrawn_ReproducesAddedServers checks that a nemesis reserves a server ID for each of the
// scenario's add_node faults, however many servers it adds itself. The run must stay the same when
// the generated faults are listed explicitly.
func TestDrawn_ReproducesAddedServers(t *testing.T) {
	t.Parallel()
	text := "duration = \"5s\"\n[workload]\nrequests_per_client = 1000\n" +
		"[nemesis]\nevery = \"20ms\"\nkinds = {replace_node = 1}\n" +
		strings.Repeat("[[fault]]\nwhen = \"crashed #1\"\ndo = \"add_node\"\n", 2) +
		"[[fault]]\nat = \"4s\"\ndo = \"add_node\"\n"
	s := parse(t, "joiners", text)
	l := Lab{Unread: withHash}
	for seed := uint64(1); seed <= deeptest.Of[uint64](1, 5); seed++ {
		first := l.Run(s, seed, nil)
		drawn := l.Drawn(s, seed)
		if count := len(drawn.Cluster.Faults); count != 3+16 {
			t.Errorf("seed %d: got %d faults, want 3 listed and 16 generated", seed, count)
		}
		if again := l.Run(drawn, seed, nil); again.Hash != first.Hash {
			t.Errorf("seed %d: the saved scenario has hash %v, want %v", seed, again.Hash, first.Hash)
		}
	}
}

// TestDrawn_ReproducesGeneratedRun is like TestDrawn_ReproducesChaosRun, for generated
// scenarios with a nemesis.
func TestDrawn_ReproducesGeneratedRun(t *testing.T) {
	t.Parallel()
	var l Lab
	faults, aimed := 0, 0
	draw := generatedScenarios(t)
	withNemesis := func(t *rapid.T) string { return withLine(draw(t), `nemesis.every = "10ms..300ms"`) }
	checkScenarios(t, withNemesis, func(t *rapid.T, s *scenario.Scenario, seed uint64) {
		first := l.Run(s, seed, nil)
		written := l.Drawn(s, seed).TOML()
		drawn, err := scenario.Parse("drawn.toml", written)
		if err != nil {
			t.Fatalf("%v\n%s", err, written)
		}
		if drawn.Cluster.Draws() {
			t.Fatalf("the saved scenario still has random choices:\n%s", written)
		}
		again := l.Run(drawn, seed, nil)
		if again.Hash != first.Hash || again.Events != first.Events || again.Marks != first.Marks {
			t.Fatalf("the saved scenario has hash %v and %d events, want %v, %d, and the same coverage",
				again.Hash, again.Events, first.Hash, first.Events)
		}
		for i := range drawn.Cluster.Faults[len(s.Cluster.Faults):] {
			faults++
			if f := drawn.Cluster.Faults[len(s.Cluster.Faults)+i]; f.SpareMajority || f.When.Server != 0 {
				aimed++
			}
		}
	})
	if !testing.Short() && (faults < 200 || aimed == 0) {
		t.Errorf("generated %d faults, %d of them with a trigger on a server or spare_majority; "+
			"want at least 200 and 1", faults, aimed)
	}
}

// TestDrawn_ReturnsScenarioWithoutRandomChoices checks that Lab.Drawn returns its argument if the
// scenario has no random choices.
func TestDrawn_ReturnsScenarioWithoutRandomChoices(t *testing.T) {
	s := builtIn(t, "partition")
	if drawn := new(Lab).Drawn(s, 1); drawn != s {
		t.Error("Drawn returned a copy of partition, want the same scenario")
	}
}

// TestDrawn_ReproducesRunAtNemesisLimit runs a nemesis up to its limit on the number of faults. The
// verdict must report the limit, and the saved scenario must still parse and reproduce the run.
func TestDrawn_ReproducesRunAtNemesisLimit(t *testing.T) {
	s, err := scenario.Parse("fast.toml", []byte("num_nodes = 3\nduration = '21s'\n"+
		"[workload]\nrequests_per_client = 100000\n"+
		"[nemesis]\nevery = '2ms'\nlasts = '5ms'\nmax_down = 'any'\nkinds = {crash = 1, loss = 1}\n"))
	if err != nil {
		t.Fatal(err)
	}
	var l Lab
	first := l.Run(s, 3, nil)
	drawn := l.Drawn(s, 3)
	if first.NemesisSpent != len(drawn.Cluster.Faults) || first.NemesisSpent != 10_000 {
		t.Fatalf("got %d faults, and the nemesis stopped after %d; want 10000 for both",
			len(drawn.Cluster.Faults), first.NemesisSpent)
	}
	verdict := verdictOf(t, &first)
	unlimited := first
	unlimited.NemesisSpent = 0
	if verdictOf(t, &unlimited) == verdict {
		t.Errorf("the verdict does not report that the nemesis stopped:\n%s", verdict)
	}
	golden.Printf(t, "%s", verdict)
	kept, err := scenario.Parse("drawn.toml", drawn.TOML())
	if err != nil {
		t.Fatal(err)
	}
	if again := l.Run(kept, 3, nil); again.Hash != first.Hash || again.NemesisSpent != 0 {
		t.Errorf("the saved scenario has hash %v and NemesisSpent %d, want %v and 0",
			again.Hash, again.NemesisSpent, first.Hash)
	}
}

// TestRepair_SnapshotCoversLostEntry is a regression test. A server that lost an uncommitted entry
// counts as repaired once a snapshot covers the committed entries.
func TestRepair_SnapshotCoversLostEntry(t *testing.T) {
	if r := new(Lab).Run(builtIn(t, "chaos"), 319178, nil); r.Violation != nil {
		t.Error(r.Violation)
	}
}

// TestHeal_FormsQuorumInEveryConfiguration is a regression test. The healed servers must form a
// quorum in the configuration of every server. That includes a server that was down when the
// cluster healed and restarts with an older configuration.
func TestHeal_FormsQuorumInEveryConfiguration(t *testing.T) {
	s := builtIn(t, "chaos")
	for _, seed := range []uint64{151876, 169587} {
		if r := new(Lab).Run(s, seed, nil); r.Violation != nil {
			t.Errorf("seed %d: %v", seed, r.Violation)
		}
	}
}

// TestHeal_OnlyListedServersUnlessMajorityNeedsMore checks that an explicit heal list heals only
// the listed servers, unless more are needed for a majority. The list may name servers that join
// during the run. Listed servers that never join are ignored.
func TestHeal_OnlyListedServersUnlessMajorityNeedsMore(t *testing.T) {
	const text = `num_nodes = 3
duration = "2s"
heal = [%s]
workload = {requests_per_client = 1000, think_time = "20ms"}
fault = [{at = "500ms", do = "add_node"}, {at = "1s", do = "crash", nodes = ["n3", "n4"]},
  {when = "split_vote #99", do = "add_node"}]
`
	for heal, want := range map[string]raft.ServerSet{
		`"n1", "n2"`:       raft.SetOf(1, 2, 3), // n3 is added, because a majority of 4 is 3
		`"n1", "n2", "n3"`: raft.SetOf(1, 2, 3), `"n1", "n2", "n4"`: raft.SetOf(1, 2, 4),
		`"n1", "n2", "n4", "n5"`: raft.SetOf(1, 2, 4),
	} {
		var healed, restarted raft.ServerSet
		r := new(Lab).Run(parse(t, "f", fmt.Sprintf(text, heal)), 1, func(r *record.Record) {
			switch r.Kind {
			case record.Healed:
				healed = r.Servers
			case record.Restarted:
				restarted = restarted.With(r.Server)
			}
		})
		if healed != want || restarted != want&raft.SetOf(3, 4) || r.Status != Pass {
			t.Errorf("heal = [%s]: got %v with %v healed and %v restarted, want a pass with %v and %v",
				heal, r.Status, healed, restarted, want, want&raft.SetOf(3, 4))
		}
	}
}

// TestDrawnOnAZeroLab checks that Drawn does not depend on an earlier run having reset the checker.
func TestDrawnOnAZeroLab(t *testing.T) {
	if drawn := new(Lab).Drawn(builtIn(t, "squall"), 1); drawn.Cluster.Draws() {
		t.Error("the scenario still has randomized settings")
	}
}

// TestDrawn_ReproducesNemesisWithoutTarget uses a nemesis that finds no target, because a further
// crash would cost the majority. It still keeps until_leader from ending the run.
func TestDrawn_ReproducesNemesisWithoutTarget(t *testing.T) {
	for _, stop := range []string{"", `nemesis.stop = "2s"`} {
		s := parse(t, "empty", `num_nodes = 3
			num_clients = 0
			duration = "4s"
			until_leader = true
			fault = [{at = "1ms", do = "crash", node = "n3"}]
			nemesis.every = "300ms"
			nemesis.kinds = {crash = 1}
			`+stop)
		l := Lab{Unread: withHash}
		first := l.Run(s, 1, nil)
		if again := l.Run(parse(t, "empty", string(l.Drawn(s, 1).TOML())), 1, nil); again.Hash != first.Hash {
			t.Errorf("%q: the saved scenario has hash %v and %d events, want %v and %d",
				stop, again.Hash, again.Events, first.Hash, first.Events)
		}
	}
}
