package text

import (
	"fmt"
	"strings"
)

// ShellQuote quotes s so that a POSIX shell reads it as a single word. The result is one printable
// line that can be pasted, unless s ends with newlines. Those are kept literally, because the
// command substitution that encodes other control characters would strip them.
func ShellQuote(s string) string {
	switch {
	case s != "" && strings.Trim(s, harmless+"-+=,:@%") == "":
		return s
	case isPrintable(s) && prefersDoubleQuotes(s):
		return `"` + s + `"`
	case isPrintable(s):
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	printed := strings.TrimRight(s, "\n")
	word := `"$(printf '` + printfFormat(printed) + `')"`
	if ends := s[len(printed):]; ends != "" {
		word += "'" + ends + "'"
	}
	return word
}

// prefersDoubleQuotes reports whether s has an apostrophe, which PowerShell escapes differently,
// and nothing that either shell interprets inside double quotes.
func prefersDoubleQuotes(s string) bool {
	const interpreted = "\"$`!\u201c\u201d\u201e" // PowerShell accepts typographic quotes too
	hasEscape := strings.Contains(s, `\\`) || strings.HasSuffix(s, `\`)
	return strings.Contains(s, "'") && !hasEscape && !strings.ContainsAny(s, interpreted)
}

// ShellSplit splits line into words as a POSIX shell does, but without expansions. The last word is
// the one being typed, and is empty if line ends with white space. If line ends inside quotes,
// quote is the open quote character.
func ShellSplit(line string) (words []string, quote string) {
	var word strings.Builder
	begun, escaped := false, false
	for _, c := range line {
		char := string(c)
		switch {
		case escaped:
			if quote == `"` && !strings.Contains(special, char) {
				word.WriteByte('\\')
			}
			word.WriteString(char)
			escaped = false
		case char == `\` && quote != "'":
			escaped = true
			begun = true
		case char == quote:
			quote = ""
		case quote == "" && (char == "'" || char == `"`):
			quote = char
			begun = true
		case quote == "" && strings.Contains(" \t\n", char):
			if begun {
				words = append(words, word.String())
			}
			word.Reset()
			begun = false
		default:
			word.WriteString(char)
			begun = true
		}
	}
	return append(words, word.String()), quote
}

// special lists the characters that a backslash escapes inside double quotes.
const special = "\"\\$`"

// ShellEscape escapes the single-line text s so that it can be appended to a partial shell word.
// The argument quote is the word's open quote character, or "". The quote remains open.
func ShellEscape(s, quote string) string {
	if quote == "'" {
		return strings.ReplaceAll(s, "'", `'\''`)
	}
	var b strings.Builder
	for _, c := range s {
		bare := c >= 0x80 || strings.ContainsRune(harmless+"-+=,:@%", c)
		needsEscape := !bare
		if quote != "" {
			needsEscape = strings.ContainsRune(special, c)
		}
		if needsEscape {
			b.WriteByte('\\')
		}
		b.WriteRune(c)
	}
	return b.String()
}

// harmless lists the characters that have no special meaning to a shell or to printf.
const harmless = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./"

// printfFormat returns a format that makes the printf command print s.
func printfFormat(s string) string {
	var b strings.Builder
	for _, c := range []byte(s) {
		if strings.IndexByte(harmless, c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	return b.String()
}
