package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"raftkv/sim/internal/vocabulary"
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

// A reporter collects the violations of a run. Families report through fail and excuse, and count
// in exercised how often each check had something to compare.
type reporter struct {
	position // of the current record

	exercised  [checkCount]uint64
	off        Set
	violated   Set
	undecided  Set
	excused    Set
	violations []Violation
	excuses    []Violation

	// silentDamage describes the first data loss that no server could detect, if the scenario
	// allows such losses. It excuses the violations that may follow from it.
	silentDamage string

	own      *vocabulary.Vocabulary // the protocol's vocabulary; see [Checker.Speak]
	protocol string
}

// A position identifies the record at which a violation is reported.
type position struct {
	event uint64
	at    vtime.Time
	kind  record.Kind
}

// reset allocates new slices of violations, because the caller may keep the old ones.
func (p *reporter) reset(off Set) {
	*p = reporter{
		off: off, own: p.own, protocol: p.protocol,
		undecided: SetOf(Agreement, Linearizability, Finished, Liveness), // until the run ends
	}
	p.setProtocol("")
}

// setProtocol selects the vocabulary of messages.
func (p *reporter) setProtocol(protocol string) {
	if p.own == nil || protocol != p.protocol {
		p.own, p.protocol = vocabulary.Of(protocol), protocol
	}
}

// status returns the result of a check so far.
func (p *reporter) status(check Check) Status {
	switch {
	case p.off.Has(check):
		return Off
	case p.violated.Has(check):
		return Violated
	case p.excused.Has(check):
		return Excused
	case p.undecided.Has(check):
		return Undecided
	}
	return OK
}

// fail records a violation at the current record. Only the first one of each check is kept: it
// explains the failure, and the others would only hide it.
func (p *reporter) fail(check Check, format string, arguments ...any) {
	if p.followsFromDamage(check) {
		p.excuse(check, p.say(format, arguments...), p.silentDamage)
		return
	}
	if p.off.Has(check) || p.violated.Has(check) {
		return
	}
	p.violated = p.violated.With(check)
	p.violations = append(p.violations, p.violation(check, p.say(format, arguments...)))
	// The end of the run may show that an answer was wrong long before.
	slices.SortStableFunc(p.violations, func(a, b Violation) int {
		return cmp.Compare(a.Event, b.Event)
	})
}

// excuse records a violation that is excused, and the reason.
func (p *reporter) excuse(check Check, what, why string) {
	if p.off.Has(check) || p.excused.Has(check) || p.violated.Has(check) {
		return
	}
	p.excused = p.excused.With(check)
	p.excuses = append(p.excuses, p.violation(check, what+"; not required because "+why))
}

// violation returns a violation at the current record.
func (p *reporter) violation(check Check, message string) Violation {
	return Violation{Check: check, Event: p.event, At: p.at, Record: p.kind, Message: message}
}

// say is fmt.Sprintf in the words of the protocol.
func (p *reporter) say(format string, arguments ...any) string {
	for i := range arguments {
		switch a := arguments[i].(type) {
		case vote:
			arguments[i] = a.inWords(p.own)
		case record.Outcome:
			arguments[i] = vocabulary.Outcome(a)
		}
	}
	return p.own.Say(format, arguments...)
}

// followsFromDamage reports whether a violation may be the result of a disk that has silently lost
// something. Servers may then disagree about the leader and the committed entries. Wrong answers
// and stores follow only from such a disagreement, and from nothing else that a disk does. The same
// is true of the panic of a server that has to replace an entry that it knows to be committed.
func (p *reporter) followsFromDamage(check Check) bool {
	disagreement := SetOf(ElectionSafety, LogMatching, LeaderCompleteness, StateMachineSafety)
	switch check {
	case Durability, VoteOnce, VoteUpToDate, ElectedByMajority, CommitDurable, AppendAgrees,
		ChangeInTurn, ValidState, TransferCanWin:
		return p.silentDamage != ""
	case Acknowledged, Agreement, Linearizability, Sessions, ReadCurrent, Finished, Liveness,
		NoPanic:
		return p.excused&disagreement != 0
	}
	return p.silentDamage != "" && disagreement.Has(check)
}
