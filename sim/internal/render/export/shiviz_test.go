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

// logged is a line of a log as ShiViz reads it.
type logged struct {
	host  string
	clock map[string]uint64
	event string // its number
}

// readShiViz reads a log by the expression in its first line, which must match each line and all of
// it; the second line is empty, for there is one run.
func readShiViz(t *testing.T, text string) (lines []logged) {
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
		one := logged{host: m[parser.SubexpIndex("host")], event: m[parser.SubexpIndex("number")]}
		if err := json.Unmarshal([]byte(m[parser.SubexpIndex("clock")]), &one.clock); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		lines = append(lines, one)
	}
	return lines
}

// TestShiVizClocks: a host's own count grows by one from line to line, from 1 on; it forgets nothing;
// and nobody knows of what has not happened.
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

// TestShiVizMessages: who gets a message knows all that its sender knew when it was sent.
func TestShiVizMessages(t *testing.T) {
	for name, run := range runs(t) {
		// By host and event. There can be several lines of both: the message is sent in the first or later.
		first, last := map[string]map[string]uint64{}, map[string]map[string]uint64{}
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
	sent := map[string]uint64{} // the event in which a message was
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
