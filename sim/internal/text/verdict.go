package text

import "strings"

// VerdictIndent is the column at which the text of a [VerdictEntry] starts.
const VerdictIndent = 15

// VerdictEntry is like [Entry], with room for the longer labels of verdicts.
func VerdictEntry(width int, label, s string) string {
	return Hanging("  "+label, VerdictIndent, width, s)
}

// A Labeled is the label and the text of a [VerdictEntry].
type Labeled struct{ Label, Text string }

// Entries are entries of a verdict that are not yet wrapped.
type Entries []Labeled

// Add appends an entry for each line. Only the first has the label.
func (e *Entries) Add(label string, lines ...string) {
	for _, line := range lines {
		*e = append(*e, Labeled{label, line})
		label = ""
	}
}

// Format wraps the entries to the given width.
func (e Entries) Format(width int) string {
	var b strings.Builder
	for _, entry := range e {
		b.WriteString(VerdictEntry(width, entry.Label, entry.Text))
	}
	return b.String()
}
