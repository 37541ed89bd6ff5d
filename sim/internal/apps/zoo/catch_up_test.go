package zoo

import (
	"errors"
	"os/exec"
	"testing"

	"raftkv/sim/internal/lab"
)

const receivesChunk = "\tn.receiveChunk(m)\n"

// With these bugs, a follower stays behind until a later snapshot or leader helps it.
var (
	joinerRejectsSnapshot = Bug{Name: "joiner rejects snapshot", Changes: []Change{{"raft/snapshot.go",
		receivesChunk, "\tif !m.Membership.Members().Has(n.id) {\n\t\treturn false\n\t}\n" + receivesChunk}}}
	snapshotRepeats = Bug{Name: "snapshot repeats", Changes: []Change{{"raft/snapshot.go",
		"follower.nextIndex <= n.log.base }", "follower.nextIndex <= n.log.base || " +
			"n.log.base > 0 && follower.nextIndex == n.log.base+1 && follower.snapshot.Index == n.snapshot.Index }"}}}
	transferStartsOver = Bug{Name: "transfer starts over", Changes: []Change{{"raft/snapshot.go",
		receivesChunk, receivesChunk + "\tif m.Done && m.LastIncluded.Index == 500 {\n" +
			"\t\tn.incoming.data = nil\n\t\treturn false\n\t}\n"}}}
	requestNeverTimesOut = Bug{Name: "request never times out", Changes: []Change{
		{"raft/progress.go", "\tmatchIndex Index\n", "\tmatchIndex Index\n\tstuck bool\n"},
		{"raft/pipeline.go", "follower.down = true\n",
			"follower.down = true\n\tfollower.stuck = follower.stuck || len(follower.inflight) > 0\n"},
		{"raft/replication.go", "\tcase follower.replicating:\n\t\tn.checkInflight",
			"\tcase follower.stuck:\n\tcase follower.replicating:\n\t\tn.checkInflight"},
	}}
)

func TestBugThatPassesGetsARemark(t *testing.T) {
	for _, test := range []struct {
		bug          *Bug
		name, remark string
		overrides    []string
	}{
		{&joinerRejectsSnapshot, "join-under-load", "no catch-up", nil},
		{&joinerRejectsSnapshot, "join-under-load", "no catch-up",
			[]string{"network.loss=0.05", "network.bandwidth=1MB", "workload.timeout=60ms", "fault[0].at=10s"}},
		{&snapshotRepeats, "snapshot-under-load", "no catch-up", nil},
		{&transferStartsOver, "snapshot-under-load", "no catch-up", []string{"raft.snapshot_chunk=8"}},
		{&requestNeverTimesOut, "restart-then-transfer", "no catch-up", nil},
		{&onlyFirstCampaigns, "short-pause", "no failover", nil},
	} {
		r := built(t, test.bug).runRecovery(t, test.name, 1, test.overrides...)
		if r.Status != lab.Pass || !r.hasRemark(test.remark) {
			t.Errorf("%s %v with %q: %v with %v", test.name, test.overrides, test.bug.Name, r.Status, r.Caveats)
		}
		r = correctProgram(t).runRecovery(t, test.name, 1, test.overrides...)
		if r.Status != lab.Pass || len(r.Caveats) > 0 {
			t.Errorf("%s %v: %v with %v", test.name, test.overrides, r.Status, r.Caveats)
		}
	}
}

func TestQuietEndRequiresCatchingUp(t *testing.T) {
	if r := built(t, &joinerRejectsSnapshot).runRecovery(t, "join-after-load", 1); r.Status != lab.Violated {
		t.Errorf("got %+v, want a violation", r)
	}
}

// TestFailureThatDoesNotRepeatIsNondeterministic has a bug that only the first run of a process meets.
func TestFailureThatDoesNotRepeatIsNondeterministic(t *testing.T) {
	const handler = "func (n *Node) onTimeoutNow(out *output) {\n"
	p := built(t, &Bug{Name: "panics once", Changes: []Change{{"raft/transfer.go", handler,
		"var hasPanicked bool\n\n" + handler + "\tif !hasPanicked {\n\t\thasPanicked = true\n\t\tpanic(1)\n\t}\n"}}})
	output, err := p.command(t.Context(), "sweep", "default", "-seeds", "1", "-keep", "0",
		"-set", `fault=[{at="50ms",do="transfer_leader",node="n2"}]`).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 4 {
		t.Errorf("got %v, want exit code 4:\n%s", err, output)
	}
}

// TestShrink_SaysThatAFailureDidNotRepeat has a bug that only the first or the second run of a process meets.
func TestShrink_SaysThatAFailureDidNotRepeat(t *testing.T) {
	const handler = "func (n *Node) onTimeoutNow(out *output) {\n"
	for run, code := range map[string]int{"1": 0, "2": 2} {
		p := built(t, &Bug{Name: "panics once", Changes: []Change{{"raft/transfer.go", handler,
			"var runs int\n\n" + handler + "if runs++; runs == " + run + " { panic(1) }\n"}}})
		const shrink = `shrink default@1 -q -events 20000 -set fault=[{at="50ms",do="transfer_leader",node="n2"}]`
		p.expectExit(t, shrink, code, "did not repeat")
	}
}
