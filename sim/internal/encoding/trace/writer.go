package trace

import (
	"fmt"
	"io"

	"raftkv/sim/record"
)

// Writer writes a run as a trace file. Give it each record, then call
// Close, without which the file counts as cut short.
type Writer struct {
	lines lines
	hash  Hash
	count uint64

	leaveFrom, leaveTo uint64 // the records to leave out; none if leaveTo is 0
	gap                mark
}

// NewWriter returns a writer of a trace to w. Write errors end it; Close reports the first.
func NewWriter(w io.Writer, h Header) *Writer {
	t := &Writer{lines: lines{w: w, line: line{text: make([]byte, 0, flushAt+flushAt/8)}}}
	t.lines.add(h.line(Format, Version))
	return t
}

// LeaveOut makes the writer leave out the records number from to number to, both included and
// counted from 1: the middle of a run that nobody would read in full. One line stands for them.
// Call it before the first record.
func (t *Writer) LeaveOut(from, to uint64) { t.leaveFrom, t.leaveTo = max(from, 1), to }

// Observe writes the next record of the run: it is a [record.Sink].
func (t *Writer) Observe(r *record.Record) {
	if t.leaveFrom <= t.count+1 && t.count+1 <= t.leaveTo {
		t.Leave(r)
		return
	}
	t.closeGap(t.hash)
	t.count++
	t.hash = t.hash.Add(r)
	t.lines.add((*recordLine)(r))
}

// Leave leaves out the next record of the run.
func (t *Writer) Leave(r *record.Record) { t.Skip(Gap{Skipped: 1, After: t.hash.Add(r)}) }

// Skip leaves out what follows in the run. One line stands for all that is left out in a row.
func (t *Writer) Skip(g Gap) {
	if t.gap.skipped == 0 {
		t.gap.before = t.hash
	}
	t.gap.skipped += g.Skipped
	t.count += g.Skipped
	t.hash = g.After
}

// closeGap writes a line for the records that were left out, if any. hash is the running hash after
// them.
func (t *Writer) closeGap(hash Hash) {
	if t.gap.skipped == 0 {
		return
	}
	t.gap.hash = hash
	t.lines.add(&t.gap)
	t.gap = mark{}
}

// Close writes the last line, and returns the first error. It does not close what it writes to.
func (t *Writer) Close() error {
	t.closeGap(t.hash)
	t.lines.add(&mark{end: true, records: t.count, hash: t.hash})
	return t.lines.flush()
}

// lines writes JSON objects, a line each, and keeps the first error, after which it writes no more.
type lines struct {
	w     io.Writer
	line  line // and before it those that are not yet written
	count int
	err   error
}

// lineMax is the longest line of a file, in bytes, without its end.
const lineMax = 1 << 20

// flushAt is how many bytes are written at a time, or few more.
const flushAt = 1 << 16

func (l *lines) add(of content) {
	if l.err != nil {
		return
	}
	l.count++
	begin := len(l.line.text)
	of.list(&l.line)
	l.line.text[begin] = '{' // instead of a comma
	l.line.text = append(l.line.text, "}\n"...)
	if size := len(l.line.text) - begin - 1; size > lineMax {
		l.line.mistake = fmt.Sprintf("the line is %d bytes long; the limit is %d", size, lineMax)
	}
	if l.line.mistake != "" {
		l.err = fmt.Errorf("trace: cannot write line %d: %s", l.count, l.line.mistake)
		l.line.text = l.line.text[:begin]
	}
	if len(l.line.text) >= flushAt {
		l.flush()
	}
}

// flush writes what there is, up to where an error made an end, and returns the first error.
func (l *lines) flush() error {
	if _, err := l.w.Write(l.line.text); err != nil && l.err == nil {
		l.err = err
	}
	l.line.text = l.line.text[:0]
	return l.err
}
