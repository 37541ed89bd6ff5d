package chart

import (
	"slices"
	"strings"
)

// pointsBottom is the bottom edge of the plot area of a line chart.
const pointsBottom coord = frameTop + 2300

// drawPoints draws a line chart for a scenario key whose values are ordered. Each setting is a
// point with a confidence interval. The line has gaps at settings that are not acceptable.
func (p *plot) drawPoints() {
	names := newLabels(p.Keys[0].Values, frameLeft, frameRight)
	p.height = pointsBottom + names.height() + 120
	s, ticks := p.valueAxis(0, p.highest(), pointsBottom, frameTop+250, 4)
	for i := range p.Settings {
		if p.Settings[i].Chosen {
			names.highlighted = i
			from := names.left + names.width*coord(i)
			p.rectangle("cf-answered", from, frameTop-60, from+names.width, pointsBottom, 12)
		}
	}
	if !slices.ContainsFunc(p.Settings, func(s Setting) bool { return s.Acceptable }) {
		p.emptyNotice("no setting is acceptable")
	} else {
		p.yAxis(s, ticks)
	}
	p.path("cs-quiet", hLine(pointsBottom, frameLeft, frameRight))
	p.drawMeans(names, s)
	for i := range p.Settings {
		p.labelPoint(names, s, i)
		from := names.left + names.width*coord(i)
		p.card(i, from, frameTop-60, from+names.width, pointsBottom)
	}
	names.write(&p.drawing, pointsBottom)
}

// drawMeans draws the means, the line through them, and their confidence intervals.
func (p *plot) drawMeans(names *labels, s scale) {
	var means polyline
	var intervals, dots strings.Builder
	end := min(40, names.width/6)
	for i := range p.Settings {
		setting := &p.Settings[i]
		x := names.middle(i)
		if !setting.Acceptable {
			means.lift()
			continue
		}
		means.to(x, s.at(setting.Mean))
		dots.WriteString(moveTo(x, s.at(setting.Mean)) + "h0")
		if setting.High > setting.Low {
			low := s.at(max(setting.Low, 0))
			high := s.at(setting.High)
			intervals.WriteString(vLine(x, low, high) + hLine(low, x-end, x+end) +
				hLine(high, x-end, x+end))
		}
	}
	p.path("cs-answered c-thick c-faint", means.data.String())
	p.path("cs-answered c-bold", intervals.String())
	p.path("cs-answered c-marks", dots.String())
}

// labelPoint writes the mean above point i. If the setting is not acceptable, it shades the column
// and draws a symbol instead. The symbol is above the top of the axis, so that it cannot be
// mistaken for a value.
func (p *plot) labelPoint(names *labels, s scale, i int) {
	setting := &p.Settings[i]
	x := names.middle(i)
	if !setting.Acceptable {
		class, sign := setting.symbol()
		from := names.left + names.width*coord(i)
		p.rectangle("cf-quiet", from, frameTop-60, from+names.width, pointsBottom, 12)
		p.text(class+" c-mid", x, frameTop+120, sign)
		return
	}
	class := "cf-ink cs-paper c-halo c-mid"
	if setting.Chosen {
		class += " c-head"
	}
	for _, w := range layouts {
		if p.fitsBrief(names.width, w.charWidth) {
			p.text(class+" "+w.class, x, s.at(setting.High)-w.charWidth, setting.Brief)
		}
	}
}

// fitsBrief reports whether the Brief text of every acceptable setting fits in width.
func (p *plot) fitsBrief(width, charWidth coord) bool {
	return !slices.ContainsFunc(p.Settings, func(s Setting) bool {
		return s.Acceptable && maxTextWidth(s.Brief, charWidth) > width
	})
}
