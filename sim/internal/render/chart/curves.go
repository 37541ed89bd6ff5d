package chart

import (
	"fmt"
	"math"
	"strings"

	"raftkv/sim/internal/vtime"
)

// Curves is a chart of latency against throughput. A curve turns upward at the capacity of its
// setting. Latency has a logarithmic axis, because it grows without limit beyond that point.
type Curves struct {
	Title, About string
	Curves       []Curve // at least one
}

// A Curve holds the results of one setting under rising load.
type Curve struct {
	Name   string       // "" if only the load varies
	Points []CurvePoint // at least one
}

// A CurvePoint is the result under one load.
type CurvePoint struct {
	Load       string // the label of the point
	Throughput int64  // in thousandths of a request per second
	Latency    vtime.Duration
	IsFlawed   bool // the latency omits requests, or a run has failed
	About      string
}

// curveColors come from the same source as [palette]. Further curves repeat them with dashes.
var curveColors = []paletteColor{
	{"curve1", "#0072b2", "#56b4e9"}, {"curve2", "#d55e00", "#f0793a"},
	{"curve3", "#009e73", "#2cc79c"}, {"curve4", "#cc79a7", "#cc79a7"},
	{"curve5", "#e69f00", "#f0e442"}, {"curve6", "#222", "#e4e4e4"},
}

const (
	curvesBottom coord = frameTop + 3400
	curvesKeyTop coord = curvesBottom + 700
	curvesKeyRow coord = 230
)

// SVG draws the chart, in the same form as [Comparison.SVG].
func (c *Curves) SVG() []byte {
	var about []string
	for _, curve := range c.Curves {
		for _, p := range curve.Points {
			about = append(about, p.About)
		}
	}
	d := newDrawing("curves", c.Title, strings.Join(about, ". ")+".", c.height(), curveColors...)
	c.draw(d)
	return d.picture("curves", c.Title, "").SVG
}

func (c *Curves) height() coord { return curvesKeyTop + curvesKeyRow*coord(len(c.Curves)-1) + 100 }

func (c *Curves) draw(d *drawing) {
	most := int64(0)
	shortest := vtime.Duration(math.MaxInt64)
	longest := vtime.Duration(0)
	legend := []legendItem{{text: c.About}}
	for _, curve := range c.Curves {
		for _, p := range curve.Points {
			most = max(most, p.Throughput)
			shortest = min(shortest, p.Latency)
			longest = max(longest, p.Latency)
			if p.IsFlawed {
				legend = append(legend[:1], legendItem{"ink", "○", "omits requests, or rejected"})
			}
		}
	}

	d.heading(c.Title, legend)
	y, ticks := logAxis(shortest, longest, curvesBottom, frameTop)
	d.yAxis(y, ticks)
	x, ticks := (&Comparison{Divisor: 1000}).valueAxis(0, most+most/20, frameLeft, frameRight, 6)
	d.xAxis(x, ticks, curvesBottom)
	d.text("cf-quiet c-mid", (frameLeft+frameRight)/2, curvesBottom+460, "throughput in ops/s")

	for i := range c.Curves {
		c.Curves[i].draw(d, i, x, y)
	}
	for _, w := range layouts {
		c.labelPoints(d, x, y, w.class, w.charWidth)
	}
}

// draw draws curve number i, and its name below the plot area.
func (c *Curve) draw(d *drawing, i int, x, y scale) {
	color := curveColors[i%len(curveColors)].name
	dash := 3 * (i / len(curveColors))

	var line polyline
	for _, p := range c.Points {
		line.to(x.at(p.Throughput), y.atLog(p.Latency))
	}
	if c.Name != "" {
		row := curvesKeyTop + curvesKeyRow*coord(i)
		line.data.WriteString(hLine(row-40, frameLeft, frameLeft+300))
		d.fittedText("cf-ink", frameLeft+380, row, frameRight-frameLeft-380, c.Name)
	}
	fmt.Fprintf(d, `<path class="cs-%s c-thick" stroke-dasharray="%d" d="%s"/>`+"\n", color, dash,
		line.data.String())

	for _, p := range c.Points {
		fill := color
		if p.IsFlawed {
			fill = "paper"
		}
		fmt.Fprintf(d, `<circle class="cs-%s cf-%s" cx="%s" cy="%s" r="3.5"><title>%s</title>`+
			"</circle>\n", color, fill, x.at(p.Throughput).text(), y.atLog(p.Latency).text(),
			escape(p.About))
	}
}
