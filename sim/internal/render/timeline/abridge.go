package timeline

import (
	"slices"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// partLines is the number of lines that an abridged timeline prints at each end of a part.
const partLines = 25

// A part is the current part of an abridged timeline. See [Options.Abridge].
type part struct {
	isStalled bool       // the timeline has reached Options.StallStart
	printed   int        // number of lines printed at the start of the part
	omitted   int        // number of lines between those and tail
	kept      uint64     // see [Printer.keepEvent]
	tail      []timedRow // the latest lines, which are printed if the part ends
}

type timedRow struct {
	at vtime.Time
	row
}

// holdsBack reports whether a row must not be printed yet. If so, it adds the row to the tail.
func (s *Printer) holdsBack(at vtime.Time, r row) bool {
	p := &s.part
	if !s.options.Abridge {
		return false
	}
	if !p.isStalled && s.event >= s.options.StallStart {
		p.isStalled = true
		s.beginPart()
	}
	if s.event == p.kept {
		return false
	}
	if p.printed < partLines {
		p.printed++
		return false
	}
	p.tail = append(p.tail, timedRow{at, r})
	if len(p.tail) > partLines {
		p.tail = p.tail[1:]
		p.omitted++
	}
	return true
}

// keepEvent exempts the rows of the current event from abridging.
func (s *Printer) keepEvent() {
	p := &s.part
	earlier := slices.IndexFunc(p.tail, func(r timedRow) bool { return r.at == s.now })
	if earlier > 0 {
		p.tail = p.tail[earlier:]
		p.omitted += earlier
	}
	p.kept = s.event
	s.releaseTail()
}

func (s *Printer) beginPart() {
	s.releaseTail()
	s.part.printed = 0
}

// releaseTail prints the number of omitted lines, and then the lines that were held back.
func (s *Printer) releaseTail() {
	p := &s.part
	if p.omitted > 0 {
		note := clusterRow("...", text.Count(p.omitted, "line")+" omitted; -full prints them")
		note.roles = s.blankRoles()
		s.emit(p.tail[0].at, note)
	}
	for _, r := range p.tail {
		s.emit(r.at, r.row)
	}
	p.tail = nil
	p.omitted = 0
}
