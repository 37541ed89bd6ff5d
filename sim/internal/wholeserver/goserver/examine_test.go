package goserver_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func TestGoroutines(t *testing.T) {
	t.Parallel()
	const ms = vtime.Millisecond
	for _, c := range []struct {
		flags, faults, state string
		least, most          vtime.Duration
	}{
		{"", "", "chan receive", 80 * ms, 100 * ms},
		{"", `, {do = "pause", at = "50ms", node = "n1", for = "1s"}`, "chan receive", 80 * ms, 100 * ms},
		{"-busy", "", "running", 0, 0},
	} {
		s := load(t, describe(t, c.flags, ""), small(`{do = "crash", at = "100ms", node = "n2"}`+c.faults))
		all := inspect.Goroutines(&s.Cluster, 1, lab.AfterInstant(vtime.Time(100*ms)))
		i := slices.IndexFunc(all, func(g stacks.Goroutine) bool {
			return slices.ContainsFunc(g.Frames, func(f stacks.Frame) bool { return f.Function == "main.main" })
		})
		if i < 0 || all[i].State != c.state || all[i].Waited < c.least || all[i].Waited > c.most {
			t.Errorf("%+v: got\n%s", c, stacks.Format(all))
		}
	}
}

// TestGoroutinesAtAnyEvent stops processes in the middle of their startup, writes, and syncs.
func TestGoroutinesAtAnyEvent(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "", ""), small())
	hasStarted := false
	for event := uint64(1); event < 30; event++ {
		all := inspect.Goroutines(&s.Cluster, 1, lab.AfterEvent(event))
		if hasStarted && len(all) == 0 {
			t.Errorf("no goroutines after event %d", event)
		}
		hasStarted = len(all) > 0
	}
}

// TestHangIdentities also checks that the runtime reports who has locked a mutex.
func TestHangIdentities(t *testing.T) {
	t.Parallel()
	for bug, want := range map[string]string{
		"lock-leak":   "hang in main.keepLock",
		"rwlock-leak": "hang in main.keepWriteLock",
		"double-lock": "hang in main.passGate",
		"cond-leak":   "hang in main.awaitSignal",
		"busy-loop":   "hang in main.spin",

		"generic-lock-leak": "hang in main.(*guarded[...]).keep[...]",
	} {
		s := load(t, describe(t, "-bug "+bug, `limits.recovery = "2s"`), small())
		if r := new(lab.Lab).Run(s, 1, nil); r.Identity() != want {
			t.Errorf("%s: the identity is %q, want %q", bug, r.Identity(), want)
		}
	}
}

// TestALeakedGoroutineIsBlocked has a goroutine that holds a mutex, and that the profile
// goroutineleak has marked. If it counted as running, the function that locked would be blamed.
func TestALeakedGoroutineIsBlocked(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-bug profiled-send", `limits.recovery = "2s"`), small())
	isMarked := false
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		isMarked = isMarked || (r.Kind == record.Printed && strings.HasSuffix(r.Text, "leaked goroutines: 1"))
	})
	if want := "hang in main.notify"; !isMarked || r.Identity() != want {
		t.Errorf("the goroutine is marked: %v; the identity is %q, want %q", isMarked, r.Identity(), want)
	}
}

func TestLossesAreNarrowed(t *testing.T) {
	t.Parallel()
	_, failure := explain(t, "-bug no-sync -pidfile", "", powerLoss)
	if !strings.Contains(failure, "writes to /srv/data/wal/log") || strings.Contains(failure, "data/pid") ||
		!strings.Contains(failure, "2 losses") {
		t.Errorf("want only the loss of the log, out of 2:\n%s", failure)
	}
}

func TestMachinesIncludeTheWorkload(t *testing.T) {
	t.Parallel()
	s := load(t, describeAlone(t, "", ""), alone())
	var programs []string
	for _, m := range inspect.Machines(&s.Cluster, 1, lab.AfterInstant(vtime.Time(2*vtime.Second))) {
		programs = append(programs, m.Program)
	}
	if want := []string{"SERVER", "SERVER", "WORKLOAD"}; !slices.Equal(programs, want) {
		t.Errorf("got the programs %q, want %q", programs, want)
	}
}
