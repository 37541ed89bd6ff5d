package toml

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// MaxErrors is the maximum number of errors that an [Error] lists.
const MaxErrors = 20

// maxMistakeBytes limits the length of a message, whatever the file contains.
const maxMistakeBytes = 600

// An Error lists the errors found in a file and in any assignments that override its values.
type Error struct {
	Mistakes []Mistake // in file order; at least one, at most [MaxErrors]
	More     int       // number of further errors not listed
}

// Error returns the messages, one per line.
func (e *Error) Error() string { return strings.Join(e.Lines(), "\n") }

// Lines returns the message and the details of each error, followed by the number of omitted
// errors, if any.
func (e *Error) Lines() (lines []string) {
	for _, m := range e.Mistakes {
		lines = append(lines, m.String())
		for line := range strings.Lines(m.details) {
			line = strings.ReplaceAll(strings.TrimSuffix(line, "\n"), "\t", "    ")
			lines = append(lines, text.Line(text.Truncate(line, maxMistakeBytes)))
		}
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
	mistakes = distinct(mistakes)
	shown := min(len(mistakes), MaxErrors)
	return &Error{Mistakes: mistakes[:shown], More: len(mistakes) - shown}
}

// distinct omits the repetitions of a message, which the copies of [Node.Repeat] cause.
func distinct(all []Mistake) []Mistake {
	seen := map[Mistake]bool{}
	return slices.DeleteFunc(slices.Clone(all), func(m Mistake) bool {
		isRepeated := seen[m]
		seen[m] = true
		return isRepeated
	})
}

// Warnings lists the problems of a valid document. A public type can embed it under an unexported
// alias, so that only [WarningsOf] has access to the list.
type Warnings []Mistake

func (w Warnings) list() []Mistake { return w }

// WarningsOf returns the [Warnings] that v embeds.
func WarningsOf(v interface{ list() []Mistake }) []Mistake { return distinct(v.list()) }

// Leniency is true for an input in which a value that cannot take effect is only a warning. A
// public type can embed it under an unexported alias, so that only [Tolerate] can set it.
type Leniency bool

func (l *Leniency) tolerate() { *l = true }

// Tolerate sets the [Leniency] that v embeds. It is for an input that the simulator has composed,
// and that the user therefore cannot correct.
func Tolerate(v interface{ tolerate() }) { v.tolerate() }

// A Mistake is a single error in a file or assignment.
type Mistake struct {
	Source string // file name, or an assignment such as -set network.loss=2
	// Line and Column start at 1, and Column counts bytes. Both are 0 for an assignment.
	Line, Column int
	Text         string // the problem, the allowed values, and any suggestion

	order       int    // order of the source
	replacement string // see Replacement
	details     string // further lines; see [Reader.ErrorWithDetails]
	provisional bool   // see [IsProvisional]
}

// IsProvisional reports whether m warns of a setting that further requests or faults can make
// effective. Such a warning holds only if the document describes the whole run.
func IsProvisional(m Mistake) bool { return m.provisional }

// Replacement returns the corrected TOML that m suggests for a malformed value, such as "5ms" for
// an unquoted 5ms. It returns "" for other kinds of error.
func Replacement(m Mistake) string { return m.replacement }

// String returns "file:line:column: text", or "-set a.b=c: text".
func (m Mistake) String() string {
	if m.Line == 0 {
		return m.Source + ": " + m.Text
	}
	return fmt.Sprintf("%s:%d:%d: %s", m.Source, m.Line, m.Column, m.Text)
}

// newMistake returns a Mistake whose message is truncated and escaped to fit on one line.
func newMistake(at Position, message string) Mistake {
	return Mistake{
		Source: text.Line(at.source.name), Line: at.line, Column: at.column,
		Text: text.Line(text.Truncate(message, maxMistakeBytes)), order: at.source.order,
	}
}

// maxQuoteBytes is the maximum length of input quoted in an error message.
const maxQuoteBytes = 60

// Truncate truncates a key for use in an error message.
func Truncate(key string) string { return text.Truncate(key, maxQuoteBytes) }

// Describe formats n for an error message as "key = value". A long or multiline value is described
// instead of quoted.
func Describe(n *Node) string {
	if n.Text != "" && len(n.Text) <= maxQuoteBytes && text.Line(n.Text) == n.Text {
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

// Quoted returns a copy of words with each element quoted.
func Quoted(words []string) []string {
	list := make([]string, len(words))
	for i, word := range words {
		list[i] = strconv.Quote(word)
	}
	return list
}
