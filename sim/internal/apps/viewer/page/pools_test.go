package page_test

import (
	"bytes"
	"math"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/viewer/page"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/scenario"
)

func TestChartsOfPoolsAgreeWithVerdict(t *testing.T) {
	p, r := observed(t, "bulk-writers")
	latency := p.Charts()[0]
	if rows := bytes.Count(latency.CSV, []byte(",answered,")); rows != r.Numbers.Answered {
		t.Errorf("the chart has %d completed requests, want %d", rows, r.Numbers.Answered)
	}
	for _, want := range []string{"p99 " + vocabulary.Duration(r.Numbers.Latency.P99), "pool bulk"} {
		if !bytes.Contains(latency.SVG, []byte(want)) {
			t.Errorf("the chart lacks %q", want)
		}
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
	var html strings.Builder
	if err := p.Write(&html); err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(html.String(), "<header>")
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
