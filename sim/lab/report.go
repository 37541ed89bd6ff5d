package lab

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// The format of a result in JSON. The version grows with every change that an older program would
// misread.
const (
	ResultFormat  = "raftkv-result"
	ResultVersion = 2
)

// FormatText summarizes the format of [Result.JSON] for people. The command "sim help formats"
// prints the full reference.
const FormatText = `A result, as printed by -json and stored in result.json, is one JSON object.
Its main fields are:

    format      "raftkv-result"
    version     increases with every change that an older program would misread
    status      "pass", "violation", "unmet", "undecided", "invalid", "nondeterministic",
                or "internal"
    scenario    the name of the scenario
    seed        the seed, as a decimal string
    trace_hash  the hash of all records, which identifies the run
    checks      the status of each check
    violation   the first violation, or null
    unmet       the expectations that the run did not meet
    ops         the number of requests with each outcome
    numbers     latency, throughput, and downtime

Run "sim help formats" for all fields.
`

// JSON returns the result as one line of JSON. wall is how long the run took in real time, in
// nanoseconds: the only part that is not the same each time.
func (r *Result) JSON(wall int64) []byte { return r.json(wall, nil) }

// Failed returns the line of JSON that is printed instead of a result, with the reason.
func Failed(status Status, why error) []byte {
	r := Result{Status: status}
	return r.json(0, why)
}

func (r *Result) json(wall int64, why error) []byte {
	line := jsonResult{
		Format: ResultFormat, Version: ResultVersion,
		Simulation: scenario.SimulationVersion, Sources: r.Sources, Saved: r.Saved,
		Status: r.Status, Unmet: append([]string{}, r.Unmet...), Stuck: r.Stuck,
		Scenario: r.Scenario, Seed: strconv.FormatUint(r.Seed, 10),
		Nodes: r.Nodes, Clients: r.Clients, Guest: r.Guest, Ending: r.Ending.String(),
		Events: r.Events, Records: r.Records, Messages: r.Messages,
		SimNS: int64(r.Simulated), WallNS: wall,
		TraceHash: r.Hash.String(), Elections: r.Elections, Ops: r.Ops, Marks: r.marks(),
		Outage: int64(r.Unavailable), OutageFrom: int64(r.UnavailableFrom),
		Numbers: r.jsonNumbers(), Margins: r.jsonMargins(),
		Groups: r.Groups, Faults: jsonFaults{r.Struck.Began, r.Struck.Nobody, r.Spared},
		InVain: append([]string{}, r.NeverBegun...), Spent: r.NemesisSpent,
		Hints:  append([]Hint{}, r.Hints...),
		Ruined: append([]string{}, r.Ruined...), Survivors: r.Survivors, LostWrites: r.LostWrites,
		Checks: r.statuses(), Searched: r.Searched, Violation: r.jsonViolation(),
		Violations: convictions(r.Violations), Excused: convictions(r.Excused),
	}
	if why != nil {
		line.Error = why.Error()
	}
	return text.JSON(&line)
}

