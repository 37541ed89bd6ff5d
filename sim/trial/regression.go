package trial

import (
	"testing"

	"raftkv/sim/internal/apps/replay"
	"raftkv/sim/internal/batch/caveat"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// These constants limit the number of events that are simulated in the search for similar runs; see
// [Run]. All saved failures of a test share one budget, so that a test with many fixed failures
// stays fast. The command sim replay searches longer.
const (
	eventsPerTest    = 5_000_000
	maxEventsPerCase = 1_000_000
	minEventsPerCase = 50_000
)

// budgetFor returns the number of events that the search may simulate for each of n saved failures.
func budgetFor(n int) replay.Budget {
	budget := replay.Full
	budget.Events = uint64(min(max(eventsPerTest/n, minEventsPerCase), maxEventsPerCase))
	if testing.Short() {
		budget.Runs = budget.Runs / 10
		budget.Events = budget.Events / 10
	}
	return budget
}

// recheck replays the saved run s, which was read from path. If the run once failed and now passes,
// the failure may only have moved. recheck then searches similar runs (see [Run]), and saves and
// reports the first that fails.
func (f failureDir) recheck(t *testing.T, s scenario.Resolved, path string, budget replay.Budget) {
	t.Helper()
	r := verify(s.Scenario, lab.Controls{})
	isHidden := r.IsKnownFailure()

	var searched replay.Outcome
	if r.difference == nil && replay.NeedsSearch(s.Scenario, s.Saved, &r.Result) {
		searched = replay.Search(s.Scenario, s.Saved, &r.Result, budget)
	}
	if similar := searched.Failing; similar != nil {
		r = verify(similar, searched.Controls)
		if !r.IsKnownFailure() {
			path = f.save(t, similar, &r.Result)
		}
	}
	r.Saved = searched.Compare(s.Saved, &r.Result)
	r.OtherFailures = searched.Others

	switch {
	case !r.passed():
		t.Error(r.report(path, s.Cluster.Server.Protocol, elsewhere(testCommand(t))))
	case isHidden && searched.Runs > 0 && searched.Passed == 0 && !r.Saved.SameFailure:
		t.Error(caveat.AllKnown)
	case r.IsKnownFailure():
		t.Logf("known failure: %q", r.Identity())
	case r.Saved != nil:
		t.Log(r.Saved.Describe(&r.Result))
	}
}
