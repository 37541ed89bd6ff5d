package study

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
)

// TestJSON checks that the JSON report agrees with the text report.
func TestJSON(t *testing.T) {
	r := finish(t, synthetic(t, "3-12", 2, func(cell int, _, own *rand.Rand) float64 {
		return float64(cell+1)*1e6 + own.Float64()
	}))
	var j struct {
		Status, Seeds, Answer string
		Take                  *int
		Settings              []struct {
			Set      map[string]string
			Best     bool
			Worse    struct{ Low, Mean, High float64 }
			Measures map[string]struct{ Low, Mean, High float64 }
		}
	}
	if err := json.Unmarshal(r.JSON(), &j); err != nil {
		t.Fatal(err)
	}
	worse := j.Settings[1].Worse
	if j.Status != "answered" || j.Seeds != "3-12" || *j.Take != 0 || j.Answer != r.Summary() ||
		!j.Settings[0].Best || j.Settings[1].Set["cell"] != "b" || worse.Low < 0.99e6 || worse.High > 1.01e6 ||
		j.Settings[1].Measures["p99_ns"].Mean < 2e6 {
		t.Errorf("got %s", r.JSON())
	}
}
