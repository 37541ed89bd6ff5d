package latencyfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// head describes the columns of a table, by its first rows.
type head struct {
	line  int        // of the header, 0 if there is none
	names []string   // what it says
	rows  [][]string // those below
	width int        // how many columns there are
}

// headOf reads the first rows of a table.
func headOf(text string, separator rune, hint Hint) (h head) {
	r := rowsOf(text, separator)
	var lines []int
	for row := r.next(); row != nil && len(lines) < surveyed; row = r.next() {
		h.rows, lines = append(h.rows, row), append(lines, r.line())
		h.width = max(h.width, len(row))
	}
	header := slices.IndexFunc(h.rows, func(row []string) bool {
		return indexOf(row, hint.Column.Name) >= 0
	})
	if header < 0 {
		header = headerOf(h.rows)
	}
	if header >= 0 {
		h.line, h.names, h.rows = lines[header], h.rows[header], h.rows[header+1:]
	}
	return h
}

// headerOf finds the header above the first row with numbers; -1 if there is none. Of several rows
// of names it is the first that mentions latencies or units, since a title may stand above it and a
// row without a measurement below; else the last.
func headerOf(rows [][]string) int {
	first := slices.IndexFunc(rows, hasQuantity)
	if first < 0 {
		first = min(1, len(rows))
	}
	header := -1
	for i, row := range rows[:first] {
		if !isHeader(row, rows[first:]) {
			continue
		}
		header = i
		if slices.ContainsFunc(row, tellsOfSpans) {
			break
		}
	}
	return header
}

func hasQuantity(row []string) bool { return slices.ContainsFunc(row, isQuantity) }

func tellsOfSpans(name string) bool { return saysAny(name, latencyWords) || unitIn(name) != 0 }

// isHeader reports whether a row has names, one of them above a number of the first row below that
// has numbers.
func isHeader(row []string, below [][]string) bool {
	if startsWithDigit(row[0]) {
		return false // a date, beside a word where the measurement should be
	}
	for column, text := range row {
		hasNumbers := len(below) == 0 || !hasQuantity(below[0]) ||
			column < len(below[0]) && isQuantity(below[0][column])
		if hasNumbers && isName(text) {
			return true
		}
	}
	return false
}

// typed is a value with a slip in it, or none that is finite: l5ms, O.7, about 0.7 ms, inf,
// #DIV/0!.
var typed = regexp.MustCompile(`(?i)^#|^inf(inity)?$|` +
	`(^|\s)(\S?[.,])?[0-9]+([.,][0-9]+)?(\s*(ns|us|µs|ms|s|m|h))?$|` +
	`(^|\s)\S[0-9.,]+(ns|us|µs|ms|s|m|h)$`)

// isName reports whether a cell can name a column: latency, or 10.0.0.2 for the latency of that
// server.
func isName(text string) bool {
	return !isAbsent(text) && !isQuantity(text) && !typed.MatchString(text)
}

func startsWithDigit(text string) bool { return text != "" && '0' <= text[0] && text[0] <= '9' }

// indexOf returns the column of that name, whatever its case; -1 if there is none, or the name is
// empty.
func indexOf(names []string, name string) int {
	if name == "" {
		return -1
	}
	if exact := slices.Index(names, name); exact >= 0 {
		return exact
	}
	return slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}

// name returns the name of a column, "" if it has none.
func (h *head) name(column int) string {
	if column < len(h.names) {
		return h.names[column]
	}
	return ""
}

// wordsOf returns the words of a name in lower case: latencyMs and "Latency (ms)" have the same.
func wordsOf(name string) []string {
	var spaced strings.Builder
	small := false
	for _, c := range name {
		if !unicode.IsLetter(c) {
			c = ' '
		} else if small && unicode.IsUpper(c) {
			spaced.WriteByte(' ')
		}
		small = unicode.IsLower(c)
		spaced.WriteRune(unicode.ToLower(c))
	}
	return strings.Fields(spaced.String())
}
