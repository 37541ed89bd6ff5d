package lab

import (
	"regexp"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// subjectSeeds is the maximum number of seeds to try after removing a part of a scenario. At least
// one of these seeds must fail.
const subjectSeeds = 50

// A part is a removable piece of a scenario's text. Removing it replaces text with without.
type part struct{ scenario, text, without string }

// parts lists the removable parts that are not whole TOML tables. It omits two, whose removal the
// expectations cannot detect:
//
//   - Message duplication in the scenario chaos, because its nemesis also duplicates messages.
//     TestChaos_SamplesEveryOptionCombination covers it.
//   - The clock faults in the scenario clock-drift, because each one causes too few leader changes.
//     TestScenario_ClockDrift covers them.
var parts = []part{
	{"bridge", `["n1", "n2", "n3"], ["n3", "n4", "n5"]`, `["n1", "n2", "n3"], ["n4", "n5"]`},
	{"bridge", `["n1", "n2", "n3"], ["n3", "n4", "n5"]`, `["n1", "n2"], ["n3", "n4", "n5"]`},
	{"chaos", "tail = ", "# "},
	{"chaos", `max_down = "any"`, ""},
	{"chaos", "inflight_bytes = {min = 20, max = 10_000}\nproposals_max = {min = 2, max = 100}", ""},
	{"chaos", `heal = "random"`, ""},
	{"chaos", `reads = "random"`, ""},
	{"cold-start", `first_leader = "none"`, ""},
	{"flaky-network", "loss = 0.02", ""},
	{"flaky-network", "duplicate = 0.05", ""},
	{"flaky-network", "tail = ", "# "},
	{"bounded-proposals", "proposals_max = 4", ""},
	{"frozen-core", `heal = "core"`, ""},
	{"large-cluster", `"n28", "n29", "n30", "n31"`, `"n28", "n29", "n30", "n31", "n32"`},
	{"mixed-options", "pre_vote = false\ncheck_quorum = false", "pre_vote = false"},
	{"mixed-options", "pre_vote = false\ncheck_quorum = false", "check_quorum = false"},
	{"reads-in-turn", `reads = "read_index"`, ""},
	{"long-tail", "latency = ", "# "},
	{"long-tail", `p99 = "500ms"`, `p99 = "5ms"`},
	{"long-tail", "loss = 0.01", ""},
	{"no-timers", `heartbeat = "off"`, ""},
	{"no-timers", `election_timeout = "off"`, ""},
	{"retries", "loss = 0.05", ""},
	{"retries", "duplicate = 0.2", ""},
	{"retries", `retry = "20ms"`, ""},
	{"retries", `route = "discover"`, ""},
	{"slow-follower", `by = "60ms"`, `by = "1ms"`},
	{"wan", `n1 = "us"`, ""},
	{"wan", `n2 = "us"`, ""},
	{"wan", `n3 = "eu"`, ""},
	{"wan", `n4 = "eu"`, ""},
	{"wan", `n5 = "ap"`, ""},
	{"wan", `for = "6s"`, `for = "100ms"`},
}

// exemptTables lists the tables whose removal no expectation detects, with the reason.
var exemptTables = []struct{ scenario, text, why string }{
	{"clock-drift", "[[fault]]", "TestScenario_ClockDrift covers each clock fault"},
	{"bridge", `at = "4400ms"`, "it shows how n1 was deposed"},
	{"no-timers", `when = "timer_fired #2"`, "no correct run triggers it"},
	{"membership-storm", `when = "change_done #2"`, "the nemesis has the same effects"},
	{"membership-storm", `when = "change_rolled_back #1"`, "likewise"},
	{"lease-drift", "[network]", "it makes the times of the script exact"},
	{"mixed-options", `name = "n3"`, "not every run isolates n3 as leader; TestScenario_MixedOptions covers it"},
	{"chaos", "[clock]", "the faults make clocks drift by far more"},
	{"lease-storm", "drift = ", "no mark measures drift; it serves to detect lease bugs"},
	{"lease-storm", "[network]", "it makes elections quick"},
	{"read-storm", "[network]", "it makes elections quick and messages late; it serves to detect read bugs"},
	{"read-storm", "drift = ", "no mark measures drift"},
	{"log-storm", "[network]", "the nemesis has the same effects"},
	{"log-storm", "[clock]", "no mark measures drift"},
	{"squall", "[network]", "the nemesis has the same effects"},
	{"operator-storm", "[", "it combines options that each have a scenario of their own"},
	{"learner-storm", "[network]", "it makes elections quick"},
	{"wan", `["eu", "eu"]`, "the link is unused if the leader is in ap; TestScenario_WAN covers it"},
	{"wan", `["ap", "ap"]`, "there is one server"},
	{"reads-in-turn", "[network]", "it makes the times of the script exact"},
	{"reads-in-turn", "[storage]", "it makes the first read early, which affects only a buggy leader"},
	{"reads-anywhere", "[network]", "it makes the staleness of responses exact"},
	{"wan", "[regions]", "the links name them; they are taken out one by one"},
	{"split-vote", "[regions]", "the link names them"},
	{"move-region", "[", "a plan whose steps need one another; sim/docs/operating/maintenance.md describes it"},
	{"witness", "[regions]", "the links name them"},
	{"follow-clients", "[", "it is about who leads; TestFollowClients_MovesLeaderToRegionWithMostClients has the rest"},
	{"read-replicas", "[regions]", "the links name them"},
	{"read-replicas", "[[server]]", "each of the two is enough"},
	{"read-replicas", "[[network.link]]", "no request waits for these servers"},
	{"witness", "[network", "it is about who leads, wherever the servers are"},
	{"maintenance", "[network]", "it makes the servers slow to catch up, which a rehearsal measures"},
	{"split-vote", "[network]", "it makes the times exact"},
	{"failover", "[network]", "it is about how long requests take, which a study measures"},
	{"called-in-vain", "[", "all of it matters only to a buggy learner"},
	{"needed-learner", "[", "likewise"},
	{"damaged-learner", "[", "likewise"},
	{"transfer-in-a-change", "[", "likewise, for a buggy leader"},
	{"added-again", "[", "likewise"},
	{"old-entries", "[", "likewise, for a buggy follower"},
	{"fewer-voters", "[workload]", "the votes change without it; it shows that clients go on"},
	{"stale-leader", "[workload]", "it shows what the wait costs; that others lead shows without it"},
	{"distant-learner", "[network]", "the latency matters only to a leader that promotes too late"},
	{"slow-snapshot", "[network]", "the latency matters only to a leader that compacts too early"},
	{"reads-under-load", "[network]", "likewise, for a leader that restarts its rounds"},
	{"large-values", "[n", "bad links and crashes matter only to a buggy leader"},
	{"election-storm", `name = "n1"`, "no mark measures disk latency"},
	{"log-storm", `name = "n1"`, "likewise"},
	{"squall", `name = "n1"`, "likewise"},
	{"rewrite-storm", "[", "all of it matters only to a follower that trusts a stale write"},
	{"election-storm", "[storage]", "no mark shows the order in which writes complete"},
	{"learner-storm", "[storage]", "likewise"},
	{"lease-storm", "[storage]", "likewise"},
	{"log-storm", "[storage]", "likewise"},
	{"membership-storm", "[storage]", "likewise"},
	{"disk-storm", "[network]", "its nemesis loses messages too"},
	{"chaos", "rot = 0.02", "its nemesis damages disks too"},
	{"canary", `do = "stand"`, "it makes all checks fail for every seed; a test of sweeps covers that"},
}

// tables matches a complete optional table of a scenario.
var tables = regexp.MustCompile(
	`(?m)^(\[\[(fault|server|network\.link)\]\]|\[(network|clock|storage|store|regions|nemesis)\])\n(.+\n)+`)

// named matches the line with a fault's name, and begins matches the line with its start condition.
var (
	named  = regexp.MustCompile(`(?m)^as = (".+")$`)
	begins = regexp.MustCompile(`(?m)^(at|when|after) = .+$`)
)

// tablesOf returns the removable tables of a scenario as parts. A fault that follows a removed
// fault inherits its start condition.
func tablesOf(name, text string) (all []part) {
tables:
	for _, table := range tables.FindAllString(text, -1) {
		for _, u := range exemptTables {
			if u.scenario == name && strings.Contains(table, u.text) {
				continue tables
			}
		}
		without := strings.Replace(text, table, "", 1)
		if as := named.FindStringSubmatch(table); as != nil {
			without = strings.Replace(without, "after = "+as[1], begins.FindString(table), 1)
		}
		all = append(all, part{name, text, without})
	}
	return all
}

// misses runs a scenario with several seeds and returns "" if the scenario meets its expectations.
// If a run does not pass, and a sweep would not set it aside, misses returns that run's status.
// Otherwise it lists the expected coverage points that no run reached. It runs at least minSeeds
// seeds, and continues up to maxSeeds while coverage points are missing.
func misses(l *Lab, s *scenario.Scenario, minSeeds, maxSeeds uint64) (missing string) {
	l.Unread = withMarks
	l.Unread.Marks = len(s.Expect.Sometimes) == 0
	var all coverage.Counts
	for seed := uint64(1); seed <= minSeeds || (seed <= maxSeeds && missing != ""); seed++ {
		r := l.Run(s, seed, nil)
		if !FoundNothing(&r) {
			return string(r.Status)
		}
		all.Add(&r.Marks)
		missing = strings.Join(coverage.Names(all.Unseen(s.Expect.Sometimes)), " ")
	}
	return missing
}

// TestScenarios_ExpectationsDetectEachRemovedPart checks that each built-in scenario's expectations
// are tight. The complete scenario must pass, and must fail if any fault, clock drift, or link
// setting is removed. The scenario bench is exempt, because it is a benchmark and
// TestBenchScenario_WorkloadNeverChanges pins it.
func TestScenarios_ExpectationsDetectEachRemovedPart(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it runs each scenario many times")
	}
	all := parts
	for i, name := range scenarios.Names() {
		if name == "bench" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := builtIn(t, name)
			seeds := deeptest.Of[uint64](1, subjectSeeds)
			if !deeptest.Deep && (i%4 > 0 || len(s.Expect.Sometimes) == 0 || s.Cluster.Groups.Count > 0) {
				if status := goldenRun(new(Lab), s, goldenSeeds[0]).status; status != Pass {
					t.Errorf("unmodified %s: got %s, want a pass", name, status)
				}
			} else if missing := misses(new(Lab), s, seeds, 6*subjectSeeds); missing != "" {
				t.Errorf("unmodified %s: got the status or missing coverage points %q, want a pass with none missing",
					name, missing)
			}
		})
		data, _ := scenarios.Read(name)
		all = append(all, tablesOf(name, string(data))...)
	}
	if len(all) < len(parts)+50 {
		t.Fatalf("found %d removable tables, want at least 50", len(all)-len(parts))
	}
	for i, p := range all {
		if i%18 > 0 && !deeptest.Deep {
			continue
		}
		t.Run(p.scenario+" without a part", func(t *testing.T) {
			t.Parallel()
			data, _ := scenarios.Read(p.scenario)
			if strings.Count(string(data), p.text) != 1 {
				t.Fatalf("%s contains %q %d times, want 1", p.scenario, p.text, strings.Count(string(data), p.text))
			}
			text := strings.Replace(string(data), p.text, p.without, 1)
			_, err := scenario.Parse("", []byte(text))
			if err != nil && strings.Contains(err.Error(), "has no effect") {
				return // another key needs that part, so the scenario is rejected
			}
			seeds := deeptest.Of[uint64](15, subjectSeeds)
			l := Lab{Blind: true} // these runs must fail, and fewer checks cannot make that easier
			if misses(&l, parse(t, p.scenario, text), seeds, seeds) == "" {
				t.Errorf("%s still passes without a part, want a failure:\n%s", p.scenario, text)
			}
		})
	}
}
