package timeline

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/vtime"
)

// What happens to real servers may happen for hours, every second. A line that was told shortly
// before, but for its numbers, is held until there is something new. Then what was held is told, as
// it is if that is not much, else once for all that are alike.

// recurring says when a line was told or held last, but for its numbers.
type recurring struct {
	last vtime.Time
	told uint8 // how often it was told, and not held
}

// heldRow is lines that are not told yet, of which it has the last.
type heldRow struct {
	row
	key       string // the text without its numbers
	at, since vtime.Time
	count     int
}

const (
	// patience is within which time a line recurs that was told once; each time that it is told
	// again doubles that.
	patience = vtime.Minute
	// manyHeld is how many lines are held before those that are alike become one, and alikeMax how
	// many there may be that are not.
	manyHeld = 24
	alikeMax = 256
)

// tellOnce tells a line, or holds it if it recurs.
func (s *Story) tellOnce(r row) {
	key := r.who + " " + withoutNumbers(r.what)
	one, known := s.logs.known[key]
	if known && s.now.Sub(one.last) < patience<<min(one.told, 20) {
		s.logs.hold(heldRow{row: r, key: key, at: s.now, since: s.now, count: 1})
	} else {
		s.flushHeld()
		one.told++
		s.write(s.now, r)
	}
	if len(s.logs.held) > alikeMax {
		s.flushHeld()
	}
	if len(s.logs.known) == rememberedMax {
		clear(s.logs.known)
	}
	one.last = s.now
	s.logs.known[key] = one
}

// hold holds a line. Of many that are alike the last stands for all.
func (l *logs) hold(one heldRow) {
	if l.folded {
		alike := func(other heldRow) bool { return other.key == one.key }
		if i := slices.IndexFunc(l.held, alike); i >= 0 {
			one.since, one.count = l.held[i].since, l.held[i].count+one.count
			l.held = slices.Delete(l.held, i, i+1)
		}
	}
	l.held = append(l.held, one)
	if !l.folded && len(l.held) > manyHeld {
		all := l.held
		l.held, l.folded = nil, true
		for _, each := range all {
			l.hold(each)
		}
	}
}

// flushHeld tells the lines that are held.
func (s *Story) flushHeld() {
	held := s.logs.held
	s.logs.held, s.logs.folded = nil, false
	for _, one := range held {
		if one.count > 1 {
			since := s.options.Origin.Moment(one.since)
			if day := s.options.Origin.Day(one.since); day != s.options.Origin.Day(one.at) {
				since = day + " " + since
			}
			one.what += fmt.Sprintf(" (%d times since %s)", one.count, since)
		}
		s.write(one.at, one.row)
	}
}

// withoutNumbers returns a text with the same word for each number and each span of time.
func withoutNumbers(text string) string {
	words := strings.Fields(text)
	for i, word := range words {
		if '0' <= word[0] && word[0] <= '9' && strings.Count(word, ".") < 2 { // no address
			words[i] = "0"
		}
	}
	return strings.Join(words, " ")
}

// widest returns the width of the longest name.
func widest(names []string) (width int) {
	for _, name := range names {
		width = max(width, len(name))
	}
	return width
}
