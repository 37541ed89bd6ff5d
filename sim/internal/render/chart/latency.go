package chart

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

const (
	frameBottom   place = 2760
	pictureHeight place = 3040
)

// drawLatency shows how long requests took, by when they were made: each of them, or of too many
// the median, the 99th percentile and the longest of each moment.
func drawLatency(t *timeline, o *outcome) Picture {
	const name, title = "latency", "Request latency by start time"
	d := newDrawing(name, title, o.tells(), pictureHeight)
	t.background(d, frameBottom)
	if shortest, longest, found := o.bounds(); found {
		s, ticks := logAxis(shortest, longest, frameBottom, frameTop)
		d.rows(s, ticks)
		if o.moments != nil {
			o.drawMoments(d, t, s)
		} else {
			o.drawEach(d, t, s)
		}
	} else {
		d.nothing("no request was sent")
	}
	d.columns(t.scale(), timeTicks(nil, 0, t.end), frameBottom)
	d.heading(title, append(o.legend(), t.legend()...))
	return d.picture(name, title, o.latencyCSV())
}

// nothing says why the picture is empty.
func (d *drawing) nothing(why string) {
	d.text("cf-quiet c-mid", (frameLeft+frameRight)/2, (frameTop+frameBottom)/2, why)
}

// tells summarises the results of the requests in words.
func (o *outcome) tells() string {
	text := fmt.Sprintf("Requests: %d completed, %d rejected, %d without a response.",
		o.count[answered], o.count[refused], o.count[unknown])
	if o.count[answered] > 0 {
		text += fmt.Sprintf(" Latency: p50 %s, p99 %s.",
			inWords(o.latency.within(500)), inWords(o.latency.within(990)))
	}
	return text
}

// bounds returns the shortest and the longest time that is drawn, if there is any.
func (o *outcome) bounds() (shortest, longest vtime.Duration, found bool) {
	note := func(d vtime.Duration) {
		if !found {
			shortest, found = d, true
		}
		shortest, longest = min(shortest, d), max(longest, d)
	}
	for i := range o.moments {
		if m := &o.moments[i]; len(m.took[answered]) > 0 {
			note(m.took[answered].within(500))
		}
		for _, took := range o.moments[i].took {
			if len(took) > 0 {
				note(took.within(1000))
			}
		}
	}
	for i := range o.list {
		note(o.list[i].took)
	}
	return shortest, longest, found
}

// marks has the sign and the name of requests, by their fate.
var marks = [fateCount]struct{ ink, class, data, sign, text string }{
	answered: {"answered", "cs-answered c-dots", "h0", "●", "completed"},
	refused:  {"refused", "cs-refused c-bold", "m-3 0h6m-3-3v6", "+", "rejected"},
	unknown:  {"unknown", "cs-unknown c-bold", "m-3-3l6 6m0-6l-6 6", "×", "no response"},
}

func (o *outcome) legend() (parts []part) {
	if o.moments != nil && o.count[answered] > 0 {
		parts = []part{
			{"answered", "━", "p50"},
			{"answered", "─", "p99"},
			{"answered", "•", "max"},
		}
	}
	for f, mark := range marks {
		if o.count[f] > 0 && (o.moments == nil || fate(f) != answered) {
			parts = append(parts, part{mark.ink, mark.sign, mark.text})
		}
	}
	return parts
}

func (o *outcome) drawEach(d *drawing, t *timeline, s scale) {
	var paths [fateCount]strings.Builder
	for i := range o.list {
		r := &o.list[i]
		paths[r.fate].WriteString(spot(t.at(r.invoked), s.atLog(r.took)))
		paths[r.fate].WriteString(marks[r.fate].data)
	}
	for f := range paths {
		d.path(marks[f].class, paths[f].String())
	}
}

func spot(x, y place) string { return "M" + x.text() + " " + y.text() }

// drawMoments draws lines that are interrupted where no request was answered.
func (o *outcome) drawMoments(d *drawing, t *timeline, s scale) {
	var half, most line
	var paths [fateCount]strings.Builder
	for _, m := range o.moments {
		x := (t.at(m.from) + t.at(m.to)) / 2
		for f, took := range m.took {
			if len(took) > 0 {
				paths[f].WriteString(spot(x, s.atLog(took.within(1000))) + marks[f].data)
			}
		}
		latency := m.took[answered]
		if len(latency) == 0 {
			half.lift()
			most.lift()
			continue
		}
		half.to(x, s.atLog(latency.within(500)))
		most.to(x, s.atLog(latency.within(990)))
	}
	d.path("cs-answered c-fine", paths[answered].String())
	d.path("cs-answered", most.data.String())
	d.path("cs-answered c-thick", half.data.String())
	for f := refused; f < fateCount; f++ {
		d.path(marks[f].class, paths[f].String())
	}
}

// line is a line that is being drawn, from point to point unless it is lifted between them.
type line struct {
	data strings.Builder
	down bool
}

func (l *line) lift() { l.down = false }

func (l *line) to(x, y place) {
	if !l.down {
		l.data.WriteString(spot(x, y) + "h0")
	}
	l.down = true
	l.data.WriteString("L" + x.text() + " " + y.text())
}

var latencyColumns = []string{
	"invoked_s", // start time of the request, or of the interval in an aggregated row
	// latency, or time until the run ended; the median in an aggregated row
	"took_ms",
	// "answered" (completed), "refused" (rejected), or "unknown" (no response in time)
	"outcome",
	// "c1", "c2", ...; this and number are empty if the run has more than 5000 requests
	"client",
	"number",   // the number of the client's request, from 1
	"to_s",     // end of the interval; equal to invoked_s for a single request
	"requests", // number of requests in the row
	"p99_ms",   // 99th percentile latency
	"max_ms",   // maximum latency
}

// latencyCSV has a line for each request. If they are too many, it has a line for each moment and
// fate.
func (o *outcome) latencyCSV() string {
	b := table(latencyColumns)
	for i := range o.list {
		r := &o.list[i]
		at, took := seconds(r.invoked), milliseconds(r.took)
		fmt.Fprintf(b, "%s,%s,%s,c%d,%d,%s,1,%s,%s\n",
			at, took, fateNames[r.fate], r.client, r.number, at, took, took)
	}
	for _, m := range o.moments {
		for f, took := range m.took {
			if len(took) > 0 {
				fmt.Fprintf(b, "%s,%s,%s,,,%s,%d,%s,%s\n", seconds(m.from),
					milliseconds(took.within(500)), fateNames[f], seconds(m.to), len(took),
					milliseconds(took.within(990)), milliseconds(took.within(1000)))
			}
		}
	}
	return b.String()
}

// Numbers in files go down to a microsecond.
func seconds(t vtime.Time) string { return text.Decimal(int64(t), int64(vtime.Second), 6, false) }

func milliseconds(d vtime.Duration) string {
	return text.Decimal(int64(d), int64(vtime.Millisecond), 3, false)
}
