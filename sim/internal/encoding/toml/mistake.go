package toml

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// MaxMistakes is how many mistakes an [Error] lists. The others show when these are corrected.
const MaxMistakes = 20

// maxMistakeBytes limits the length of a message, whatever the file contains.
const maxMistakeBytes = 600

// Error has the mistakes in a scenario file, and in the values that are set besides it.
type Error struct {
	Mistakes []Mistake // in the order of the file; at least one, at most [MaxMistakes]
	More     int       // mistakes that are left out
}

// Error returns the mistakes, a line each.
func (e *Error) Error() string { return strings.Join(e.Lines(), "\n") }

// Lines returns the mistakes in words, and last how many are left out, if any are.
func (e *Error) Lines() (lines []string) {
	for _, m := range e.Mistakes {
		lines = append(lines, m.String())
	}
	if e.More > 0 {
		last := e.Mistakes[len(e.Mistakes)-1]
		last.Text = fmt.Sprintf("%d more errors not shown", e.More)
		if e.More == 1 {
			last.Text = "1 more error not shown"
		}
		lines = append(lines, last.String())
	}
	return lines
}

func newError(mistakes []Mistake) *Error {
	slices.SortStableFunc(mistakes, func(a, b Mistake) int {
		return cmp.Or(cmp.Compare(a.order, b.order), cmp.Compare(a.Source, b.Source),
			cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	told := min(len(mistakes), MaxMistakes)
	return &Error{Mistakes: mistakes[:told], More: len(mistakes) - told}
}

// Mistake is one thing that is wrong in a scenario.
type Mistake struct {
	Source string // the file, or the assignment, such as -set network.loss=2
	// Line and Column are from 1; the column counts bytes. They are 0 in an assignment.
	Line, Column int
	Text         string // what is wrong, what is allowed, what was perhaps meant

	order       int    // of the source
	replacement string // see Replacement
}

// Replacement returns the TOML that m suggests for a malformed value, such as "5ms" in quotes
// for a bare 5ms. It returns "" if m is any other error.
func Replacement(m Mistake) string { return m.replacement }

// String returns "file:line:column: text", or "-set a.b=c: text".
func (m Mistake) String() string {
	if m.Line == 0 {
		return m.Source + ": " + m.Text
	}
	return fmt.Sprintf("%s:%d:%d: %s", m.Source, m.Line, m.Column, m.Text)
}

// mistake returns a mistake in one line, whatever the keys contain that it quotes.
func mistake(at Place, what string) Mistake {
	return Mistake{
		Source: text.Line(at.source.name), Line: at.line, Column: at.column,
		Text: text.Line(text.Beginning(what, maxMistakeBytes)), order: at.source.order,
	}
}

// longestQuote is how much of a file, in bytes, a mistake quotes.
const longestQuote = 60

// Brief cuts a key that is too long to quote.
func Brief(key string) string { return text.Beginning(key, longestQuote) }

// Said returns how a mistake quotes the value of n: as it was written, unless that is long.
func Said(n *Node) string {
	if n.Text != "" && len(n.Text) <= longestQuote && text.Line(n.Text) == n.Text {
		return n.Label() + " = " + n.Text
	}
	switch n.Shape {
	case Array:
		return n.Label() + " is an array"
	case Table:
		return n.Label() + " is a table"
	}
	if s, ok := n.Value.(string); ok {
		return n.Label() + " is a string of " + text.Count(len(s), "byte")
	}
	return n.Label() + " is a long number"
}

// Quoted returns the words in quotes.
func Quoted(words []string) []string {
	list := make([]string, len(words))
	for i, word := range words {
		list[i] = strconv.Quote(word)
	}
	return list
}
