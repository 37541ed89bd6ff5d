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
	Scenario string `json:"scenario"` // the scenario's name
	// a decimal string, because JSON numbers may lose digits
	Seed   uint64     `json:"seed,string"`
	Status lab.Status `json:"status"` // "pass", "violation", "unmet" or "undecided"
	// hash of all records, which identifies the run
	Trace    hashText `json:"trace_hash"`
	Events   uint64   `json:"events"`   // number of events processed
	Records  uint64   `json:"records"`  // number of trace records
	Messages uint64   `json:"messages"` // number of messages between servers
	SimNS    int64    `json:"sim_ns"`   // virtual duration of the run
	// metrics; missing in files from older versions
	Numbers *Numbers `json:"numbers,omitempty"`
	// the first violation; null if there is none
	Violation *Violation `json:"violation"`
	Violated  []string   `json:"violated"` // all checks that the run violates
	Idle      []string   `json:"idle"`     // enabled checks that were not exercised
	// checks whose violations do not count because Raft is not required to tolerate their cause
	Excused []string `json:"excused"`
	// number of requests checked by a full linearizability search, which runs if the log order does
	// not explain a response, and for every 64th seed
	Searched uint64   `json:"searched"`
	Unmet    []string `json:"unmet"` // descriptions of the expectations that were not met
	// descriptions of targets that the scenario's faults skipped; omitted if there are none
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

	// the count of each coverage point that occurred
	Marks map[string]uint64 `json:"marks"`
	// 16-bit hashes of sequences of three records on a server; 1 in 8 patterns is sampled
	Patterns []coverage.Pattern `json:"patterns"`
}

// Violation is the first violation of a run.
type Violation struct {
	Check   string `json:"check"`
	Kind    string `json:"kind"` // kind of the offending record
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
		return l, fmt.Errorf("invalid sweep line: %w", err)
	}
	if d.More() {
		return l, errors.New("invalid sweep line: unexpected data after the JSON object")
	}
	return l, l.check()
}

// check returns an error if the line contradicts itself.
func (l *Line) check() error {
	switch {
	case !slices.Contains(ofRuns, l.Status):
		return fmt.Errorf("invalid status %q; want pass, violation, unmet, or undecided", l.Status)
	case l.Status == lab.Violated && l.Violation == nil:
		return errors.New("the status is \"violation\", but the line has no violation")
	case l.Status == lab.Unmet && len(l.Unmet) == 0:
		return errors.New("the status is \"unmet\", but the line lists no unmet expectation")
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
