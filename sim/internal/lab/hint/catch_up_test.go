package hint

import (
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

func TestCatchUpRemedy_NamesWhatKeepsLivenessFromApplying(t *testing.T) {
	for settings, want := range map[string]string{
		"":                        "catch up, end the load",
		"checks.liveness = false": "enable that check, and end the load",
		`settle = "off"`:          `remove settle = "off", and end the load`,
	} {
		s, err := scenario.Parse("f", []byte(settings))
		if err != nil {
			t.Fatal(err)
		}
		if got := catchUpRemedy(s, 0); !strings.Contains(got, want) {
			t.Errorf("with %q, got %q, want %q in it", settings, got, want)
		}
	}
}
