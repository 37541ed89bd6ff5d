package sweep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/record"
)

// Line is the result of one run, as a sweep keeps it. Everything in a report comes from lines, so
// that a file of them gives the report again.
type Line struct {
	Scenario string     `json:"scenario"`          // its name
	Seed     uint64     `json:"seed,string"`       // decimal: JSON numbers may lose digits
	Status   lab.Status `json:"status"`            // "pass", "violation", "unmet" or "undecided"
	Trace    hashText   `json:"trace_hash"`        // of all records: names the run
	Events   uint64     `json:"events"`            // how many events of the event loop it had
	Records  uint64     `json:"records"`           // how many records
	Messages uint64     `json:"messages"`          // how many messages servers sent to each other
	SimNS    int64      `json:"sim_ns"`            // how long it took in virtual time
	Numbers  *Numbers   `json:"numbers,omitempty"` // lines that older programs have written lack it
	// the first violation; null if there is none
	Violation *Violation `json:"violation"`
	Violated  []string   `json:"violated"` // all checks that the run violates
	Idle      []string   `json:"idle"`     // the checks that are on, and had nothing to check in it
	// the checks whose violations do not count, because of something that no Raft has to withstand
	Excused []string `json:"excused"`
	// for how many requests linearizability was also checked by a search for an order: where the
	// log does not explain an answer, and in every 64th seed
	Searched uint64   `json:"searched"`
	Unmet    []string `json:"unmet"` // the expectations that the run does not meet, in words
	// whom faults of the scenario name and did not strike, in words; left out for nobody
	Spared []string `json:"spared,omitempty"`
	// why the run is inconclusive; present only if the status is "undecided"
	Undecided string `json:"undecided,omitempty"`
	// fixed codes by which runs are grouped. For an "unmet" run they are scenario keys, such as
	// "expect.min_leaders" or "expect.at_least.split_vote". For an "undecided" run they are
	// "stuck", "max_events", "max_pending", or the names of the inconclusive checks. Omitted for
	// other statuses and by older programs
	Reasons []string `json:"reasons,omitempty"`
	// a description of the expectations that an "unmet" run does not meet, without the observed
	// values. Omitted for other statuses and by older programs
	Expected string `json:"expected,omitempty"`

	Marks map[string]uint64 `json:"marks"` // how often each mark occurred, if it did
	// three records in a row at a server, as a hash of 16 bits; of 8 patterns one is looked at
	Patterns []coverage.Pattern `json:"patterns"`
}

// Violation is the first violation of a run.
type Violation struct {
	Check   string `json:"check"`
	Kind    string `json:"kind"` // of the record that shows it
	Event   uint64 `json:"event"`
	TimeNS  int64  `json:"time_ns"`
	Message string `json:"message"`
}

// maxMessage is how many bytes a message has at most: code that panics may say anything.
const maxMessage = 4096

// lineOf is the line of a run.
func lineOf(r *lab.Result) *Line {
	l := &Line{
		Scenario: r.Scenario, Seed: r.Seed, Status: r.Status, Trace: hashText(r.Hash),
		Events: r.Events, Records: r.Records, Messages: r.Messages, SimNS: int64(r.Simulated),
		Searched: r.Searched, Unmet: append([]string{}, r.Unmet...), Marks: map[string]uint64{},
		Patterns: append([]coverage.Pattern{}, r.Patterns...), Spared: r.Spared,
		Violated: []string{}, Idle: []string{}, Excused: []string{},
	}
	for m, times := range r.Marks {
		if times > 0 {
			l.Marks[coverage.Mark(m).String()] = times
		}
	}
	if r.Stuck == "" {
		l.Numbers = numbersOf(r)
	}
	for _, v := range r.Checks {
		switch {
		case v.Status == check.Violated:
			l.Violated = append(l.Violated, v.Check.String())
		case v.Status == check.Excused:
			l.Excused = append(l.Excused, v.Check.String())
		case v.Status != check.Off && v.Exercised == 0:
			l.Idle = append(l.Idle, v.Check.String())
		}
	}
	if v := r.Violation; v != nil {
		l.Violation = &Violation{
			Check: v.Check.String(), Kind: v.Record.String(), Event: v.Event, TimeNS: int64(v.At),
			Message: v.Message,
		}
		if len(v.Message) > maxMessage {
			l.Violation.Message = text.Clipped(v.Message, maxMessage)
		}
	}
	switch r.Status {
	case lab.Unmet:
		l.Reasons, l.Expected = unmetReasons(r)
	case lab.Undecided:
		l.Reasons, l.Undecided = undecidedReasons(r)
	}
	return l
}

