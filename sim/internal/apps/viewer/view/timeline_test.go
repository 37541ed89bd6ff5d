package view_test

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// timelineLines returns the lines of the timeline of a run with seed 1.
func timelineLines(s *scenario.Scenario, o timeline.Options) (lines []timeline.Line) {
	o.OnLine = func(l timeline.Line) { lines = append(lines, l) }
	printer := timeline.New(io.Discard, o)
	new(lab.Lab).Run(s, 1, printer.Observe)
	printer.Close()
	return lines
}

func TestTimelineMarksViolations(t *testing.T) {
	file, err := scenario.Find("lease-drift")
	if err != nil {
		t.Fatal(err)
	}
	s := file.Scenario
	r := new(lab.Lab).Run(s, 1, nil)
	before := string(r.JSON(0))
	r.Explain(s)
	if r.Evidence(0) == "" || string(r.JSON(0)) != before {
		t.Fatalf("Explain found no evidence, or changed the JSON: %q", r.Evidence(0))
	}
	o := view.TimelineOptions(s, 1, &r)
	lines := timelineLines(s, o)
	marked := 0
	for i, l := range lines {
		if marked == len(r.Violations) || !strings.Contains(l.What, r.Violations[marked].Message) {
			continue
		}
		if v := r.Violations[marked]; l.Event != v.Event || !l.Alert {
			t.Errorf("%v of event %d is marked by %+v", v.Check, v.Event, l)
		}
		if step := lines[i-1]; marked == 0 && (step.Who != "n1" || step.What != o.Violations[0].Step) {
			t.Errorf("the line before the first mark is %+v, want the step of n1", step)
		}
		marked++
	}
	if marked != len(r.Violations) {
		t.Errorf("%d of %d violations are marked", marked, len(r.Violations))
	}

	o.CutNote = "cut"
	o.OmitRest = true
	for _, l := range timelineLines(s, o) {
		if l.At.Sub(r.Violation.At) > 20*vtime.Millisecond && l.Who != "!!!" {
			t.Errorf("the timeline continues after the violation at %v: %+v", r.Violation.At, l)
		}
	}
}

// An abridged timeline keeps the lines around the start of the stall, the healing, and the
// violation, and counts all others.
func TestAbridgedTimeline(t *testing.T) {
	s, err := scenario.Parse("long.toml", []byte("duration = \"2s\"\nsettle = \"20s\"\n"+
		"workload = {requests_per_client = 300}\n"))
	if err != nil {
		t.Fatal(err)
	}
	r := new(lab.Lab).Run(s, 1, nil)
	o := view.TimelineOptions(s, 1, nil)
	o.Violations = []timeline.Violation{{Event: r.Events, Check: "CHECK"}}
	full := timelineLines(s, o)
	o.Abridge, o.StallStart = true, full[len(full)/2].Event
	stall := full[len(full)/2].At
	healed := vtime.Time(2 * vtime.Second)
	short := timelineLines(s, o)
	next := 0
	for _, l := range short {
		if l.Who == "..." {
			n, _ := strconv.Atoi(strings.Fields(l.What)[0])
			if from, to := full[next].At, full[next+n].At; (from <= stall && stall <= to) ||
				(from <= healed && healed <= to) {
				t.Errorf("the lines from %v to %v are omitted", from, to)
			}
			next += n
		} else if next++; l.What != full[next-1].What {
			t.Fatalf("line %d is %+v, want %+v", next, l, full[next-1])
		}
	}
	if next != len(full) || len(short) > 160 || len(full) < 500 {
		t.Errorf("%d lines account for %d of %d", len(short), next, len(full))
	}
}

// The timeline counts messages itself, so it must select the ones that the network drops.
func TestTimelineShowsMessageRules(t *testing.T) {
	for _, rule := range []string{
		`link = {from = "n3", to = "n1"}` + "\n" + `type = "AppendEntriesResponse"`,
		`link = {from = "n1", to = "n2"}`,
		`link = {from = "c1", to = "n1"}`,
		`link = {from = "n1", to = "c1"}`,
	} {
		s, err := scenario.Parse("rule.toml",
			[]byte("num_nodes = 3\n[[message]]\nnth = 2\ndo = \"drop\"\n"+rule))
		if err != nil {
			t.Fatal(err)
		}
		var dropped, shown []uint64
		new(lab.Lab).Run(s, 1, func(r *record.Record) {
			if r.Kind == record.Lost || r.Kind == record.Missed {
				dropped = append(dropped, r.Event)
			}
		})
		o := view.TimelineOptions(s, 1, nil)
		o.Rules[0].Effect = "EFFECT"
		for _, l := range timelineLines(s, o) {
			if strings.Contains(l.What, "EFFECT") {
				shown = append(shown, l.Event)
			}
		}
		if len(dropped) != 1 || len(shown) != 1 || dropped[0] != shown[0] {
			t.Errorf("%s: dropped in events %v, but shown in %v", rule, dropped, shown)
		}
	}
}

// A rule cannot delay a message that the network has lost.
func TestRuleForLostMessageHasNoEffect(t *testing.T) {
	for loss, want := range map[string]bool{"0": true, "1": false} {
		s, err := scenario.Parse("rule.toml", []byte(`num_nodes = 3
duration = "1s"
network = {loss = `+loss+`}
message = [{link = {from = "n1", to = "n2"}, nth = 1, do = "delay", by = "5ms"}]`))
		if err != nil {
			t.Fatal(err)
		}
		o := view.TimelineOptions(s, 1, nil)
		o.Rules[0].Effect = "EFFECT"
		got := slices.ContainsFunc(timelineLines(s, o), func(l timeline.Line) bool {
			return strings.Contains(l.What, "EFFECT")
		})
		if got != want {
			t.Errorf("loss = %s: the timeline shows the effect: %v, want %v", loss, got, want)
		}
	}
}
