package lab

import (
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/apps/generator"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestGeneratedScenariosPass checks that raft/ and kv/ pass every check in random scenarios that
// contain no operator errors. Each run must also be deterministic. A run that is exempt from the
// liveness check must have a valid reason.
func TestGeneratedScenariosPass(t *testing.T) {
	t.Parallel()
	used := Lab{Thorough: true}
	runs := 0
	recovered := 0
	waived := 0
	checkScenarios(t, generatedScenarios(t), func(t *rapid.T, s *scenario.Scenario, seed uint64) {
		var core, leaders raft.ServerSet
		damaged := false
		r := used.Run(s, seed, func(r *record.Record) {
			switch r.Kind {
			case record.Healed:
				core = r.Servers
			case record.BecameLeader:
				leaders = leaders.With(r.Server)
			case record.Damaged:
				damaged = true
			case record.Crashed:
				damaged = damaged || r.Text != "" // a disk error stopped the server
			}
		})
		if r.Status != Pass {
			t.Fatalf("got %s (%+v) with the ending %v, want a pass", r.Status, r.Violation, r.Ending)
		}
		if again := new(Lab).Run(s, seed, nil); again.Hash != r.Hash {
			t.Fatalf("the first run has hash %v, the second %v", r.Hash, again.Hash)
		}
		runs++
		if r.Ending == record.Mended {
			recovered++
		}
		for _, e := range r.Excused {
			waived++
			hasReason := s.Cluster.Excuse().Why != "" || leaders&^core != 0 || damaged
			// Disks that fill up under load after healing also stop the commits.
			mayBeWaived := e.Check == check.Liveness || (e.Check == check.KeepsCommitting && damaged)
			if !mayBeWaived || !hasReason {
				t.Fatalf("a check was waived without a reason: %+v", e)
			}
		}
	})
	t.Logf("%d runs, %d recovered in the healing phase, %d with liveness waived", runs, recovered, waived)
	if runs >= 100 && (recovered < runs/10 || waived > runs/5) {
		t.Errorf("of %d runs, %d recovered and %d waived a check, want at least 10%% and at most 20%%",
			runs, recovered, waived)
	}
}

// generatedScenarios returns a function that draws the text of a scenario.
func generatedScenarios(t *testing.T) func(*rapid.T) string {
	g, err := generator.New()
	if err != nil {
		t.Fatal(err)
	}
	return func(t *rapid.T) string {
		_, text := g.Draw(t)
		return text
	}
}

// TestCommitAfterALostSnapshot checks a correct follower that restarts with an entry that the checks
// have pruned, and then accepts a late request that continues from that entry.
func TestCommitAfterALostSnapshot(t *testing.T) {
	s, err := scenario.Parse("", []byte(`num_nodes = 3
num_clients = 1
raft = {heartbeat = "50ms", waits = {n1 = ["200ms"]}, snapshot_every = 1, trailing_entries = 0}
network.latency = "5.5ms"
storage.seed = "275563860"
workload.script = [{at = "20ms", client = "c1", get = "e"}]
fault = [{do = "lose_write", at = "100ms", node = "n2"}, {do = "crash", at = "200ms", node = "n2", for = "10ms"}]
message = [
	{link = {from = "n1", to = "n2"}, type = "AppendEntries", nth = 2, do = "delay", by = "1s"},
	{link = {from = "n1", to = "n2"}, type = "AppendEntries", nth = 3, do = "delay", by = "190ms"},
]`))
	if err != nil {
		t.Fatal(err)
	}
	if r := new(Lab).Run(s, 1, nil); r.Status != Pass {
		t.Errorf("got %v with the violation %v, want a pass", r.Status, r.Violation)
	}
}
