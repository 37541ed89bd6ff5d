package command

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// A sweptLimit is a scenario with three servers and a closed loop, and the key of a limit for it.
type sweptLimit struct {
	name, key string
	seconds   int    // the duration
	thinkTime string // of the clients
	cluster   string // the other lines of the scenario
}

const sweptP50, sweptP99, sweptOutage = "max_cost.p50", "max_cost.p99", "max_unavailable"

// text returns the scenario with the given pace of its workload.
func (c sweptLimit) text(pace string) string {
	return fmt.Sprintf("num_nodes = 3\nduration = '%ds'\nworkload = {stop = 'end', retry = '50ms', %s}\n%s\n",
		c.seconds, pace, c.cluster)
}

// figures runs a scenario without a limit, and returns the figure that c limits for each seed.
func (c sweptLimit) figures(t *testing.T, text string, seeds int) (all []time.Duration) {
	t.Helper()
	s, err := scenario.Parse("s.toml", []byte(text))
	if err != nil {
		t.Fatalf("%s%v", text, err)
	}
	l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	for seed := range uint64(seeds) {
		r := l.Run(s, seed+1, nil)
		all = append(all, map[string]time.Duration{
			sweptP50:    time.Duration(r.Numbers.Latency.P50),
			sweptP99:    time.Duration(r.Numbers.Latency.P99),
			sweptOutage: time.Duration(r.Unavailable),
		}[c.key])
	}
	return all
}

// sweepWithLimit returns the exit code of a sweep of text, and the number of runs that passed.
func (c sweptLimit) sweepWithLimit(t *testing.T, text string, limit time.Duration, seeds int) (code, passed int) {
	t.Helper()
	mustWrite(t, "s.toml", fmt.Sprintf("%sexpect.%s = '%dus'\n", text, c.key, limit.Microseconds()))
	return sweepPasses(t, fmt.Sprintf("s.toml -seeds 1-%d", seeds))
}

// sweepPasses returns the exit code of a sweep of one scenario, and the number of runs that passed.
func sweepPasses(t *testing.T, args string) (code, passed int) {
	t.Helper()
	code, stdout, stderr := typed("sweep -keep 0 -json " + args)
	var report struct{ Scenarios []struct{ Passed int } }
	if err := json.Unmarshal([]byte(stdout), &report); err != nil || len(report.Scenarios) != 1 {
		t.Fatalf("sim sweep %s: %v\n%s%s", args, err, stdout, stderr)
	}
	return code, report.Scenarios[0].Passed
}

// check takes the right answers from runs of the same seeds at a constant rate. A limit that all of
// them meet with a margin of 1.5 must pass the sweep, and one that all miss by that margin no run.
// It returns the number of runs whose own requests meet the second limit.
func (c sweptLimit) check(t *testing.T, seeds int) (hidden int) {
	t.Chdir(t.TempDir())
	text := c.text("think_time = '" + c.thinkTime + "'")
	rate := min(100, 1500/c.seconds)
	steady := c.figures(t, c.text(fmt.Sprintf("arrivals = {rate = %d, dist = 'constant'}", rate)), seeds)
	own := c.figures(t, text, seeds)

	// The scenario's own requests must meet the limit too. They may all wait for the same timeout.
	met := max(slices.Max(steady)*3/2, slices.Max(own)+time.Millisecond)
	if code, passed := c.sweepWithLimit(t, text, met, seeds); code != exitPass || passed != seeds {
		t.Errorf("%s = %v: got exit code %d and %d passes, want %d passes. At %d a second, it is at most %v.\n%s",
			c.key, met, code, passed, seeds, rate, slices.Max(steady), text)
	}
	missed := slices.Min(steady) * 2 / 3
	if code, passed := c.sweepWithLimit(t, text, missed, seeds); code == exitPass || passed != 0 {
		t.Errorf("%s = %v: got exit code %d and %d passes, want none. At %d a second, it is at least %v.\n%s",
			c.key, missed, code, passed, rate, slices.Min(steady), text)
	}

	for _, figure := range own {
		if figure <= missed {
			hidden++
		}
	}
	t.Logf("%s: met %v, missed %v, which %d of %d runs hide", c.key, met, missed, hidden, seeds)
	return hidden
}

