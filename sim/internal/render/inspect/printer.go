package inspect

import (
	"slices"
	"strconv"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
)

// A printer formats lines and tables so that they are at most width columns wide.
type printer struct {
	text  strings.Builder
	width int
}

// The default and minimum widths of a printer.
const (
	defaultWidth = text.Width
	minWidth     = 48
)

// newPrinter returns an empty printer of the given width. A width of 0 selects the default.
func newPrinter(width int) printer {
	if width == 0 {
		width = defaultWidth
	}
	return printer{width: max(width, minWidth)}
}

// line writes one line, truncated to the width. Use list or wrap for text that may be longer than a
// line.
func (s *printer) line(text string) {
	text = strings.TrimRight(strings.Map(printable, text), " ")
	if len(text) > s.width {
		text = text[:s.width-3] + "..."
	}
	s.text.WriteString(text)
	s.text.WriteByte('\n')
}

// more writes "and N more" if count is positive.
func (s *printer) more(count int) {
	if count > 0 {
		s.line("  and " + strconv.Itoa(count) + " more")
	}
}

// printable returns r if it is printable ASCII, and '?' otherwise.
func printable(r rune) rune {
	if r < ' ' || r > '~' {
		return '?'
	}
	return r
}

// list writes head followed by parts, wrapping between parts. Continuation lines are indented by
// the length of head. A head that is longer than half the width is written on its own lines.
func (s *printer) list(head string, parts []string, separator string) {
	line := head
	if len(head) > s.width/2 {
		s.wrap("  ", head)
		line = "    "
	}
	indent := len(line)
	for i, part := range parts {
		if i < len(parts)-1 {
			part += separator
		}
		if len(line) > indent && len(line)+len(strings.TrimRight(part, " ")) > s.width {
			s.line(line)
			line = strings.Repeat(" ", indent)
		}
		line = s.fill(line+part, indent)
	}
	s.line(line)
}

// fill writes full-width lines from text until the rest fits on one line, and returns the rest.
func (s *printer) fill(text string, indent int) (rest string) {
	for len(strings.TrimRight(text, " ")) > s.width {
		s.line(text[:s.width])
		text = strings.Repeat(" ", indent) + text[s.width:]
	}
	return text
}

// wrap is like list, but wraps text between words.
func (s *printer) wrap(head, text string) { s.list(head, strings.Fields(text), " ") }

// table writes rows in columns separated by two spaces. The align string holds 'l' or 'r' for each
// column; its last letter applies to all remaining columns. If a row is too wide, its last column
// wraps.
func (s *printer) table(align string, rows [][]string) {
	for i, line := range text.Columns(align, rows) {
		if last := rows[i][len(rows[i])-1]; len(line) > s.width {
			s.wrap(strings.TrimSuffix(line, last), last)
		} else {
			s.line(line)
		}
	}
}

// records writes a table whose first row holds the column names. If the table is too wide, each row
// is written as a list of name-value pairs instead.
func (s *printer) records(align string, rows [][]string) {
	lines := text.Columns(align, rows)
	if slices.ContainsFunc(lines, func(line string) bool { return len(line) > s.width }) {
		s.recordsAsLists(rows[0], rows[1:])
		return
	}
	for _, line := range lines {
		s.line(line)
	}
}

func (s *printer) recordsAsLists(names []string, rows [][]string) {
	s.line(names[0])
	for _, row := range rows {
		var parts []string
		for i, cell := range row[1:] {
			parts = append(parts, names[i+1]+" "+cell)
		}
		s.list(row[0]+"  ", parts, ", ")
	}
}

// joined formats a set of servers. It returns "" for the empty set.
func joined(servers names) string {
	if servers == 0 {
		return ""
	}
	return vocabulary.Servers(raft.ServerSet(servers))
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
