package lab

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// pauses is a fault with a random start time, target, and duration.
const pauses = `
[[fault]]
at = "100ms..300ms"
do = "pause"
node = "random"
for = {dist = "exponential", mean = "50ms"}
`

// faultRecordsOf runs a scenario and returns its FaultBegan records and all its records.
func faultRecordsOf(t *testing.T, text string, seed uint64) (faults []record.Record, all []record.Record) {
	t.Helper()
	new(Lab).Run(parse(t, "drawn", text), seed, func(r *record.Record) {
		all = append(all, *r)
		if r.Kind == record.FaultBegan {
			faults = append(faults, *r)
		}
	})
	return faults, all
}

// TestRandomFault_StartTimeIsUniform checks that a fault's start time varies with the seed and is
// uniform within its range.
func TestRandomFault_StartTimeIsUniform(t *testing.T) {
	runs := deeptest.Of(100, 400)
	early := 0
	seen := map[vtime.Time]bool{}
	for seed := range uint64(runs) {
		faults, _ := faultRecordsOf(t, pauses, seed)
		if len(faults) != 1 || faults[0].Bound == 0 ||
			faults[0].At < instant(100*ms) || faults[0].At > instant(300*ms) {
			t.Fatalf("seed %d: got the faults %+v, want one with a duration that starts from 100ms to 300ms",
				seed, faults)
		}
		seen[faults[0].At] = true
		if faults[0].At < instant(200*ms) {
			early++
		}
	}
	if len(seen) < runs-5 || early < runs/2-40 || early > runs/2+40 { // four standard deviations
		t.Errorf("got %d distinct start times, %d of them before 200ms; want at least %d, and %d ± 40",
			len(seen), early, runs-5, runs/2)
	}
}

// TestRandomFault_DoesNotChangeEarlierRecords checks that adding a random fault changes neither an
// earlier fault nor any record before the new fault starts.
func TestRandomFault_DoesNotChangeEarlierRecords(t *testing.T) {
	const third = "[[fault]]\nat = \"400ms..500ms\"\ndo = \"crash\"\nnode = \"random\"\nfor = \"1ms..50ms\"\n"
	const load = "[workload]\nrequests_per_client = 100\n"
	for seed := range deeptest.Of[uint64](5, 20) {
		two, before := faultRecordsOf(t, load+pauses, seed)
		three, after := faultRecordsOf(t, load+pauses+third, seed)
		if len(two) != 1 || len(three) != 2 || two[0] != three[0] {
			t.Fatalf("seed %d: got the faults %v, and %v with a second fault; want the same first fault",
				seed, two, three)
		}
		i := slices.IndexFunc(after, func(r record.Record) bool { return r.Event == three[1].Event })
		if len(before) < i || !slices.Equal(before[:i], after[:i]) {
			t.Fatalf("seed %d: the records differ before the second fault starts", seed)
		}
	}
}

// TestDrawn_RecordsSampledFaultTimes checks that a saved scenario contains the sampled fault times
// and reproduces the run.
func TestDrawn_RecordsSampledFaultTimes(t *testing.T) {
	s := parse(t, "drawn", pauses)
	var l Lab
	for seed := range uint64(20) {
		first := l.Run(s, seed, nil)
		text := string(l.Drawn(s, seed).TOML())
		again, err := scenario.Parse("again.toml", []byte(text))
		if err != nil || again.Cluster.Draws() || strings.Contains(text, "exponential") {
			t.Fatalf("seed %d: got the error %v, want a saved scenario that parses and has no random choices:\n%s",
				seed, err, text)
		}
		if r := l.Run(again, seed, nil); r.Hash != first.Hash {
			t.Errorf("seed %d: the saved scenario has hash %v, want %v", seed, r.Hash, first.Hash)
		}
	}
}
