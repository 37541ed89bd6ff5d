package export_test

import (
	"encoding/json"
	"strings"
	"testing"
)

// traceFile is a file in the Trace Event Format.
type traceFile struct {
	TraceEvents []struct {
		TS      json.Number `json:"ts"`
		Ph      string
		Pid     int
		Tid     int
		Name    string
		Cat     string
		ID      string `json:"id"`
		Binding string `json:"bp"`
		Scope   string `json:"s"`
		Args    map[string]any
	}
}

// readPerfetto parses a trace. It rejects \u escapes, which Perfetto's timestamp scanner does not
// support.
func readPerfetto(t *testing.T, text string) (file traceFile) {
	t.Helper()
	if strings.Contains(strings.ReplaceAll(text, `\\`, ""), `\u`) {
		t.Error(`there is a \u in it`)
	}
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestPerfettoSpans checks that a trace is well formed. Timestamps must increase, spans must nest
// and end, and every track must have a name.
func TestPerfettoSpans(t *testing.T) {
	for name, run := range runs(t) {
		last := int64(-1)
		open := map[int]int{}
		named := map[int]bool{}
		spans := 0
		for i, e := range readPerfetto(t, write(t, "perfetto", run)).TraceEvents {
			now, err := json.Number(strings.Replace(e.TS.String(), ".", "", 1)).Int64() // in nanoseconds
			if err != nil || now <= last {
				t.Fatalf("%s, event %d: it is %s after %d ns", name, i, e.TS, last)
			}
			last = now
			if e.Name == "thread_name" {
				named[e.Tid] = true
			}
			if !named[e.Tid] && e.Ph != "M" {
				t.Fatalf("%s, event %d: its track has no name", name, i)
			}
			switch e.Ph {
			case "B":
				open[e.Tid]++
				spans++
				if e.Name == "" {
					t.Fatalf("%s, event %d: a span without a name", name, i)
				}
			case "E":
				open[e.Tid]--
				if open[e.Tid] < 0 {
					t.Fatalf("%s, event %d: no span is open that could end", name, i)
				}
			case "s", "f":
				if open[e.Tid] < 2 {
					t.Fatalf("%s, event %d: an arrow that is at no step", name, i)
				}
			case "i":
				if e.Scope != "t" {
					t.Fatalf("%s, event %d: an instant of scope %q", name, i, e.Scope)
				}
			case "M":
			default:
				t.Fatalf("%s, event %d: phase %q", name, i, e.Ph)
			}
		}
		for track, spans := range open {
			if spans != 0 {
				t.Errorf("%s: %d spans on track %d do not end", name, spans, track)
			}
		}
		if spans < 20 {
			t.Errorf("%s: there are %d spans", name, spans)
		}
	}
}

// TestPerfettoArrows checks that each arrow begins once and ends once, or twice if its message is
// duplicated.
func TestPerfettoArrows(t *testing.T) {
	for name, run := range runs(t) {
		begun := map[string]bool{}
		ended := map[string]int{}
		for i, e := range readPerfetto(t, write(t, "perfetto", run)).TraceEvents {
			switch arrow := e.Cat + e.Name + e.ID; e.Ph {
			case "s":
				if begun[arrow] {
					t.Fatalf("%s, event %d: arrow %s begins again", name, i, arrow)
				}
				begun[arrow] = true
			case "f":
				if !begun[arrow] || e.Binding != "e" {
					t.Fatalf("%s, event %d: arrow %s ends, and has not begun", name, i, arrow)
				}
				ended[arrow]++
			}
		}
		if len(begun) < 20 || len(ended) != len(begun) {
			t.Errorf("%s: %d arrows begin and %d end", name, len(begun), len(ended))
		}
		for arrow, ends := range ended {
			if ends > 2 {
				t.Errorf("%s: arrow %s has %d ends", name, arrow, ends)
			}
		}
	}
}
