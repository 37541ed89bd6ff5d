package goserver_test

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestMatchingTriggers checks faults that wait for a line or a file call, also after the last request.
func TestMatchingTriggers(t *testing.T) {
	for _, c := range []struct {
		trigger, follows string
		healedAt         vtime.Duration // 0 for any time before the end of the duration
	}{
		{`when = "printed n2", matching = "index is incons"`, "the index is inconsistent", 0},
		{`when = "written n1", matching = "^rename .*/id$"`, "rename", 0},
		{`when = "printed", matching = "never printed"`, "", 20 * vtime.Second},
	} {
		t.Run(c.trigger, func(t *testing.T) {
			t.Parallel()
			text := strings.NewReplacer(`"3s"`, `"20s"`, "client = 15", "client = 1").Replace(
				small(`{do = "pause", node = "n1", for = "1ms", ` + c.trigger + "}"))
			s := load(t, describe(t, "-bug exit-once", ""), text)
			saved, err := scenario.Parse("saved.toml", s.TOML())
			if err != nil {
				t.Fatal(err)
			}
			var previous, follows string
			var healedAt vtime.Duration
			new(lab.Lab).Run(saved, 1, func(r *record.Record) {
				switch r.Kind {
				case record.FaultBegan:
					follows = previous
				case record.Healed:
					healedAt = r.At.Sub(0)
				case record.Printed, record.Written:
					previous = r.Text
				}
			})
			isLate := healedAt == 20*vtime.Second
			if !strings.HasSuffix(follows, c.follows) || (follows == "") != isLate || isLate != (c.healedAt != 0) {
				t.Errorf("the fault follows %q, and the cluster heals after %v", follows, healedAt)
			}
		})
	}
}

func TestInvalidMatching(t *testing.T) {
	for _, keys := range []string{
		`at = "1s", matching = "a"`, `when = "sent", matching = "a"`, `when = "printed", matching = "("`,
		`when = "printed", matching = ""`,
	} {
		_, err := scenario.Parse("", fmt.Appendf(nil, `fault = [{do = "crash", node = "n1", %s}]`, keys))
		if !strings.Contains(fmt.Sprint(err), "matching") {
			t.Errorf("%s: got the error %v, want one about matching", keys, err)
		}
	}
}

// TestStressAimsAtNames checks that the scenario keeps the power losses that the search has sampled.
func TestStressAimsAtNames(t *testing.T) {
	s := load(t, describe(t, "", ""), "generate = true")
	count := 0
	for seed := range uint64(200) {
		for _, f := range s.ForSeed(seed).Cluster.Faults {
			if f.When.Matching != "" && f.Do == record.PowerLoss {
				count++
			}
		}
	}
	if count < 15 {
		t.Errorf("200 seeds aim %d power losses at names, want at least 15", count)
	}
}
