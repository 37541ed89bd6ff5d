package chart_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// draw runs a scenario with seed 42 and returns its charts by name and the client history. In that
// history, each request begins when it was due.
func draw(t *testing.T, name, text string) (map[string]chart.Picture, []record.Operation) {
	t.Helper()
	s, err := scenario.Parse(name, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	var c chart.Chart
	history := record.NewTail(1_000_000)
	l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	l.Run(s, 42, func(r *record.Record) {
		c.Observe(r)
		due := *r
		due.At = r.At.Add(-r.Waited)
		history.Observe(&due)
	})
	return named(t, &c), history.Operations()
}

func named(t *testing.T, c *chart.Chart) map[string]chart.Picture {
	t.Helper()
	pictures := map[string]chart.Picture{}
	for i, p := range c.Pictures() {
		if p.Name != chart.Names()[i] || p.Title == "" {
			t.Errorf("picture %d is called %q, %q", i, p.Name, p.Title)
		}
		pictures[p.Name] = p
	}
	return pictures
}

func builtIn(t *testing.T, name string) string {
	t.Helper()
	data, ok := scenarios.Read(name)
	if !ok {
		t.Fatalf("no scenario is called %s", name)
	}
	return string(data)
}

// rows returns the data rows of a chart's CSV file, each as a map from column name to value.
func rows(t *testing.T, p chart.Picture) (rows []map[string]string) {
	t.Helper()
	lines, err := csv.NewReader(bytes.NewReader(p.CSV)).ReadAll()
	if err != nil || len(lines) == 0 {
		t.Fatalf("%s: %d lines, %v", p.Name, len(lines), err)
	}
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, column := range lines[0] {
			row[column] = line[i]
		}
		rows = append(rows, row)
	}
	return rows
}

func outcomeOf(o record.Outcome) string {
	switch {
	case o.Answered():
		return "answered"
	case o.NotDone():
		return "refused"
	}
	return "unknown"
}

