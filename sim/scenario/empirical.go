package scenario

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"raftkv/sim/internal/encoding/latencyfile"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// empirical is {dist = "empirical", file = "rtt.csv"}, or with the values themselves, as a resolved
// scenario has them: that one is complete without its file.
func empirical() toml.Kind[params] {
	k := toml.TableOf([]toml.Field[params]{
		toml.Needed(toml.Key("dist", "", "", toml.Word(random.Empirical.String()), shapeOf)),
		toml.Key("file", "",
			"a file of measurements: ping output, CSV, or one duration per line",
			toml.Optional(toml.Kind[string]{Form: toml.Text.Form, Read: toml.Text.Read}), fileOf),
		toml.Key("column", "",
			"the column to read, if the header does not show which one holds the durations",
			column, func(p *params) *latencyfile.Column { return &p.hint.Column }),
		toml.Key("unit", "",
			"the unit of the numbers in the file, if the file does not specify one",
			toml.Word("ms", "s", "us", "µs", "ns"),
			func(p *params) *string { return &p.hint.Unit }),
		toml.Key("round_trip", "",
			"treat the durations as round-trip times, such as ping's, and halve them",
			toml.Optional(toml.Boolean), func(p *params) *bool { return &p.roundTrip }),
		toml.Key("values", "", `an inline list of durations, as an alternative to file; "2ms x3" `+
			"repeats 2ms three times",
			durations, valuesOf),
	}, oneSource)
	read := k.Read
	k.Read = func(r *toml.Reader, n *toml.Node) (params, bool) {
		p, ok := read(r, n)
		if ok && n.Child("file") != nil {
			p.values, ok = readMeasured(r, n, &p)
		}
		if p.roundTrip {
			p.values, p.roundTrip = halves(p.values), false
		}
		return p, ok
	}
	return k
}

// halves returns half of each span, in a list of its own.
func halves(spans []vtime.Duration) []vtime.Duration {
	list := slices.Clone(spans)
	for i := range list {
		list[i] /= 2
	}
	return list
}

// oneSource checks that there is a file or a list of values, and not both.
func oneSource(r *toml.Reader, n *toml.Node, _ *params) bool {
	file, values := n.Child("file"), n.Child("values")
	if file != nil && values != nil {
		return r.Reject(file, "cannot use file and values together")
	}
	if file == nil && values == nil {
		r.Missing(n, "file", `"rtt.csv"`)
		return false
	}
	for _, key := range []string{"column", "unit"} {
		if c := n.Child(key); c != nil && file == nil {
			r.Note(c.At, "%s applies only to a file; remove it", key)
			return false
		}
	}
	return true
}

const columnWant = "a column name, or a column number starting at 1"

// column is the name of a column, or its number.
var column = toml.Kind[latencyfile.Column]{
	Form: toml.Form{
		Want: columnWant, Example: `"latency"`,
		Schema: toml.JSONSchema{"anyOf": []toml.JSONSchema{
			{"type": "string", "minLength": 1},
			{"type": "integer", "minimum": 1, "maximum": maxCount},
		}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (latencyfile.Column, bool) {
		name, _ := n.Value.(string)
		number, _ := n.Value.(int64)
		if name == "" && (number < 1 || number > maxCount) {
			return latencyfile.Column{}, r.Refuse(n, columnWant)
		}
		return latencyfile.Column{Name: name, Number: int(number)}, true
	},
	Write: func(latencyfile.Column) string { return "" }, // a scenario is written with the values
}

// origin is a file that a scenario names, and what it says of it.
type origin struct {
	path string
	hint latencyfile.Hint
}

// measurement is such a file as it was read.
type measurement struct {
	origin
	sample   latencyfile.Sample
	mistakes []latencyfile.Mistake
}

// readMeasured reads the file that a distribution names. Its path is relative to the scenario's
// folder.
func readMeasured(r *toml.Reader, n *toml.Node, p *params) ([]vtime.Duration, bool) {
	file, path := n.Child("file"), p.file
	if of(r).open == nil {
		return nil, r.Reject(file,
			"files cannot be read here; list the durations in values instead")
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(file.Folder(), path)
	}
	from := origin{path, p.hint}
	m := of(r).measurements[from]
	if m == nil {
		data, err := of(r).open(path)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil, r.Reject(file, "%s does not exist", path)
		case err != nil:
			r.Note(file.ValueAt, "%s: cannot read the file: %v", toml.Said(file), err)
			return nil, false
		case len(data) > latencyfile.MaxBytes:
			return nil, r.Refuse(file, "a file of at most %d MB", latencyfile.MaxBytes>>20)
		}
		m = &measurement{origin: from}
		m.sample, m.mistakes = latencyfile.Read(data, p.hint)
		of(r).measurements[from] = m
		for _, wrong := range m.mistakes {
			if wrong.Line > 0 {
				r.NoteIn(path, wrong.Line, wrong.Column, wrong.Text)
			}
		}
	}
	for _, wrong := range m.mistakes {
		if wrong.Line == 0 {
			noteHint(r, n, wrong)
		}
	}
	file.Remark = m.remark(p.roundTrip)
	return m.sample.Spans, len(m.mistakes) == 0
}

// noteHint notes what a distribution has to say of its file.
func noteHint(r *toml.Reader, n *toml.Node, wrong latencyfile.Mistake) {
	if said := n.Child(wrong.Key); said != nil {
		r.Refuse(said, "%s", wrong.Want)
		return
	}
	file := n.Child("file")
	r.Note(file.ValueAt, "%s %s", toml.Said(file), wrong.Text)
}

// remark tells, beside the values, where they were read from.
func (m *measurement) remark(roundTrip bool) string {
	s := &m.sample
	what := fmt.Sprintf("%d of %d lines of %s", len(s.Spans), len(s.Spans)+s.Absent, m.path)
	if s.Column != "" {
		what += fmt.Sprintf(", column %q", s.Column)
	}
	if s.Rounded {
		what += ", rounded to three significant digits"
	}
	switch {
	case roundTrip:
		what += ", halved"
	case s.RoundTrips:
		what += "; these are round-trip times, so set round_trip = true to halve them"
	}
	return text.Line(what)
}
