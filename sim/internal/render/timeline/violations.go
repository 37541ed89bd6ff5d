package timeline

import (
	"regexp"
	"strings"

	"raftkv/sim/internal/checkname"
	"raftkv/sim/internal/text"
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

	healed  bool // the faults have healed
	stalled int  // number of lines since then, up to the first violation
	omitted int  // number of those that were omitted and not yet reported
}

// A cluster that does not converge repeats itself until the end of the run. The timeline prints the
// first stalledLines lines after healing, and those in the last stalledTail of the run.
const (
	stalledLines = 40
	stalledTail  = 200 * vtime.Millisecond
)

// omitsStalled reports whether a line about the given time is omitted because the cluster has
// stalled. Before the first line that follows omitted ones, it prints their number.
func (s *Printer) omitsStalled(at vtime.Time) bool {
	m, o := &s.marks, &s.options
	if !m.healed || o.CutNote == "" || !o.OmitRest || len(o.Violations) == 0 ||
		o.Violations[0].Check != checkname.Liveness {
		return false
	}
	if m.stalled++; m.stalled > stalledLines && o.Violations[0].At.Sub(at) > stalledTail {
		m.omitted++
		return true
	}
	if m.omitted > 0 {
		note := clusterRow("...", text.Count(m.omitted, "line")+" omitted; -full prints them")
		note.roles, m.omitted = s.blankRoles(), 0
		s.out.write(at, note)
	}
	return false
}

func (s *Printer) blankRoles() string { return strings.Repeat(" ", len(s.roles())) }

// markViolations marks the violations up to the current event.
func (s *Printer) markViolations() {
	all, m := s.options.Violations, &s.marks
	for ; m.printed < len(all) && all[m.printed].Event <= s.event; m.printed++ {
		v, lines := &all[m.printed], m.lines
		s.flush()
		if v.Step != "" {
			s.print(row{who: v.Server, what: v.Step})
		}
		s.print(violationRow(v.Check + ": " + withoutStack(v.Message)))
		if m.lines = lines; m.printed == 0 {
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
// names the violations in the rest.
func (s *Printer) cutBefore(r *record.Record) {
	s.flush()
	s.event, s.marks.isCut = r.Event, true
	note := clusterRow("...", s.options.CutNote)
	note.isCut = true
	s.print(note)
	if !s.options.OmitRest {
		return
	}
	for _, v := range s.options.Violations[s.marks.printed:] {
		later := violationRow(v.Check)
		later.roles = s.blankRoles()
		s.write(v.At, later)
	}
}

// hasEnded reports whether the timeline omits all further records.
func (s *Printer) hasEnded() bool { return s.marks.isCut && s.options.OmitRest }
