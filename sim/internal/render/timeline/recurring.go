package timeline

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/vtime"
)

// Real servers can repeat an event every second for hours. A line that differs from a recent line
// only in its numbers is therefore held back until a new kind of line appears. If only a few lines
// were held, they are then printed unchanged. Otherwise each kind of line is printed once, with a
// count.

// recurring records when a kind of line was last printed or held.
type recurring struct {
	last    vtime.Time
	printed uint8 // number of times it was printed immediately
}

// A heldRow is the latest of one or more similar rows that have not been printed yet.
type heldRow struct {
	row
	key       string // the subject and text, with numbers removed
	at, since vtime.Time
	count     int
}

const (
	// A line is recurring if a similar line appeared within recurrenceWindow. The window doubles
	// each time that the line is printed.
	recurrenceWindow = vtime.Minute
	// Similar lines are merged once more than mergeThreshold lines are held. All held lines are
	// printed once there are more than heldMax.
	mergeThreshold = 24
	heldMax        = 256
)

// printOrHold prints a line, or holds it if it is recurring.
func (s *Printer) printOrHold(r row) {
	key := r.who + " " + withoutNumbers(r.what)
	entry, known := s.logs.known[key]
	if known && s.now.Sub(entry.last) < recurrenceWindow<<min(entry.printed, 20) {
		s.logs.hold(heldRow{row: r, key: key, at: s.now, since: s.now, count: 1})
	} else {
		s.flushHeld()
		entry.printed++
		s.write(s.now, r)
	}
	if len(s.logs.held) > heldMax {
		s.flushHeld()
	}
	if len(s.logs.known) == cacheMax {
		clear(s.logs.known)
	}
	entry.last = s.now
	s.logs.known[key] = entry
}

// hold adds a line to the held lines. Once more than mergeThreshold lines have been held, a new
// line replaces the held line with the same key and inherits its count.
func (l *realLogs) hold(entry heldRow) {
	if l.merged {
		similar := func(other heldRow) bool { return other.key == entry.key }
		if i := slices.IndexFunc(l.held, similar); i >= 0 {
			entry.since = l.held[i].since
			entry.count = l.held[i].count + entry.count
			l.held = slices.Delete(l.held, i, i+1)
		}
	}
	l.held = append(l.held, entry)
	if !l.merged && len(l.held) > mergeThreshold {
		all := l.held
		l.held = nil
		l.merged = true
		for _, each := range all {
			l.hold(each)
		}
	}
}

// flushHeld prints the held lines.
func (s *Printer) flushHeld() {
	held := s.logs.held
	s.logs.held = nil
	s.logs.merged = false
	for _, entry := range held {
		if entry.count > 1 {
			since := s.options.Origin.Moment(entry.since)
			if day := s.options.Origin.Day(entry.since); day != s.options.Origin.Day(entry.at) {
				since = day + " " + since
			}
			entry.what += fmt.Sprintf(" (%d times since %s)", entry.count, since)
		}
		s.write(entry.at, entry.row)
	}
}

// withoutNumbers replaces each number and duration in text with "0".
func withoutNumbers(text string) string {
	words := strings.Fields(text)
	for i, word := range words {
		if '0' <= word[0] && word[0] <= '9' && strings.Count(word, ".") < 2 { // keep IP addresses
			words[i] = "0"
		}
	}
	return strings.Join(words, " ")
}

// widest returns the length of the longest name.
func widest(names []string) (width int) {
	for _, name := range names {
		width = max(width, len(name))
	}
	return width
}
