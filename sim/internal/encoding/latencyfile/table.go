package latencyfile

import (
	"encoding/csv"
	"fmt"
	"strings"

	"raftkv/sim/internal/vtime"
)

// noSeparator parts the columns of a text that has only one.
const noSeparator = '\x1f'

// rows reads the rows of a table, without empty ones and comments.
type rows struct{ csv *csv.Reader }

func rowsOf(text string, separator rune) rows {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.Comment = separator, '#'
	r.LazyQuotes, r.FieldsPerRecord = true, -1
	r.TrimLeadingSpace = separator != '\t' // it is a space, too
	return rows{r}
}

// next returns the next row, nil after the last.
func (r rows) next() []string {
	for {
		row, err := r.csv.Read()
		if err != nil { // it is the end: quotes may stand anywhere
			return nil
		}
		empty := true
		for i := range row {
			row[i] = strings.TrimSpace(row[i])
			empty = empty && row[i] == ""
		}
		if !empty && row[0] != "" && row[0][0] == '#' || strings.HasPrefix(row[0], "sep=") {
			continue
		}
		if !empty {
			return row
		}
	}
}

// line returns the line of the last row.
func (r rows) line() int {
	line, _ := r.csv.FieldPos(0)
	return line
}

// readTable returns the cells of the column that has the spans.
func readTable(text string, hint Hint) (cells, *Mistake) {
	separator := separatorOf(text, hint)
	head := headOf(text, separator, hint)
	column, wrong := head.column(hint.Column)
	if wrong != nil {
		return cells{}, wrong
	}
	found := cells{name: head.name(column), semicolons: separator == ';'}
	found.unit, wrong = head.unit(column, hint)
	if wrong != nil {
		return cells{}, wrong
	}
	r := rowsOf(text, separator)
	for row := r.next(); row != nil && !found.tooMany(); row = r.next() {
		if r.line() > head.line {
			found.add(r, row, column, len(head.names))
		}
	}
	return found, nil
}

// add takes the cell of a row. A row with more columns than the header has commas that are not
// separators.
func (c *cells) add(r rows, row []string, column, named int) {
	line, at := r.csv.FieldPos(min(column, len(row)-1))
	if named > 0 && len(row) > named && strings.Join(row[named:], "") != "" {
		text := ""
		if len(c.wrong) < toldMax {
			text = fmt.Sprintf("the row has %d columns, but the header has %d; put numbers with "+
				"decimal commas in quotes",
				len(row), named)
		}
		c.wrong = append(c.wrong, Mistake{Line: line, Column: 1, Text: text})
		return
	}
	if column < len(row) && unitOf(row[column]) != 0 {
		return // below the name of the column
	}
	if column >= len(row) || isAbsent(row[column]) || isTotal(row) {
		c.absent++
		return
	}
	c.cells = append(c.cells, cell{row[column], line, at})
}

// isAbsent reports whether a cell says that nothing was measured.
func isAbsent(text string) bool {
	if text == "" {
		return true
	}
	if startsWithDigit(text) {
		return false
	}
	switch strings.ToLower(text) {
	case "-", "--", "*", "?", "nan", "na", "n/a", "#n/a", "null", "none", "nil", "lost", "timeout",
		"timed out", "request timed out", "request timed out.":
		return true
	}
	return false
}

// isTotal reports whether a row sums up the others.
func isTotal(row []string) bool {
	switch strings.ToLower(strings.TrimSuffix(row[0], ":")) {
	case "total", "sum", "average", "avg", "mean", "median", "min", "max", "minimum", "maximum",
		"summe", "gesamt", "mittelwert", "durchschnitt":
		return true
	}
	return false
}

// surveyed is how many lines show what a table is like.
const surveyed = 1000

// separatorOf returns what parts the columns: of tabs, semicolons and commas the first that stands
// in more than half of the lines.
func separatorOf(text string, hint Hint) rune {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if said, ok := strings.CutPrefix(line, "sep="); ok && len(said) == 1 && len(lines) == 0 {
			return rune(said[0])
		}
		if line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
		if len(lines) == surveyed {
			break
		}
	}
	for _, separator := range []rune{'\t', ';', ','} {
		with := 0
		for _, line := range lines {
			if strings.ContainsRune(line, separator) {
				with++
			}
		}
		if 2*with <= len(lines) {
			continue
		}
		if separator != ',' || hint.Column.Number > 1 || !haveDecimalCommas(lines) {
			return separator
		}
	}
	return noSeparator
}

// haveDecimalCommas reports whether the commas of a table are decimal marks: each line is one
// number, except for a header without a comma. Without such a header, lines that count, as 1,17 and
// 2,19 do, have two columns.
func haveDecimalCommas(lines []string) bool {
	header := !strings.Contains(lines[0], ",") && !isQuantity(lines[0])
	if header {
		lines = lines[1:]
	}
	counts := len(lines) > 1
	var before uint64
	for i, line := range lines {
		line = strings.Trim(line, `"`)
		if strings.Count(line, ",") > 1 || !isQuantity(line) && !isAbsent(line) {
			return false
		}
		whole, _, _ := strings.Cut(line, ",")
		n, _, _ := parseNumber(whole, '.')
		counts = counts && (i == 0 || n.digits == before+1)
		before = n.digits
	}
	return header || !counts
}

// isQuantity reports whether a text is a number, with a unit or without, or a span.
func isQuantity(text string) bool {
	mark := decimalMark(text)
	if mark == 0 {
		mark = '.'
	}
	if _, rest, ok := parseNumber(text, mark); ok && (rest == "" || unitOf(rest) != 0) {
		return true
	}
	_, err := vtime.ParseDuration(text)
	return err == nil
}
