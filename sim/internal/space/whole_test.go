package space

import (
	"fmt"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/wholeserver/claims"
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
