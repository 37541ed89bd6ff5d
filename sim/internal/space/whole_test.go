package space

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/names/operation"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/vtime"
)

func TestSparingStartupKeepsCrashesInStalls(t *testing.T) {
	for _, w := range []claims.Server{{}, {SpareStartup: true}, {JoinOnce: true}} {
		limits := Limits{Allows: func(string) bool { return true }, Whole: &w, ElectionTimeout: vtime.Second}
		count := 0
		for seed := range uint64(200) {
			if strings.Contains(fmt.Sprint(Sample(Seeded(seed), limits)), `when = "stalled`) {
				count++
			}
		}
		if count < 80 {
			t.Errorf("%+v: %d of 200 samples crash in a stall, want about half", w, count)
		}
	}
}

// TestServersJoinBeforeOneIsAbandoned checks that first_args acts like spare_startup in the samples
// that heal only a majority.
func TestServersJoinBeforeOneIsAbandoned(t *testing.T) {
	sample := func(seed uint64, w claims.Server) string {
		limits := Limits{Allows: func(string) bool { return true }, Whole: &w, ElectionTimeout: vtime.Second}
		return fmt.Sprint(Sample(Seeded(seed), limits))
	}
	count := 0
	for seed := range uint64(200) {
		got := sample(seed, claims.Server{FirstArgs: []string{"-bootstrap"}})
		if !strings.Contains(got, "heal") {
			continue
		}
		count++
		if want := sample(seed, claims.Server{SpareStartup: true}); got != want {
			t.Fatalf("seed %d: got %s, want %s", seed, got, want)
		}
	}
	if count < 10 {
		t.Errorf("only %d samples abandon a server", count)
	}
}

func TestDensePatternsNeedTheirClaims(t *testing.T) {
	for _, hasClaims := range []bool{false, true} {
		w := claims.Server{Puts: true}
		w.Operations[operation.CompareAndSet] = hasClaims
		allows := func(name string) bool { return hasClaims || name != "guest.stalls" }
		limits := Limits{Allows: allows, Whole: &w, ElectionTimeout: vtime.Second}
		lostResponses, withoutFaults := 0, 0
		for seed := range uint64(200) {
			text := fmt.Sprint(Sample(Seeded(seed), limits))
			if strings.Contains(text, `when = "written #`) {
				lostResponses++
			}
			if strings.Contains(text, "locks = true") && !strings.Contains(text, "fault") &&
				!strings.Contains(text, "nemesis") {
				withoutFaults++
			}
		}
		if (lostResponses > 10) != hasClaims || (withoutFaults > 10) != hasClaims {
			t.Errorf("claims %v: %d samples lose responses, and %d only stall at locks", hasClaims,
				lostResponses, withoutFaults)
		}
	}
}
