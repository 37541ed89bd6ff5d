package chart

import (
	"slices"
	"strings"
)

// pointsBottom is where the frame of points ends.
const pointsBottom place = frameTop + 2300

// drawPoints draws settings that are in an order as points with their intervals, joined by a line
// that is interrupted where a setting cannot be taken.
func (p *plot) drawPoints() {
	names := newLabels(p.Keys[0].Values, frameLeft, frameRight)
	p.height = pointsBottom + names.depth() + 120
	s, ticks := p.amounts(0, p.highest(), pointsBottom, frameTop+250, 4)
	for i := range p.Settings {
		if p.Settings[i].Taken {
			names.taken = i
			from := names.left + names.width*place(i)
			p.rectangle("cf-answered", from, frameTop-60, from+names.width, pointsBottom, 12)
		}
	}
	if !slices.ContainsFunc(p.Settings, func(s Setting) bool { return s.Fits }) {
		p.nothing("no setting is acceptable")
	} else {
		p.rows(s, ticks)
	}
	p.path("cs-quiet", level(pointsBottom, frameLeft, frameRight))
	p.joined(names, s)
	for i := range p.Settings {
		p.pointed(names, s, i)
		from := names.left + names.width*place(i)
		p.card(i, from, frameTop-60, from+names.width, pointsBottom)
	}
	names.write(&p.drawing, pointsBottom)
}

// joined draws the line through the means, and the intervals.
func (p *plot) joined(names *labels, s scale) {
	var means line
	var intervals, dots strings.Builder
	end := min(40, names.width/6)
	for i := range p.Settings {
		one, x := &p.Settings[i], names.middle(i)
		if !one.Fits {
			means.lift()
			continue
		}
		means.to(x, s.at(one.Mean))
		dots.WriteString(spot(x, s.at(one.Mean)) + "h0")
		if one.High > one.Low {
			low, high := s.at(max(one.Low, 0)), s.at(one.High)
			intervals.WriteString(upright(x, low, high) + level(low, x-end, x+end) +
				level(high, x-end, x+end))
		}
	}
	p.path("cs-answered c-thick c-faint", means.data.String())
	p.path("cs-answered c-bold", intervals.String())
	p.path("cs-answered c-marks", dots.String())
}

// pointed writes the mean above a point. A setting that cannot be taken has its sign above all
// amounts, in a column of another colour: at the height of an amount it would look like one.
func (p *plot) pointed(names *labels, s scale, i int) {
	one, x := &p.Settings[i], names.middle(i)
	if !one.Fits {
		class, sign := one.sign()
		from := names.left + names.width*place(i)
		p.rectangle("cf-quiet", from, frameTop-60, from+names.width, pointsBottom, 12)
		p.text(class+" c-mid", x, frameTop+120, sign)
		return
	}
	class := "cf-ink cs-paper c-halo c-mid"
	if one.Taken {
		class += " c-head"
	}
	for _, w := range windows {
		if p.fitsBrief(names.width, w.letter) {
			p.text(class+" "+w.class, x, s.at(one.High)-w.letter, one.Brief)
		}
	}
}

// fitsBrief reports whether the mean of each setting can be written in that width.
func (p *plot) fitsBrief(width, letter place) bool {
	return !slices.ContainsFunc(p.Settings, func(s Setting) bool {
		return s.Fits && roomFor(s.Brief, letter) > width
	})
}