// jsonResult is a result in JSON. The comments beside its fields describe them to people.
type jsonResult struct {
	Format  string `json:"format"`  // [ResultFormat]
	Version int    `json:"version"` // [ResultVersion]
	// the simulation version; a seed identifies a run only within one version
	Simulation int `json:"simulation_version"`
	// the hash of the sources of the simulator and the implementation; only in result.json
	Sources string `json:"sources,omitempty"`
	// how a replayed run compares with the saved one; omitted if they are the same
	Saved *Comparison `json:"saved,omitempty"`
	// "pass", "violation", "unmet" (an expectation), "undecided", "invalid" (flags or scenario),
	// "nondeterministic", "internal" (a bug in the simulator)
	Status Status   `json:"status"`
	Error  string   `json:"error,omitempty"` // why there is no run; only in that case
	Unmet  []string `json:"unmet"`           // expectations that the run does not meet, in words
	// why the run has no end, in words: another protocol does not return from a step. Only then;
	// what follows is empty
	Stuck     string `json:"stuck,omitempty"`
	Scenario  string `json:"scenario"`        // its name
	Seed      string `json:"seed"`            // decimal: JSON numbers may lose digits
	Nodes     int    `json:"nodes"`           // how many servers there are
	Clients   uint32 `json:"clients"`         // how many clients there are
	Guest     *Guest `json:"guest,omitempty"` // only if the protocol is not raftkv/raft
	Ending    string `json:"ending"`          // why the run ended, in words
	Events    uint64 `json:"events"`          // how many events of the event loop it had
	Records   uint64 `json:"records"`         // how many records
	Messages  uint64 `json:"messages"`        // how many messages servers sent to each other
	SimNS     int64  `json:"sim_ns"`          // how long it took in virtual time
	WallNS    int64  `json:"wall_ns"`         // in real time: only this differs each time
	TraceHash string `json:"trace_hash"`      // the hash of all records: it names the run
	Elections int    `json:"elections"`       // how many elections were won
	Ops       Ops    `json:"ops"`             // how many requests had each outcome
	// the longest time in which nobody was answered: from a request, or from when a client began to
	// wait for a leader, to the next answer to any client, in virtual time. Requests that fail in
	// between do not end it, nor do pauses after them. Time in which no client has more to ask does
	// not count
	Outage     int64       `json:"outage_ns"`
	OutageFrom int64       `json:"outage_from_ns"` // when that time began
	Numbers    jsonNumbers `json:"numbers"`        // measures of the run
	// how many more voters could fail, whichever they are, while the others could still elect a
	// leader and commit: each time that it changed, in virtual time
	Margins []jsonMargin `json:"margin,omitempty"`
	Groups  *Groups      `json:"groups,omitempty"` // the others on the same machines
	Faults  jsonFaults   `json:"faults"`           // what became of the faults
	// faults that never began, because what they waited for did not happen, in words
	InVain []string `json:"in_vain"`
	// the number of faults after which the nemesis had to stop, because a run can have no more;
	// left out if it did not have to
	Spent int `json:"nemesis_spent,omitempty"`
	// what the run did not try, though the scenario looks as if it should
	Hints []Hint `json:"hints"`
	// servers that will never serve again because they cannot trust their disk, each with the
	// reason, in words
	Ruined []string `json:"ruined"`
	// servers that became the whole cluster (force_new_cluster), and the acknowledged writes that
	// were lost with the others, in words; left out if there are none
	Survivors []string `json:"survivors,omitempty"`
	// all of these writes; left out if there are none
	LostWrites []check.LostWrite `json:"lost_writes,omitempty"`
	// each mark with how often it occurred; sim help marks explains them
	Marks map[string]uint64 `json:"marks"`
	// each check with "ok", "violated", "undecided", "excused" or "off"
	Checks map[string]string `json:"checks"`
	// for how many requests linearizability was also checked by a search for an order, not by the
	// order of the log alone
	Searched  uint64         `json:"searched"`
	Violation *jsonViolation `json:"violation"` // the first violation; null if there is none
	// the first violation of each check, in the order of their events
	Violations []inspect.Conviction `json:"violations"`
	// violations that do not count, because of something that no Raft has to withstand, which the
	// message names
	Excused []inspect.Conviction `json:"excused"`
}

type jsonFaults struct {
	Began  int `json:"began"`         // how many faults began
	Nobody int `json:"struck_nobody"` // how many of these found no server to strike
	// the servers that faults of the scenario name and did not strike, by which faults and why, in
	// words; left out if there are none
	Spared []string `json:"spared,omitempty"`
}

type jsonViolation struct {
	inspect.Conviction
	Faults []inspect.Fault `json:"faults"` // in force then, or stalls that had just ended
}

func (r *Result) jsonViolation() *jsonViolation {
	if r.Violation == nil {
		return nil
	}
	return &jsonViolation{
		*convictionOf(r.Violation), append([]inspect.Fault{}, r.Faults...),
	}
}

func convictions(list []check.Violation) []inspect.Conviction {
	all := make([]inspect.Conviction, 0, len(list))
	for i := range list {
		all = append(all, *convictionOf(&list[i]))
	}
	return all
}

// convictionOf returns a verdict as files have it; nil for none.
func convictionOf(v *check.Violation) *inspect.Conviction {
	if v == nil {
		return nil
	}
	return &inspect.Conviction{
		Check: v.Check.String(), Kind: v.Check.Kind().String(),
		Event: v.Event, TimeNS: int64(v.At), Message: v.Message,
	}
}

func (r *Result) statuses() map[string]string {
	statuses := make(map[string]string, len(r.Checks))
	for _, v := range r.Checks {
		statuses[v.Check.String()] = v.Status.String()
	}
	return statuses
}

