// Package page is the page on which a run can be looked at: one file that needs no other, no
// network and no program but a browser.
//
// Like every tool, the page reads a trace file: it contains the file, packed, with the result and
// the story. The code that draws them is in the folder browser: begin with main.js.
package page

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"html/template"
	"io"

	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/viewer/view"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Page is the page of one run in the making.
type Page struct {
	scenario *scenario.Scenario
	result   *lab.Result
	opens    uint64 // the event at which it opens; 0 for one that the page finds itself

	view        *view.View
	trace, told packed
	chart       chart.Chart
}

// New returns the page of a run that has that result, and whose records are still to come. Of a
// long run it shows the part around an event; for 0 around the first violation or fault, or the
// beginning.
func New(s *scenario.Scenario, result *lab.Result, event uint64) *Page {
	p := &Page{scenario: s, result: result, opens: event}
	p.chart.Protocol = s.Cluster.Server.Protocol
	p.view = view.New(s, result, event, p.trace.begin(), p.told.begin())
	return p
}

// Observe takes the next record of the run: it is a [record.Sink].
func (p *Page) Observe(r *record.Record) {
	p.view.Observe(r)
	p.chart.Observe(r)
}

// ObserveTimer takes the next change of an election timer. Use it as [lab.Lab.OnElectionTimer].
func (p *Page) ObserveTimer(c lab.TimerChange) { p.view.ObserveTimer(c) }

// Pictures returns the pictures for reports that stand under the diagram, of the whole run.
func (p *Page) Pictures() []chart.Picture { return p.chart.Pictures() }

// Write ends the page and writes it.
func (p *Page) Write(w io.Writer) error {
	if err := p.view.Close(); err != nil {
		return err
	}
	around, err := p.view.Around()
	if err != nil {
		return err
	}
	page := content{
		Heading: p.view.Heading(), Opens: p.opens,
		TOML:   string(p.scenario.Seeded(p.result.Seed).TOML()),
		Result: template.JS(p.result.JSON(0)), Around: template.JS(around),
		Trace: p.trace.text(), Story: p.told.text(),
	}
	for _, picture := range p.Pictures() {
		if p.result.Ops.Total == 0 && picture.Name != "leaders" {
			continue // it is of requests
		}
		page.Pictures = append(page.Pictures, template.HTML(picture.SVG))
	}
	return Write(w, own, &page)
}

// content fills the gaps of page.html.
type content struct {
	view.Heading
	Opens    uint64 // the event at which it does, if not 0
	TOML     string
	Pictures []template.HTML
	Result   template.JS
	Around   template.JS // what the records do not say
	Trace    template.HTML
	Story    template.HTML
}

// packed is a text that the page unpacks.
type packed struct {
	bytes  bytes.Buffer
	packer *gzip.Writer
}

func (p *packed) begin() io.Writer {
	p.packer = gzip.NewWriter(&p.bytes)
	return p.packer
}

// text ends it, and returns it in letters that may stand anywhere in a page.
func (p *packed) text() template.HTML {
	_ = p.packer.Close() // into memory
	return template.HTML(base64.StdEncoding.EncodeToString(p.bytes.Bytes()))
}
