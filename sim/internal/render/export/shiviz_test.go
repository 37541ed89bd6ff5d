package export_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/render/export"
	"raftkv/sim/record"
)

// shivizLine is a parsed line of a ShiViz log.
type shivizLine struct {
	host  string
	clock map[string]uint64
	event string // the event number
}

// readShiViz parses a ShiViz log. The log's first line is a regular expression that must match
// every event line in full. The second line must be empty, because the log has one execution.
func readShiViz(t *testing.T, text string) (lines []shivizLine) {
	t.Helper()
	head, body, _ := strings.Cut(text, "\n\n")
	parser, err := regexp.Compile("^" + head + "$")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(body) {
		m := parser.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			t.Fatalf("the expression does not match %s", line)
		}
		parsed := shivizLine{host: m[parser.SubexpIndex("host")], event: m[parser.SubexpIndex("number")]}
		if err := json.Unmarshal([]byte(m[parser.SubexpIndex("clock")]), &parsed.clock); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		lines = append(lines, parsed)
	}
	return lines
}

// TestShiVizClocks checks that the vector clocks are valid. A host's own component must start at 1
// and increase by one per line. No component may decrease or count a step that has not happened
// yet.
func TestShiVizClocks(t *testing.T) {
	for name, run := range runs(t) {
		lines := readShiViz(t, write(t, "shiviz", run))
		if len(lines) < 20 {
			t.Errorf("%s: the log has %d lines", name, len(lines))
		}
		last := map[string]map[string]uint64{}
		for i, l := range lines {
			before := last[l.host]
			if l.clock[l.host] != before[l.host]+1 {
				t.Fatalf("%s, line %d: %s is at %d after %d", name, i+3, l.host, l.clock[l.host], before[l.host])
			}
			for other, count := range before {
				if l.clock[other] < count {
					t.Fatalf("%s, line %d: %s has forgotten something of %s", name, i+3, l.host, other)
				}
			}
			for other, count := range l.clock {
				if other != l.host && count > last[other][other] {
					t.Fatalf("%s, line %d: %s knows the future of %s", name, i+3, l.host, other)
				}
			}
			last[l.host] = l.clock
		}
	}
}

// TestShiVizMessages checks that a receiver's clock includes the sender's clock at the time of
// sending.
func TestShiVizMessages(t *testing.T) {
	for name, run := range runs(t) {
		// first and last hold the clocks of each host's first and last line in each event. An event
		// can produce several lines for one host, and any of those lines may send the message.
		first := map[string]map[string]uint64{}
		last := map[string]map[string]uint64{}
		for _, l := range readShiViz(t, write(t, "shiviz", run)) {
			at := l.host + " " + l.event
			if first[at] == nil {
				first[at] = l.clock
			}
			last[at] = l.clock
		}
		if compared := compareClocks(t, run, first, last); compared < 20 {
			t.Errorf("%s: there were %d messages to compare", name, compared)
		}
	}
}

func compareClocks(t *testing.T, run *export.Run, first, last map[string]map[string]uint64) (compared int) {
	t.Helper()
	sent := map[string]uint64{} // the event in which each message was sent
	err := run.Play(func(r *record.Record) {
		message := fmt.Sprint(r.Server, r.Peer, r.Number)
		if r.Kind == record.Sent {
			sent[message] = r.Event
		}
		if r.Kind != record.Delivered || sent[message] == 0 {
			return
		}
		compared++
		from := first[fmt.Sprint(r.Server, " ", sent[message])]
		to := last[fmt.Sprint(r.Peer, " ", r.Event)]
		if from == nil || to == nil {
			t.Fatalf("%s: a message of event %d is not in the log", run.Name, r.Event)
		}
		for host, count := range from {
			if to[host] < count {
				t.Fatalf("%s: in event %d %v does not know all that %v knew", run.Name, r.Event, r.Peer, r.Server)
			}
		}
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return compared
}
