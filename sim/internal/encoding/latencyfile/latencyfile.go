// Package latencyfile reads measured durations from files as people have them: the output of ping,
// a column of a spreadsheet, a number in each line.
//
// Start reading at [Read]. ping.go and table.go find the cells of a file that say a duration, and
// header.go the one column that has them; number.go makes spans of them.
package latencyfile

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// MaxBytes is the longest file that is read.
const MaxBytes = 64 << 20

// Hint adds information that a file lacks. The zero value adds nothing.
type Hint struct {
	Column Column // which has the spans
	Unit   string // of numbers without one: "ms", "s", "us" or "ns"
}

// Column is a column of a table, by its name or by its number from 1.
type Column struct {
	Name   string
	Number int
}

// Sample has the measurements of a file.
type Sample struct {
	Spans      []vtime.Duration // sorted, at least one
	Absent     int              // lines without a duration: lost pings, empty cells
	Column     string           // the name of their column, "" if it has none
	RoundTrips bool             // there and back: from ping, or their column says so
	// Rounded says that there were more than MaxDifferent different spans: each is as it was
	// measured to three digits, so that no quantile is off by more than 0.5 %.
	Rounded bool
}

// MaxDifferent is how many different spans a sample has, unless it is rounded.
const MaxDifferent = 10_000

// Mistake is one thing that keeps a file from being read: at a place in it, or in what the hint
// says.
type Mistake struct {
	Line, Column int    // from 1, the column in bytes; 0 for the hint
	Key          string // of the hint, which lacks or has the wrong "column" or "unit"; or "file"
	Text         string // what is wrong, and what is wanted instead
	Want         string // only what is wanted, where the hint has the key
}

// toldMax is how many mistakes have a text; those beyond are there to be counted.
const toldMax = 20

// cell is a piece of a file that says a span.
type cell struct {
	text         string
	line, column int
}

// Read returns what was measured, or all that is wrong.
func Read(data []byte, hint Hint) (Sample, []Mistake) {
	rows := text.OfFile(data)
	if wrong := notRows(data, rows); wrong != nil {
		return Sample{}, []Mistake{*wrong}
	}
	found, isPing := pings(rows, hint)
	if !isPing {
		var wrong *Mistake
		if found, wrong = readTable(rows, hint); wrong != nil {
			return Sample{}, []Mistake{*wrong}
		}
	}
	if found.tooMany() {
		text := fmt.Sprintf("too many durations; the limit is %d", random.MaxValues)
		return Sample{}, []Mistake{{Line: 1, Column: 1, Text: text}}
	}
	spans, wrong := found.spans()
	if wrong = append(found.wrong, wrong...); len(wrong) > 0 {
		return Sample{}, wrong
	}
	if len(spans) == 0 {
		return Sample{}, []Mistake{{Line: 1, Column: 1, Text: found.none()}}
	}
	slices.Sort(spans)
	s := Sample{Spans: spans, Absent: found.absent, Column: found.name}
	s.RoundTrips = isPing || saysRoundTrips(found.name)
	s.Rounded = different(spans) > MaxDifferent
	if s.Rounded {
		round(spans)
	}
	return s, nil
}

// maxLineBytes is the longest line of a table.
const maxLineBytes = 64 << 10

// notRows returns why a file cannot be rows of measurements: it is no text, or has an endless line.
func notRows(data []byte, rows string) *Mistake {
	if text.IsBinary(data) {
		const want = "a text file (export a spreadsheet as CSV)"
		return &Mistake{Key: "file", Text: "is binary; want " + want, Want: want}
	}
	number := 0
	for line := range strings.Lines(rows) {
		number++
		if len(line) > maxLineBytes {
			text := fmt.Sprintf("the line is %d bytes long; the limit is %d",
				len(line), maxLineBytes)
			return &Mistake{Line: number, Column: 1, Text: text}
		}
	}
	return nil
}

// none says that a file has no spans.
func (c *cells) none() string {
	if c.name != "" {
		return fmt.Sprintf("column %q contains no durations", brief(c.name))
	}
	return "the file contains no durations"
}

// different counts the different ones of sorted spans.
func different(spans []vtime.Duration) int { return len(slices.Compact(slices.Clone(spans))) }

// round leaves three digits of each span. Their order stays.
func round(spans []vtime.Duration) {
	for i, span := range spans {
		step := vtime.Duration(1)
		for span/step >= 1000 {
			step *= 10
		}
		spans[i] = (span + step/2) / step * step
	}
}
