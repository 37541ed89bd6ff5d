// Package text formats text for terminals and shells. It escapes user-supplied strings, formats
// numbers, wraps lines, decodes text files, and suggests corrections for misspelled words.
//
// Users can put any characters in the names of files, scenarios, keys, and values. A terminal would
// interpret control characters in them, and a bidirectional override can reverse a whole line. Use
// [Line] for terminal output, [ShellQuote] for shell commands, and [JSON] for JSON. The standard
// library covers HTML.
package text

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line escapes s for display on one line. Non-printable characters and invalid UTF-8 are escaped as
// in a Go string literal, such as \x1b, \u202e, or \xff.
func Line(s string) string {
	if isPrintable(s) {
		return s
	}
	var b strings.Builder
	for i, c := range s {
		_, size := utf8.DecodeRuneInString(s[i:])
		if unicode.IsPrint(c) && (c != utf8.RuneError || size > 1) {
			b.WriteRune(c)
			continue
		}
		quoted := strconv.Quote(s[i : i+size])
		b.WriteString(quoted[1 : len(quoted)-1])
	}
	return b.String()
}

var terminalCode = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// Uncolored returns a program's output without escape sequences, such as those that set a color.
func Uncolored(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return terminalCode.ReplaceAllString(s, "")
}

// isPrintable reports whether s is valid UTF-8 and contains only printable characters.
func isPrintable(s string) bool {
	return utf8.ValidString(s) &&
		!strings.ContainsFunc(s, func(c rune) bool { return !unicode.IsPrint(c) })
}

// Truncate truncates s to at most limit bytes, and appends "..." if it removed anything.
func Truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "..."
}

// Data is like [Line], but also doubles backslashes, so that different keys or values never look
// the same.
func Data(s string) string { return Line(strings.ReplaceAll(s, `\`, `\\`)) }

// Prefix returns the longest prefix of s that has at most limit bytes and splits no character. It
// keeps invalid UTF-8.
func Prefix(s string, limit int) string {
	end := 0
	for i := range s {
		if i > limit {
			return s[:end]
		}
		end = i
	}
	if len(s) > limit {
		return s[:end]
	}
	return s
}

// TruncateASCII is like [Line], but also escapes non-ASCII characters and truncates the result to
// limit bytes.
func TruncateASCII(s string, limit int) string {
	quoted := strconv.QuoteToASCII(s[:min(len(s)-1, limit)+1]) // the rest cannot be shown
	s = quoted[1 : len(quoted)-1]
	if len(s) > limit {
		s = s[:limit-3] + "..."
	}
	return s
}
