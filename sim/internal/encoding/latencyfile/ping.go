package latencyfile

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftkv/sim/internal/vtime"
)

// lost matches the lines of ping for requests without an answer.
var lost = regexp.MustCompile(`(?i)timed ?out|timeout|no answer|unreachable`)

// relatives are programs like ping that write another line for an answer, all in milliseconds. The
// words tell their output from others.
var relatives = []struct {
	words  string
	answer *regexp.Regexp
}{
	{" avg, ", regexp.MustCompile(` : \[\d+\], .* ([0-9.]+) ms \(`)}, // fping
	{"BufferSize Status", regexp.MustCompile(` (\d+) +\d+ Success`)}, // Test-Connection
	{"IPV4Address", regexp.MustCompile(` \d+ +(\d+)\s*$`)},           // Windows PowerShell
}

// twice marks an answer that ping has shown already.
const twice = "(DUP!)"

// pings returns the times that ping has printed, and whether the text is its output. "time<1ms"
// counts as 1ms, the upper limit. Other lines of ping have no time.
func pings(text string, hint Hint) (found cells, isPing bool) {
	reply := replyOf(text)
	if reply == nil {
		return found, false
	}
	found.unit = vtime.Millisecond
	number, others, bare := 0, 0, 0
	for line := range strings.Lines(text) {
		number++
		switch from, to := reply(line); {
		case to > 0 && strings.Contains(line, twice):
		case to > 0:
			found.cells = append(found.cells, cell{line[from:to], number, from + 1})
			if strings.TrimSpace(line[to:]) == "" {
				bare++
			}
		case lost.MatchString(line):
			found.absent++
		default:
			others++
		}
	}
	if hint.Unit != "" && bare == len(found.cells) {
		found.unit = unitOf(hint.Unit) // other programs write time=0.712 for seconds
	}
	const few = 10 // a table may quote ping, but not in every tenth line
	return found, len(found.cells) > 0 && others < few*len(found.cells)
}

// replyOf returns what finds the time in a line of a text, nil if no program is known to write such
// a text.
func replyOf(text string) func(line string) (from, to int) {
	for _, r := range relatives {
		if strings.Contains(text, r.words) {
			return func(line string) (from, to int) {
				if at := r.answer.FindStringSubmatchIndex(line); at != nil {
					return at[2], at[3]
				}
				return 0, 0
			}
		}
	}
	if !strings.ContainsAny(text, "=<") {
		return nil
	}
	return replyIn
}

// replyIn returns from where to where a line has the number of milliseconds that an answer took.
// Every ping writes it the same way, in any language: time=0.712 ms, Zeit<1ms, temps=1 ms. So is
// time=0.712 alone in its line, which awk leaves of that. "Average = 6ms" sums up.
func replyIn(line string) (from, to int) {
	line = strings.TrimRightFunc(line, unicode.IsSpace)
	for {
		sign := strings.IndexAny(line[from:], "=<")
		if sign < 0 {
			return 0, 0
		}
		before := line[:from+sign]
		from += sign + 1
		to = from + len(line[from:]) - len(strings.TrimLeft(line[from:], "0123456789.,"))
		after := line[to:]
		bare := before == "time" && after == ""
		if to > from && (bare || endsWithWord(before) && isPingUnit(after)) {
			return from, to
		}
	}
}

// isPingUnit reports whether the word for milliseconds follows a number. In Spanish, Windows writes
// tiempo<1m. In other scripts the word is right behind the number, and only the code page of the
// file knows what it is.
func isPingUnit(after string) bool {
	word, _, _ := strings.Cut(strings.TrimPrefix(after, " "), " ")
	switch unitOf(word) {
	case vtime.Millisecond:
		return true
	case 0:
		return after != "" && after[0] >= utf8.RuneSelf
	}
	return word == "m"
}

// endsWithWord reports whether a text ends with a word that nothing else than blanks or a colon is
// before: "ttl=64 time", but not "/page?time". In an unknown code page, letters may look like
// anything.
func endsWithWord(text string) bool {
	text = strings.TrimSuffix(text, " ")
	rest := strings.TrimRightFunc(text, func(c rune) bool {
		return c >= utf8.RuneSelf || unicode.IsLetter(c)
	})
	alone := rest == "" || strings.ContainsAny(rest[len(rest)-1:], " \t:,;")
	return alone && len(rest) < len(text)
}
