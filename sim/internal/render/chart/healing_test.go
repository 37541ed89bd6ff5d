package chart_test

import (
	"bytes"
	"encoding/xml"
	"slices"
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
	pictures, history := draw(t, "overload", slowServer+"arrivals = {rate = 200}\ntimeout = '1m'")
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
	highest, texts := 0, canvasOf(t, pictures["throughput"]).Texts
	for _, label := range texts {
		if rate, err := strconv.Atoi(strings.TrimSuffix(label, "/s")); err == nil {
			highest = max(highest, rate)
		}
	}
	if highest < 100 || highest > 150 {
		t.Errorf("got an axis up to %d ops/s, want 100 to 150", highest)
	}
	if !slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(s, " "+last["answered"]+" ") }) {
		t.Errorf("got the texts %q, want one that counts the %s requests off the scale", texts, last["answered"])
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