// These reasons for an inconclusive run are part of the file format.
const (
	reasonStuck      = "stuck"
	reasonMaxEvents  = "max_events"
	reasonMaxPending = "max_pending"
)

// unmetReasons returns the keys of the expectations that r does not meet, and their description.
func unmetReasons(r *lab.Result) (reasons []string, description string) {
	var summaries []string
	for _, e := range r.UnmetExpectations {
		reasons, summaries = append(reasons, e.Key), append(summaries, e.Summary)
	}
	return reasons, strings.Join(summaries, "; ")
}

// undecidedReasons returns why r is inconclusive, as codes and as a description: either the run or
// some checks did not finish.
func undecidedReasons(r *lab.Result) (reasons []string, description string) {
	switch {
	case r.Stuck != "":
		return []string{reasonStuck}, r.Stuck
	case r.Ending == record.Exhausted:
		return []string{reasonMaxEvents}, r.Ending.String()
	case r.Ending == record.Flooded:
		return []string{reasonMaxPending}, r.Ending.String()
	}
	for _, v := range r.Checks {
		if v.Status == check.Undecided {
			reasons = append(reasons, v.Check.String())
		}
	}
	return reasons, strings.Join(reasons, ", ")
}

// sameRun reports whether fresh, the line of a repeated run, has the same values as l. Messages
// are not compared, because their wording is not part of a run.
func (l *Line) sameRun(fresh *Line) bool {
	a, b := l.withoutMessages(), fresh.withoutMessages()
	if len(a.Reasons) == 0 { // possibly written by an older program
		b.Reasons = nil
	}
	return bytes.Equal(campaign.Line(a), campaign.Line(b))
}

// withoutMessages returns a copy of l in which all text meant for people is empty.
func (l *Line) withoutMessages() *Line {
	c := *l
	c.Unmet, c.Spared = make([]string, len(l.Unmet)), make([]string, len(l.Spared))
	c.Undecided, c.Expected = "", ""
	if l.Violation != nil {
		v := *l.Violation
		v.Message, c.Violation = "", &v
	}
	return &c
}

func convicts(s check.Status) bool { return s == check.Violated || s == check.Excused }

// event returns the event that shows what is wrong, 0 for none.
func (l *Line) event() uint64 {
	if l.Violation == nil {
		return 0
	}
	return l.Violation.Event
}

// failed reports whether the run counts as a failure.
func (l *Line) failed() bool { return l.Status == lab.Violated || l.Status == lab.Unmet }

// parseLine reads a line. The error says in a sentence what is wrong with it.
func parseLine(text []byte) (*Line, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	if !campaign.IsIntact(text) { // it has no checksum, and no other sign of damage
		d.DisallowUnknownFields()
	}
	l := new(Line)
	if err := d.Decode(l); err != nil {
		return l, fmt.Errorf("it is no line of a sweep: %w", err)
	}
	if d.More() {
		return l, errors.New("it is no line of a sweep: something follows")
	}
	return l, l.check()
}

// check returns an error if the line contradicts itself.
func (l *Line) check() error {
	switch {
	case !slices.Contains(ofRuns, l.Status):
		return fmt.Errorf("its status is %q, want pass, violation, unmet or undecided", l.Status)
	case l.Status == lab.Violated && l.Violation == nil:
		return errors.New("its status is violation, and there is none")
	case l.Status == lab.Unmet && len(l.Unmet) == 0:
		return errors.New("its status is unmet, and there is nothing unmet")
	}
	return nil
}

// ofRuns are the statuses that a run can have.
var ofRuns = []lab.Status{lab.Pass, lab.Violated, lab.Unmet, lab.Undecided}

// hashText is a hash as JSON has it.
type hashText uint64

// String returns 16 hexadecimal digits.
func (h hashText) String() string { return fmt.Sprintf("%016x", uint64(h)) }

// MarshalText returns the same.
func (h hashText) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText reads it.
func (h *hashText) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 16, 64)
	*h = hashText(n)
	return err
}
