package view_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// The timeline counts the messages of a rule itself, and must select the one that the network drops.
// The crash ends an append that is never sent.
func TestTimelineFindsTheRequestOfARule(t *testing.T) {
	for _, rule := range []string{
		`link = {from = "n1", to = "c1"}, nth = 1`, `link = {from = "c1", to = "n1"}, nth = 2`,
	} {
		s, err := scenario.Parse("s.toml", []byte(`message = [{request = "append", do = "drop", `+rule+`}]
fault = [{at = "1001ms", do = "crash", node = "c1", for = "1s"}]
workload.retry = "50ms"
workload.script = [
  {at = "1s", client = "c1", append = "x", value = "a"},
  {at = "1s", client = "c1", get = "x"},
  {at = "1s", client = "c1", append = "x", value = "b"},
]`))
		if err != nil {
			t.Fatal(err)
		}
		var dropped, printed []uint64
		new(lab.Lab).Run(s, 1, func(r *record.Record) {
			if r.Kind == record.Missed && r.Operation > 2 {
				dropped = append(dropped, r.Event)
			}
		})
		for _, l := range timelineLines(s, view.TimelineOptions(s, 1, nil)) {
			if strings.Contains(l.What, "message rule 1") {
				printed = append(printed, l.Event)
			}
		}
		if len(dropped) != 1 || !slices.Equal(printed, dropped) {
			t.Errorf("%s: the rule applies in events %v, but is printed in %v", rule, dropped, printed)
		}
	}
}

func TestTimelineShowsTheArrivalOfADuplicate(t *testing.T) {
	s, err := scenario.Parse("s.toml", []byte(
		`message = [{link = {from = "n1", to = "n2"}, nth = 3, do = "copy", by = "50ms"}]`))
	if err != nil {
		t.Fatal(err)
	}
	var arrivals, printed []uint64
	new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Delivered && r.Server == 1 && r.Peer == 2 && r.Number == 3 {
			arrivals = append(arrivals, r.Event)
		}
	})
	for _, l := range timelineLines(s, view.TimelineOptions(s, 1, nil)) {
		if strings.Contains(l.What, "receives the duplicated") {
			printed = append(printed, l.Event)
		}
	}
	if len(arrivals) != 2 || !slices.Equal(printed, arrivals[1:]) {
		t.Errorf("the message arrives in events %v, but its duplicate is printed in %v", arrivals, printed)
	}
}
