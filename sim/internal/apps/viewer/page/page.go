// Package page generates the HTML report of a run, a single self-contained file that works offline.
//
// The page embeds the run's compressed trace file, its result, and its timeline. The scripts that
// draw them are in the browser directory; start reading at main.js.
package page

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"

	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A Page builds the HTML report of one run.
type Page struct {
	Source view.Source // by default, the directory of a saved run

	scenario     *scenario.Scenario
	result       *lab.Result
	initialEvent uint64 // 0 lets the page's script choose
	missedKey    string // the expectation that the run has missed at initialEvent, or ""

	view            *view.View
	trace, timeline gzipBuffer
	chart           chart.Chart
}

// New returns a page for a run whose result is already known. The caller must then pass the run's
// records to [Page.Observe]. For a long run, the page includes only the events around the given
// event. If event is 0, it defaults to the first violation, where the run has missed an
// expectation, the first fault, or the start of the run, in that order of preference.
func New(s *scenario.Scenario, result *lab.Result, event uint64) *Page {
	p := &Page{scenario: s, result: result, initialEvent: event}
	if key, at := lab.MissedAt(s, result); event == 0 && key != "" {
		event = new(lab.Lab).RunUntil(s, result.Seed, at, nil).World.Event
		p.initialEvent = event
		p.missedKey = key
	}
	// A saved run's directory must have no other files.
	p.Source = view.Source{
		First: "go to the directory of this page", Arguments: ".", OutputDir: "../",
	}
	p.chart.Protocol = s.Cluster.Server.Protocol
	p.chart.SetPools(lab.ClientPools(s.ForSeed(result.Seed)))
	p.view = view.New(s, result, event, p.trace.begin(), p.timeline.begin())
	return p
}

// Observe processes the next record of the run. It is a [record.Sink].
func (p *Page) Observe(r *record.Record) {
	p.view.Observe(r)
	p.chart.Observe(r)
}

// ObserveTimer records a change of an election timer. Use it as [lab.Lab.OnElectionTimer].
func (p *Page) ObserveTimer(c lab.TimerChange) { p.view.ObserveTimer(c) }

// Charts returns the charts that appear below the diagram. They are not limited to its events.
func (p *Page) Charts() []chart.Picture { return p.chart.Pictures() }

// Write finishes the page and writes it to w.
func (p *Page) Write(w io.Writer) error {
	if err := p.view.Close(); err != nil {
		return err
	}
	around, err := p.view.Metadata()
	if err != nil {
		return err
	}
	var progress gzipBuffer
	fmt.Fprintf(progress.begin(), "%s\n", p.view.Progress(p.scenario))
	page := templateData{
		Heading: p.view.Heading(p.Source), Opens: p.initialEvent, Missed: p.missedKey,
		Pools: lab.PoolSummaries(p.result), Unavailable: lab.Unavailability(p.result),
		TOML:   string(p.scenario.Seeded(p.result.Seed).Record(scenario.Saved{})),
		Result: template.JS(p.result.JSON(0)), Around: template.JS(around),
		Trace: p.trace.text(), Story: p.timeline.text(), Progress: progress.text(),
	}
	for _, picture := range p.Charts() {
		if p.result.Ops.Total == 0 && picture.Name != "leaders" {
			continue // the other charts are about requests
		}
		page.Pictures = append(page.Pictures, template.HTML(picture.SVG))
	}
	return Write(w, runParts, &page)
}

// templateData is the data for the page.html template.
type templateData struct {
	view.Heading
	Opens       uint64 // initial event; 0 lets the page's script choose
	Missed      string // the key of the expectation that the run misses at Opens, or ""
	TOML        string
	Unavailable string
	Pools       []text.Labeled
	Pictures    []template.HTML
	Result      template.JS
	Around      template.JS // see [view.View.Metadata]
	Trace       template.HTML
	Story       template.HTML
	Progress    template.HTML // see [view.View.Progress]
}

// A gzipBuffer compresses data for embedding in a page.
type gzipBuffer struct {
	bytes  bytes.Buffer
	writer *gzip.Writer
}

func (p *gzipBuffer) begin() io.Writer {
	p.writer = gzip.NewWriter(&p.bytes)
	return p.writer
}

// text closes the gzip stream and returns it in base64, which is safe anywhere in HTML.
func (p *gzipBuffer) text() template.HTML {
	_ = p.writer.Close() // writes to memory
	return template.HTML(base64.StdEncoding.EncodeToString(p.bytes.Bytes()))
}
