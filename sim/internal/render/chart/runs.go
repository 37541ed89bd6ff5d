package chart

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// drawRuns draws how the runs of the only setting are distributed.
func (p *plot) drawRuns() {
	one := &p.Settings[0]
	p.height = pointsBottom + 330
	if len(one.Runs) == 0 {
		p.nothing("no run has a value")
		return
	}
	s, ticks := p.amounts(one.Runs[0], one.Runs[len(one.Runs)-1], frameLeft, frameRight, 5)
	h := histogramOf(one.Runs, s, min(60, 10+len(one.Runs)/10))
	counts := scale{high: h.highest, from: pointsBottom, to: frameTop + 300}
	var rows []tick
	step := roundUp((h.highest + 3) / 4)
	for n := int64(0); n <= h.highest; n += step {
		rows = append(rows, tick{n, strconv.FormatInt(n, 10)})
	}
	p.drawing.rows(counts, rows)
	p.path("cf-answered", h.outline(counts))
	p.columns(s, ticks, pointsBottom)
	if low, high := s.at(max(one.Low, 0)), s.at(one.High); one.High > one.Low {
		p.rectangle("cf-ink", low, frameTop, high, pointsBottom, 12)
	}
	x := s.at(one.Mean)
	p.path("cs-ink c-bold", upright(x, frameTop, pointsBottom))
	words, class := "mean "+one.Value, "cf-ink cs-paper c-halo c-head"
	room := roomFor(words, windows[1].letter) + 60
	left, right := s.at(max(one.Low, 0)), s.at(max(one.High, one.Mean))
	switch {
	case right+room <= pictureWidth:
		p.text(class, right+60, frameTop+150, words)
	case left >= room:
		p.text(class+" c-end", left-60, frameTop+150, words)
	default:
		p.text(class+" c-end", frameRight, frameTop+150, words)
	}
}

// histogram is how many runs came to what, in steps of equal width.
type histogram struct {
	from, width place
	counts      []int64
	highest     int64
}

func histogramOf(runs []int64, s scale, steps int) *histogram {
	width := (s.to - s.from) / place(steps)
	h := &histogram{from: s.from, width: width, counts: make([]int64, steps)}
	for _, run := range runs {
		step := min(int((s.at(run)-s.from)/h.width), steps-1)
		h.counts[step]++
		h.highest = max(h.highest, h.counts[step])
	}
	return h
}

// outline returns the path around the histogram.
func (h *histogram) outline(s scale) string {
	var b strings.Builder
	b.WriteString(spot(h.from, s.from))
	for i, count := range h.counts {
		b.WriteString("V" + s.at(count).text() + "H" + (h.from + h.width*place(i+1)).text())
	}
	return b.String() + "V" + s.from.text() + "z"
}

// A card shows the runs of a setting while it is pointed at, or has the focus of the keyboard. It
// is drawn for letters of a narrow window, and smaller in others.
const (
	cardWidth  place = 3800
	cardHeight place = 1960
)

const comparisonStyle = `.chart .c-faint{stroke-opacity:.45}
.chart .c-cell{outline:none;pointer-events:all}
.chart .c-card{pointer-events:none;font-size:20px;transform:scale(.52)}
.chart .c-cell:hover .c-over,.chart .c-cell:focus .c-over{display:inline}
.chart .c-edge{fill:none;vector-effect:non-scaling-stroke}
.chart .c-cell:focus .c-edge{stroke:var(--c-ink);stroke-width:1.5px}
@media(max-width:600px){.chart .c-card{transform:none}}
@media print{.chart .c-over{display:none!important}}
`

