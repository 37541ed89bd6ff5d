package inspect

import (
	"slices"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
)

// sheet is a text of lines and tables, at most width columns wide.
type sheet struct {
	text  strings.Builder
	width int
}

// How wide a sheet is by default, and at least.
const (
	sheetWidth    = text.Width
	sheetWidthMin = 48
)

// sheetOf returns an empty sheet of that width; 0 stands for the default.
func sheetOf(width int) sheet {
	if width == 0 {
		width = sheetWidth
	}
	return sheet{width: max(width, sheetWidthMin)}
}

// line writes a line, without the part of it for which there is no room. What may be longer than a
// line is for list and words.
func (s *sheet) line(text string) {
	text = strings.TrimRight(strings.Map(printable, text), " ")
	if len(text) > s.width {
		text = text[:s.width-3] + "..."
	}
	s.text.WriteString(text)
	s.text.WriteByte('\n')
}

// more says how many more there are than are told, if any.
func (s *sheet) more(count int) {
	if count > 0 {
		s.line("  and " + strconv.Itoa(count) + " more")
	}
}

// printable returns the character that stands for r in a line.
func printable(r rune) rune {
	if r < ' ' || r > '~' {
		return '?'
	}
	return r
}

// list writes parts one after the other, over as many lines as they need; all but the first line
// are indented as far as the head is long. A head that leaves too little room has lines of its own.
func (s *sheet) list(head string, parts []string, separator string) {
	line := head
	if len(head) > s.width/2 {
		s.words("  ", head)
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

// fill writes lines of a text until the rest has room in one, which it returns.
func (s *sheet) fill(text string, indent int) (rest string) {
	for len(strings.TrimRight(text, " ")) > s.width {
		s.line(text[:s.width])
		text = strings.Repeat(" ", indent) + text[s.width:]
	}
	return text
}

// words writes a text like list, and breaks it between words.
func (s *sheet) words(head, text string) { s.list(head, strings.Fields(text), " ") }

// table writes rows in columns with two spaces between them. In align stands l or r for each
// column; the last is for all that follow. Where there is no room for the last column, it goes on
// below.
func (s *sheet) table(align string, rows [][]string) {
	for i, line := range text.Columns(align, rows) {
		if last := rows[i][len(rows[i])-1]; len(line) > s.width {
			s.words(strings.TrimSuffix(line, last), last)
		} else {
			s.line(line)
		}
	}
}

// records writes a table whose first row names the columns. Where it has no room, each row is a
// list with the name of the column before each value.
func (s *sheet) records(align string, rows [][]string) {
	lines := text.Columns(align, rows)
	if slices.ContainsFunc(lines, func(line string) bool { return len(line) > s.width }) {
		s.recordsBelow(rows[0], rows[1:])
		return
	}
	for _, line := range lines {
		s.line(line)
	}
}

func (s *sheet) recordsBelow(names []string, rows [][]string) {
	s.line(names[0])
	for _, row := range rows {
		var parts []string
		for i, cell := range row[1:] {
			parts = append(parts, names[i+1]+" "+cell)
		}
		s.list(row[0]+"  ", parts, ", ")
	}
}

// joined lists the servers of these names.
func joined(servers names) string {
	if servers == 0 {
		return ""
	}
	return vocabulary.Servers(raft.ServerSet(servers))
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
