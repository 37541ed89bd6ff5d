package chart

import (
	"fmt"
	"strings"
)

// labels lays out the labels of equally wide columns. If the labels do not fit on one line, ranges
// such as "1..2" are split over two lines, and other labels are slanted. If slanted labels would
// overlap, some are omitted.
type labels struct {
	names       []string
	left, width coord // left edge of the first column, and width of each
	highlighted int   // index of the highlighted column, or -1
}

func newLabels(values []string, left, right coord) *labels {
	return &labels{
		names: values, left: left, width: (right - left) / coord(len(values)), highlighted: -1,
	}
}

// middle returns the x coordinate of the center of column i.
func (l *labels) middle(i int) coord { return l.left + l.width*coord(i) + l.width/2 }

// fontSize returns the font size that corresponds to an average character width.
func fontSize(charWidth coord) coord { return charWidth * 15 / 8 }

func lineHeight(charWidth coord) coord { return fontSize(charWidth) * 5 / 4 }

// maxTextWidth estimates the width of a word or number in the widest common font, in which digits
// are as wide as most letters. The constant em stands for the font size.
func maxTextWidth(name string, charWidth coord) (width coord) {
	const em = 100
	for _, r := range name {
		switch {
		case strings.ContainsRune(".,:;'|!iIjl ", r):
			width += 35
		case strings.ContainsRune("mwMW%…@→", r):
			width += em
		default:
			width += 65
		}
	}
	return width * fontSize(charWidth) / em
}

// lines splits each label into one or two lines that fit the column width. It returns nil if the
// labels do not fit.
func (l *labels) lines(charWidth coord) [][]string {
	whole, halves := true, true
	var one, two [][]string
	for _, name := range l.names {
		from, to, _ := strings.Cut(name, "..")
		one = append(one, []string{name})
		two = append(two, []string{from + "..", to})
		whole = whole && maxTextWidth(name, charWidth) <= l.width
		halves = halves && to != "" &&
			max(maxTextWidth(from+"..", charWidth), maxTextWidth(to, charWidth)) <= l.width
	}
	switch {
	case whole:
		return one
	case halves:
		return two
	}
	return nil
}

// A slanted label extends left and down by its length times slant/10. The length is at most
// slantedMax.
const (
	slant            = 7
	slantedMax coord = 2200
)

// slanted returns label i, truncated to fit. A slanted label runs down and to the left from the
// center of its column.
func (l *labels) slanted(i int, charWidth coord) string {
	return fit(l.names[i], min(l.middle(i)*10/slant, slantedMax), charWidth)
}

// height returns the height of the labels in the layout that needs the most space.
func (l *labels) height() (tallest coord) {
	for _, w := range layouts {
		if lines := l.lines(w.charWidth); lines != nil {
			tallest = max(tallest, coord(len(lines[0]))*lineHeight(w.charWidth)+w.charWidth/2)
			continue
		}
		for i := range l.names {
			length := maxTextWidth(l.slanted(i, w.charWidth), w.charWidth)
			tallest = max(tallest, length*slant/10+fontSize(w.charWidth))
		}
	}
	return tallest
}

func (l *labels) write(d *drawing, top coord) {
	for _, w := range layouts {
		lines := l.lines(w.charWidth)
		stride := 1 + (lineHeight(w.charWidth)-1)/l.width // columns per slanted label
		for i := range l.names {
			class := "cf-quiet "
			if i == l.highlighted {
				class = "cf-ink c-head "
			}
			x := l.middle(i)
			y := top + lineHeight(w.charWidth)
			if lines != nil {
				for _, line := range lines[i] {
					d.text(class+"c-mid "+w.class, x, y, line)
					y += lineHeight(w.charWidth)
				}
			} else if coord(i)%stride == 0 {
				fmt.Fprintf(d, `<text class="%sc-end %s" transform="translate(%s %s) rotate(-45)">`+
					"%s</text>\n", class, w.class, (x + w.charWidth/2).text(), y.text(),
					escape(l.slanted(i, w.charWidth)))
			}
		}
	}
}
