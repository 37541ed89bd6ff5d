package text

import (
	"cmp"
	"strings"
)

// Width is the line width of reports, in columns. Only a single long word can exceed it.
const Width = 100

// EntryIndent is the column at which the text of an [Entry] starts.
const EntryIndent = 13

// FitWidth returns the line width for a terminal with the given number of columns, at most [Width].
// Zero columns means that the output is not a terminal.
func FitWidth(columns int) int { return min(cmp.Or(columns, Width), Width) }

// Paragraph wraps s to width columns. Every line ends with a newline.
func Paragraph(width int, s string) string {
	return strings.TrimPrefix(Hanging("", 0, width, s), "\n") // drop the line of the empty label
}

// Entry formats one labeled entry of a report, such as "  latency    22ms", wrapped to width.
func Entry(width int, label, s string) string { return Hanging("  "+label, EntryIndent, width, s) }

// Comment wraps s to width columns, with "# " at the start of each line.
func Comment(width int, s string) string {
	var b strings.Builder
	for line := range strings.Lines(Paragraph(width-len("# "), s)) {
		b.WriteString(strings.TrimSpace("# "+line) + "\n")
	}
	return b.String()
}

// Table formats rows like [Columns] and ends each line with a newline.
func Table(align string, rows [][]string) string {
	var b strings.Builder
	for _, line := range Columns(align, rows) {
		b.WriteString(line + "\n")
	}
	return b.String()
}
