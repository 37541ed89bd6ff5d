package shrink

import (
	"math"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

func builtIn(t *testing.T, name string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Load("../../../../scenarios/" + name + ".toml")
	if err != nil {
		t.Fatal(err)
	}
	return s.Scenario
}

// A case fails the same way as the run that it was made of, with whatever seed, when it is read from its
// file; and it is small.
func TestACaseFailsWithEverySeed(t *testing.T) {
	for _, test := range []struct {
		scenario string
		check    check.Check
		lines    int
	}{
		{"canary", check.Durability, 14},
		{"lease-drift", check.ReadCurrent, 30},
	} {
		t.Run(test.scenario, func(t *testing.T) {
			small, fails := Shrink(builtIn(t, test.scenario), 1, Options{Events: 3_000_000})
			if !fails || !small.Frozen || small.Violation.Check != test.check || small.Lines() > test.lines {
				t.Fatalf("%v, %+v, %d lines:\n%s", fails, small, small.Lines(), small.Scenario.Short())
			}
			text := small.TOML("a test", 80)
			read, err := scenario.Parse("case.toml", text)
			if err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
			if !strings.Contains(string(text), "\n[expect]\nmin_answered_ratio = 0\n") {
				t.Errorf("once the bug is gone, the case needs answers:\n%s", text)
			}
			hashes := map[string]bool{}
			for _, seed := range []uint64{0, 1, 42, math.MaxUint64} {
				r := new(lab.Lab).Run(read, seed, nil)
				if r.Violation == nil || r.Violation.Check != test.check {
					t.Errorf("seed %d: %+v", seed, r.Violation)
				}
				hashes[r.Hash.String()] = true
			}
			if len(hashes) != 1 {
				t.Errorf("seeds make a difference: %v", hashes)
			}
		})
	}
}

// The same run gives the same case, and a search that is stopped what it has until then.
func TestSearchesRepeat(t *testing.T) {
	s := builtIn(t, "lease-drift")
	first, _ := Shrink(s, 2, Options{Events: 1_000_000})
	again, _ := Shrink(s, 2, Options{Events: 1_000_000})
	if a, b := first.TOML("it", 80), again.TOML("it", 80); string(a) != string(b) {
		t.Errorf("first\n%s, then\n%s", a, b)
	}
	runs := 0
	stopped, fails := Shrink(s, 2, Options{Events: 1_000_000, GoOn: func() bool { runs++; return runs < 10 }})
	if !fails || runs > 12 {
		t.Errorf("%v, after %d runs", fails, runs)
	}
	if v := new(lab.Lab).Run(stopped.Scenario, stopped.Seed, nil).Violation; v == nil {
		t.Errorf("what it had when it was stopped does not fail:\n%s", stopped.Scenario.Short())
	}
}

// What does not fail has no case.
func TestWhatPassesHasNoCase(t *testing.T) {
	if small, fails := Shrink(builtIn(t, "default"), 1, Options{Events: 1_000_000}); fails {
		t.Errorf("%+v", small)
	}
}

const five = `num_nodes = 5
[raft]
waits = {n2 = ["200ms"], n3 = ["250ms"]}
[regions]
n5 = "us"
[[server]]
name = "n2"
drift = 0.001
[[server]]
name = "n4"
drift = 0.002
[[workload.script]]
at = "1s"
client = "c1"
get = "a"
via = "n2"
[[fault]]
do = "crash"
at = "1s"
node = "n2"
[[fault]]
do = "crash"
at = "2s"
nodes = ["n1", "n2", "n3"]
[[fault]]
do = "cut"
at = "3s"
link = {from = "n2", to = "n3"}
[[fault]]
do = "cut"
when = "became_leader n3"
link = {from = "n4", to = "n3"}
[[fault]]
do = "partition"
at = "4s"
groups = [["n1", "n2"], ["n3", "n4", "n5"]]
[[message]]
link = {from = "n1", to = "n2"}
nth = 1
do = "drop"
[[message]]
link = {from = "c1", to = "n4"}
nth = 1
do = "drop"
`

const four = `num_nodes = 4

[raft]
waits = {n2 = ["250ms"]}

[regions]
n4 = "us"

[[server]]
name = "n3"
drift = 0.002

[[workload.script]]
at = "1s"
client = "c1"
get = "a"

[[fault]]
do = "crash"
at = "2s"
nodes = ["n1", "n2"]

[[fault]]
do = "cut"
when = "became_leader n2"
link = {from = "n3", to = "n2"}

[[fault]]
do = "partition"
at = "4s"
groups = [["n1"], ["n2", "n3", "n4"]]

[[message]]
link = {from = "c1", to = "n3"}
nth = 1
do = "drop"
`

// A server that is left out takes with it what concerns it alone; those after it move up.
func TestAServerIsLeftOut(t *testing.T) {
	s, err := scenario.Parse("", []byte(five))
	if err != nil {
		t.Fatal(err)
	}
	removeServer(&s.Cluster, 2)
	if got := string(s.Short()); got != scenario.VersionLine()+four {
		t.Errorf("got\n%s\nwant\n%s", got, four)
	}
}

// Leases rely on clocks: whatever makes one run wrong is weighed against what leases allow for.
func TestFairClocks(t *testing.T) {
	const drifts = "num_nodes = 3\n[[fault]]\ndo = \"clock_drift\"\nat = \"1s\"\nnode = \"n1\"\ndrift = -0.3\n"
	for text, fair := range map[string]bool{
		drifts + "[clock]\nrho = 0.3": true,
		drifts + "[clock]\nrho = 0.2": false,
		drifts:                        false,
		"[[server]]\nname = \"n1\"\ndrift = 0.02\n":     false,
		"[clock]\ndrift = {min = -0.01, max = 0.01}\n":  true,
		"[clock]\ndrift = {min = -0.011, max = 0.01}\n": false,
	} {
		s, err := scenario.Parse("", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if isFair(&s.Cluster) != fair {
			t.Errorf("clocks are fair: %v, in\n%s", !fair, text)
		}
	}
}

// The lease of n1, whose clock is slow, is not over when n2 leads: with another election timeout it would be.
const timely = `num_nodes = 3
num_clients = 1
duration = "1.3s"
settle = "off"
[raft]
waits = {n2 = ["150ms"]}
reads = "lease"
[network]
latency = "5ms"
[[server]]
name = "n1"
drift = -0.5
[[workload.script]]
at = "1.2s"
client = "c1"
get = "k"
via = "n1"
[[fault]]
do = "isolate"
at = "1s"
node = "n1"
`

// A case says the defaults that it relies on, and no others.
func TestACaseSaysWhatItReliesOn(t *testing.T) {
	s, err := scenario.Parse("", []byte(timely))
	if err != nil {
		t.Fatal(err)
	}
	small, fails := Shrink(s, 1, Options{Events: 1})
	if !fails || !small.Frozen {
		t.Fatalf("%v, %+v", fails, small)
	}
	text := string(small.TOML("a test", 100))
	if !strings.Contains(text, "\nelection_timeout = {min = \"150ms\", max = \"300ms\"}\n") {
		t.Errorf("the case does not say its election timeouts:\n%s", text)
	}
	if strings.Contains(text, "snapshot_every") || len(small.Relies) > 3 {
		t.Errorf("it relies on %v", small.Relies)
	}
}

// Where no server waits for anything, nothing is left to chance, and a case has hardly more events than the run that
// it is made of: the timers of a shorter file would add many.
func TestWhatHappensWithoutTimersStaysShort(t *testing.T) {
	s, err := scenario.Parse("history", []byte(`num_nodes = 3
num_clients = 0
duration = "2s"
settle = "off"
[raft]
heartbeat = "off"
election_timeout = "off"
first_leader = "none"
[network]
latency = "100ms"
[storage]
lie_sync = 1.0
[[fault]]
do = "stand"
at = "100ms"
node = "n1"
[[fault]]
do = "crash"
at = "500ms"
nodes = ["n1", "n2", "n3"]
for = "1ms"
[[fault]]
do = "stand"
at = "600ms"
node = "n2"
[expect]
min_answered_ratio = 0
`))
	if err != nil {
		t.Fatal(err)
	}
	if !AnySeed(s) {
		t.Error("it leaves something to chance")
	}
	first := new(lab.Lab).Convict(s, 1, s.Cluster.MaxEvents)
	small, fails := Shrink(s, 1, Options{Events: 1_000_000})
	if text := string(small.Scenario.Short()); !fails || !small.Frozen || small.Events > first.Events*5/4 ||
		!strings.Contains(text, "election_timeout = \"off\"\n") {
		t.Errorf("%v: %d events, the run has %d:\n%s", fails, small.Events, first.Events, text)
	}
}
