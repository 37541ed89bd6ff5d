package timeline

import (
	"regexp"
	"strings"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A Violation is a failed check that a timeline marks.
type Violation struct {
	Event   uint64
	At      vtime.Time
	Check   string
	Message string

	// Server is the server whose step caused the violation, and Step describes that step. Both may
	// be empty.
	Server, Step string
}

// The timeline of a failing run is cut this long or this many lines after the first violation,
// whichever comes first. What follows is mostly a consequence of that violation.
const (
	aftermath      = 20 * vtime.Millisecond
	aftermathLines = 4
)

// marks is the progress of a timeline through [Options.Violations].
type marks struct {
	printed int  // number of violations marked
	lines   int  // number of lines since the first violation
	isCut   bool // the line with Options.CutNote has been printed
}

func (s *Printer) blankRoles() string { return strings.Repeat(" ", len(s.roles())) }

// markViolations marks the violations up to the current event.
func (s *Printer) markViolations() {
	all := s.options.Violations
	m := &s.marks
	for ; m.printed < len(all) && all[m.printed].Event <= s.event; m.printed++ {
		v := &all[m.printed]
		lines := m.lines
		s.flush()
		s.releaseTail()
		s.options.Abridge = false
		if v.Step != "" {
			s.print(row{who: v.Server, what: v.Step})
		}
		s.print(violationRow(v.Check + ": " + withoutStack(v.Message)))
		m.lines = lines
		if m.printed == 0 {
			m.lines = 0
		}
	}
}

// moduleStack matches the stack trace of a Go module that panics, or of a lab solution that exits.
var moduleStack = regexp.MustCompile(`; ; goroutine \d+ .*|(exits at .*) \(in .*`)

// withoutStack removes a stack trace from the message of a panic. The verdict shows it.
func withoutStack(message string) string { return moduleStack.ReplaceAllString(message, "$1") }

func violationRow(what string) row {
	return row{who: "!!!", whoStyle: styleAlert, what: "VIOLATION of " + what}.alert()
}

// isCutBefore reports whether the timeline should be cut before r, the first record of an event.
func (s *Printer) isCutBefore(r *record.Record) bool {
	m := &s.marks
	if s.options.CutNote == "" || m.printed == 0 || m.isCut || r.Kind == record.Finished {
		return false
	}
	return m.lines >= aftermathLines || r.At.Sub(s.options.Violations[0].At) > aftermath
}

// cutBefore prints the note that the timeline is cut before r. If the rest is omitted, it also
// prints the violations in the rest.
func (s *Printer) cutBefore(r *record.Record) {
	s.flush()
	s.event = r.Event
	s.marks.isCut = true
	note := clusterRow("...", s.options.CutNote)
	note.isCut = true
	s.print(note)
	if !s.options.OmitRest {
		return
	}
	for _, v := range s.options.Violations[s.marks.printed:] {
		later := violationRow(v.Check + ": " + withoutStack(v.Message))
		later.roles = s.blankRoles()
		s.write(v.At, later)
	}
}

// hasEnded reports whether the timeline omits all further records.
func (s *Printer) hasEnded() bool { return s.marks.isCut && s.options.OmitRest }
