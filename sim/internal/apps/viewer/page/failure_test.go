package page_test

import (
	"testing"

	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/vtime"
)

// The timeline of a failing run ends soon after the violation until the user selects its last line.
func TestTimelineIsCutAfterViolation(t *testing.T) {
	path, result := pageOf(t, "canary", 1, 0)
	tab := chromium.Open(t)
	tab.Visit(path, "")
	if !chromium.Eval[bool](tab, "page.story.shown.at(-1).cut === true") {
		t.Fatal("the timeline is not cut")
	}
	end := chromium.Eval[int64](tab,
		"(page.story.choose(page.story.shown.at(-1)), page.story.goTo(page.event), page.story.shown.at(-1).at_ns)")
	if end != int64(result.Simulated) {
		t.Errorf("the whole timeline ends at %v, want %v", vtime.Time(end), result.Simulated)
	}
}

func TestTimesAreTruncated(t *testing.T) {
	path, _ := pageOf(t, "default", 42, 0)
	tab := chromium.Open(t)
	tab.Visit(path, "")
	for call, want := range map[string]string{
		"inWords(1234.5679)": vtime.Time(1_234_567_900).String(),
		"inWords(1001)":      vtime.Time(1_001_000_000).String(),
		"inWords(21.2679)":   "21.267ms",
	} {
		if got := chromium.Eval[string](tab, call); got != want {
			t.Errorf("%s = %s, want %s", call, got, want)
		}
	}
}
