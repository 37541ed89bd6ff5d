package chart

import (
	"strings"
	"unicode/utf8"

	"raftkv/sim/internal/text"
)

// The frame of what is drawn over time, in tenths of a unit. Names of numbers stand left of it and
// below, the heading above.
const (
	pictureWidth place = 7200
	frameLeft    place = 760
	frameRight   place = 6850
	frameTop     place = 760
)

// windows are wide or narrow: what has a class is seen in that one only, where a letter is as wide
// as that, at the most and on the average of a few.
var windows = []struct {
	class  string
	letter place
}{{"c-wide", 64}, {"c-narrow", 108}}

func widthOf(text string, letter place) place {
	return letter * place(utf8.RuneCountInString(text))
}

// drawing is a picture that is being drawn. What comes later covers what is there.
type drawing struct {
	strings.Builder
}

// newDrawing begins a picture. Screen readers read its title and what it shows. More are inks that
// only this picture has.
func newDrawing(name, title, shows string, height place, more ...ink) *drawing {
	return begin("img", name, title, shows, height, more)
}

// begin is [newDrawing] for any role: an img has no parts for screen readers, a group has.
func begin(role, name, title, shows string, height place, more []ink) *drawing {
	d := new(drawing)
	titleID, descID := "chart-"+name+"-title", "chart-"+name+"-desc"
	d.WriteString(`<svg xmlns="http://www.w3.org/2000/svg" class="chart" role="` + role + `"` +
		` viewBox="-8 0 ` + (pictureWidth + 160).text() + " " + height.text() + `"` +
		` aria-labelledby="` + titleID + " " + descID + "\">\n" +
		`<title id="` + titleID + `">` + escape(title) + "</title>\n" +
		`<desc id="` + descID + `">` + escape(shows) + "</desc>\n" +
		"<style>\n" + style(more) + "</style>\n")
	return d
}

// picture ends the drawing.
func (d *drawing) picture(name, title, csv string) Picture {
	d.WriteString("</svg>\n")
	return Picture{Name: name, Title: title, SVG: []byte(d.String()), CSV: []byte(csv)}
}

// table begins the numbers behind a picture. The comments beside the columns describe them to
// people.
func table(columns []string) *strings.Builder {
	b := new(strings.Builder)
	b.WriteString(strings.Join(columns, ",") + "\n")
	return b
}

// escape returns what may be a user's text as XML holds it. XML has no way to write most control
// characters: they are escaped as they are for people. Hints that appear over a picture have lines.
func escape(s string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = text.Line(line)
	}
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;").
		Replace(strings.Join(lines, "\n"))
}

func (d *drawing) text(class string, x, y place, text string) {
	d.WriteString(`<text class="` + class + `" x="` + x.text() + `" y="` + y.text() + `">` +
		escape(text) + "</text>\n")
}

// part is a sign in the ink that it has in the picture, and what it stands for.
type part struct{ ink, sign, text string }

// heading writes the title, and below it what the signs mean.
func (d *drawing) heading(title string, parts []part) {
	d.fitted("cf-ink c-head", 0, 180, pictureWidth, title)
	d.WriteString(`<text class="cf-quiet" x="0" y="43">`)
	for i, p := range parts {
		if i > 0 {
			d.WriteString("\u2002 ")
		}
		if p.sign != "" {
			d.WriteString(`<tspan class="cf-` + p.ink + `">` + p.sign + "</tspan> ")
		}
		d.WriteString(escape(p.text))
	}
	d.WriteString("</text>\n")
}

func (d *drawing) path(class, data string) {
	if data != "" {
		d.WriteString(`<path class="` + class + `" d="` + data + "\"/>\n")
	}
}

// box draws a filled rectangle, which shows a description when pointed at.
func (d *drawing) box(class string, left, top, right, bottom place, tells string) {
	d.WriteString(`<rect class="` + class + `" x="` + left.text() + `" y="` + top.text() +
		`" width="` + (right - left).text() + `" height="` + (bottom - top).text() + `">`)
	if tells != "" {
		d.WriteString("<title>" + escape(tells) + "</title>")
	}
	d.WriteString("</rect>\n")
}

func level(y, from, to place) string {
	return "M" + from.text() + " " + y.text() + "H" + to.text()
}

func upright(x, from, to place) string {
	return "M" + x.text() + " " + from.text() + "V" + to.text()
}

// rows draws the ticks of an axis that goes up, with a line through the picture for each.
func (d *drawing) rows(s scale, ticks []tick) {
	var lines strings.Builder
	for _, t := range ticks {
		lines.WriteString(level(s.at(t.n), frameLeft, frameRight))
	}
	d.path("cs-line", lines.String())
	for _, t := range ticks {
		d.text("cf-quiet c-end", frameLeft-50, s.at(t.n)+40, t.name)
	}
}

// columns names the ticks of an axis that goes to the right, below the frame.
func (d *drawing) columns(s scale, ticks []tick, bottom place) {
	var lines strings.Builder
	for _, t := range ticks {
		lines.WriteString(upright(s.at(t.n), bottom, bottom+40))
	}
	d.path("cs-quiet", level(bottom, frameLeft, frameRight)+lines.String())
	for _, t := range ticks {
		d.text("cf-quiet c-mid", s.at(t.n), bottom+230, t.name)
	}
}
