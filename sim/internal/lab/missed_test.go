package lab

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/testutil/schemakeys"
	"raftkv/sim/internal/vtime"
)

// A missedCase is a run of 10s that misses one expectation for a cause that begins at 7s.
type missedCase struct {
	key, value string // the expectation, without "expect."
	settings   string
	harmless   string // faults before the cause; by default, a follower restarts
	cause      string // faults
	from, to   int    // where the run misses the expectation, in milliseconds; 0 for nowhere
}

const (
	lightLoad  = "workload = {stop = \"end\", think_time = \"20ms\"}\n"
	mustFail   = lightLoad + "expect.result = \"fail\"\n"
	newLeader  = `{at = "1s", do = "crash", node = "leader", for = "100ms"}`
	longOutage = `{at = "7s", do = "crash", nodes = ["n1", "n2", "n3"], for = "1s"}`
	twoLeaders = `{at = "7s", do = "crash", node = "leader", for = "100ms"}`
)

var missedCases = []missedCase{
	// Something that never happens has no place.
	{"result", `"fail"`, lightLoad, "", longOutage, 0, 0},
	{"check", `"election_safety"`, mustFail, "", longOutage, 0, 0},
	{"assertion", `"a"`, mustFail + `expect.check = "assertion"`, "", longOutage, 0, 0},
	{"min_leaders", "9", lightLoad, "", longOutage, 0, 0},
	{"at_least", "{paused = 1}", lightLoad, "", longOutage, 0, 0},

	{"max_leaders", "2", lightLoad, newLeader, twoLeaders, 7100, 7500},
	{"at_most", "{fault_crash = 1}", lightLoad, newLeader, `{at = "7s", do = "crash", node = "follower"}`, 7000, 7000},
	{"max_unavailable", `"500ms"`, lightLoad, newLeader, longOutage, 6950, 7050},
	{"max_stale", `"500ms"`, `raft.reads = "stale"
		workload = {stop = "end", think_time = "20ms"}`, "",
		`{at = "7s", do = "isolate", node = "n3", for = "1s"}`, 7500, 8100},
	{"max_change_time", `"500ms"`, lightLoad, `{at = "1s", do = "add_node"}`, stalledChange, 7490, 7550},
	{"max_change_time", `"500ms"`, "num_clients = 0", `{at = "1s", do = "add_node"}`, stalledChange, 7490, 7550},
	{"min_margin", "0", lightLoad, "", `{at = "7s", do = "crash", nodes = ["n2", "n3"], for = "1s"}`, 7000, 7000},
	{"keeps_writes", "true", lightLoad, "", `{at = "6s", do = "isolate", node = "n3", for = "900ms"},
		{at = "6800ms", do = "crash", nodes = ["n1", "n2"]},
		{at = "7s", do = "force_new_cluster", node = "n3"}`, 7000, 7000},

	{"max_cost.catch_up", `"700ms"`, lightLoad, `{at = "1s", do = "crash", node = "n2", for = "800ms"}`,
		`{at = "7s", do = "crash", node = "n3", for = "1s"}`, 6950, 7100},

	// Neither has a total, an average, a percentile, or a ratio.
	{"min_answered_ratio", "0.99", `workload = {stop = "end", think_time = "20ms", timeout = "50ms"}`,
		`{at = "1s", do = "pause", node = "leader", for = "60ms"}`,
		`{at = "7s", do = "slow_link", node = "leader", by = "30ms", for = "1s"}`, 0, 0},
	{"max_cost.p99", `"50ms"`, lightLoad, newLeader,
		`{at = "7s", do = "slow_link", node = "leader", by = "20ms", for = "1s"}`, 0, 0},
	{"max_cost.p50", `"1ms"`, lightLoad, "", longOutage, 0, 0},
	{"max_cost.lag", `"1us"`, lightLoad, "", longOutage, 0, 0},
	{"max_cost.messages", "2", lightLoad, "", longOutage, 0, 0},
	{"max_cost.bytes", "10", lightLoad, "", longOutage, 0, 0},
	{"max_cost.resent", "0.05", lightLoad, "", `{at = "7s", do = "loss", node = "leader", rate = 0.3}`, 0, 0},
	{"max_cost.snapshots", "1", lightLoad + "raft.snapshot_every = 20\nraft.trailing_entries = 0",
		`{at = "1s", do = "crash", node = "n3", for = "1s"}`,
		`{at = "7s", do = "crash", node = "n3", for = "1s"}`, 0, 0},
	{"max_cost.elections", "2", lightLoad, newLeader, twoLeaders, 0, 0},
	{"max_cost.leaderless", `"700ms"`, lightLoad, newLeader, longOutage, 0, 0},
	{"max_cost.writes", "0.01", lightLoad, "", longOutage, 0, 0},
	{"max_cost.syncs", "0.01", lightLoad, "", longOutage, 0, 0},
	{"max_cost.entries", "0.05", lightLoad, "", longOutage, 0, 0},
}

const stalledChange = `{at = "6900ms", do = "stall_disk", nodes = ["n1", "n2", "n3"], for = "1100ms"},
	{at = "7s", do = "add_node"}`

func TestMissedAt_IsAtTheCause(t *testing.T) {
	for _, m := range missedCases {
		t.Run(m.key, func(t *testing.T) {
			if m.harmless == "" {
				m.harmless = `{at = "1s", do = "crash", node = "n2", for = "100ms"}`
			}
			s := parse(t, "miss", "num_nodes = 3\nduration = \"10s\"\nraft.first_leader = \"n1\"\n"+m.settings+
				"\nexpect."+m.key+" = "+m.value+"\nfault = ["+m.harmless+", "+m.cause+"]")
			r := new(Lab).Run(s, 1, nil)
			u := r.UnmetExpectations
			if r.Status != Unmet || len(u) != 1 || !strings.HasPrefix(u[0].Key, "expect."+m.key) {
				t.Fatalf("got %v with %q, want only this expectation to be unmet", r.Status, r.Unmet)
			}
			key, at := MissedAt(s, &r)
			if m.to == 0 {
				if key != "" || at != (Stop{}) {
					t.Errorf("%s: got the place %v for %q, want none", r.Unmet[0], at, key)
				}
				return
			}
			if key != u[0].Key {
				t.Errorf("got the key %q, want %q", key, u[0].Key)
			}
			var l Lab
			l.RunUntil(s, 1, at, nil)
			got := int(l.world.Now().Sub(0) / vtime.Millisecond)
			if got < m.from || got > m.to {
				t.Errorf("%s: missed at %dms, want %d to %d", r.Unmet[0], got, m.from, m.to)
			}
		})
	}
}

func TestMissedCases_CoverEveryExpectation(t *testing.T) {
	keys := schemakeys.All()
	for _, m := range cost.Metrics() {
		if !m.HigherIsBetter() && !keys["expect.max_cost."+m.Name] {
			t.Errorf("the schema has no limit on %s", m.Name)
		}
	}
	for name := range keys {
		key, isExpectation := strings.CutPrefix(name, "expect.")
		covers := func(m missedCase) bool {
			return m.key == key || strings.HasPrefix(m.key, key+".") || strings.HasPrefix(key, m.key+".")
		}
		// Only a sweep can miss sometimes.
		if isExpectation && key != "sometimes" && !slices.ContainsFunc(missedCases, covers) {
			t.Errorf("no case misses %s", name)
		}
	}
}
