package explore

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestEveryInputHasAnAct checks that an unrestricted scope delivers every kind of input defined by
// package raft.
func TestEveryInputHasAnAct(t *testing.T) {
	full := Scope{
		Commands: 1, Crashes: 1, Heartbeats: 1, Snapshots: 1, Reads: 1, Transfers: 1, Unreachable: 1,
		EarlyTimeouts: true, Changes: changes("n1,n2"),
	}
	if omitted := full.omittedInputs(inputKinds()); len(omitted) > 0 {
		t.Errorf("no act delivers %q", omitted)
	}
	future := append(inputKinds(), inputKind{input: raft.InputTypeCount}, inputKind{raft.Timeout, raft.TimerCount})
	if omitted := full.omittedInputs(future); len(omitted) != 2 {
		t.Errorf("with a new input type and a new timer, the report lists %q as left out; want both", omitted)
	}
}

// TestExcludedActsAreReported checks that the report names every action that a scope excludes.
func TestExcludedActsAreReported(t *testing.T) {
	empty := Scope{Servers: 3, Terms: 1}
	for a := range actionCount {
		name := actionInfo[a].name
		if listed := name != "" && slices.Contains(empty.leftOut(), name); listed != (empty.limit(a) == 0) {
			t.Errorf("act %d has limit %d, listed as left out: %v", a, empty.limit(a), listed)
		}
	}
}

// TestSnapshotBeforeItsEntries checks that the search reports no false violation when a snapshot
// becomes durable before the entries that it covers. Those entries count as durable because the
// snapshot contains them. The tests of package raft cover the restart from such a snapshot.
func TestSnapshotBeforeItsEntries(t *testing.T) {
	scope := Scope{Servers: 3, Terms: 1, Snapshots: 1, Heartbeats: 1, SlowDisks: true, Crashes: deeptest.Of(0, 1)}
	got := Explore(scope, Options{})
	if !got.Done || got.Violation != nil {
		t.Errorf("%+v after %q", got.Violation, got.History)
	}
}

// TestSearchOfAnOlderModel checks that a search saved under an older ModelVersion is rejected,
// whichever binary saved it, because its states represent different executions.
func TestSearchOfAnOlderModel(t *testing.T) {
	for _, format := range []string{"raftkv-explore 1\n", "raftkv-explore 2\n", "raftkv-explore 3\n"} {
		got := Explore(Scope{Servers: 1, Terms: 1}, Options{Resume: strings.NewReader(format)})
		if !IsSaved([]byte(format)) || !errors.Is(got.Err, errOtherModel) || got.Done {
			t.Errorf("%q: %+v", format, got)
		}
	}
}

// TestUnreadableSearch checks that a truncated file is rejected, and that a file in the earlier
// encoding is attributed to another binary.
func TestUnreadableSearch(t *testing.T) {
	scope := Scope{Servers: 2, Terms: 1, Commands: 1}
	saved := new(strings.Builder)
	calls := 0
	Explore(scope, Options{
		Continue: func() bool { calls++; return calls < 4 },
		Save:     func(write func(io.Writer) error) error { return write(saved) },
	})
	if _, err := resume(strings.NewReader(saved.String()), &scope, ""); err != nil {
		t.Fatal(err)
	}
	for n := saved.Len() - 1; n >= 0; n -= 17 {
		if _, err := resume(strings.NewReader(saved.String()[:n]), &scope, ""); err == nil {
			t.Errorf("resumed from %d of %d bytes", n, saved.Len())
		}
	}
	earlier := savedFormat() + "f\x7f\x03\x01\x01\x0bsavedHeader"
	if _, err := resume(strings.NewReader(earlier), &scope, ""); !errors.Is(err, errOtherProgram) {
		t.Errorf("got %v, want %v", err, errOtherProgram)
	}
}
