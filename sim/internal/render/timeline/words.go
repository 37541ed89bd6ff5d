package timeline

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// span is a range of entries, both ends included; the zero span is empty.
type span struct{ from, to raft.Index }

func (s span) empty() bool { return s.to == 0 || s.from > s.to }

func (s span) one() bool { return s.from == s.to }

func (s span) has(index raft.Index) bool { return s.from <= index && index <= s.to }

// with returns the least span that has both in it; a zero span has nothing.
func (s span) with(other span) span {
	if s == (span{}) {
		return other
	}
	return span{min(s.from, other.from), max(s.to, other.to)}
}

// add lets the span reach the index.
func (s *span) add(index raft.Index) {
	if s.to == 0 {
		*s = span{index, index}
		return
	}
	s.from, s.to = min(s.from, index), max(s.to, index)
}

// Ends returns both: see [vocabulary.Entries].
func (s span) Ends() (first, last raft.Index) { return s.from, s.to }

// pick returns one word for a single thing and the other for several.
func pick(single bool, one, several string) string {
	if single {
		return one
	}
	return several
}

func (s span) is() string { return pick(s.one(), "is", "are") }
func (s span) it() string { return pick(s.one(), "it", "them") }

// namesWidth is how many columns a list of servers takes at most. Longer ones are only counted.
const namesWidth = 24

// names lists servers, or counts them.
func names(set raft.ServerSet) string {
	if text := vocabulary.Servers(set); len(text) <= namesWidth {
		return text
	}
	return fmt.Sprintf("%d servers", set.Len())
}

// wordsMax is how many bytes are told of what a record says in words.
const wordsMax = 200

// worded returns the words of a record: a fault, a reason, a panic. Durations are in them as Go
// writes them, with a letter that is not ASCII.
func worded(words string) string {
	for _, micro := range [...]string{"\u00b5s", "\u03bcs"} { // it has two code points
		words = strings.ReplaceAll(words, micro, "us")
	}
	return text.Clipped(words, wordsMax)
}

// textOf returns the display text for r.Text, ready to print.
func textOf(r *record.Record) string { return worded(vocabulary.RecordText(r)) }

// reasonText returns the display text for stored causes of message loss, ready to print.
func reasonText(causes ...string) string {
	shown := make([]string, len(causes))
	for i, cause := range causes {
		shown[i] = vocabulary.Reason(cause)
	}
	return worded(strings.Join(shown, ", or "))
}

// lasting formats a duration, rounded for reading.
func lasting(span vtime.Duration) string { return worded(vocabulary.Duration(span)) }

// terms names the terms of entries, given the first and the last term. It returns "" for values
// that an acceptor has accepted, as in Paxos: they are not in its log.
func (s *Story) terms(first, last raft.Term) string {
	switch {
	case last == 0:
		return ""
	case first == last:
		return s.say(" of %v", last)
	}
	return s.say(" of %ss %d-%d", s.words.Term, first, last)
}

// position names an entry by index and term.
func (s *Story) position(index raft.Index, term raft.Term) string {
	return s.say("%v", raft.LogState{Index: index, Term: term})
}

// say is [vocabulary.Vocabulary.Say].
func (s *Story) say(format string, about ...any) string { return s.words.Say(format, about...) }
