package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Violation has a check that failed, and the event at which it did.
type Violation struct {
	Check  Check
	Event  uint64 // of the record that fails the check; of an operation, that in which it returned
	At     vtime.Time
	Record record.Kind // of that record; Finished if only the end of the run can show it
	// Message is one sentence, without a full stop, for people who know the protocol.
	Message string
}

// IsLike reports whether two runs fail in the same way: the same check, on the same kind of record.
// Two panics are alike if their messages differ only in numbers.
func (v *Violation) IsLike(other *Violation) bool {
	return v.Check == other.Check && v.Record == other.Record &&
		(v.Check != NoPanic || withoutNumbers(v.Message) == withoutNumbers(other.Message))
}

func withoutNumbers(text string) string {
	return strings.Map(func(letter rune) rune {
		if unicode.IsDigit(letter) {
			return -1
		}
		return letter
	}, text)
}

// Status is the result of a check.
type Status uint8

// The statuses.
const (
	OK        Status = iota + 1 // no violation was found
	Violated                    // a violation was found
	Undecided                   // what would decide it did not happen, or took too long to compute
	Excused                     // violated where no Raft could be correct, or live
	Off                         // not checked
)

// String returns the status in a word.
func (s Status) String() string {
	switch s {
	case OK:
		return "ok"
	case Violated:
		return "violated"
	case Undecided:
		return "undecided"
	case Excused:
		return "excused"
	case Off:
		return "off"
	}
	return fmt.Sprintf("Status(%d)", uint8(s))
}

// Violations returns the first violation of each check that has one, in the order of their events,
// and for one event in the order in which they were found. The caller may keep the slice.
func (j *Judges) Violations() []Violation { return j.violations }

// First returns the first of the violations, or nil.
func (j *Judges) First() *Violation {
	if len(j.violations) == 0 {
		return nil
	}
	return &j.violations[0]
}

// Excuses returns the first excused violation of each check that has one, in the order in which
// they were found. Their messages include the excuse. The caller may keep the slice.
func (j *Judges) Excuses() []Violation { return j.excuses }

// Status returns the result of the check so far. What only the end of the run can decide is
// undecided until then.
func (j *Judges) Status(c Check) Status {
	switch {
	case j.off.Has(c):
		return Off
	case j.violated.Has(c):
		return Violated
	case j.excused.Has(c):
		return Excused
	case j.undecided.Has(c):
		return Undecided
	}
	return OK
}

// Exercised returns how often the check had something to compare. An OK with 0 means nothing.
func (j *Judges) Exercised(c Check) uint64 {
	if c >= checkCount {
		return 0
	}
	return j.exercised[c]
}

// fail records a violation at the current record. Only the first one of each check is kept: it
// explains the failure, and the others would only hide it.
func (j *Judges) fail(c Check, format string, arguments ...any) {
	if j.followsFromDamage(c) {
		j.excuse(c, j.say(format, arguments...), j.silentDamage)
		return
	}
	if j.off.Has(c) || j.violated.Has(c) {
		return
	}
	j.violated = j.violated.With(c)
	j.violations = append(j.violations, j.violation(c, j.say(format, arguments...)))
	// The end of the run may show that an answer was wrong long before.
	slices.SortStableFunc(j.violations, func(a, b Violation) int {
		return cmp.Compare(a.Event, b.Event)
	})
}

// say is fmt.Sprintf in the words of the protocol.
func (j *Judges) say(format string, arguments ...any) string {
	for i := range arguments {
		if v, ok := arguments[i].(vote); ok {
			arguments[i] = v.inWords(j.own)
		}
	}
	return j.own.Say(format, arguments...)
}

// excuse records a violation that is excused, and the reason.
func (j *Judges) excuse(c Check, what, why string) {
	if j.off.Has(c) || j.excused.Has(c) || j.violated.Has(c) {
		return
	}
	j.excused = j.excused.With(c)
	j.excuses = append(j.excuses, j.violation(c, what+"; not required here: "+why))
}

// violation returns a violation at the current record.
func (j *Judges) violation(c Check, message string) Violation {
	return Violation{Check: c, Event: j.event, At: j.at, Record: j.kind, Message: message}
}
