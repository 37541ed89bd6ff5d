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
