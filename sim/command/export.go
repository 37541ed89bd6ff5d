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
			`write to a file, in place of an earlier export in the same format`},
		{"event", "N", &o.event, "", `mermaid, svg and html: the part around that event`},
		{"at", "T", &o.at, "", `mermaid, svg and html: the part around that time, such as 1.3s`},
		{"from", "T", &o.from, "",
			`only what happened from this time on; not of porcupine and html`},
		{"to", "T", &o.to, "", `only what happened until then; not of porcupine and html`},
	}
}

// run converts a run to another format.
func (o *exportOptions) run(sh *shell, operands []string) (int, error) {
	format, known := export.Named(operands[0])
	if !known {
		return exitInvalid, fmt.Errorf("%q is no format%s, want one of %s", operands[0],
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
		return fmt.Errorf("-event and -at say which part is shown, and %s has all", format.Name)
	case format.Whole && cut:
		return fmt.Errorf("-from and -to say which part is written, and %s needs all", format.Name)
	case o.given("event") && o.given("at"):
		return errors.New("-event and -at both say what is shown, want one of them")
	case focused && cut:
		return errors.New("-event and -at show what is around them, -from and -to what is " +
			"between them: want either")
	case o.given("to") && o.to.At < o.from.At:
		return errors.New("-to is before -from")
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
		return errors.New("another program has kept this run, which goes another way here: " +
			"want that program; or look at the folder's own index.html")
	}
	if focus.Event == 0 && focus.At > 0 {
		focus.Event = l.RunUntil(s, *s.Seed, lab.AfterInstant(focus.At), nil).World.Event
	}
	view := page.New(s, &result, focus.Event)
	l.Run(s, *s.Seed, view.Observe)
	return view.Write(w)
}
