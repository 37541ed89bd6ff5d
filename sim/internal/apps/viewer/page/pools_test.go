package page_test

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/viewer/page"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/scenario"
)

func TestChartsOfPoolsAgreeWithVerdict(t *testing.T) {
	p, r := observed(t, "bulk-writers")
	latency := p.Charts()[0]
	if rows := bytes.Count(latency.CSV, []byte(",answered,")); rows != r.Numbers.Answered {
		t.Errorf("the chart has %d completed requests, want %d", rows, r.Numbers.Answered)
	}
	if !bytes.Contains(latency.SVG, []byte("pool bulk")) {
		t.Error("the chart does not name the pool bulk")
	}
	all := p.Charts()
	distribution := all[slices.IndexFunc(all, func(c chart.Picture) bool { return c.Name == "distribution" })]
	want := fmt.Sprintf(`(?m)^99(\.0)?,%.3f$`, float64(r.Numbers.Latency.P99)/1e6)
	if !regexp.MustCompile(want).Match(distribution.CSV) {
		t.Errorf("the distribution has no row that matches %s:\n%s", want, distribution.CSV)
	}
}

// observed returns the page and the result of a run with seed 1.
func observed(t *testing.T, name string) (*page.Page, *lab.Result) {
	t.Helper()
	s, err := scenario.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	r := new(lab.Lab).Run(s.Scenario, 1, nil)
	p := page.New(s.Scenario, &r, 0)
	new(lab.Lab).Run(s.Scenario, 1, p.Observe)
	return p, &r
}

func TestHeaderShowsOutage(t *testing.T) {
	p, r := observed(t, "spike")
	var text strings.Builder
	if err := p.Write(&text); err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(text.String(), "<header>")
	header, _, _ := strings.Cut(body, "</header>")
	if want := vocabulary.Duration(r.Unavailable); !strings.Contains(header, want) {
		t.Errorf("the header lacks the outage of %s:%s", want, header)
	}
}

func TestChartsEndWithTheLoad(t *testing.T) {
	for name, want := range map[string]float64{
		"spike": 10.9, // duration and give_up; the backlog drains for 30s more
		"../../../../../testdata/figures/dies.toml": 10, // the last response is at 2s, but clients keep waiting
	} {
		p, _ := observed(t, name)
		rows := strings.Fields(string(p.Charts()[1].CSV))
		end, err := strconv.ParseFloat(strings.Split(rows[len(rows)-1], ",")[1], 64)
		if err != nil || math.Abs(end-want) > 0.05 {
			t.Errorf("%s: the throughput ends at %vs (%v), want %vs", name, end, err, want)
		}
	}
}

// The load ends before the stall, so the header shows no outage. A hint says why.
func TestHeaderShowsHints(t *testing.T) {
	const shortLoad = `num_nodes = 3
		num_clients = 10
		workload = {requests_per_client = 45, mix = {write = 1}}
		fault = [{at = "2s", do = "stall_store", node = "leader", for = "5s"}]
		`
	for expect, want := range map[string]lab.Status{"": lab.Pass, "expect.min_leaders = 2": lab.Unmet} {
		path, r := pageOfScenario(t, parse(t, shortLoad+expect), 1, 0)
		text, err := os.ReadFile(path)
		if err != nil || r.Status != want || len(r.Hints) == 0 {
			t.Fatalf("got %v with %d hints and the error %v, want %v with a hint", r.Status, len(r.Hints), err, want)
		}
		_, body, _ := strings.Cut(string(text), "<header>")
		header, _, _ := strings.Cut(body, "</header>")
		if !strings.Contains(html.UnescapeString(header), r.Hints[0].Says) {
			t.Errorf("the header of a run that is %v lacks the hint %q:%s", want, r.Hints[0].Says, header)
		}
	}
}
