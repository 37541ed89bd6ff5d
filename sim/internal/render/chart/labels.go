package chart

import (
	"fmt"
	"strings"
)

// labels are the names of columns of equal width. Where they do not fit in a line, ranges have two,
// and others are slanted; where even that is too close, some are left out.
type labels struct {
	names       []string
	left, width place // of the columns
	taken       int   // the column whose name stands out, -1 for none
}

func newLabels(values []string, left, right place) *labels {
	return &labels{
		names: values, left: left, width: (right - left) / place(len(values)), taken: -1,
	}
}

// middle returns the middle of a column.
func (l *labels) middle(i int) place { return l.left + l.width*place(i) + l.width/2 }

// sizeOf is how high letters of that width are; a line has a quarter more.
func sizeOf(letter place) place { return letter * 15 / 8 }

func lineOf(letter place) place { return sizeOf(letter) * 5 / 4 }

// roomFor is how wide a text can be that is one word, or of numbers: in the widest of usual fonts,
// whose digits are all as wide as most letters. In it, em is the height of a letter.
func roomFor(name string, letter place) (room place) {
	const em = 100
	for _, r := range name {
		switch {
		case strings.ContainsRune(".,:;'|!iIjl ", r):
			room += 35
		case strings.ContainsRune("mwMW%…@→", r):
			room += em
		default:
			room += 65
		}
	}
	return room * sizeOf(letter) / em
}

// lines returns the names in lines that fit into the columns, nil if they do not.
func (l *labels) lines(letter place) [][]string {
	whole, halves := true, true
	var one, two [][]string
	for _, name := range l.names {
		from, to, _ := strings.Cut(name, "..")
		one, two = append(one, []string{name}), append(two, []string{from + "..", to})
		whole = whole && roomFor(name, letter) <= l.width
		halves = halves && to != "" &&
			max(roomFor(from+"..", letter), roomFor(to, letter)) <= l.width
	}
	switch {
	case whole:
		return one
	case halves:
		return two
	}
	return nil
}

// slant is how far a slanted text reaches to the left, and down, in tenths of its length, which has
// a limit too.
const (
	slant             = 7
	slantedMost place = 2200
)

// slanted returns a name as it fits below the middle of a column, going down to the left.
func (l *labels) slanted(i int, letter place) string {
	return fit(l.names[i], min(l.middle(i)*10/slant, slantedMost), letter)
}

// depth returns how far down the names reach, in any window.
func (l *labels) depth() (deepest place) {
	for _, w := range windows {
		if lines := l.lines(w.letter); lines != nil {
			deepest = max(deepest, place(len(lines[0]))*lineOf(w.letter)+w.letter/2)
			continue
		}
		for i := range l.names {
			length := roomFor(l.slanted(i, w.letter), w.letter)
			deepest = max(deepest, length*slant/10+sizeOf(w.letter))
		}
	}
	return deepest
}

func (l *labels) write(d *drawing, top place) {
	for _, w := range windows {
		lines := l.lines(w.letter)
		each := 1 + (lineOf(w.letter)-1)/l.width // slanted ones need as much room as a line
		for i := range l.names {
			class := "cf-quiet "
			if i == l.taken {
				class = "cf-ink c-head "
			}
			x, y := l.middle(i), top+lineOf(w.letter)
			if lines != nil {
				for _, line := range lines[i] {
					d.text(class+"c-mid "+w.class, x, y, line)
					y += lineOf(w.letter)
				}
			} else if place(i)%each == 0 {
				fmt.Fprintf(d, `<text class="%sc-end %s" transform="translate(%s %s) rotate(-45)">`+
					"%s</text>\n", class, w.class, (x + w.letter/2).text(), y.text(),
					escape(l.slanted(i, w.letter)))
			}
		}
	}
}
