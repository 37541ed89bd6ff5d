package lab

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestLab_ReuseAfterStop checks that a paused run does not affect the next run in the same
// Lab.
func TestLab_ReuseAfterStop(t *testing.T) {
	t.Parallel()
	var used Lab
	for seed := range deeptest.Of[uint64](35, 300) {
		s := parse(t, "hostile", fmt.Sprintf(hostile, 1+seed%7, seed%5))
		used.RunUntil(s, seed, AfterEvent(1+seed*7%500), nil)
		got := used.Run(s, seed+1, nil)
		want := new(Lab).Run(s, seed+1, nil)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %+v, want %+v as in a new Lab", seed, got, want)
		}
		until := Stop{}
		again := used.RunUntil(s, seed+1, until, nil)
		if !reflect.DeepEqual(*again.Result, want) || again.World.Ending != want.Ending.String() {
			t.Fatalf("seed %d: without a stop %+v, want %+v", seed, again.Result, want)
		}
		if other := new(Lab).RunUntil(s, seed+1, until, nil); !reflect.DeepEqual(again, other) {
			t.Fatalf("seed %d: got the state %+v, want %+v as in a new Lab", seed, again, other)
		}
	}
}

// TestRunUntil_ReportsOnlyDetectedViolation checks that the state of a paused run (a Moment)
// includes a violation only after it has been detected.
func TestRunUntil_ReportsOnlyDetectedViolation(t *testing.T) {
	s := parse(t, "lossy", "duration = \"2s\"\nsettle = \"off\"\n[network]\nloss = 1.0\n")
	before, _ := Until("1999ms")
	if m := new(Lab).RunUntil(s, 1, before, nil); m.Violation != nil || m.World.Violation != nil {
		t.Errorf("before the end: got the violations %+v and %+v, want none", m.Violation, m.World.Violation)
	}
	m := new(Lab).RunUntil(s, 1, Stop{}, nil)
	if m.Violation == nil || m.Result.Status != Violated {
		t.Fatalf("at the end: got %+v, want a violation", m)
	}
	want := inspect.Conviction{
		Check: "finished", Kind: "run", Event: m.Violation.Event, TimeNS: 2e9,
		Message: m.Violation.Message, Category: "sanity",
	}
	if got := m.World.Violation; got == nil || *got != want {
		t.Errorf("the state has %+v, want %+v", got, want)
	}
	var text strings.Builder
	if err := m.World.WriteText(&text, 0); err != nil ||
		!strings.Contains(strings.Join(strings.Fields(text.String()), " "), want.Message) {
		t.Errorf("got the error %v, want none and %q in\n%s", err, want.Message, &text)
	}
	golden.Printf(t, "%s", &text)
}

func TestUntil_ParsesStopTime(t *testing.T) {
	for _, test := range []struct {
		text  string
		at    int64
		fails bool
	}{
		{"1.3s", 1_300_000_999, false},
		{"0s", 999, false},
		{"0.120915s", 120_915_999, false},
		{"0.120915280s", 120_915_280, false},
		{"15ns", 15, false},
		{"", 0, true},
		{"1.3", 0, true},
		{"-1s", 0, true},
	} {
		stop, err := Until(test.text)
		if test.fails {
			golden.Error(t, fmt.Sprintf("%q", test.text), err)
		} else if err != nil {
			t.Errorf("%q: %v", test.text, err)
		}
		if int64(stop.At) != test.at {
			t.Errorf("%q is %d, want %d", test.text, stop.At, test.at)
		}
	}
}
