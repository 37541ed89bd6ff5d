package chart

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// rates counts the requests that came back, by their fate, in steps of equal width. What is left of
// the run after the last full step belongs to that, if it is less than half a step.
type rates struct {
	steps [][fateCount]int
	width vtime.Duration
	end   vtime.Time
}

// How many steps are drawn: so many that each has some requests on average, within bounds.
const (
	ratesMin     = 8
	ratesMax     = 75
	requestsEach = 5
)

func ratesOf(o *outcome, end vtime.Time) *rates {
	total := o.count[answered] + o.count[refused] + o.count[unknown]
	want := int64(min(max(total/requestsEach, ratesMin), ratesMax))
	width := roundUp(max((int64(end)+want-1)/want, int64(vtime.Microsecond)))
	r := &rates{width: vtime.Duration(width), end: end}
	if len(o.over) > 0 {
		r.steps = make([][fateCount]int, max((int64(end)+width/2)/width, 1))
	}
	for i := range o.over {
		one := &o.over[i]
		step := int(one.invoked.Add(one.took) / vtime.Time(width))
		r.steps[min(step, len(r.steps)-1)][one.fate]++
	}
	return r
}

// span returns when a step begins and ends.
func (r *rates) span(i int) (from, to vtime.Time) {
	from = vtime.Time(i) * vtime.Time(r.width)
	if i == len(r.steps)-1 {
		return from, r.end
	}
	return from, from.Add(r.width)
}

// of returns the rate of a step in thousandths of a request a second.
func (r *rates) of(i int, fates ...fate) int64 {
	from, to := r.span(i)
	count := 0
	for _, f := range fates {
		count += r.steps[i][f]
	}
	span := uint64(max(to.Sub(from), 1))
	return int64(text.Scaled(uint64(count), 1000*uint64(vtime.Second), span))
}

// drawThroughput shows how many requests were answered a second, and below the line how many came
// back without an answer.
func drawThroughput(t *timeline, o *outcome) Picture {
	const name, title = "throughput", "Throughput in ops/s"
	d := newDrawing(name, title, o.tellThroughput(t.end), pictureHeight)
	t.background(d, frameBottom)
	r := ratesOf(o, t.end)
	var up, down int64
	for i := range r.steps {
		up = max(up, r.of(i, answered))
		down = max(down, r.of(i, refused, unknown))
	}
	if up+down > 0 {
		s, ticks := rateAxis(up, down)
		d.rows(s, ticks)
		d.path("cf-answered cs-answered c-area", r.area(t, s, 1, answered))
		d.path("cf-unknown", r.area(t, s, -1, refused, unknown))
		d.path("cf-refused", r.area(t, s, -1, refused))
		d.path("cs-quiet", level(s.at(0), frameLeft, frameRight))
	} else {
		d.nothing("no request completed")
	}
	d.columns(t.scale(), timeTicks(nil, 0, t.end), frameBottom)
	d.heading(title+r.inSteps(), append(r.legend(o), t.legend()...))
	return d.picture(name, title, r.csv())
}

func (o *outcome) tellThroughput(end vtime.Time) string {
	rate := text.Scaled(uint64(o.count[answered]), 1000*uint64(vtime.Second), uint64(end))
	return fmt.Sprintf("%d requests completed in %s (%s ops/s); %d were rejected, and %d had no "+
		"response.", o.count[answered], inWords(end.Sub(0)),
		text.Decimal(int64(rate), 1000, 1, true), o.count[refused], o.count[unknown])
}

// inSteps gives the length of the steps that rates are counted in.
func (r *rates) inSteps() string {
	if len(r.steps) < 2 {
		return ""
	}
	return ", per interval of " + inWords(r.width)
}

func (r *rates) legend(o *outcome) (parts []part) {
	for f, mark := range marks {
		if o.count[f] > 0 {
			parts = append(parts, part{mark.ink, "■", mark.text})
		}
	}
	return parts
}

// rateAxis names rates in thousandths; those below 0 are of requests without an answer.
func rateAxis(up, down int64) (scale, []tick) {
	step := roundUp((up + down + 3) / 4)
	s := scale{high: up + step/8, from: frameBottom, to: frameTop}
	if down > 0 {
		s.low = -down - step/8
	}
	var ticks []tick
	for n := -down / step * step; n <= up; n += step {
		name := "0"
		if n != 0 {
			name = text.Decimal(max(n, -n), 1000, 3, true) + "/s"
		}
		ticks = append(ticks, tick{n, name})
	}
	return s, ticks
}

// area outlines the rates above the zero line, or with sign -1 below it.
func (r *rates) area(t *timeline, s scale, sign int64, fates ...fate) string {
	var b strings.Builder
	zero := s.at(0)
	at := zero
	b.WriteString(spot(frameLeft, zero))
	drawn := false
	for i := range r.steps {
		_, to := r.span(i)
		if y := s.at(sign * r.of(i, fates...)); y != at {
			b.WriteString("V" + y.text())
			at, drawn = y, true
		}
		b.WriteString("H" + t.at(to).text())
	}
	if !drawn {
		return ""
	}
	return b.String() + "V" + zero.text() + "z"
}

var throughputColumns = []string{
	"from_s",         // start of the interval
	"to_s",           // end of the interval
	"answered",       // requests completed in the interval
	"refused",        // requests rejected
	"unknown",        // requests that clients gave up on
	"answered_per_s", // throughput in ops/s
}

func (r *rates) csv() string {
	b := table(throughputColumns)
	for i := range r.steps {
		from, to := r.span(i)
		fmt.Fprintf(b, "%s,%s,%d,%d,%d,%s\n", seconds(from), seconds(to),
			r.steps[i][answered], r.steps[i][refused], r.steps[i][unknown],
			text.Decimal(r.of(i, answered), 1000, 3, false))
	}
	return b.String()
}