// digits parses a decimal number in units of its last digit.
func digits(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(strings.Replace(text, ".", "", 1))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func micros(d vtime.Duration) int { return int((d + vtime.Microsecond/2) / vtime.Microsecond) }

// TestNumbersAreThoseOfTheClients checks the latency, distribution, and throughput CSV files
// against the client history.
func TestNumbersAreThoseOfTheClients(t *testing.T) {
	for _, name := range []string{"default", "leader-crash", "chaos", "stale-read"} {
		pictures, history := draw(t, name, builtIn(t, name))
		expectEachRequest(t, rows(t, pictures["latency"]), history)
		expectShares(t, rows(t, pictures["distribution"]), history)
		expectRates(t, rows(t, pictures["throughput"]), history)
	}
}

func TestLateRequestKeepsItsTimeOfSending(t *testing.T) {
	pictures, _ := draw(t, "late", `num_nodes = 3
		fault = [{at = "1s", do = "crash", nodes = ["n1", "n2"], for = "10s"}]
		workload.script = [{at = "2s", client = "c1", get = "x"}]`)
	row := rows(t, pictures["latency"])[0]
	if digits(t, row["due_s"]) != 2e6 || digits(t, row["invoked_s"]) < 11e6 || digits(t, row["took_ms"]) < 9e6 {
		t.Errorf("got %v, want a request that is due at 2s and sent after 11s", row)
	}
}

func expectEachRequest(t *testing.T, got []map[string]string, history []record.Operation) {
	t.Helper()
	if len(got) != len(history) {
		t.Fatalf("%d requests, want %d", len(got), len(history))
	}
	byName := map[string]map[string]string{}
	for _, row := range got {
		byName[row["client"]+" "+row["number"]] = row
	}
	for _, o := range history {
		row := byName[fmt.Sprintf("c%d %d", o.Client, o.Number)]
		if row["outcome"] != outcomeOf(o.Outcome) {
			t.Errorf("%v of c%d is %q, want %v", &o, o.Client, row["outcome"], o.Outcome)
		}
		if took := micros(o.ReturnedAt.Sub(o.InvokedAt)); o.Returned > 0 && digits(t, row["took_ms"]) != took {
			t.Errorf("%v of c%d took %s ms, want %d µs", &o, o.Client, row["took_ms"], took)
		}
	}
}

func expectShares(t *testing.T, got []map[string]string, history []record.Operation) {
	t.Helper()
	var took []vtime.Duration
	for _, o := range history {
		if o.Outcome.Answered() {
			took = append(took, o.ReturnedAt.Sub(o.InvokedAt))
		}
	}
	slices.Sort(took)
	if len(got) != 110 {
		t.Errorf("%d shares, want 0 to 99 %% and the last thousandths", len(got))
	}
	for _, row := range got {
		percent, err := strconv.ParseFloat(row["percent"], 64)
		if err != nil {
			t.Fatal(err)
		}
		// Find the nearest-rank percentile.
		want := slices.IndexFunc(took, func(d vtime.Duration) bool {
			within, _ := slices.BinarySearch(took, d+1)
			return float64(within) > percent*float64(len(took))/100-1e-6
		})
		if digits(t, row["took_ms"]) != micros(took[want]) {
			t.Errorf("%s %% took no longer than %s ms, want %v", row["percent"], row["took_ms"], took[want])
		}
	}
}

func expectRates(t *testing.T, got []map[string]string, history []record.Operation) {
	t.Helper()
	for i, row := range got {
		count := map[string]int{}
		from, to := digits(t, row["from_s"]), digits(t, row["to_s"]) // µs
		for _, o := range history {
			at := int(o.ReturnedAt / vtime.Time(vtime.Microsecond))
			if o.Returned > 0 && at >= from && (at < to || i == len(got)-1) {
				count[outcomeOf(o.Outcome)]++
			}
		}
		for _, outcome := range []string{"answered", "refused", "unknown"} {
			if row[outcome] != strconv.Itoa(count[outcome]) {
				t.Errorf("from %s s to %s s: %s %s, want %d", row["from_s"], row["to_s"], row[outcome], outcome,
					count[outcome])
			}
		}
		rate := digits(t, row["answered_per_s"])
		if want := count["answered"] * 1_000_000 * 1000 / max(to-from, 1); max(rate-want, want-rate) > 1+want/1000 {
			t.Errorf("from %s s: %s a second, want %d thousandths", row["from_s"], row["answered_per_s"], want)
		}
	}
}

// TestWhoLeads checks that the chart shows a server as leader while it is running and can reach a
// majority. In each run, a fault begins at 1s. It ends either at 1.05s, which is before any
// election starts, or at 2s.
func TestWhoLeads(t *testing.T) {
	const all, until, again = "leads n1 1 ?-3", "leads n1 1 ?-1", "leads n1 1 1.05-3"
	short, long := `for = "50ms"`, `for = "1s"`
	for _, test := range []struct {
		fault string
		want  []string // rows other than the fault and the time before the first election
	}{
		{`do = "isolate", node = "n1", ` + short, []string{until, again, "no leader   1-1.05"}},
		{`do = "pause", node = "n1", ` + short, []string{until, again, "away n1  1-1.05", "no leader   1-1.05"}},
		{`do = "clog", node = "n1", ` + short, []string{until, again, "no leader   1-1.05"}},
		{`do = "loss", node = "n1", rate = 1, ` + short, []string{until, again, "no leader   1-1.05"}},
		{`do = "loss", node = "n1", rate = 0.5, ` + short, []string{all}},
		{`do = "pause", nodes = ["n2", "n3"], ` + short,
			[]string{until, again, "away n2  1-1.05", "away n3  1-1.05", "no leader   1-1.05"}},
		{`do = "crash", node = "n2", ` + long, []string{all, "away n2  1-2"}},
		{`do = "isolate", node = "n2", ` + short, []string{all}},
		{`do = "cut", link = {from = "n1", to = "n2"}, ` + long, []string{all}},
		// n3 elects n2, while n1 considers itself leader until it learns of the new term.
		{`do = "isolate", node = "n1", ` + long, []string{until, "leads n2 2 ?-3", "no leader   1-?"}},
	} {
		pictures, _ := draw(t, "leads", `
			num_nodes = 3
			duration = "3s"
			settle = "off"
			raft = {check_quorum = false, first_leader = "n1"}
			workload.requests_per_client = 0
			fault = [{at = "1s", `+test.fault+`}]
			`)
		known := map[string]string{"1.000000": "1", "1.050000": "1.05", "2.000000": "2", "3.000000": "3"}
		at := func(seconds string) string { return cmp.Or(known[seconds], "?") } // election times are random
		var got []string
		for _, row := range rows(t, pictures["leaders"]) {
			if row["what"] != "fault" && row["from_s"] != "0.000000" {
				got = append(got, fmt.Sprintf("%s %s %s %s-%s",
					row["what"], row["server"], row["term"], at(row["from_s"]), at(row["to_s"])))
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got\n%q, want\n%q", test.fault, got, test.want)
		}
	}
}

// TestEveryScenarioCanBeDrawn checks that every chart is well-formed, deterministic, and small
// enough for an HTML page. Element IDs must be unique across all charts of a run.
func TestEveryScenarioCanBeDrawn(t *testing.T) {
	for i, name := range scenarios.Names() {
		if i%4 != 1 && !deeptest.Deep {
			continue
		}
		if testing.Short() && name > "c" {
			break
		}
		pictures, _ := draw(t, name, builtIn(t, name))
		again, _ := draw(t, name, builtIn(t, name))
		taken := map[string]string{}
		for _, p := range pictures {
			if !bytes.Equal(p.SVG, again[p.Name].SVG) || !bytes.Equal(p.CSV, again[p.Name].CSV) {
				t.Errorf("%s of %s is another picture each time", p.Name, name)
			}
			expectDocument(t, name+" "+p.Name, p.SVG, taken)
			rows(t, p)
		}
	}
}

// svgMax is the maximum size of a chart in bytes.
const svgMax = 150_000

func expectDocument(t *testing.T, name string, svg []byte, taken map[string]string) {
	t.Helper()
	if len(svg) > svgMax {
		t.Errorf("%s has %d bytes, want at most %d", name, len(svg), svgMax)
	}
	for d := xml.NewDecoder(bytes.NewReader(svg)); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		element, _ := token.(xml.StartElement)
		for _, a := range element.Attr {
			if a.Name.Local != "id" {
				continue
			}
			if other := taken[a.Value]; other != "" {
				t.Errorf("%s and %s both have an element %s", other, name, a.Value)
			}
			taken[a.Value] = name
		}
	}
}

// TestManyRequestsAreToldAsFewAre checks the latency CSV file of a run with so many requests that
// rows are aggregated. The rows must have the usual columns and agree with the client history.
func TestManyRequestsAreToldAsFewAre(t *testing.T) {
	const world = "duration = '10m'\nsettle = 'off'\n" +
		"fault = [{at = '1s', do = 'crash', node = 'leader', for = '2s'}]\n" +
		"checks.finished = false\nworkload.requests_per_client = "
	few, _ := draw(t, "few", world+"100")
	many, history := draw(t, "many", world+"2_000")
	head := func(p chart.Picture) string { first, _, _ := strings.Cut(string(p.CSV), "\n"); return first }
	if head(few["latency"]) != head(many["latency"]) {
		t.Errorf("the columns are\n%s\n%s", head(few["latency"]), head(many["latency"]))
	}
	counted := 0
	for _, row := range rows(t, many["latency"]) {
		from := digits(t, row["invoked_s"])
		to := digits(t, row["to_s"])
		var took []int
		for _, o := range history {
			if at := int(o.InvokedAt / 1000); at >= from && at < to && outcomeOf(o.Outcome) == row["outcome"] {
				took = append(took, micros(o.ReturnedAt.Sub(o.InvokedAt)))
			}
		}
		if row["requests"] != strconv.Itoa(len(took)) {
			t.Fatalf("%v: want %d requests", row, len(took))
		}
		counted += len(took)
		slices.Sort(took)
		for column, i := range map[string]int{
			"took_ms": (len(took) - 1) / 2, "p99_ms": (len(took)*99+99)/100 - 1, "max_ms": len(took) - 1,
		} {
			off := digits(t, row[column]) - took[i]
			if max(off, -off) > took[i]/256+1 || (column == "max_ms" && off != 0) {
				t.Errorf("%v: %s, want %d µs", row, column, took[i])
			}
		}
		if digits(t, row["took_ms"]) > digits(t, row["p99_ms"]) || digits(t, row["p99_ms"]) > digits(t, row["max_ms"]) {
			t.Errorf("%v: a percentile is above a higher one", row)
		}
	}
	if counted != len(history) || counted <= 5000 {
		t.Errorf("%d requests are told, want %d, more than 5000", counted, len(history))
	}
}

func TestARunWithoutRequestsSaysSo(t *testing.T) {
	pictures, _ := draw(t, "idle", "duration = '1s'\n[workload]\nrequests_per_client = 0\n")
	for _, name := range []string{"latency", "throughput", "distribution"} {
		var notices []string // centered texts other than tick labels
		for _, s := range shapesOf(t, pictures[name].SVG) {
			if s.attributes["class"] == "cf-quiet c-mid" && strings.IndexAny(s.text, "0123456789") != 0 {
				notices = append(notices, s.text)
			}
		}
		if len(notices) != 1 {
			t.Fatalf("%s: got notices %q, want one", name, notices)
		}
		golden.Printf(t, "%s: %s", name, notices[0])
	}
	var c chart.Chart // no records observed
	for _, p := range c.Pictures() {
		expectDocument(t, p.Name, p.SVG, map[string]string{})
	}
}

// TestTextIsEscaped checks that a fault's description may contain XML and CSV special characters.
func TestTextIsEscaped(t *testing.T) {
	var c chart.Chart
	c.Observe(&record.Record{Kind: record.FaultBegan, Success: true, Verb: record.Cut, Number: 1, Text: `<a, "b"> & c`})
	c.Observe(&record.Record{Kind: record.FaultEnded, At: vtime.Time(vtime.Second), Number: 1})
	p := named(t, &c)["leaders"]
	expectDocument(t, p.Name, p.SVG, map[string]string{})
	last := rows(t, p)
	if got := last[len(last)-1]["fault"]; got != `<a, "b"> & c` {
		t.Errorf("the fault is called %s", got)
	}
}

// TestFaultText checks that a chart shows a fault's display text and that its CSV file holds the
// stored description.
func TestFaultText(t *testing.T) {
	const description = "loss n1" + frozen.FaultAt + "0.5"
	var c chart.Chart
	c.Observe(&record.Record{Kind: record.FaultBegan, Success: true, Verb: record.Loss, Number: 1, Text: description})
	c.Observe(&record.Record{Kind: record.FaultEnded, At: vtime.Time(vtime.Second), Number: 1})
	p := named(t, &c)["leaders"]
	if all := rows(t, p); all[len(all)-1]["fault"] != description {
		t.Errorf("the CSV file does not end with %q:\n%s", description, p.CSV)
	}
	if want := vocabulary.FaultText(description); !bytes.Contains(p.SVG, []byte(want)) {
		t.Errorf("no %q in\n%s", want, p.SVG)
	}
}
