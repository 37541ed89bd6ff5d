package latencyfile

import (
	"fmt"
	"math/bits"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// cells holds the unparsed durations of a file.
type cells struct {
	cells  []cell
	absent int            // number of lines without a duration
	name   string         // column name
	unit   vtime.Duration // unit of bare numbers; 0 if unknown
	// semicolons is set if the column separator is a semicolon, which suggests decimal commas.
	semicolons bool
	label      string // the word before the durations, such as "time" in time=1ms
	roundTrips bool   // the file is the output of ping
	errs       []Problem
}

// tooMany reports whether there are more values than a distribution can hold. Parsing stops at that
// point.
func (c *cells) tooMany() bool { return len(c.cells)+len(c.errs) > random.MaxValues }

// durations parses all cells and returns their values and errors.
func (c *cells) durations() (values []vtime.Duration, errs []Problem) {
	decimal := c.decimal()
	bare := 0
	values = make([]vtime.Duration, len(c.cells))
	for i, cell := range c.cells {
		d, problem := c.parseDuration(cell.text, decimal)
		if problem == noUnit {
			bare++
		}
		if problem != "" {
			errs = append(errs, Problem{Line: cell.line, Column: cell.column})
			if len(errs) <= maxMessages {
				errs[len(errs)-1].Text = strconv.Quote(brief(cell.text)) + " " + problem
			}
		}
		values[i] = d
	}
	if bare > 0 && bare == len(c.cells) {
		return nil, []Problem{{Key: "unit", Text: `has numbers without a unit; add unit = "ms", ` +
			`"s", "us", or "ns"`}}
	}
	return values, errs
}

// brief truncates a cell for use in an error message.
func brief(cell string) string { return text.Truncate(cell, 60) }

const (
	notDuration = `is not a duration; want a value such as "1.5ms"`
	noUnit      = `has no unit; want a value such as "2ms"`
	tooLong     = "is too long; want at most 146 years"
	tooShort    = "is less than 1ns; want 0s or at least 1ns"
)

// parseDuration parses one cell. On failure it returns a message that the caller prefixes with the
// quoted cell.
func (c *cells) parseDuration(text string, decimal decimalMarks) (vtime.Duration, string) {
	mark := decimal.of(text)
	whole, last, _ := strings.Cut(text, ",")
	if mark == 0 && leadingDigits(whole) == len(whole) {
		return 0, fmt.Sprintf("is ambiguous; write %s.%s or %[1]s%[2]s", whole, last[:3])
	}

	n, rest, isNumber := parseNumber(text, mark)
	unit := c.unit
	if rest != "" {
		unit = unitOf(rest)
	}
	switch {
	case isNumber && unit != 0:
		return n.times(unit)
	case isNumber && rest == "":
		return 0, noUnit
	}

	d, err := vtime.ParseDuration(text) // compound forms such as 1m30s
	if parseErr, ok := err.(*vtime.DurationError); ok && parseErr.Suggestion != "" {
		return 0, parseErr.Reason()
	}
	if err != nil {
		return 0, notDuration
	}
	if int64(d) > random.MaxSample {
		return 0, tooLong
	}
	return d, ""
}

// A number has the value digits * 10^exponent.
type number struct {
	digits   uint64
	exponent int
}

var exponentPattern = regexp.MustCompile(`^[eE][+-]?[0-9]{1,5}`)

// parseNumber parses the number at the start of text and returns the remaining text. The mark is
// the decimal separator. Other separators may group thousands, as in 1.234,5 and 1'234.5.
func parseNumber(text string, mark byte) (n number, rest string, ok bool) {
	rest = strings.TrimPrefix(text, "<")
	digits, fraction := "", false
	for rest != "" {
		skipped := leadingDigits(rest)
		digits += rest[:skipped]
		if fraction {
			n.exponent -= skipped
		}
		switch {
		case skipped > 0:
		case rest[0] == mark && !fraction:
			fraction, skipped = true, 1
		case digits != "" && !fraction:
			skipped = groupSeparatorLen(rest)
		}
		if skipped == 0 {
			break
		}
		rest = rest[skipped:]
	}
	if digits == "" {
		return n, rest, false
	}
	if e := exponentPattern.FindString(rest); e != "" { // as in 7.1E-05
		exponent, _ := strconv.Atoi(e[1:])
		n.exponent += exponent
		rest = rest[len(e):]
	}
	digits = strings.TrimLeft(digits, "0")
	const maxDigits = 18 // further digits cannot affect a duration
	n.exponent += max(0, len(digits)-maxDigits)
	n.digits, _ = strconv.ParseUint(digits[:min(len(digits), maxDigits)], 10, 64)
	return n, strings.TrimSpace(rest), true
}

// groupSeparatorLen returns the length of the thousands separator at the start of text, or 0 if
// there is none. A separator must be followed by exactly three digits.
func groupSeparatorLen(text string) int {
	for _, mark := range []string{",", ".", "'", "\u2019", "\u00a0", "\u202f"} {
		if digits, ok := strings.CutPrefix(text, mark); ok && leadingDigits(digits) == 3 {
			return len(mark)
		}
	}
	return 0
}

func leadingDigits(text string) int {
	return len(text) - len(strings.TrimLeft(text, "0123456789"))
}

// times returns n * unit, rounded down to nanoseconds, or an error message if it is out of range.
func (n number) times(unit vtime.Duration) (d vtime.Duration, problem string) {
	high, low := bits.Mul64(n.digits, uint64(unit))
	for ; n.exponent < 0 && high|low != 0; n.exponent++ {
		digit := high % 10
		high /= 10
		low, _ = bits.Div64(digit, low, 10)
	}
	for ; n.exponent > 0 && low != 0 && high == 0; n.exponent-- {
		high, low = bits.Mul64(low, 10)
	}
	switch {
	case high != 0 || low > uint64(random.MaxSample):
		return 0, tooLong
	case low == 0 && n.digits != 0:
		return 0, tooShort
	}
	return vtime.Duration(low), ""
}

// decimalMarks records which decimal separators a file uses, so that an ambiguous number such as
// 1.234 can be parsed like the others.
type decimalMarks struct{ point, comma, semicolons bool }

func (c *cells) decimal() decimalMarks {
	seen := decimalMarks{semicolons: c.semicolons}
	for _, cell := range c.cells {
		switch decimalMark(cell.text) {
		case '.':
			seen.point = true
		case ',':
			seen.comma = true
		}
	}
	return seen
}

// of returns the decimal separator to use for text, or 0 if it is ambiguous even given the rest of
// the file.
func (m decimalMarks) of(text string) byte {
	mark := decimalMark(text)
	hasComma := strings.Contains(text, ",")
	switch {
	case mark != 0:
		return mark
	case hasComma && (m.comma || m.semicolons), !hasComma && m.comma && !m.point:
		return ','
	case hasComma && !m.point:
		return 0
	}
	return '.'
}

// decimalMark infers the decimal separator from the single number in text. It returns 0 if the
// number has no separator, or has only one that could also be a thousands separator.
func decimalMark(text string) byte {
	at := strings.LastIndexAny(text, ".,")
	if at < 0 {
		return 0
	}
	mark := text[at]
	other := byte(',')
	if mark == ',' {
		other = '.'
	}
	before := text[:at]
	after := text[at+1:]
	digits := leadingDigits(after)
	switch {
	case strings.IndexByte(before, other) >= 0:
		return mark
	case strings.IndexByte(before, mark) >= 0:
		return other
	case digits != 3, before == "", before[0] == '0', len(before) > 3:
		return mark
	case len(after) > 3 && after[3]|0x20 == 'e':
		return mark
	}
	return 0
}

// unitWords lists the spellings of a unit in cells and column names. The first is the spelling used
// in hints.
type unitWords struct {
	duration vtime.Duration
	words    []string
}

var units = []unitWords{
	{vtime.Millisecond, []string{"ms", "msec", "msecs", "millis", "millisecond", "milliseconds",
		"millisekunden", "millisecondes", "мс",
		"毫秒", "ミリ秒", "밀리초", "მწმ"}},
	{vtime.Microsecond, []string{"us", "\u00b5s", "\u03bcs", "usec", "usecs", "micros",
		"microsecond", "microseconds", "mikrosekunden", "microsecondes", "мкс"}},
	{vtime.Nanosecond, []string{"ns", "nsec", "nsecs", "nanos", "nanosecond", "nanoseconds",
		"nanosekunden", "nanosecondes"}},
	{vtime.Second, []string{"s", "sec", "secs", "seconds", "sekunden", "secondes"}},
	{vtime.Minute, []string{"m"}},
	{60 * vtime.Minute, []string{"h"}},
}

// unitOf returns the unit that word names, or 0.
func unitOf(word string) vtime.Duration {
	word = strings.ToLower(word)
	for _, u := range units {
		if slices.Contains(u.words, word) {
			return u.duration
		}
	}
	return 0
}
