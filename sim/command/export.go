package command

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/viewer/page"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// exportOptions holds the flags of sim export.
type exportOptions struct {
	recordsOptions
	flagOrigins
	file         string // -o
	event        eventNumber
	at, from, to lab.Stop
}

func (o *exportOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.setFlag(),
		{"o", "FILE", &o.file, "-",
			`write to FILE; overwrites an earlier export in the same format`},
		{"event", "N", &o.event, "",
			"show the part of the run around event N (mermaid, svg, and html only)"},
		{"at", "T", &o.at, "",
			"show the part around time T, such as 1.3s (mermaid, svg, and html only)"},
		{"from", "T", &o.from, "",
			`export only events at or after time T (all formats except porcupine and html)`},
		{"to", "T", &o.to, "",
			"export only events up to time T (all formats except porcupine and html)"},
	}
}

// run converts a run to another format.
func (o *exportOptions) run(sh *shell, operands []string) (int, error) {
	format, known := export.Named(operands[0])
	if !known {
		return exitInvalid, fmt.Errorf("unknown format %q%s; the formats are %s", operands[0],
			text.DidYouMean(operands[0], export.Names()), strings.Join(export.Names(), ", "))
	}
	if err := o.checkPart(format); err != nil {
		return exitInvalid, err
	}
	if code, err := try("-o", o.file, kindOf(format)); err != nil {
		return code, err
	}
	from, err := openRecords(operands[1], o.set)
	if err != nil {
		return exitInvalid, err
	}
	defer from.close()
	run := export.Run{Name: from.name, Header: from.header, Play: from.play, Page: from.page()}
	// Stories cut instants off to the microsecond: all of it is meant.
	run.Part = export.Part{From: o.from.At - o.from.At%1000, To: o.to.At}
	if from.file != nil {
		run.File = from.file
	}
	if format.Focused {
		run.Focus = export.Focus{Event: uint64(o.event), At: o.at.At}
		if run.Focus == (export.Focus{}) {
			run.Focus, err = from.failure()
		}
	}
	if err != nil {
		return exitInvalid, err
	}
	if !run.Part.Has(run.Focus.At) {
		run.Focus = export.Focus{} // it fails in another part
	}
	var wrong error // with the run, not with where it is written to
	err = sh.create("-o", o.file, kindOf(format), func(w io.Writer) error {
		buffer := bufio.NewWriter(w)
		err := format.Write(buffer, &run)
		if failed := buffer.Flush(); failed != nil {
			return failed
		}
		wrong = err
		return err
	})
	if wrong != nil {
		return exitInvalid, wrong
	}
	return exitPass, err
}

// kindOf returns the kind of files that have a format.
func kindOf(format export.Format) results.Kind {
	return results.Kind{By: "sim export " + format.Name, Is: format.Is}
}

// checkPart returns what is wrong with the flags that say which part of a run is exported.
func (o *exportOptions) checkPart(format export.Format) error {
	focused := o.given("event") || o.given("at")
	cut := o.given("from") || o.given("to")
	switch {
	case !format.Focused && focused:
		return fmt.Errorf("-event and -at do not apply to the %s format; use them with mermaid, "+
			"svg, or html", format.Name)
	case format.Whole && cut:
		return fmt.Errorf("-from and -to do not apply to the %s format, which needs the whole run",
			format.Name)
	case o.given("event") && o.given("at"):
		return errors.New("cannot use -event and -at together")
	case focused && cut:
		return errors.New("cannot use -event or -at together with -from or -to")
	case o.given("to") && o.to.At < o.from.At:
		return errors.New("-to is earlier than -from")
	}
	return nil
}

// failure returns where the run fails, if it does. A file of records has no verdict.
func (r *records) failure() (export.Focus, error) {
	switch {
	case r.run == nil:
		return export.Focus{}, nil
	case r.file != nil:
		c, err := results.ViolationIn(r.name)
		if c == nil || err != nil {
			return export.Focus{}, err
		}
		return export.Focus{Event: c.Event, At: c.At, Text: c.Check + ": " + c.Message}, nil
	}
	s, _, err := r.run()
	if err != nil {
		return export.Focus{}, err
	}
	v := new(lab.Lab).Run(s, *s.Seed, nil).Violation
	if v == nil {
		return export.Focus{}, nil
	}
	text := fmt.Sprintf("%v: %s", v.Check, v.Message)
	return export.Focus{Event: v.Event, At: v.At, Text: text}, nil
}

// page returns what writes the page of the run, or of real servers; nil where only the records of a
// run are known.
func (r *records) page() func(io.Writer, export.Focus) error {
	switch {
	case r.header.Origin != nil:
		return r.writeLogs
	case r.run == nil:
		return nil
	}
	return func(w io.Writer, focus export.Focus) error {
		s, saved, err := r.run()
		if err != nil {
			return err
		}
		if saved.dir == "" {
			saved.Hash = "" // a scenario file stands for its current run
		}
		return writePage(w, s, saved.Hash, focus)
	}
}

// writeLogs writes the page of real servers.
func (r *records) writeLogs(w io.Writer, focus export.Focus) (wrong error) {
	play := func(sink record.Sink) { wrong = cmp.Or(wrong, r.play(sink, func(trace.Gap) {})) }
	if focus.Event == 0 && focus.At > 0 {
		play(func(r *record.Record) {
			if r.At <= focus.At {
				focus.Event = r.Event
			}
		})
	}
	logs := page.Logs{Header: r.header, Play: play, Event: focus.Event}
	err := logs.Write(w)
	return cmp.Or(wrong, err)
}

// writePage writes the page of a scenario that has a seed. Its trace must have that hash, if one is
// known.
func writePage(w io.Writer, s *scenario.Scenario, hash string, focus export.Focus) error {
	var l lab.Lab
	result := l.Run(s, *s.Seed, nil)
	if hash != "" && result.Hash.String() != hash {
		return errors.New("this run was saved by another version of sim and replays differently " +
			"here; export it with that version, or open index.html in the run's directory")
	}
	if focus.Event == 0 && focus.At > 0 {
		focus.Event = l.RunUntil(s, *s.Seed, lab.AfterInstant(focus.At), nil).World.Event
	}
	view := page.New(s, &result, focus.Event)
	l.OnElectionTimer = view.ObserveTimer
	l.Run(s, *s.Seed, view.Observe)
	return view.Write(w)
}
