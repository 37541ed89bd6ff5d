package timeline

import (
	"fmt"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// An indexRange is an inclusive range of log indexes. The zero value is empty.
type indexRange struct{ from, to raft.Index }

func (s indexRange) empty() bool { return s.to == 0 || s.from > s.to }

func (s indexRange) single() bool { return s.from == s.to }

func (s indexRange) has(index raft.Index) bool { return s.from <= index && index <= s.to }

// touches reports whether s and other overlap or are adjacent.
func (s indexRange) touches(other indexRange) bool {
	return s.from <= other.to+1 && other.from <= s.to+1
}

// with returns the smallest range that contains s and other. If s is zero, it returns other.
func (s indexRange) with(other indexRange) indexRange {
	if s == (indexRange{}) {
		return other
	}
	return indexRange{min(s.from, other.from), max(s.to, other.to)}
}

// add extends the range to include index.
func (s *indexRange) add(index raft.Index) {
	if s.to == 0 {
		*s = indexRange{index, index}
		return
	}
	s.from = min(s.from, index)
	s.to = max(s.to, index)
}

// Ends returns the first and last index. It implements [vocabulary.Entries].
func (s indexRange) Ends() (first, last raft.Index) { return s.from, s.to }

// pick returns ifTrue or ifFalse, depending on cond.
func pick(cond bool, ifTrue, ifFalse string) string {
	if cond {
		return ifTrue
	}
	return ifFalse
}

func (s indexRange) is() string { return pick(s.single(), "is", "are") }
func (s indexRange) it() string { return pick(s.single(), "it", "them") }

// namesWidth is the maximum width of a list of servers. A longer list is replaced by a count.
const namesWidth = 24

// names lists the servers, or counts them if the list is too long.
func names(set raft.ServerSet) string {
	if text := vocabulary.Servers(set); len(text) <= namesWidth {
		return text
	}
	return fmt.Sprintf("%d servers", set.Len())
}

// textMax is the maximum printed length of a record's text, in bytes.
const textMax = 200

// toASCII escapes and truncates a record's text, such as a fault description, a reason, or a panic
// message. It replaces the micro sign in Go's durations with "u".
func toASCII(s string) string {
	for _, micro := range [...]string{"\u00b5s", "\u03bcs"} { // micro sign and Greek mu
		s = strings.ReplaceAll(s, micro, "us")
	}
	return text.TruncateASCII(s, textMax)
}

// textOf returns the display text for r.Text, ready to print.
func textOf(r *record.Record) string { return toASCII(vocabulary.RecordText(r)) }

// reasonText returns the display text for stored causes of message loss, ready to print.
func reasonText(causes ...string) string {
	shown := make([]string, len(causes))
	for i, cause := range causes {
		shown[i] = vocabulary.Reason(cause)
	}
	return toASCII(strings.Join(shown, ", or "))
}

// formatDuration formats a duration, rounded for readability.
func formatDuration(span vtime.Duration) string { return toASCII(vocabulary.Duration(span)) }

// terms describes the terms of a range of entries, given the first and last term. It returns "" for
// values accepted by a Paxos acceptor, which are not in its log.
func (s *Printer) terms(first, last raft.Term) string {
	switch {
	case last == 0:
		return ""
	case first == last:
		return s.sprintf(" of %v", last)
	}
	return s.sprintf(" of %ss %d-%d", s.vocab.Term, first, last)
}

// position formats an entry's index and term.
func (s *Printer) position(index raft.Index, term raft.Term) string {
	return s.sprintf("%v", raft.LogState{Index: index, Term: term})
}

// sprintf is shorthand for [vocabulary.Vocabulary.Sprintf].
func (s *Printer) sprintf(format string, args ...any) string {
	return s.vocab.Sprintf(format, args...)
}
