package chart

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// marked are the shares, in thousandths, whose time is written beside the curve.
var marked = []int{500, 900, 990, 999}

// drawDistribution shows, for each time, the share of answers that took no longer. The axis of
// shares goes by nines, as the axis of time goes by tens: so the slowest of a thousand can be seen.
func drawDistribution(o *outcome) Picture {
	const name, title = "distribution", "Latency distribution"
	d := newDrawing(name, title, o.tells(), pictureHeight)
	if total := int64(len(o.latency)); total == 0 {
		d.nothing("no request completed")
		d.heading(title, o.missing())
	} else {
		slowest := o.latency.within(1000)
		o.drawCurve(d, total)
		all := fmt.Sprintf("%d completed, max %s", total, inWords(slowest))
		d.heading(title, append([]part{{text: all}}, o.missing()...))
	}
	return d.picture(name, title, o.distributionCSV())
}

// missing counts, in words, the requests that are not in the picture because they had no answer.
func (o *outcome) missing() (parts []part) {
	if n := o.count[refused] + o.count[unknown]; n > 0 {
		parts = append(parts, part{text: fmt.Sprintf("%d did not complete", n)})
	}
	return parts
}

func (o *outcome) drawCurve(d *drawing, total int64) {
	const one = 4096
	shares := scale{high: log2(min(total, 2000)) + one, from: frameBottom, to: frameTop}
	times, ticks := logAxis(o.latency[0], o.latency.within(1000), frameLeft, frameRight)
	var rows []tick
	for _, perMille := range marked {
		if total*int64(1000-perMille) >= 1000 { // else it is the slowest of all, and says nothing
			rows = append(rows, tick{nines(int64(perMille), 1000), percent(perMille) + "%"})
		}
	}
	d.rows(shares, rows)
	d.path("cs-answered c-thick", o.curve(times, shares))
	for i, row := range rows {
		took := o.latency.within(marked[i])
		x, y := times.atLog(took), shares.at(row.n)
		d.path("cs-answered c-marks", spot(x, y)+"h0")
		if x < frameRight*3/4 { // the curve leaves room below it, and above it
			d.text("cf-ink cs-paper c-halo", x+80, y+150, inWords(took))
		} else {
			d.text("cf-ink cs-paper c-halo c-end", x-80, y-60, inWords(took))
		}
	}
	d.columns(times, ticks, frameBottom)
}

// nines returns how often what is missing of the whole has been halved, in parts of 4096: nothing
// for none, once for half of it, 3.3 times for 90 %.
func nines(count, total int64) int64 {
	if count >= total {
		return 64 * 4096
	}
	return log2(total) - log2(total-count)
}

// curve goes up at each time by as many answers as took so long.
func (o *outcome) curve(times, shares scale) string {
	var b strings.Builder
	x, y := times.atLog(o.latency[0]), frameBottom
	b.WriteString(spot(x, y))
	for i, took := range o.latency {
		toX := times.atLog(took)
		toY := shares.at(nines(int64(i+1), int64(len(o.latency))))
		if toX-x < 5 && y-toY < 5 {
			continue // until there is something to see
		}
		x, y = toX, toY
		b.WriteString("H" + x.text() + "V" + y.text())
		if y == frameTop {
			break
		}
	}
	return b.String()
}

func percent(perMille int) string { return text.Decimal(int64(perMille), 10, 1, true) }

var distributionColumns = []string{
	"percent", // the percentile
	"took_ms", // the latency at that percentile
}

// distributionCSV has, for each share of the answers, the time that they did not exceed: by
// hundredths, and by thousandths at the end.
func (o *outcome) distributionCSV() string {
	b := table(distributionColumns)
	if len(o.latency) == 0 {
		return b.String()
	}
	for perMille := 0; perMille <= 1000; perMille++ {
		if perMille%10 == 0 || perMille > 990 {
			fmt.Fprintf(b, "%s,%s\n", percent(perMille), milliseconds(o.latency.within(perMille)))
		}
	}
	return b.String()
}
