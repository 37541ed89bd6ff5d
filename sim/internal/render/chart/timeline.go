package chart

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
)

// timeline has the common parts of all pictures over time: the part of the run that they show, and
// the faults in it.
type timeline struct {
	from, end vtime.Time
	faults    []span
	healed    vtime.Time
	own       *vocabulary.Vocabulary
}

func (t *timeline) scale() scale {
	return scale{low: int64(t.from), high: int64(t.end), from: frameLeft, to: frameRight}
}

func (t *timeline) at(moment vtime.Time) place { return t.scale().at(int64(moment)) }

// thinnest is the width of what would be too thin to be seen, and of a gap between two such.
const thinnest place = 15

// bar is one span or several. Spans share a bar if they overlap, where they may, or if one is too
// thin to be drawn so close to another.
type bar struct {
	from, to place
	spans    []span
	of       *timeline
}

// bars returns what is to be drawn of spans, in the order in which they began.
func (t *timeline) bars(spans []span, overlap bool) (bars []bar) {
	for _, s := range spans {
		from, to := t.at(s.from), t.at(s.to)
		isThin := to-from < thinnest
		if last := len(bars) - 1; last >= 0 {
			b := &bars[last]
			if overlap && from <= b.to {
				b.to = max(b.to, to)
			}
			if overlap && from <= b.to || isThin && from < b.to+thinnest {
				b.spans = append(b.spans, s)
				continue
			}
			from = max(from, b.to)
		}
		bars = append(bars, bar{from, max(to, from+thinnest), []span{s}, t})
	}
	return bars
}

// tells describes a bar: the first of its spans, and how many more.
func (b *bar) tells(say func(span) string) string {
	const most = 3
	text := ""
	for i, s := range b.spans {
		if i == most {
			return fmt.Sprintf("%s\nand %d more", text, len(b.spans)-most)
		}
		if i > 0 {
			text += "\n"
		}
		text += say(s) + ", " + b.of.instant(s.from)
		if s.to > s.from {
			text += " to " + b.of.instant(s.to)
		}
	}
	return text
}

// instant returns a moment in seconds; of real servers, by the clock.
func (t *timeline) instant(at vtime.Time) string {
	if t.own.Origin != nil {
		return t.own.Origin.Moment(at)
	}
	return text.Decimal(int64(at), int64(vtime.Second), 3, true) + "s"
}

// background draws the faults as bands, and names them.
func (t *timeline) background(d *drawing, bottom place) {
	for _, b := range t.bars(t.faults, true) {
		tells := b.tells(func(s span) string { return s.text })
		d.box("cf-fault", b.from, frameTop, b.to, bottom, tells)
	}
	if t.heals() {
		d.path("cs-ink", upright(t.at(t.healed), frameTop, bottom))
	}
	t.names(d)
}

// heals reports whether there was anything to heal.
func (t *timeline) heals() bool { return t.healed != 0 && len(t.faults) > 0 }

// legend explains the background of a picture.
func (t *timeline) legend() (parts []part) {
	if len(t.faults) > 0 {
		parts = append(parts, part{"fault", "■", "faults"})
	}
	if t.heals() {
		parts = append(parts, part{"ink", "│", "healed"})
	}
	return parts
}

// names writes a name above each fault, in one text with faults that begin close behind.
func (t *timeline) names(d *drawing) {
	const least place = 1000 // for the beginning of a name
	for rest := t.faults; len(rest) > 0; {
		x, words, end := t.at(rest[0].from), rest[0].text, pictureWidth
		for rest = rest[1:]; len(rest) > 0; rest = rest[1:] {
			if next := t.at(rest[0].from); next >= x+least {
				end = next - least/10
				break
			}
			if roomFor(words, windows[0].letter) <= end-x {
				words += ", " + rest[0].text
			}
		}
		d.fitted("cf-quiet", x, frameTop-50, end-x, words)
	}
}
