package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"raftkv/sim/internal/operating/logs/cases"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/text"
)

// A Section is a titled part of the report as people read it.
type Section struct {
	Title string `json:"title"`
	Lines []Line `json:"lines"`
}

// A Line is one entry of a section.
type Line struct {
	At    string `json:"at"`    // the time, in the timeline only
	AtNS  int64  `json:"at_ns"` // the same, from the start of the logs
	Text  string `json:"text"`
	Quote string `json:"quote"` // a logged message, shown below Text
}

// The limits of the text. The JSON has everything.
const (
	maxErrors    = 5 // see errorLines
	maxFatal     = 50
	maxTimeline  = 40
	maxCitations = 8
)

// Sections returns the summary, state, errors, and timeline, followed by the recommendation and the
// notes if there are any.
func (r *Report) Sections() []Section {
	all := append([]Section{
		{"Summary", linesOf(r.Summary)},
		{"State at the end of the logs" + r.State.label, linesOf(r.State.Statements)},
		{"Errors", r.errorLines()},
		{"Leadership timeline", r.timelineLines()},
	}, r.Recommendation.Sections()...)
	if len(r.Notes) > 0 {
		all = append(all, Section{"Notes", linesOf(r.Notes)})
	}
	return all
}

func linesOf(statements []Statement) (all []Line) {
	for _, s := range statements {
		all = append(all, Line{At: s.label, AtNS: int64(s.since),
			Text: s.Text + cited(s.Evidence...)})
	}
	return all
}

func cited(evidence ...Citation) string {
	var places []string
	for _, c := range evidence {
		if len(places) < maxCitations && !slices.Contains(places, c.short) {
			places = append(places, c.short)
		}
	}
	if len(places) == 0 {
		return ""
	}
	return " [" + strings.Join(places, ", ") + "]"
}

// errorLines lists the fatal errors, the first few other messages, and the most frequent one. It
// counts the messages of level error separately, so that warnings displace only errors that are
// symptoms, and never the first.
func (r *Report) errorLines() (all []Line) {
	if len(r.Errors) == 0 {
		return []Line{{Text: "No unusual errors or warnings were recognized."}}
	}

	most := slices.MaxFunc(r.Errors, func(a, b Error) int { return a.Count - b.Count }).First
	fatal := 0
	errors := 0
	for i, e := range r.Errors {
		fits := i-fatal < maxErrors
		switch e.Level {
		case lines.Fatal.String():
			fatal++
			fits = fatal <= maxFatal
		case lines.Error.String():
			errors++
			reserved := errors == 1 || (errors <= maxErrors && !e.symptom)
			fits = fits || reserved
		}
		if !fits && e.First != most {
			continue
		}

		heading := e.heading
		if e.meaning != "" && (i == 0 || r.Errors[i-1].Topic != e.Topic) {
			heading += ". " + e.meaning
		}
		all = append(all, Line{Text: heading + cited(e.First, e.Last), Quote: e.Text})
	}

	if n := len(r.Errors) - len(all); n > 0 {
		all = append(all, Line{Text: fmt.Sprintf("sim read -json lists %s.",
			text.Count(n, "more message"))})
	}
	return all
}

func (r *Report) timelineLines() []Line {
	const head = 10
	all := linesOf(r.Timeline)
	if len(all) == 0 {
		return []Line{{Text: "No changes of leadership were recognized."}}
	}
	if skipped := len(all) - maxTimeline; skipped > 1 {
		note := fmt.Sprintf("%d entries are left out here; see -from and -to, or -json.", skipped)
		all = slices.Replace(all, head, head+skipped, Line{Text: note})
	}
	return all
}

// Recommend returns the recommendation for advice, or nil if advice is nil.
func Recommend(in *incident.Incident, advice *cases.Advice) *Recommendation {
	if advice == nil {
		return nil
	}
	l := advice.Loss
	s := newWriter(in).say("%s. In %d simulated runs of the loss at %v, it reduces the mean time "+
		"without a leader from %s to %s", advice.Action, cases.Runs, l.End, span(advice.Before),
		span(advice.After)).infer().cite(l.Timeout)
	return &Recommendation{advice.Setting, cases.Runs, int64(advice.Before), int64(advice.After),
		s.done()}
}

// Sections returns the recommendation's section, or none if r is nil.
func (r *Recommendation) Sections() []Section {
	if r == nil {
		return nil
	}
	return []Section{{RecommendationTitle, linesOf([]Statement{r.Statement})}}
}

// RecommendationTitle is the title of the recommendation's section.
const RecommendationTitle = "Recommendation"

// Write prints the section wrapped to width columns.
func (s *Section) Write(w io.Writer, width int) {
	fmt.Fprintln(w, s.Title)
	for _, line := range s.Lines {
		if line.At != "" {
			fmt.Fprint(w, text.Hanging("  "+line.At, len(line.At)+4, width, line.Text))
		} else {
			fmt.Fprint(w, "  ", text.Hanging("", 4, width, line.Text)[4:])
		}
		if line.Quote != "" {
			fmt.Fprint(w, text.Hanging("    >", 6, width, line.Quote))
		}
	}
}
