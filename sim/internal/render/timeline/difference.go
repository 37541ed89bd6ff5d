package timeline

import (
	"slices"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Difference is the first difference between two runs, with the records around it.
type Difference struct {
	// Position is the number of the first record that differs, from 1. Where a trace leaves out
	// records, it may be any of Position to Through; else the two are the same.
	Position, Through uint64

	// Event and At are of that record, in the run that has it; zero where it is left out.
	Event uint64
	At    vtime.Time

	// Common is the last records before it; First and Second are the record itself and some that
	// follow it in the one run and the other. Empty where the run has ended, or leaves them out.
	Common, First, Second []record.Record

	// FirstEnds and SecondEnds tell that this run ends where the other goes on.
	FirstEnds, SecondEnds bool

	// Unsteady tells that the first run went another way when it was played again, so that
	// nothing can be shown of it.
	Unsteady bool

	// Protocol is the protocol of both runs, if it has words of its own: see package vocabulary.
	// Origin is what both are records of, if that is real servers. The caller fills them in.
	Protocol string
	Origin   *record.Origin

	// Fields has the fields that differ between the two records, if both runs have one.
	Fields []FieldDifference
}

// FieldDifference is a field in which two records differ. The name is the one in trace files. The
// values are words, "none" for zero.
type FieldDifference struct{ Name, First, Second string }

// Hidden tells that the first record that differs is left out by one of the traces.
func (d *Difference) Hidden() bool {
	return len(d.First)+len(d.Second) == 0 && !d.Unsteady
}

// Diff returns where two runs part, nil if they are the same; what both leave out is the same if
// the running hash behind it is. It plays the first run, then the second, and, if they differ, the
// first once more. It returns the error of a play as it is.
//
// It remembers 8 bytes for each record of the first run.
func Diff(first, second trace.Play) (*Difference, error) {
	path := newTrack()
	if err := first(path.add, path.addGap); err != nil {
		return nil, err
	}
	c := comparison{first: trackReader{track: path}}
	if err := second(c.observe, c.skip); err != nil {
		return nil, err
	}
	c.finish()
	if c.found == nil {
		return nil, nil
	}
	again := recollection{want: trackReader{track: path}, position: c.found.Position}
	if err := first(again.observe, again.skip); err != nil {
		return nil, err
	}
	c.found.complete(&again, path.position)
	return c.found, nil
}

// How many records are shown around a difference: before it, on each side from it on, and how many
// of the latter may belong to later events.
const (
	commonMax = 8
	sideMax   = 12
	laterMax  = 4
)

// comparison compares a second run with the track of a first while it goes on.
type comparison struct {
	first    trackReader
	position uint64 // in the second run
	hash     trace.Hash
	same     uint64 // the last position up to which the runs are known to be the same

	// Of the second run, the last records without a hole, one more than are shown: the first of
	// them reports whether its event is complete.
	recent []record.Record
	end    uint64 // the position of the last of them

	found *Difference
	side  side
}

func (c *comparison) observe(r *record.Record) {
	c.position++
	c.hash = c.hash.Add(r)
	if c.found == nil {
		c.check()
	}
	if c.found != nil {
		c.side.add(r)
		return
	}
	if c.same == c.position {
		c.remember(r)
	}
}

func (c *comparison) skip(g trace.Gap) {
	c.position += g.Skipped
	c.hash = g.After
	if c.found != nil {
		c.side.full = true
		return
	}
	c.check()
	c.side.full = c.found != nil
}

// check compares the runs at the present position of the second, if both are known there.
func (c *comparison) check() {
	if c.position > c.first.position {
		c.differ(c.first.position + 1)
		return
	}
	switch hash, known := c.first.hash(c.position); {
	case !known:
	case hash == c.hash:
		c.same = c.position
	default:
		c.differ(c.position)
	}
}

// finish ends the second run.
func (c *comparison) finish() {
	if c.found == nil && c.position < c.first.position {
		c.differ(c.position + 1)
		c.found.SecondEnds = true
	}
	if c.found != nil {
		c.found.Second = c.side.records
	}
}

func (c *comparison) differ(through uint64) {
	c.found = &Difference{Position: c.same + 1, Through: through, Common: c.lastSame()}
}

func (c *comparison) remember(r *record.Record) {
	if c.end+1 != c.position {
		c.recent = c.recent[:0] // there is a hole between the two
	}
	c.end = c.position
	if len(c.recent) > commonMax {
		c.recent = slices.Delete(c.recent, 0, 1)
	}
	c.recent = append(c.recent, *r)
}

// lastSame returns the last records that were the same: whole events, unless the last is too long.
func (c *comparison) lastSame() []record.Record {
	if c.end != c.same {
		return nil // those are long ago
	}
	last := c.recent
	if len(last) > commonMax {
		begin := slices.IndexFunc(last, func(r record.Record) bool {
			return r.Event != last[0].Event
		})
		last = last[max(begin, 1):]
	}
	return last
}

// side is the records of one run from the difference on, as many as are shown.
type side struct {
	records []record.Record
	later   int  // how many of them belong to later events
	full    bool // no more are taken
}

func (s *side) add(r *record.Record) {
	if s.full {
		return
	}
	if len(s.records) > 0 && r.Event != s.records[0].Event {
		s.later++
	}
	if s.later > laterMax || len(s.records) == sideMax {
		s.full = true
		return
	}
	s.records = append(s.records, *r)
}

// recollection plays the first run again to learn what it has where the second differs.
type recollection struct {
	want     trackReader
	position uint64 // of the difference
	now      uint64
	hash     trace.Hash
	steady   bool
	side     side
}

func (p *recollection) observe(r *record.Record) {
	p.now++
	p.hash = p.hash.Add(r)
	if p.now == p.position {
		hash, known := p.want.hash(p.now)
		p.steady = known && hash == p.hash
	}
	if p.now >= p.position {
		p.side.add(r)
	}
}

func (p *recollection) skip(g trace.Gap) {
	p.now += g.Skipped
	p.hash = g.After
	if p.now >= p.position {
		p.steady, p.side.full = true, true
	}
}

// complete adds what the first run has; length is how many records it had when it was played first.
func (d *Difference) complete(again *recollection, length uint64) {
	d.FirstEnds = length < d.Position
	switch {
	case d.FirstEnds:
	case again.steady:
		d.First = again.side.records
	default:
		d.Unsteady = true
	}
	first := len(d.First) > 0 || d.FirstEnds || d.Unsteady
	second := len(d.Second) > 0 || d.SecondEnds
	if !first || !second || d.Through > d.Position {
		d.First, d.Second = nil, nil
		d.FirstEnds, d.SecondEnds, d.Unsteady = false, false, false
		return
	}
	d.nameFields()
}

// nameFields takes the moment from the first record that differs, and finds in what it does.
func (d *Difference) nameFields() {
	for _, side := range [][]record.Record{d.Second, d.First} {
		if len(side) > 0 {
			d.Event, d.At = side[0].Event, side[0].At
		}
	}
	if len(d.First) == 0 || len(d.Second) == 0 {
		return
	}
	other := trace.Fields(&d.Second[0])
	for i, f := range trace.Fields(&d.First[0]) {
		if f.String() != other[i].String() {
			d.Fields = append(d.Fields, differenceOf(f.Name,
				displayValue(&d.First[0], f.Name, f.String()),
				displayValue(&d.Second[0], f.Name, other[i].String())))
		}
	}
}
