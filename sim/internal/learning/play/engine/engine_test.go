package engine

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

const small = "num_nodes = 3\nnum_clients = 1\n"

// TestAnswerIsTheRun checks that the engine produces the same run as package lab.
func TestAnswerIsTheRun(t *testing.T) {
	s, err := scenario.Parse("small.toml", []byte(small))
	if err != nil {
		t.Fatal(err)
	}
	want := new(lab.Lab).Run(s, 7, nil)
	var e Engine
	for range 2 { // the second run reuses the first run's memory
		var records, timeline bytes.Buffer
		got := e.Run("small.toml", small, "7", &records)
		if got.Heading == nil || got.Heading.Trace != want.Hash.String() || got.Heading.Scenario != "small" {
			t.Fatalf("the heading is %+v, want trace %v of small", got.Heading, want.Hash)
		}
		if lines := bytes.Count(records.Bytes(), []byte("\n")); uint64(lines) < want.Records {
			t.Errorf("%d lines of records, want at least %d", lines, want.Records)
		}
		e.Story("small.toml", small, "7", &timeline)
		if timeline.Len() == 0 || len(got.Errors) > 0 {
			t.Errorf("%d bytes of a story, and mistakes %v", timeline.Len(), got.Errors)
		}
	}
}

func TestMistakesHaveTheirPlace(t *testing.T) {
	for _, c := range []struct {
		text, seed string
		want       [][2]int // line and column
	}{
		{small + "[network]\nloss = 2\nlatency = 5\n", "1", [][2]int{{4, 8}, {5, 11}}},
		{"num_nodes =", "1", [][2]int{{1, 11}}},
		{small, "-1", [][2]int{{0, 0}}},
		{small, "", [][2]int{{0, 0}}},
	} {
		answer := new(Engine).Run("a.toml", c.text, c.seed, nil)
		var got [][2]int
		for _, m := range answer.Errors {
			got = append(got, [2]int{m.Line, m.Column})
			if m.Text == "" {
				t.Errorf("%q, seed %q: a mistake without a word", c.text, c.seed)
			}
		}
		if answer.Heading != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q, seed %q: mistakes at %v, want %v", c.text, c.seed, got, c.want)
		}
	}
}

// TestSeek checks that Seek returns the first seed and event that reach a mark.
func TestSeek(t *testing.T) {
	var e Engine
	s, err := scenario.Parse("small.toml", []byte(small))
	if err != nil {
		t.Fatal(err)
	}
	mark, _ := coverage.Named("request_key_exists")
	number := uint64(5)
	for number++; new(lab.Lab).Run(s, number, nil).Marks[mark] == 0; number++ {
	}
	event := uint64(0)
	new(lab.Lab).Run(s, number, func(r *record.Record) {
		if event == 0 && r.Kind == record.Returned && r.Outcome == record.KeyExists {
			event = r.Event
		}
	})
	found := SeekResult{fmt.Sprint(number), event, fmt.Sprint(number)}
	for _, c := range []struct {
		text, mark string
		count      int
		want       SeekResult
	}{
		{small, "request_key_exists", 1000, found},
		{small, Failure, 10, SeekResult{Last: "15"}},
		{"num_nodes = 0", Failure, 10, SeekResult{Last: "5"}},
	} {
		if got := e.Seek("small.toml", c.text, "5", c.mark, c.count); got != c.want {
			t.Errorf("%s in %q: got %+v, want %+v", c.mark, c.text, got, c.want)
		}
	}
}

// TestRunsEnd checks that a run stops at eventsMax regardless of the scenario, and that the heading
// reports the limit.
func TestRunsEnd(t *testing.T) {
	const endless = small +
		"duration = \"10h\"\nmax_events = 9_000_000_000_000_000_000\nworkload = {requests_per_client = 1_000_000}"
	answer := new(Engine).Run("endless.toml", endless, "1", new(ignoredLines))
	if h := answer.Heading; h == nil || h.Status != string(lab.Undecided) {
		t.Fatalf("the heading is %+v, the mistakes are %v", h, answer.Errors)
	}
	var result struct{ Events uint64 }
	if err := json.Unmarshal(answer.Result, &result); err != nil || result.Events != eventsMax {
		t.Errorf("got %d events and error %v, want %d events", result.Events, err, eventsMax)
	}
	if part := answer.Heading.Part; !strings.HasSuffix(part, " -o part.html") {
		t.Errorf("got %q, want nothing after the command", part)
	}
	if h := answer.Heading; !strings.Contains(h.Verdict, "500,000") || strings.Contains(h.Words, "max_events=") {
		t.Errorf("got %q, want the limit, and no advice to raise it in\n%s", h.Verdict, h.Words)
	}
	golden.Printf(t, "%s\n%s", answer.Heading.Verdict, answer.Heading.Part)
}

func TestRun_AdvisesALimitThatItAllows(t *testing.T) {
	const text = small + "max_events = 1000\nworkload.requests_per_client = 500"
	h := new(Engine).Run("low.toml", text, "1", nil).Heading
	if h == nil || !strings.Contains(h.Words, "max_events=") || strings.Contains(h.Verdict, "playground") {
		t.Errorf("got %+v, want advice to raise max_events", h)
	}
}

// ignoredLines is a [Lines] whose contents are ignored.
type ignoredLines struct{ bytes.Buffer }

// TestPicture checks that the SVG is well-formed even if keys and values contain markup. Invalid
// input must produce an empty result.
func TestPicture(t *testing.T) {
	var e Engine
	const small = small + "[[workload.script]]\nat = \"50ms\"\nclient = \"c1\"\nput = \"<k\"\nvalue = \"\\u001b\"\n"
	for _, event := range []uint64{0, 30} {
		if svg := e.Picture("small.toml", small, "7", event); xml.Unmarshal([]byte(svg), new(struct{})) != nil {
			t.Errorf("event %d: the picture is no XML: %.100s", event, svg)
		}
	}
	if svg := e.Picture("small.toml", small, "seven", 0); svg != "" {
		t.Errorf("without a seed there is a picture: %.100s", svg)
	}
}

// TestShrink checks that a failing run is shrunk and that a passing run is not.
func TestShrink(t *testing.T) {
	const stale = `
[raft]
reads = "lease"
heartbeat = "20ms"
election_timeout = {min = "300ms", max = "3s"}

[clock]
drift = {min = 0.5, max = 0.5}

[[server]]
name = "n1"
drift = -0.5

[[workload.script]]
at = "1450ms"
client = "c2"
get = "k"
via = "n1"

[[fault]]
at = "1s"
do = "isolate"
node = "n1"
`
	var e Engine
	runs := 0
	text := e.Shrink("stale.toml", stale, "1", func(now int, smallest string) { runs = now })
	s, err := scenario.Parse("small.toml", []byte(text))
	if err != nil || runs == 0 {
		t.Fatalf("after %d runs there is a case with the mistake %v:\n%s", runs, err, text)
	}
	if r := new(lab.Lab).Run(s, 1, nil); r.Violation == nil {
		t.Errorf("the smallest case fails no more:\n%s", text)
	}
	if text := e.Shrink("small.toml", small, "1", nil); text != "" {
		t.Errorf("a run that passes has the smallest case\n%s", text)
	}
}
