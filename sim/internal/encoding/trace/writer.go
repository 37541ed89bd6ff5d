package trace

import (
	"fmt"
	"io"

	"raftkv/sim/record"
)

// A Writer writes a trace file. Call Observe for each record and then Close. Without Close, readers
// reject the file as truncated.
type Writer struct {
	lines lineWriter
	hash  Hash
	count uint64

	leaveFrom, leaveTo uint64 // range of records to omit; empty if leaveTo is 0
	gap                markerLine
}

// NewWriter returns a Writer that writes to w. It stops at the first error, which Close returns.
func NewWriter(w io.Writer, h Header) *Writer {
	buf := make([]byte, 0, flushAt+flushAt/8)
	t := &Writer{lines: lineWriter{w: w, line: lineBuilder{text: buf}}}
	version := uint64(Version)
	if h.Level.IsBlackBox() {
		version = BlackBoxVersion
	}
	t.lines.add(h.line(Format, version))
	return t
}

// OmitRange replaces the records in the range [from, to] with one gap line. Records are numbered
// from 1. OmitRange is used to shorten very long traces, and must be called before the first
// record.
func (t *Writer) OmitRange(from, to uint64) {
	t.leaveFrom = max(from, 1)
	t.leaveTo = to
}

// Observe writes the next record of the run. It is a [record.Sink].
func (t *Writer) Observe(r *record.Record) {
	if t.leaveFrom <= t.count+1 && t.count+1 <= t.leaveTo {
		t.Omit(r)
		return
	}
	t.closeGap(t.hash)
	t.count++
	t.hash = t.hash.Add(r)
	t.lines.add((*recordLine)(r))
}

// Omit omits r from the file but includes it in the record count and the hash.
func (t *Writer) Omit(r *record.Record) { t.Skip(Gap{Skipped: 1, After: t.hash.Add(r)}) }

// Skip omits the records that g describes. Consecutive gaps are merged into one line.
func (t *Writer) Skip(g Gap) {
	if t.gap.skipped == 0 {
		t.gap.before = t.hash
	}
	t.gap.skipped += g.Skipped
	t.count += g.Skipped
	t.hash = g.After
}

// closeGap writes the line for the pending gap, if any. The argument is the running hash after the
// gap.
func (t *Writer) closeGap(hash Hash) {
	if t.gap.skipped == 0 {
		return
	}
	t.gap.hash = hash
	t.lines.add(&t.gap)
	t.gap = markerLine{}
}

// Close writes the end marker and returns the first error. It does not close the underlying writer.
func (t *Writer) Close() error {
	t.closeGap(t.hash)
	t.lines.add(&markerLine{end: true, records: t.count, hash: t.hash})
	return t.lines.flush()
}

// A lineWriter writes one JSON object per line. It stops at the first error and retains it.
type lineWriter struct {
	w     io.Writer
	line  lineBuilder // line.text buffers all unflushed lines
	count int
	err   error
}

// lineMax is the maximum length of a line in bytes, excluding the line terminator. It leaves
// room for the two values of a compare-and-set, which a run with appends does not abbreviate.
const lineMax = 16 << 20

// flushAt is the buffer size in bytes at which a lineWriter flushes.
const flushAt = 1 << 16

func (l *lineWriter) add(of lineContent) {
	if l.err != nil {
		return
	}
	l.count++
	begin := len(l.line.text)
	of.list(&l.line)
	l.line.text[begin] = '{' // replaces the comma before the first field
	l.line.text = append(l.line.text, "}\n"...)
	if size := len(l.line.text) - begin - 1; size > lineMax {
		l.line.problem = fmt.Sprintf("the line is %d bytes long; the limit is %d", size, lineMax)
	}
	if l.line.problem != "" {
		l.err = fmt.Errorf("trace: cannot write line %d: %s", l.count, l.line.problem)
		l.line.text = l.line.text[:begin]
	}
	if len(l.line.text) >= flushAt {
		l.flush()
	}
}

// flush writes the buffered lines and returns the first error that has occurred.
func (l *lineWriter) flush() error {
	if _, err := l.w.Write(l.line.text); err != nil && l.err == nil {
		l.err = err
	}
	l.line.text = l.line.text[:0]
	return l.err
}
