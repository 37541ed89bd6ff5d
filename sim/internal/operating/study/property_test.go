package study

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/deeptest"
)

const (
	isolation    = "fault = [{at = '1s', do = 'isolate', node = 'leader', for = '900ms'}]\n"
	leaderCrash  = "fault = [{at = '1s', do = 'crash', node = 'leader', for = '2s'}]\n"
	followerDown = "fault = [{at = '1s', do = 'crash', node = 'n3', for = '1s'}]\n"
)

// worseSettings has, for every metric, two settings of which the second is worse by construction.
var worseSettings = []struct{ metrics, text, key, better, worse string }{
	// The longer timeout sits the isolation out, and so would win a tie by its fewer elections.
	{"outage downtime leaderless failover answered throughput answers", isolation,
		"raft.election_timeout", "150ms..200ms", "1s..2s"},
	{"elections", isolation, "raft.election_timeout", "1s..2s", "150ms..200ms"},
	{"split", leaderCrash + "raft.pre_vote = false\nnetwork.latency = '10ms'",
		"raft.election_timeout", "150ms..900ms", "150ms..160ms"},
	{"p50 p99 longest read_p50 read_p99 write_p50 write_p99 lag", "", "network.latency", "2ms", "5ms"},
	{"staleness", "raft.reads = 'stale'", "network.latency", "1ms", "20ms"},
	{"messages bytes writes syncs entries", "", "num_nodes", "3", "5"},
	{"resent", "", "network.loss", "0", "0.05"},
	{"catch_up marginless", followerDown, "fault[0].for", "500ms", "1s"},
	{"standstill", "fault = [{at = '1s', do = 'crash', nodes = ['n2', 'n3'], for = '1s'}]",
		"fault[0].for", "500ms", "1s"},
	{"snapshots", followerDown + "raft.snapshot_every = 5", "raft.trailing_entries", "1000", "0"},
	{"recovery", leaderCrash + "groups.count = 5", "raft.election_timeout", "150ms..200ms", "500ms..600ms"},
}

func TestStudy_NeverRecommendsAWorseSetting(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	checks.Set(strconv.Itoa(deeptest.Of(1, 10)))
	uncovered := MetricNames()
	for _, c := range worseSettings {
		file := filepath.Join(t.TempDir(), "s.toml")
		text := `num_nodes = 3
			duration = "8s"
			workload = {stop = "end", arrivals.rate = 20, route = "discover", retry = "50ms", timeout = "200ms", ` +
			`give_up = "500ms"}` + "\n" + c.text
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for by := range strings.FieldsSeq(c.metrics) {
			uncovered = slices.DeleteFunc(uncovered, func(name string) bool { return name == by })
			t.Run(by, func(t *testing.T) {
				rapid.Check(t, func(rt *rapid.T) {
					values := rapid.Permutation([]string{c.better, c.worse}).Draw(rt, "values")
					first := rapid.IntRange(1, 1_000_000).Draw(rt, "first seed")
					r := studyOf(t, file, by, fmt.Sprint(first, "-", first+14), c.key+"="+strings.Join(values, ","))
					worse := slices.Index(values, c.worse)
					if !r.By.worse(r.mean(worse), r.mean(1-worse)) {
						rt.Fatalf("got %v for %s, want it worse than %v", r.mean(worse), c.worse, r.mean(1-worse))
					}
					if r.Status() == Answered && r.choice == worse {
						rt.Fatal(r.Summary())
					}
				})
			})
		}
	}
	if len(uncovered) > 0 {
		t.Errorf("worseSettings lacks %v", uncovered)
	}
}

func TestSummary_ClaimsNoSoleWinnerAfterATie(t *testing.T) {
	r, _ := fakeReport(t, "1-70", [2]float64{100, 5}, [2]float64{105, 2})
	if r.choice != 1 || strings.Contains(r.Summary(), "No other setting is as good") {
		t.Errorf("want the second setting, and no claim that the first is worse: %s", r.Summary())
	}
}