// marks has every mark, those that did not occur too.
func (r *Result) marks() map[string]uint64 {
	counts := make(map[string]uint64, len(r.Marks))
	for _, m := range coverage.All() {
		counts[m.String()] = r.Marks[m]
	}
	return counts
}

// WriteVerdict writes the verdict for people, in lines of that width unless a word is longer; 0 is
// 100 columns.
func (r *Result) WriteVerdict(w io.Writer, width int) error {
	b := verdict{width: text.FitWidth(width)}
	fmt.Fprintf(&b, "%s: %s, seed %d%s\n",
		strings.ToUpper(string(r.Status)), r.Scenario, r.Seed, r.asExpected())
	b.comparison(r)
	for _, v := range r.told() {
		b.entry("broken", "%v (%v) at %v, event %d: %s",
			v.Check, v.Check.Kind(), v.At, v.Event, v.Message)
	}
	if r.Where != "" {
		b.entry("where", "%s", r.Where)
	}
	for i := range r.Faults {
		b.entry([...]string{"during", ""}[min(i, 1)], "%v", &r.Faults[i])
	}
	for i := range r.Excused {
		v := &r.Excused[i]
		b.entry("allowed", "%v (%v) at %v: %s", v.Check, v.Check.Kind(), v.At, v.Message)
	}
	for _, words := range r.Unmet {
		b.entry("expected", "%s", words)
	}
	for i := range r.Hints {
		b.hint(&r.Hints[i])
	}
	if r.Stuck != "" {
		b.entry("stuck", "%s", r.Stuck)
		_, err := io.WriteString(w, b.String())
		return err
	}
	b.entry("requests", "%s", r.Ops.inWords())
	if words := r.latencyInWords(); words != "" {
		b.entry("latency", "%s", words)
	}
	if words := r.staleInWords(); words != "" {
		b.entry("reads", "%s", words)
	}
	if r.Unavailable > 0 {
		b.entry("outage", "nobody was answered for %s, from %s on%s", spanOf(r.Unavailable),
			momentOf(r.UnavailableFrom), r.atFirst())
	}
	b.entry("elections", "%s", r.electionsInWords())
	if words := r.marginInWords(); words != "" {
		b.entry("margin", "%s", words)
	}
	b.entries("groups", r.Groups.inWords())
	b.entry("run", "%d events, %d messages, %v simulated; %v",
		r.Events, r.Messages, r.Simulated, vocabulary.Ending(r.Ending))
	if r.Struck.Has {
		b.entry("faults", "%s", r.Struck.inWords())
		b.entries("spared", r.Spared)
	}
	b.entries("survivor", r.Survivors)
	if words := r.disksInWords(); words != "" {
		b.entry("disks", "%s", words)
	}
	situations := coverage.Combinations()
	b.entry("coverage", "%d of %d situations", r.Marks.Seen(situations), len(situations))
	if r.NemesisSpent > 0 {
		b.entry("nemesis", "drew %d faults, the most for one run, and stopped", r.NemesisSpent)
	}
	b.entries("not begun", r.NeverBegun)
	b.entry("checks", "%s", r.checksInWords())
	if r.Guest != nil {
		b.entry("protocol", "%s", r.Guest)
	}
	b.entry("trace", "%v", r.Hash)
	_, err := io.WriteString(w, b.String())
	return err
}

// told returns the violations that a verdict describes: the first one, and those that clients see,
// which show how it harms them.
func (r *Result) told() (told []check.Violation) {
	if r.Violation != nil {
		told = append(told, *r.Violation)
	}
	for _, v := range r.Violations {
		seen := v.Check == check.Linearizability || v.Check == check.Acknowledged
		if seen && v != told[0] {
			told = append(told, v)
		}
	}
	return told
}

// vainMax is how many faults a verdict names that never began, or spared somebody.
const vainMax = 3

// verdict is the text of a verdict.
type verdict struct {
	strings.Builder
	width int
}

// linesIndent is the column at which a verdict prints commands to paste.
const linesIndent = text.EntryIndent + 4

// entry writes an entry of a verdict, over as many lines as its words need.
func (b *verdict) entry(label, format string, args ...any) {
	b.WriteString(text.Entry(b.width, label, fmt.Sprintf(format, args...)))
}

// entries writes the first entries of a kind, and counts the others.
func (b *verdict) entries(label string, all []string) {
	for i, words := range all[:min(len(all), vainMax)] {
		b.entry([...]string{label, ""}[min(i, 1)], "%s", words)
	}
	if more := len(all) - vainMax; more > 0 {
		b.entry("", "and %d more", more)
	}
}

