package timeline

import (
	"bufio"
	"io"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// The default and minimum line widths. All columns of a timeline except the last always fit in the
// minimum width.
const (
	defaultWidth = text.Width
	minWidth     = 48
)

// lastColumnMin is the minimum width of the last column. If the other columns leave less space, the
// last column starts on the next line.
const lastColumnMin = 16

// A columnWriter lays out a timeline in four columns: time, roles, subject, and text. The text
// wraps. The bufio.Writer discards output after its first error and keeps that error for Close.
type columnWriter struct {
	w            *bufio.Writer
	width        int
	color        bool
	subjectWidth int        // width of the subject column
	lastAt       vtime.Time // time of the last line; times never decrease
	origin       *record.Origin
	day          string // date of the last line, for real servers' logs

	line   []byte        // the line being built, without escape sequences
	styles []styledRange // its styled ranges, ordered and disjoint
}

func (p *columnWriter) begin(w io.Writer, width int, color bool, who int) {
	*p = columnWriter{w: bufio.NewWriter(w), width: width, color: color, subjectWidth: who}
}

// A row is one entry of a timeline, before wrapping. The zero styles are plain.
type row struct {
	when, roles, who, what string
	whoStyle, whatStyle    style
	isCut                  bool // see [Line.Cut]
}

// alert returns r marked as reporting a failure.
func (r row) alert() row {
	r.whatStyle = styleAlert
	return r
}

// write writes a row, wrapping its text if necessary. Printed times never decrease: if the given
// time is earlier than the previous row's, write uses the previous row's time. This happens only
// for a deferred [summary], whose text is still true at the later time.
func (p *columnWriter) write(at vtime.Time, r row) {
	p.lastAt = max(p.lastAt, at)
	if day := p.origin.Day(p.lastAt); day != p.day {
		p.day = day
		p.row(row{when: day})
	}
	r.when = p.origin.Moment(p.lastAt)
	p.row(r)
}

// whenWidth is the width of the time column for a simulated run.
const whenWidth = 11

// row writes a row whose first column is arbitrary text, such as the column headings.
func (p *columnWriter) row(r row) {
	width := whenWidth
	if p.origin != nil {
		width = max(len("2026-12-21"), len(p.origin.Moment(0)))
	}
	p.pad(width - len(r.when))
	p.put(styleDim, r.when)
	if r.roles != "" {
		p.pad(2)
		p.putRoles(r.roles)
	}
	p.pad(2)
	p.put(r.whoStyle, r.who)
	p.pad(p.subjectWidth - len(r.who) + 2)
	p.wrap(r.what, []styledRange{{0, len(r.what), r.whatStyle}})
}

// lastColumnWidth returns the space for text in a row of a simulated run with the given roles.
// It assumes the default width, so that a narrow terminal wraps the same text.
func (p *columnWriter) lastColumnWidth(roles string) int {
	const gaps = 3 * 2
	return defaultWidth - whenWidth - len(roles) - p.subjectWidth - gaps
}

func (p *columnWriter) pad(spaces int) {
	p.line = append(p.line, strings.Repeat(" ", max(0, spaces))...)
}

// putRoles appends the servers' role letters, each in its color.
func (p *columnWriter) putRoles(letters string) {
	for i := range len(letters) {
		p.put(styleOfRole(letters[i]), letters[i:i+1])
	}
}

// put appends text in style s.
func (p *columnWriter) put(s style, text string) {
	from := len(p.line)
	p.line = append(p.line, text...)
	if s != stylePlain && p.color {
		p.styles = append(p.styles, styledRange{from, len(p.line), s})
	}
}

// wrap appends the last column with its styles and writes the line, wrapping as needed.
func (p *columnWriter) wrap(what string, styles []styledRange) {
	indent := len(p.line)
	if p.width-indent < lastColumnMin {
		p.end()
		indent = 2
		p.pad(indent)
	}
	from := 0
	width := p.width - indent
	for len(what)-from > width {
		to, next := breakAt(what, from, width)
		p.putPart(what, from, to, styles)
		p.end()
		p.pad(indent + 2)
		from = next
		width = p.width - indent - 2
	}
	p.putPart(what, from, len(what), styles)
	p.end()
}

// putPart appends what[from:to] with the styles that overlap it.
func (p *columnWriter) putPart(what string, from, to int, styles []styledRange) {
	for _, part := range styles {
		begin := max(part.from, from)
		end := min(part.to, to)
		if begin >= end {
			continue
		}
		p.put(stylePlain, what[from:begin])
		p.put(part.style, what[begin:end])
		from = end
	}
	p.put(stylePlain, what[from:to])
}

// breakAt finds a line break in text[from:], which must be longer than width. It breaks at the last
// space in the second half of the line, or else within a word. It returns the end of the line and
// the start of the next.
func breakAt(text string, from, width int) (to, next int) {
	space := strings.LastIndexByte(text[from:from+width+1], ' ')
	if space < width/2 {
		return from + width, from + width
	}
	return from + space, from + space + 1
}

// end writes the current line without trailing spaces.
func (p *columnWriter) end() {
	for len(p.line) > 0 && p.line[len(p.line)-1] == ' ' {
		p.line = p.line[:len(p.line)-1]
	}
	at := 0
	for _, part := range p.styles {
		to := min(part.to, len(p.line))
		if part.from >= to {
			continue
		}
		p.w.Write(p.line[at:part.from])
		p.w.WriteString(part.style.sequence())
		p.w.Write(p.line[part.from:to])
		p.w.WriteString(resetSequence)
		at = to
	}
	p.w.Write(p.line[at:])
	p.w.WriteByte('\n')
	p.line = p.line[:0]
	p.styles = p.styles[:0]
}
