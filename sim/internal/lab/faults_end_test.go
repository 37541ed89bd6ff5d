package lab

import (
	"reflect"
	"slices"
	"testing"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestFaultEnded_RecordedWhenLastEffectEnds checks that a fault that is not instantaneous has
// exactly one FaultEnded record, emitted when its last effect ends. Other faults can wait for that
// record with "after" or when = "fault_ended", and must start at the same time.
func TestFaultEnded_RecordedWhenLastEffectEnds(t *testing.T) {
	const atOnce, never = 0, -1
	for _, test := range []struct {
		first, then string
		ends        vtime.Duration
	}{
		{`do = "crash", node = "n2", for = "100ms"`, ``, 600 * ms},
		{`do = "crash", node = "n2"`, `{at = "700ms", do = "restart", node = "n2"}`, 700 * ms},
		{`do = "crash", node = "n2", for = "1s"`, `{at = "700ms", do = "restart", node = "n2"}`, 700 * ms},
		{`do = "crash", nodes = ["n2", "n3"]`,
			`{at = "700ms", do = "restart", node = "n2"}, {at = "800ms", do = "restart", node = "n3"}`, 800 * ms},
		{`do = "pause", nodes = ["n2", "n3"]`,
			`{at = "700ms", do = "resume", node = "n3"}, {at = "800ms", do = "resume", node = "n2"}`, 800 * ms},
		{`do = "isolate", node = "n2"`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "partition", groups = [["n2"]]`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "cut", link = {from = "n1", to = "n2"}`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "slow_link", node = "n2", by = "5ms"`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "clog", node = "n2"`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "loss", node = "n2", rate = 0.1`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "duplicate", node = "n2", rate = 0.1`, `{at = "700ms", do = "heal"}`, 700 * ms},
		{`do = "stall_disk", node = "n2"`, `{at = "700ms", do = "heal"}`, never}, // lasts until the healing phase
		{`do = "heal"`, ``, atOnce},
		{`do = "clock_jump", node = "n2", jump = "5ms"`, ``, atOnce},
		{`do = "transfer_leader", node = "n2"`, ``, 517 * ms}, // ends when n2 becomes leader
		{`do = "stand", node = "n2"`, ``, atOnce},
		{`do = "rot", node = "n2"`, ``, atOnce},
		{`do = "restart", node = "n2"`, ``, atOnce},                  // affects no server
		{`do = "crash", node = "candidate", for = "1s"`, ``, atOnce}, // affects no server
	} {
		s := fixedTiming(t, 0, `{at = "500ms", as = "it", `+test.first+`},
			{after = "it", do = "clock_jump", node = "n4", jump = "1ms"},
			{when = "fault_ended", do = "clock_jump", node = "n4", jump = "1ms"}, `+test.then, "")
		s.Cluster.Settle = vtime.Second
		all := recordRun(t, s, 1)
		var ends, want []vtime.Time
		for _, r := range all.of(record.FaultEnded) {
			ends = append(ends, r.At)
		}
		after := all.began(2)
		when := all.began(3)
		switch test.ends {
		case atOnce:
			if after < 0 || all[after].At != instant(500*ms) || when >= 0 {
				t.Errorf("%s: the after and when faults start at records %d and %d, "+
					"want the first at 500ms and the second never (-1)", test.first, after, when)
			}
		case never:
			healed := all[slices.IndexFunc(all, func(r record.Record) bool { return r.Kind == record.Healed })]
			want = []vtime.Time{healed.At}
			if after >= 0 || when >= 0 {
				t.Errorf("%s: the after and when faults start at records %d and %d, want never (-1)",
					test.first, after, when)
			}
		default:
			want = []vtime.Time{instant(test.ends)}
			if after < 0 || when < 0 || all[after].At != want[0] || all[when].At != want[0] {
				t.Errorf("%s: the after and when faults start at records %d and %d, want both at %v",
					test.first, after, when, want[0])
			}
		}
		if !slices.Equal(ends, want) {
			t.Errorf("%s: the fault ended at %v, want %v", test.first, ends, want)
		}
	}
}

// TestResult_ListsFaultsActiveAtViolation checks that Result.Faults lists the faults that were
// active right after the event that caused the violation.
func TestResult_ListsFaultsActiveAtViolation(t *testing.T) {
	s := builtIn(t, "lease-drift")
	some := 0
	for seed := range uint64(20) {
		r := new(Lab).Run(s, seed, nil)
		if r.Violation == nil {
			t.Fatalf("seed %d: no violation", seed)
		}
		want := new(Lab).FaultsAt(s, seed, r.Violation.Event)
		if !reflect.DeepEqual(r.Faults, want) {
			t.Errorf("seed %d: %+v, want %+v", seed, r.Faults, want)
		}
		some += len(want)
	}
	if some == 0 {
		t.Error("no run had an active fault at its violation")
	}
}
