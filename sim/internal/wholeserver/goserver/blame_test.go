package goserver_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestARaceIsNotBlamedOnALoss has a harmless file whose loss changes the server's random numbers.
func TestARaceIsNotBlamedOnALoss(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-bug late-apply -banner", "known_failures = ['wrong read, only if unsynced*']"), `
num_nodes = 1
num_clients = 1
fault = [{at = "150ms", do = "power_loss", node = "n1", for = "10ms"}]
workload = {keys = {count = 1}, requests_per_client = 40, mix = {write = 1, get = 1}}
expect.min_answered_ratio = 0`)
	isFound := false
	for seed := range deeptest.Of[uint64](6, 30) {
		r := new(lab.Lab).Run(s, seed, nil)
		if strings.Contains(r.Identity(), "only if") {
			t.Errorf("seed %d has the identity %q", seed, r.Identity())
		}
		isFound = isFound || (r.Status == lab.Violated && !r.IsKnownFailure())
	}
	if !isFound {
		t.Error("the race is missed, or hidden by the known failure")
	}
}

func TestAHarmlessBusyLoopIsNotBlamed(t *testing.T) {
	deeptest.Only(t, "simulates seconds of computation")
	t.Parallel()
	s := load(t, describe(t, "-busy -bug lock-leak", `limits.recovery = "2s"`), small())
	if r := new(lab.Lab).Run(s, 1, nil); r.Identity() != "hang in main.keepLock" {
		t.Errorf("got the identity %q", r.Identity())
	}
}

func TestABusyLoopGetsAWarning(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"", "-busy"} {
		r := new(lab.Lab).Run(load(t, describe(t, flags, ""), strings.Replace(small(), "= 15", "= 5", 1)), 1, nil)
		isWarned := slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == "spinning" })
		if r.Status != lab.Pass || isWarned != (flags != "") {
			t.Errorf("flags %q: status %v with the caveats %v", flags, r.Status, r.Caveats)
		}
	}
}

// TestCrashLoopBeginsWithItsEvidence has a server that needs a file which it does not sync.
func TestCrashLoopBeginsWithItsEvidence(t *testing.T) {
	t.Parallel()
	r, failure := explain(t, "-bug unsynced-members", `limits.recovery = "5s"`, `num_nodes = 3
duration = "3s"
heal = ["n1", "n3"]
storage.reorder = 0.0
fault = [{at = "2.5s", do = "power_loss", node = "n3", for = "100ms"}, {at = "2.9s", do = "isolate", node = "n1"}]`)
	reason := strings.Index(failure, "cannot join")
	loss := strings.Index(failure, "/srv/data/members")
	if reason < 0 || loss < reason || strings.Contains(failure[:loss], "is ready") {
		t.Errorf("want the server's error and then the loss:\n%s", failure)
	}
	if len(r.Hints) > 0 || len(r.Faults) > 0 {
		t.Errorf("got the hints %v and the faults %v, want none", r.Hints, r.Faults)
	}
}

// TestAHangTestsItsLosses has a deadlock that needs a lost file, and one that follows a harmless loss.
func TestAHangTestsItsLosses(t *testing.T) {
	t.Parallel()
	for bug, needsLoss := range map[string]bool{"unsynced-members-hang": true, "lock-leak -banner": false} {
		r, failure := explain(t, "-bug "+bug, `limits.recovery = "5s"`, powerLoss)
		if r.Identity() != "hang in main.keepLock" {
			t.Errorf("%s: got the identity %q", bug, r.Identity())
		}
		for words, want := range map[string]bool{
			"cannot join": needsLoss, " cause ": needsLoss, "/srv/data/members": needsLoss, "also occurs": !needsLoss,
		} {
			if strings.Contains(failure, words) != want {
				t.Errorf("%s: want %q: %v; got\n%s", bug, words, want, failure)
			}
		}
	}
}

func TestAHealedPartitionIsOmitted(t *testing.T) {
	t.Parallel()
	r, failure := explain(t, "-bug lock-leak", `limits.recovery = "2s"`, `num_nodes = 3
duration = "3s"
heal = ["n1", "n2"]
fault = [{at = "2s", do = "partition", groups = [["n2"]]}, {at = "2s", do = "partition", groups = [["n3"]]}]`)
	if len(r.Faults) != 1 || r.Faults[0].Number != 2 {
		t.Errorf("got the faults %v, want only the partition of n3:\n%s", r.Faults, failure)
	}
}

// TestAKindThatNeverSucceedsIsQuoted runs clients that send no append.
func TestAKindThatNeverSucceedsIsQuoted(t *testing.T) {
	t.Parallel()
	path := describeFrom(t, "lists.toml", "")
	edit(t, path, "RPUSH {key} {value}", "RPUSH{key}{value}")
	r, verdict := verdictOf(load(t, path, strings.Replace(small(), ", delete = 1", "", 1)))
	if r.Status != lab.Pass || !strings.Contains(verdict, "final append of key simlist [500 ERR syntax]") {
		t.Errorf("got\n%s", verdict)
	}
	r, _ = verdictOf(load(t, path, strings.Replace(small(), "delete = 1", "append = 1", 1)))
	if c := r.Requests[len(r.Requests)-1]; c.Kind != "append" || c.Failure != "500 ERR syntax" {
		t.Errorf("got the count %+v", c)
	}
}