func leaderFault(verb, lasts string) string {
	return fmt.Sprintf("fault = [{at = '2s', do = '%s', node = 'leader', for = '%s'}]", verb, lasts)
}

func TestSweep_AgreesWithAConstantRate(t *testing.T) {
	for _, test := range []struct {
		sweptLimit
		hides bool // only steady requests can detect the miss in some runs
	}{
		{sweptLimit{"silent leader", sweptP99, 6, "20ms", leaderFault("power_loss", "2s")}, true},
		{sweptLimit{"brief stall", sweptP99, 10, "20ms", leaderFault("stall_store", "300ms")}, true},
		{sweptLimit{"sparse load", sweptOutage, 6, "4s", leaderFault("pause", "3s")}, true},
		{sweptLimit{"rare outage", sweptP99, 100, "2s", "num_clients = 20\n" + leaderFault("crash", "5s")}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if hidden := test.check(t, deeptest.Of(8, 100)); test.hides && hidden == 0 {
				t.Error("every run misses the limit by itself, so the case does not test steady requests")
			}
		})
	}
}

func TestSweep_AgreesWithAConstantRateInGeneratedCases(t *testing.T) {
	deeptest.Only(t, "each case takes four sweeps of 100 seeds")
	for number := range uint64(6) {
		r := rand.New(rand.NewPCG(number, 0))
		choose := func(all ...string) string { return all[r.IntN(len(all))] }
		verb := []string{"crash", "power_loss", "pause", "isolate", "stall_store", "restart"}[number%6]
		c := sweptLimit{
			key:       choose(sweptP99, sweptP99, sweptOutage, sweptP50),
			seconds:   6 + r.IntN(5),
			thinkTime: choose("20ms", "200ms", "1s"),
			cluster: fmt.Sprintf("num_clients = %s\nraft.election_timeout = '%s'\n%s", choose("2", "3", "8"),
				choose("150ms..300ms", "400ms..800ms"), leaderFault(verb, choose("500ms", "1500ms", "3s"))),
		}
		t.Run(fmt.Sprint(number), func(t *testing.T) { c.check(t, 100) })
	}
}

// TestSweep_RarelyPassesANarrowMiss sweeps the example of scenarios.md, whose failover delays just over
// 1% of the requests. Steady requests may exceed a limit by a tenth, so a few runs can pass.
func TestSweep_RarelyPassesANarrowMiss(t *testing.T) {
	inLimits(t)
	const example = "steady/fail-brief-failover.toml -seeds 1-20"
	if code, passed := sweepPasses(t, example); code != exitUndecided || passed > 3 {
		t.Errorf("got exit code %d and %d passes, want %d and at most 3", code, passed, exitUndecided)
	}
	const constant = " -set workload={arrivals={rate=100,dist='constant'},retry='50ms'}"
	if code, passed := sweepPasses(t, example+constant); code != exitViolation || passed != 0 {
		t.Errorf("at a constant rate, got exit code %d and %d passes, want %d and none", code, passed, exitViolation)
	}
}

func TestSavedRun_KeepsAPercentileBeyondGiveUpUntested(t *testing.T) {
	checkSteps(t, threeServers+`duration = "10s"
fault = [{at = "3s", do = "crash", nodes = ["n1", "n2"], for = "5s"}]
workload = {arrivals.rate = 50, retry = "100ms", give_up = "1s"}
expect.max_cost.p99 = "30s"`,
		verdictStep{exitUndecided, "run -q -seed 1 s.toml -out saved"}, verdictStep{exitUndecided, "replay -q saved"},
		verdictStep{exitUndecided, "run -q -seed 2 saved/scenario.toml"})
}

func TestSweep_AdvisedLoadWaitsForASilentLeader(t *testing.T) {
	inLimits(t)
	const advised = "steady/fail-power-loss.toml -seeds 1-3 -set workload.arrivals={rate=100,dist='constant'}"
	if code, passed := sweepPasses(t, advised); code != exitViolation || passed != 0 {
		t.Errorf("got exit code %d and %d passes, want %d and none", code, passed, exitViolation)
	}
}
