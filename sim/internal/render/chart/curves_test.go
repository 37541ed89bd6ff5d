package chart_test

import (
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/vtime"
)

// TestCurves_LabelsDoNotCollide draws three curves that start in almost the same place.
func TestCurves_LabelsDoNotCollide(t *testing.T) {
	var c chart.Curves
	for i := range int64(3) {
		var curve chart.Curve
		for _, load := range []int64{1, 30, 300, 700, 1000} {
			curve.Points = append(curve.Points, chart.CurvePoint{
				Load:       strconv.FormatInt(load, 10),
				Throughput: 1_000_000 + 30_000_000*load/(load+100+50*i),
				Latency:    vtime.Duration(load+20+i) * 30 * vtime.Microsecond,
			})
		}
		c.Curves = append(c.Curves, curve)
	}
	type box struct{ x, y, width, height int } // around its center
	for layout, fontSize := range map[string]int{"c-wide": 120, "c-narrow": 200} {
		var boxes []box
		for _, s := range shapesOf(t, c.SVG()) {
			switch class := s.attributes["class"]; {
			case s.name == "circle":
				boxes = append(boxes, box{s.number(t, "cx"), s.number(t, "cy"), 0, 0})
			case strings.Contains(class, "cf-curve") && strings.Contains(class, layout):
				width := len(s.text) * fontSize * 6 / 10
				height := fontSize * 3 / 4
				label := box{s.number(t, "x"), s.number(t, "y") - height/2, width, height}
				for _, b := range boxes {
					if 2*max(b.x-label.x, label.x-b.x) < b.width+label.width &&
						2*max(b.y-label.y, label.y-b.y) < b.height+label.height {
						t.Errorf("%s: the label %s at %v covers %v", layout, s.text, label, b)
					}
				}
				boxes = append(boxes, label)
			}
		}
		if len(boxes) != 2*15 {
			t.Errorf("%s: got %d points and labels, want 15 of each", layout, len(boxes))
		}
	}
}

func TestCurves_CoincidingPointsShareALabel(t *testing.T) {
	curve := chart.Curve{Points: []chart.CurvePoint{{Load: "LOAD", Throughput: 1000, Latency: vtime.Second}}}
	c := chart.Curves{Curves: []chart.Curve{curve, curve}}
	if got := strings.Count(string(c.SVG()), "LOAD"); got != 2 {
		t.Errorf("got %d labels, want one in each of the two layouts", got)
	}
}
