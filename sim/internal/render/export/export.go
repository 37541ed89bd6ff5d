// Package export converts a run to the file formats of visualization tools.
//
// All formats preserve the order of the records instead of sorting by time, because many records
// share a timestamp. Start reading at [Formats]. The formats share three files: step.go groups the
// records of one event at one actor, describe.go formats records as text, and inflight.go tracks
// the messages in flight.
package export

import (
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Run is a run to export.
type Run struct {
	Name   string // display name, such as default@42
	Header trace.Header
	Play   trace.Play
	File   io.ReadSeeker // the trace file that Play reads, or nil
	Focus  Focus
	Part   Part

	// IsLinearizable reports, after Play, whether the history is known to be linearizable. It may
	// be nil.
	IsLinearizable func() bool

	// Page writes the run's HTML report. It is nil if only the records are available, because the
	// report also needs the scenario.
	Page func(w io.Writer, focus Focus) error
}

func (r *Run) vocab() *vocabulary.Vocabulary {
	return vocabulary.Of(r.Header.Protocol).WithOrigin(r.Header.Origin).WithLevel(r.Header.Level)
}

// Focus selects the point in a run on which an excerpt is centered. It selects the event numbered
// Event or, if Event is 0, the time At. The zero Focus selects the start of the run.
type Focus struct {
	Event uint64
	At    vtime.Time // the time of the focus
	Text  string     // description of the violation, or ""
}

// Part is a time range of a run, including both ends. If To is 0, the range has no end. The zero
// Part is the whole run.
type Part struct{ From, To vtime.Time }

// Has reports whether at is within p.
func (p Part) Has(at vtime.Time) bool { return p.From <= at && (p.To == 0 || at <= p.To) }

// play passes all records of the run to sink. It returns an error if the run ends before r.Part
// begins.
func (r *Run) play(sink record.Sink, gap func(trace.Gap)) error {
	var last vtime.Time
	err := r.Play(func(rec *record.Record) { last = rec.At; sink(rec) }, gap)
	if err == nil && last < r.Part.From {
		err = fmt.Errorf("%s has no events at or after %v; it ends at %v",
			r.Name, r.Part.From, last)
	}
	return err
}

// Format is an export format.
type Format struct {
	Name string
	// Is reports whether head is the start of a file that was exported in this format.
	Is       func(head []byte) bool
	Focused  bool // the format shows only an excerpt; see [Focus]
	WholeRun bool // the format needs the whole run; see [Part]
	Write    func(w io.Writer, run *Run) error
}

// Formats returns all formats, in the order in which the help lists them.
func Formats() []Format {
	return []Format{
		{Name: "jsonl", Write: writeJSONL, Is: marker.IsFormat(trace.Format)},
		{Name: "perfetto", Write: writePerfetto, Is: marker.IsPerfetto},
		{Name: "shiviz", Write: writeShiViz, Is: marker.IsShiViz},
		{Name: "mermaid", Write: writeMermaid, Is: marker.IsMermaid, Focused: true},
		{Name: "svg", Write: writeSVG, Is: marker.IsDiagram, Focused: true},
		{Name: "porcupine", Write: writePorcupine, Is: marker.IsPorcupinePage, WholeRun: true},
		{Name: "html", Write: writePage, Is: isPage, Focused: true, WholeRun: true},
	}
}

// isPage reports whether head is the start of an HTML report on a simulated run or on real servers'
// logs.
func isPage(head []byte) bool { return marker.IsRunPage(head) || marker.IsLogsPage(head) }

// writeJSONL writes the records as a trace file. If the source is already a trace file and no Part
// is selected, writeJSONL copies it unchanged, because the file may omit records that cannot be
// reconstructed.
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
			records.Omit(r)
		}
	}, records.Skip)
	return errors.Join(err, records.Close())
}

// writeSVG draws an excerpt of the run as a space-time diagram.
func writeSVG(w io.Writer, run *Run) error {
	d := chart.Diagram{
		Event: run.Focus.Event, At: run.Focus.At, Text: run.Focus.Text,
		From: run.Part.From, To: run.Part.To, Protocol: run.Header.Protocol,
		Origin: run.Header.Origin, Level: run.Header.Level,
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

// Lookup returns the format with the given name and reports whether it exists.
func Lookup(name string) (Format, bool) {
	for _, f := range Formats() {
		if f.Name == name {
			return f, true
		}
	}
	return Format{}, false
}
