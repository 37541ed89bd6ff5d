package chart

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
)

const (
	rowHeight place = 300
	barHeight place = 200
	rowsMax         = 9 // of more servers only those that led have a row
)

// drawLeaders shows the leader of each term, with a row for each server, and below them the times
// in which nobody could commit. A server's row is interrupted while it is down or paused.
func drawLeaders(t *timeline, l *leadership) Picture {
	const name = "leaders"
	title := "Leader by " + t.own.Term
	shown := l.shown()
	bottom := frameTop + rowHeight*place(shown.Len()+1)
	d := newDrawing(name, title, l.tells(t), bottom+pictureHeight-frameBottom)
	t.background(d, bottom)
	middle := frameTop + rowHeight/2
	for id := shown.Next(raft.None); id != raft.None; id = shown.Next(id) {
		d.text("cf-quiet c-end", frameLeft-60, middle+45, serverName(t.own, id))
		l.drawLife(d, t, id, middle)
		l.drawTerms(d, t, id, middle)
		middle += rowHeight
	}
	d.text("cf-unknown c-end", frameLeft-60, middle+45, "none")
	for _, b := range t.bars(l.leaderless, false) {
		d.bar("cf-unknown", b, middle, func(span) string { return l.nobody(t) })
	}
	d.columns(t.scale(), timeTicks(t.own.Origin, 0, t.end), bottom)
	d.heading(title, append([]part{{"unknown", "■", l.summary(t)}}, t.legend()...))
	return d.picture(name, title, l.csv(t))
}

func (l *leadership) shown() raft.ServerSet {
	if l.state.Known.Len() <= rowsMax {
		return l.state.Known
	}
	var led raft.ServerSet
	for _, one := range l.led {
		led = led.With(one.server)
	}
	return led
}

// nobody says what is so where no bar is. Of real servers it is not known who can commit.
func (l *leadership) nobody(t *timeline) string {
	if t.own.Origin != nil {
		return "no known leader"
	}
	return "no leader"
}

func (l *leadership) summary(t *timeline) string {
	nobody := "no leader"
	if t.own.Origin != nil {
		nobody = l.nobody(t)
	}
	return fmt.Sprintf("%s for %s of %s", nobody, inWords(l.withoutOne), inWords(t.end.Sub(0)))
}

func (l *leadership) tells(t *timeline) string {
	if t.own.Origin != nil {
		return l.summary(t) + "."
	}
	text := t.own.Say("Leader elections: %d, the last in %v; %s.",
		l.elections, l.latest, l.summary(t))
	if l.elections > 0 {
		text += fmt.Sprintf(" The last leader was %v.", l.last)
	}
	return text
}

// of returns the spans of one server.
func of(id raft.ServerID, spans []span) (its []span) {
	for _, s := range spans {
		if s.server == id {
			its = append(its, s)
		}
	}
	return its
}

func (d *drawing) bar(class string, b bar, middle place, say func(span) string) {
	d.box(class, b.from, middle-barHeight/2, b.to, middle+barHeight/2, b.tells(say))
}

// drawLife draws a line for as long as the server is there.
func (l *leadership) drawLife(d *drawing, t *timeline, id raft.ServerID, middle place) {
	var life strings.Builder
	from := t.at(l.born[id])
	for _, away := range t.bars(of(id, l.absences), false) {
		if away.from > from {
			life.WriteString(level(middle, from, away.from))
		}
		from = away.to
	}
	if from < frameRight {
		life.WriteString(level(middle, from, frameRight))
	}
	d.path("cs-line", life.String())
}

// drawTerms draws a bar for each term that the server led, with its number where there is room.
func (l *leadership) drawTerms(d *drawing, t *timeline, id raft.ServerID, middle place) {
	for _, b := range t.bars(of(id, l.led), false) {
		d.bar("cf-answered", b, middle, func(s span) string {
			return t.own.Say("%v is the leader of %v", s.server, s.term)
		})
		if len(b.spans) > 1 {
			continue
		}
		term := fmt.Sprint(b.spans[0].term)
		for _, w := range windows {
			if widthOf(term, w.letter)+40 <= b.to-b.from {
				d.text("cf-term c-mid "+w.class, (b.from+b.to)/2, middle+45, term)
			}
		}
	}
}

var leadersColumns = []string{
	// "leads" (a running leader that reaches a majority, one row per period), "away" (a server is
	// down, paused, or removed), "no leader", or "fault"
	"what",
	"server", // the server that is leader or away
	"term",   // the leader's term
	"from_s", // start of the period
	"to_s",   // end of the period; equal to from_s for an instantaneous fault
	"fault",  // description of the fault
}

// Values of the column "what". They are file format and must not change.
const (
	rowLeads    = "leads"
	rowAway     = "away"
	rowNoLeader = "no leader"
	rowFault    = "fault"
)

// csv has four parts: the leaderships, the absences of servers, the times without a leader, and the
// faults.
func (l *leadership) csv(t *timeline) string {
	b := table(leadersColumns)
	for _, part := range []struct {
		what  string
		spans []span
	}{
		{rowLeads, l.led}, {rowAway, l.absences}, {rowNoLeader, l.leaderless}, {rowFault, t.faults},
	} {
		for _, s := range part.spans {
			server, term := "", ""
			if s.server != raft.None {
				server = s.server.String()
			}
			if s.term != 0 {
				term = fmt.Sprint(s.term)
			}
			fmt.Fprintf(b, "%s,%s,%s,%s,%s,%s\n",
				part.what, server, term, seconds(s.from), seconds(s.to),
				quoted(text.Line(s.stored)))
		}
	}
	return b.String()
}

// quoted returns a field as CSV has it.
func quoted(text string) string {
	if !strings.ContainsAny(text, ",\"\r\n") {
		return text
	}
	return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
}