// spread returns the scale of all runs, so that cards can be compared.
func (c *Comparison) spread() scale {
	s := scale{from: 150, to: cardWidth - 150}
	found := false
	for i := range c.Settings {
		if runs := c.Settings[i].Runs; len(runs) > 0 && c.Settings[i].Fits {
			if !found {
				s.low, found = runs[0], true
			}
			s.low, s.high = min(s.low, runs[0]), max(s.high, runs[len(runs)-1])
		}
	}
	if s.low == s.high {
		s.low, s.high = s.low/2, max(s.high+s.high/2, c.One)
	}
	return s
}

// card makes a part of the picture answer to the pointer with the runs of a setting.
func (p *plot) card(i int, left, top, right, bottom place) {
	one := &p.Settings[i]
	x, y, fromX, fromY := p.beside(left, top, right, bottom)
	var d drawing
	d.WriteString(`<rect class="cf-paper cs-quiet" width="` + cardWidth.text() + `" height="` +
		cardHeight.text() + "\" rx=\"6\"/>\n")
	d.text("cf-ink c-head", 150, 270, fit(p.brieflyNamed(i), cardWidth-300, windows[1].letter))
	if one.Fits {
		d.text("cf-ink", 150, 530, one.Value)
	}
	if len(one.Runs) > 0 {
		p.cardHistogram(&d, one)
	}
	d.text("cf-quiet", 150, 790, fit(one.Verdict, cardWidth-300, windows[1].letter))
	fmt.Fprintf(&p.over, `<g class="c-cell" tabindex="0" role="img" aria-label="%s">`+
		`<rect class="c-edge" fill="none" x="%s" y="%s" width="%s" height="%s"/>`+"\n"+
		`<g class="c-over" display="none" transform="translate(%s %s)"><g class="c-card">`+
		`<g transform="translate(%s %s)">`+"\n%s</g></g></g></g>\n", escape(one.tells()),
		left.text(), top.text(), (right - left).text(), (bottom - top).text(),
		x.text(), y.text(), fromX.text(), fromY.text(), d.String())
}

// brieflyNamed names a setting where there is little room: in a grid by its values.
func (p *plot) brieflyNamed(i int) string {
	if len(p.Keys) < 2 {
		return p.Settings[i].Name
	}
	var values []string
	for k := len(p.Keys) - 1; k >= 0; k-- {
		all := p.Keys[k].Values
		values = append(values, all[i%len(all)])
		i /= len(all)
	}
	slices.Reverse(values)
	return strings.Join(values, ", ")
}

// beside returns where a card has room beside a part of the picture, or below or above it: a corner
// of the card, and where the card begins from there.
func (p *plot) beside(left, top, right, bottom place) (x, y, fromX, fromY place) {
	const gap = 50
	y = max(0, min(top, p.height-cardHeight-20))
	switch {
	case right+gap+cardWidth <= pictureWidth:
		return right + gap, y, 0, 0
	case left-gap-cardWidth >= 0:
		return left - gap, y, -cardWidth, 0
	case bottom+gap+cardHeight <= p.height:
		return min(right, pictureWidth), bottom + gap, -cardWidth, 0
	case top-gap-cardHeight >= 0:
		return min(right, pictureWidth), top - gap, -cardWidth, -cardHeight
	}
	return pictureWidth, y, -cardWidth, 0
}

// cardHistogram draws the runs of a setting on its card.
func (p *plot) cardHistogram(d *drawing, one *Setting) {
	const bottom, top = cardHeight - 370, 880
	h := histogramOf(one.Runs, p.spread, 40)
	d.path("cf-answered", h.outline(scale{high: h.highest, from: bottom, to: top}))
	d.path("cs-quiet", level(bottom, p.spread.from, p.spread.to))
	if one.Fits {
		d.path("cs-ink c-bold", upright(p.spread.at(one.Mean), bottom-20, bottom+80))
	}
	class, ends := "cf-quiet", []int64{p.spread.low, p.spread.high}
	for i, x := range []place{p.spread.from, p.spread.to} {
		d.text(class, x, bottom+270, p.named(text.Short(ends[i], p.One)))
		class += " c-end"
	}
}
