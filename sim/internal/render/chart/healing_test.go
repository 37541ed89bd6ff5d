package chart_test

import (
	"bytes"
	"encoding/xml"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/render/chart"
)

// slowServer has one server whose slow CPU limits it to about 115 writes per second.
const slowServer = `num_nodes = 1
	num_clients = 20
	duration = "10s"
	network.latency = "1ms"
	[[fault]]
	at = "0s"
	do = "slow_cpu"
	node = "n1"
	by = "5ms"
	[workload]
	stop = "end"
	mix = {write = 1}
`

// noDrain leaves the backlog of an overloaded run to the healed cluster.
const noDrain = "timeout = '1m'\nfinish_backlog = false"

// A canvas holds the rectangles and the texts of a chart.
type canvas struct {
	Boxes []struct {
		Class   string  `xml:"class,attr"`
		Height  float64 `xml:"height,attr"`
		Tooltip string  `xml:"title"`
	}
	Texts []string
}

func canvasOf(t *testing.T, p chart.Picture) (c canvas) {
	t.Helper()
	d := xml.NewDecoder(bytes.NewReader(p.SVG))
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		switch start, _ := token.(xml.StartElement); start.Name.Local {
		case "rect":
			err = d.DecodeElement(&c.Boxes, &start)
		case "text":
			err = d.DecodeElement(&c.Texts, &start)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func TestThroughput_BacklogAfterHealingHasItsOwnRow(t *testing.T) {
	pictures, history := draw(t, "overload", slowServer+"arrivals = {rate = 200}\n"+noDrain)
	got := rows(t, pictures["throughput"])
	expectRates(t, got, history)
	last := got[len(got)-1]
	if digits(t, last["from_s"]) != 10e6 || digits(t, last["answered"]) < 500 {
		t.Errorf("got the last row %v, want a backlog of at least 500 requests, from 10s", last)
	}
	for _, row := range got[:len(got)-1] {
		if rate := digits(t, row["answered_per_s"]) / 1000; rate > 150 {
			t.Errorf("from %ss: got %d ops/s, want at most 150", row["from_s"], rate)
		}
	}
	if highest, omitted := scaleOf(t, pictures["throughput"]); highest != 100 || omitted != last["answered"] {
		t.Errorf("got an axis up to %d ops/s and %q requests off it, want 100 and %s", highest, omitted,
			last["answered"])
	}
}

// scaleOf returns the highest rate on the axis of a throughput chart, and the number of requests
// that its title reports as off the scale, or "".
func scaleOf(t *testing.T, p chart.Picture) (highest int, omitted string) {
	for _, label := range canvasOf(t, p).Texts {
		if rate, err := strconv.Atoi(strings.TrimSuffix(label, "/s")); err == nil {
			highest = max(highest, rate)
		}
		if count := regexp.MustCompile(`(\d+) requests?`).FindStringSubmatch(label); count != nil {
			omitted = count[1]
		}
	}
	return highest, omitted
}

func TestThroughput_OnlyABacklogIsOffTheScale(t *testing.T) {
	for _, test := range []struct {
		name, latency, load string
		isOff               bool
	}{
		{"a drain of several intervals", `"100ms"`, "arrivals = {rate = 200}\n" + noDrain, true},
		{"a few late requests", `"1ms"`, "arrivals = {rate = 90}", false},
	} {
		pictures, _ := draw(t, "load", strings.Replace(slowServer, `"1ms"`, test.latency, 1)+test.load)
		last := rows(t, pictures["throughput"])
		if to := digits(t, last[len(last)-1]["to_s"]); to <= 10e6 {
			t.Fatalf("%s: the chart ends at %d µs, want responses after healing", test.name, to)
		}
		if highest, omitted := scaleOf(t, pictures["throughput"]); highest > 250 || (omitted != "") != test.isOff {
			t.Errorf("%s: got an axis up to %d ops/s and %q requests off it, want at most 250; off the scale: %v",
				test.name, highest, omitted, test.isOff)
		}
	}
}

func TestFaultBands_LastingFaultHidesNoOther(t *testing.T) {
	const load = "arrivals = {rate = 80}\n[[fault]]\nat = '4s'\ndo = 'pause'\nnode = 'n1'\nfor = '2s'"
	for _, start := range []string{`"0s"`, `"100ms"`} {
		pictures, _ := draw(t, "trigger", strings.Replace(slowServer, `"0s"`, start, 1)+load)
		for _, name := range []string{"latency", "throughput", "leaders"} {
			heights := map[string]float64{}
			for _, box := range canvasOf(t, pictures[name]).Boxes {
				if box.Class == "cf-fault" {
					heights[strings.Fields(box.Tooltip)[0]] = box.Height
				}
			}
			if len(heights) != 2 || heights["pause"] <= 2*heights["slow_cpu"] {
				t.Errorf("%s, slow from %s: got the heights %v, want a band for the pause and a strip for the CPU",
					name, start, heights)
			}
		}
	}
}
