package study

import (
	_ "embed" // the page without what it tells
	"html/template"
	"io"
	"math"
	"slices"

	"raftkv/sim/internal/text"
)

//go:embed page.html
var pageText string

// page has the values for the gaps of page.html.
type page struct {
	Title, Scenario, Question string
	Answer                    []string // the most important sentence first
	Picture                   template.HTML
	Table, All                *pageTable // columns as in the report, and all; nil without runs
	Terms                     []term
	Flaws                     []flaw
	Seeds, Again              string
}

type pageTable struct {
	Names   int // how many columns name the row
	Verdict int // index of the column that compares a row with the best
	Head    []string
	Rows    []pageRow
}

type pageRow struct {
	Taken  bool
	Cells  []string
	Reason string // why the setting was rejected, or ""
}

// term is a word of the table, explained.
type term struct{ Word, About string }

// WriteHTML writes the report as a page that needs nothing else, to be shown to others: the answer,
// the picture and the numbers.
func (r *Report) WriteHTML(w io.Writer, o TextOptions) error {
	p := page{
		Scenario: text.Line(r.Name), Question: text.Line(r.question()),
		Flaws: r.flaws(o), Seeds: r.Ran(), Again: o.Again,
	}
	for _, sentence := range r.sentences() {
		p.Answer = append(p.Answer, text.Line(sentence))
	}
	for i := range p.Flaws {
		p.Flaws[i].Why = text.Line(p.Flaws[i].Why)
	}
	p.Title = p.Question + ": " + p.Scenario
	var all []*Measure
	for i := range measures {
		has := func(row Row) bool { return row.ran > 0 && !math.IsNaN(row.Estimates[i].Mean) }
		if !slices.ContainsFunc(r.Rows, has) {
			continue
		}
		all = append(all, &measures[i])
		p.Terms = append(p.Terms, term{measures[i].head, measures[i].definition()})
	}
	if r.Done() > 0 {
		p.Picture = template.HTML(r.picture().SVG())
		p.Table, p.All = r.pageTable(r.columns(), withIntervals), r.pageTable(all, len(all))
	}
	t, err := template.New("page").Parse(pageText)
	if err != nil {
		return err
	}
	return t.Execute(w, &p)
}

func (r *Report) pageTable(columns []*Measure, intervals int) *pageTable {
	_, rows := r.numbers(columns, intervals)
	for _, cells := range rows {
		for k := range cells {
			cells[k] = text.Line(cells[k])
		}
	}
	t := &pageTable{Names: max(1, len(r.Axes)), Head: rows[0]}
	t.Verdict = t.Names + 1
	for i, cells := range rows[1:] {
		t.Rows = append(t.Rows, pageRow{r.takes(i), cells, text.Line(r.rejection(i))})
	}
	return t
}
