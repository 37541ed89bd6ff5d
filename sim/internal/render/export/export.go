// Package export writes a run in the formats of other programs, which show it as pictures.
//
// All formats keep the order of the records, and never go by time alone: much happens at one
// instant. Start reading at [Formats]. The formats share three files: step.go gathers the effects
// of one event at one place, words.go tells them, and inflight.go knows the messages on their way.
package export

import (
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Run is a run to export.
type Run struct {
	Name   string // by which people know it, such as default@42
	Header trace.Header
	Play   trace.Play
	File   io.ReadSeeker // the file of records that is played; nil if it is none
	Focus  Focus
	Part   Part

	// Page writes the page on which the run can be looked at. It is nil where only records are
	// known: what they were made of stands on the page too.
	Page func(w io.Writer, focus Focus) error
}

// Focus is the place in a run around which a format shows it, if it shows only a part: an event or,
// if that is 0, an instant. For the zero Focus the beginning is shown.
type Focus struct {
	Event uint64
	At    vtime.Time // of the event, if something is wrong there
	Text  string     // what is wrong, in words; "" for nothing
}

// Part is a part of a run from one moment to another, both included; without an end if To is 0. The
// zero Part is the whole run.
type Part struct{ From, To vtime.Time }

// Has reports whether a moment is in the part.
func (p Part) Has(at vtime.Time) bool { return p.From <= at && (p.To == 0 || at <= p.To) }

// play plays the whole run, of which its part must have something.
func (r *Run) play(sink record.Sink, gap func(trace.Gap)) error {
	var last vtime.Time
	err := r.Play(func(one *record.Record) { last = one.At; sink(one) }, gap)
	if err == nil && last < r.Part.From {
		err = fmt.Errorf("%s has no events at or after %v; it ends at %v",
			r.Name, r.Part.From, last)
	}
	return err
}

// Format is a way to write a run.
type Format struct {
	Name    string
	Is      func(head []byte) bool // reports whether a file is an earlier export in this format
	Focused bool                   // it shows a part of the run only: see [Focus]
	Whole   bool                   // it makes no sense of less than all: see [Part]
	Write   func(w io.Writer, run *Run) error
}

// Formats returns all formats, in the order in which help tells them.
func Formats() []Format {
	return []Format{
		{Name: "jsonl", Write: writeJSONL, Is: marker.IsFormat(trace.Format)},
		{Name: "perfetto", Write: writePerfetto, Is: marker.IsPerfetto},
		{Name: "shiviz", Write: writeShiViz, Is: marker.IsShiViz},
		{Name: "mermaid", Write: writeMermaid, Is: marker.IsMermaid, Focused: true},
		{Name: "svg", Write: writeSVG, Is: marker.IsDiagram, Focused: true},
		{Name: "porcupine", Write: writePorcupine, Is: marker.IsPorcupinePage, Whole: true},
		{Name: "html", Write: writePage, Is: isPage, Focused: true, Whole: true},
	}
}

// isPage reports whether head is the start of either page that the html format can produce.
func isPage(head []byte) bool { return marker.IsRunPage(head) || marker.IsLogsPage(head) }

// writeJSONL writes the records as a trace file. A file of them is one already, and may leave out
// what cannot be had again.
func writeJSONL(w io.Writer, run *Run) error {
	if run.File != nil && run.Part == (Part{}) {
		if _, err := run.File.Seek(0, io.SeekStart); err != nil {
			return err
		}
		_, err := io.Copy(w, run.File)
		return err
	}
	records := trace.NewWriter(w, run.Header)
	err := run.play(func(r *record.Record) {
		if run.Part.Has(r.At) {
			records.Observe(r)
		} else {
			records.Leave(r)
		}
	}, records.Skip)
	return errors.Join(err, records.Close())
}

// writeSVG draws a part of the run as a diagram of space and time.
func writeSVG(w io.Writer, run *Run) error {
	d := chart.Diagram{
		Event: run.Focus.Event, At: run.Focus.At, Text: run.Focus.Text,
		From: run.Part.From, To: run.Part.To, Protocol: run.Header.Protocol,
		Origin: run.Header.Origin,
	}
	if err := run.play(d.Observe, func(trace.Gap) {}); err != nil {
		return err
	}
	_, err := w.Write(d.SVG(titleOf(&run.Header)))
	return err
}

func writePage(w io.Writer, run *Run) error {
	if run.Page == nil {
		return errors.New("an HTML report needs the scenario, but a trace file does " +
			"not contain it; give a scenario and seed, or the directory of a saved run")
	}
	return run.Page(w, run.Focus)
}

// Names returns the names of all formats.
func Names() []string {
	var names []string
	for _, f := range Formats() {
		names = append(names, f.Name)
	}
	return names
}

// Named returns the format of that name, and whether there is one.
func Named(name string) (Format, bool) {
	for _, f := range Formats() {
		if f.Name == name {
			return f, true
		}
	}
	return Format{}, false
}