// hint writes a hint, and its lines as they are, to be pasted.
func (b *verdict) hint(h *Hint) {
	says, lines := h.text()
	b.entry("hint", "%s", says)
	for line := range strings.Lines(lines) {
		b.WriteString(strings.Repeat(" ", linesIndent) + strings.TrimSuffix(line, "\n") + "\n")
	}
}

// asExpected says so if the scenario wants a run to fail, and it does.
func (r *Result) asExpected() string {
	if r.Status == Pass && r.Violation != nil {
		return ": it fails, as expected"
	}
	return ""
}

// inWords says how many faults began, and how many of them had no effect.
func (s *Struck) inWords() string {
	words := fmt.Sprintf("%d began", s.Began)
	if s.Nobody > 0 {
		words += fmt.Sprintf(", %d of them affected no server", s.Nobody)
	}
	if s.Idle {
		words += "; the nemesis drew none"
	}
	return words
}

// disksInWords says what damage to disks has cost the servers; "" for nothing.
func (r *Result) disksInWords() string {
	var parts []string
	for _, ruined := range r.Ruined {
		server, reason, _ := strings.Cut(ruined, ": ") // the reason is the Text of a record
		parts = append(parts,
			fmt.Sprintf("never serves again: %s: %s", server, vocabulary.Reason(reason)))
	}
	lost := r.Marks[coverage.OfKind(record.LogLost)]
	regained := r.Marks[coverage.OfKind(record.LogRegained)]
	if lost > 0 {
		parts = append(parts, fmt.Sprintf("servers found part of their log missing %d times, and "+
			"had all of it again %d times", lost, regained))
	}
	return strings.Join(parts, "; ")
}

// WriteMissing writes which of the essential situations the run did not show, as a last line of the
// verdict, if there are any.
func (r *Result) WriteMissing(w io.Writer, width int) error {
	b := verdict{width: text.FitWidth(width)}
	unseen := slices.DeleteFunc(r.Marks.Unseen(coverage.Essential()), func(m coverage.Mark) bool {
		return r.Guest.never(m) != ""
	})
	if len(unseen) > 0 {
		b.entry("not seen", "%s", strings.Join(coverage.Names(unseen), " "))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// idle counts the checks that passed because nothing happened that they check.
func (r *Result) idle() (n int) {
	for _, v := range r.Checks {
		if v.Status == check.OK && v.Exercised == 0 {
			n++
		}
	}
	return n
}

// checksInWords groups the checks by their status, and those that are violated by their kind.
func (r *Result) checksInWords() string {
	var parts []string
	for status := check.OK; status <= check.Off; status++ {
		names := r.names(status, 0)
		switch {
		case len(names) == 0:
		case status == check.OK:
			words := fmt.Sprintf("%d passed", len(names))
			if idle := r.idle(); idle > 0 {
				words += fmt.Sprintf(", %d of them had nothing to check", idle)
			}
			parts = append(parts, words)
		case status == check.Excused:
			parts = append(parts, "allowed: "+strings.Join(names, " "))
		case status != check.Violated:
			parts = append(parts, status.String()+": "+strings.Join(names, " "))
		}
		for kind := check.Theorem; status == check.Violated && kind <= check.OfRun; kind++ {
			if names := r.names(status, kind); len(names) > 0 {
				parts = append(parts, fmt.Sprintf("%v (%v): %s",
					status, kind, strings.Join(names, " ")))
			}
		}
	}
	return strings.Join(parts, "; ")
}

// names returns the names of the checks with that status, and of that kind unless it is 0.
func (r *Result) names(status check.Status, kind check.Kind) []string {
	var names []string
	for _, v := range r.Checks {
		if v.Status == status && (kind == 0 || v.Check.Kind() == kind) {
			names = append(names, v.Check.String())
		}
	}
	return names
}

// Describe says in a line where a second run of the same seed went another way.
func Describe(d *timeline.Difference) string {
	return "the same seed gave another run: " + d.Sentence("the first run", "the second")
}

// atFirst says that the outage began before there was a leader, as every run does.
func (r *Result) atFirst() string {
	gaps := r.Numbers.Leaderless
	if len(gaps) > 0 && r.UnavailableFrom < vtime.Time(gaps[0]) {
		return ", before the first leader"
	}
	return ""
}
