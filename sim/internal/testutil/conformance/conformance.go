// Package conformance compares the failover behavior of raftkv/raft with that of a real system's
// Raft library. It runs a scenario produced by sim import on both implementations. Both run in the
// simulator, so the results are deterministic.
package conformance

import (
	"fmt"
	"slices"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// tolerancePercent is the largest accepted difference, relative to the library's result.
const tolerancePercent = 15

// modelRuns is the number of runs on raftkv/raft, which is faster to simulate than the libraries.
const modelRuns = 250

// A Case is an imported scenario and the settings for running it on a Raft library.
type Case struct {
	Scenario []byte         // the output of sim import
	Timeout  vtime.Duration // the timeout in the system's configuration
	Library  []string       // KEY=VALUE assignments that select and configure the library
	Runs     int            // the number of runs on the library
}

// CompareFailover checks that raftkv/raft and the library have similar failover times, measured
// from a crash of the leader to the next leader's election. The p50 and p90 must agree within 15%.
func (c *Case) CompareFailover(t *testing.T) {
	t.Helper()
	const crash = `do = "crash"`
	model := c.failovers(t, modelRuns, crash)
	library := c.failovers(t, c.Runs, crash, c.Library...)
	if len(model) < modelRuns || len(library) < c.Runs {
		t.Fatalf("%d of %d runs on raft/ and %d of %d on the library elected a new leader",
			len(model), modelRuns, len(library), c.Runs)
	}
	for _, p := range []int{50, 90} {
		got := model[len(model)*p/100]
		want := library[len(library)*p/100]
		t.Logf("p%d: %v on raft/, %v on the library (%+d%%)", p, got, want, 100*(got-want)/want)
		if 100*max(got-want, want-got) > tolerancePercent*want {
			t.Errorf("p%d differs by more than %d%%", p, tolerancePercent)
		}
	}
}

// ComparePause checks that pausing the leader causes an election about as often on raftkv/raft as
// on the library. The rates may differ by at most 15 percentage points.
func (c *Case) ComparePause(t *testing.T, length vtime.Duration) {
	t.Helper()
	pause := fmt.Sprintf(`do = "pause", for = %q`, length)
	got := 100 * len(c.failovers(t, modelRuns, pause)) / modelRuns
	want := 100 * len(c.failovers(t, c.Runs, pause, c.Library...)) / c.Runs
	t.Logf("a pause of %v causes an election in %d%% of runs on raft/, %d%% on the library",
		length, got, want)
	if max(got-want, want-got) > tolerancePercent {
		t.Errorf("the percentages differ by more than %d points", tolerancePercent)
	}
}

// failovers injects a fault on the leader of an idle cluster. It returns the sorted times from the
// fault to the next leader's election, omitting runs that elect no new leader.
func (c *Case) failovers(t *testing.T, runs int, fault string, set ...string) []vtime.Duration {
	t.Helper()
	// The fault comes late enough that the servers' timers are out of phase.
	at := fmt.Sprintf("%v..%v", 3*c.Timeout, 5*c.Timeout)
	s := c.read(t, append([]string{
		"num_clients=0", "until_leader=true", "duration=10m",
		fmt.Sprintf(`fault=[{at = %q, node = "leader", %s}]`, at, fault),
	}, set...))

	var all []vtime.Duration
	l := lab.Lab{Unread: lab.Unread{Hash: true, Marks: true}}
	for seed := range uint64(runs) {
		var began, elected vtime.Time
		r := l.Run(s, seed+1, func(r *record.Record) {
			switch {
			case r.Kind == record.FaultBegan && r.Success:
				began = r.At
			case r.Kind == record.BecameLeader && began != 0 && elected == 0:
				elected = r.At
			}
		})

		if r.Violation != nil || began == 0 {
			t.Fatalf("%v, seed %d: fault at %v, violation %v", set, seed+1, began, r.Violation)
		}
		if elected != 0 {
			all = append(all, elected.Sub(began))
		}
	}

	slices.Sort(all)
	return all
}

func (c *Case) read(t *testing.T, set []string) *scenario.Scenario {
	t.Helper()
	in := scenario.Input{Name: "imported.toml", Data: c.Scenario}
	for _, text := range set {
		a, err := scenario.ParseAssignment(text, "test")
		if err != nil {
			t.Fatal(err)
		}
		in.Set = append(in.Set, a)
	}
	s, err := scenario.Read(in)
	if err != nil {
		t.Fatal(err)
	}
	return s.Scenario
}
