package rerun

import (
	"reflect"
	"slices"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/names/claims"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/wholeserver/postmortem"
	"raftkv/sim/record"
)

// In the run under test, n1 loses a write to each of these files, one second apart.
const (
	walFile   = "/srv/wal"
	indexFile = "/srv/index"

	firstLoss, secondLoss = vtime.Time(vtime.Second), vtime.Time(2 * vtime.Second)
)

// The messages of the failure of that run, and of an unrelated one.
const failure, otherFailure = "the checksum is wrong", "the lock is held twice"

// A fakeSimulator returns the failure that fails names for each change. An empty one is a pass.
type fakeSimulator struct {
	fails   func(Change) string
	changes []Change
}

func (s *fakeSimulator) Repeat(c Change) *Run {
	s.changes = append(s.changes, c)
	return newRun(s.fails(c))
}

func (*fakeSimulator) GoroutinesWithoutFaults(uint64) []stacks.Goroutine { return nil }

func newRun(message string) *Run {
	run := &Run{Log: postmortem.NewLog(new(claims.Server), 3), Events: 10, HasPassed: message == ""}
	for i, file := range []string{walFile, indexFile} {
		for _, r := range []record.Record{
			{Kind: record.FaultBegan, Verb: record.PowerLoss, Servers: raft.SetOf(1), Success: true},
			{Kind: record.Printed, Server: 1, Success: true, Text: "loses 1 of 1 unsynced writes to " + file},
		} {
			r.Event, r.At = uint64(i+1), vtime.Time(i+1)*firstLoss
			run.Log.Observe(&r)
		}
	}
	if message != "" {
		run.Violations = []*check.Violation{{Check: check.Agreement, Event: 9, Message: message}}
	}
	return run
}

func newInquiry(fails func(Change) string) (*Inquiry, *fakeSimulator) {
	s := &fakeSimulator{fails: fails}
	e := &Inquiry{Run: *newRun(failure), Results: new(Results), Claims: new(claims.Server), Simulator: s}
	identity, _ := e.identify(&e.Run, e.Violations[0])
	check.SetIdentity(e.Violations[0], identity)
	return e, s
}

// loses reports whether a repetition loses the write to a file at the given time.
func loses(c Change, file string, at vtime.Time) bool {
	return !c.NoFaults && !c.NoLosses && (c.Spares == nil || !c.Spares(file, at))
}

func failsIf(condition bool) string {
	if condition {
		return failure
	}
	return ""
}

func needsIndex(c Change) string { return failsIf(loses(c, indexFile, secondLoss)) }

func TestLosses_AreBlamedOnlyWithEvidence(t *testing.T) {
	for _, test := range []struct {
		name  string
		fails func(Change) string
		want  postmortem.Lossless
	}{
		{"unrelated to losses", func(Change) string { return failure }, postmortem.FailsAlike},
		{"needs a loss", needsIndex, postmortem.Passes},
		{"hides another failure", func(c Change) string {
			if !loses(c, indexFile, secondLoss) {
				return otherFailure
			}
			return failure
		}, postmortem.FailsOtherwise},
		{"a race that recurs once without losses", func(c Change) string {
			return failsIf(needsIndex(c) != "" || c.Timing == timings)
		}, postmortem.FailsAlike},
		{"a race that any change removes", func(Change) string { return "" }, postmortem.Uncertain},
		{"one control run passes", func(c Change) string {
			return failsIf(needsIndex(c) != "" && c.Timing != 2)
		}, postmortem.Passes},
		{"two control runs pass", func(c Change) string {
			return failsIf(needsIndex(c) != "" && c.Timing > 2)
		}, postmortem.Uncertain},
		{"early timing makes the second loss miss", func(c Change) string {
			return failsIf(needsIndex(c) != "" && (c.Timing == 0 || c.After == secondLoss))
		}, postmortem.Passes},
	} {
		e, s := newInquiry(test.fails)
		if got := e.testLossless(e.Violations[0]); got != test.want || len(s.changes) > controlRunsMax {
			t.Errorf("%s: got %s after %d repetitions, want %s after at most %d",
				test.name, losslessNames[got], len(s.changes), losslessNames[test.want], controlRunsMax)
		}
	}
}

func TestLosses_AreNarrowedUnlessTheRunIsLong(t *testing.T) {
	for events, want := range map[uint64]postmortem.Reruns{
		10:            {Lossless: postmortem.Passes, Harmless: []string{walFile}},
		controlEvents: {Lossless: postmortem.Untested},
	} {
		e, _ := newInquiry(needsIndex)
		if got := e.testLosses(e.Violations[0], events); !reflect.DeepEqual(got, want) {
			t.Errorf("%d events: got %+v, want %+v", events, got, want)
		}
	}
}

func TestResults_RestoredTestsNeedNoRepetition(t *testing.T) {
	first, _ := newInquiry(needsIndex)
	want := first.testLosses(first.Violations[0], first.Events)
	e, s := newInquiry(needsIndex)
	e.Restore(append([]LossTest{{Event: 9, Message: failure, Lossless: "misspelled"}}, first.LossTests()...))
	if got := e.testLosses(e.Violations[0], e.Events); !reflect.DeepEqual(got, want) || len(s.changes) > 0 {
		t.Errorf("got %+v after %d repetitions, want %+v after none", got, len(s.changes), want)
	}
}

func TestRepeats_ComparesTheSavedLosses(t *testing.T) {
	e, _ := newInquiry(needsIndex)
	for _, test := range []struct {
		name, losses string
		want         bool
	}{{failure, "", true}, {failure, "needed", true}, {failure, "irrelevant", false}, {otherFailure, "", false}} {
		if got := e.Repeats(test.name, test.losses); got != test.want {
			t.Errorf("Repeats(%q, %q) = %v, want %v", test.name, test.losses, got, test.want)
		}
	}
}

func TestKnownFailures_MustCoverEveryViolation(t *testing.T) {
	e, _ := newInquiry(needsIndex)
	e.Claims.KnownFailures = []string{"the checksum*"}
	if got := e.KnownAs(e.Violations[0]); !e.IsKnown() || !slices.Equal(got, e.Claims.KnownFailures) {
		t.Errorf("the failure is known as %q, want %q", got, e.Claims.KnownFailures)
	}
	e.Violations = append(e.Violations, newRun(otherFailure).Violations...)
	if e.IsKnown() {
		t.Error("the run counts as known, although its second violation is new")
	}
}

func TestRunWithoutFaults_IsRepeatedOnce(t *testing.T) {
	e, s := newInquiry(needsIndex)
	calm := e.withoutFaults()
	if e.withoutFaults() != calm || e.healthyLog() != calm.Log || len(s.changes) != 1 || !s.changes[0].NoFaults {
		t.Errorf("got the repetitions %+v, want one without faults, whose log is the healthy one", s.changes)
	}
}
