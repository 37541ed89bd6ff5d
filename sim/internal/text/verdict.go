package text

// VerdictIndent is the column at which the text of a [VerdictEntry] starts.
const VerdictIndent = 15

// VerdictEntry is like [Entry], with room for the longer labels of verdicts.
func VerdictEntry(width int, label, s string) string {
	return Hanging("  "+label, VerdictIndent, width, s)
}
