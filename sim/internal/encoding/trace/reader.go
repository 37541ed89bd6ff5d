// Package trace writes the records of a run into files ([Writer]) and reads them again ([Reader]),
// and names the run by a hash of them ([Hash]).
package trace

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"

	"raftkv/sim/record"
)

// Reader reads a trace file. Its errors are sentences for the author of the file, and name the
// line. It does not panic, whatever the file holds.
type Reader struct {
	lines  *bufio.Scanner
	line   int // the number of the last line that was read, from 1
	header Header

	record record.Record // of the present line, unless that is a mark
	mark   mark
	fields []Field // of both

	position uint64 // of the last record, read or left out
	hash     Hash
	end      bool
}

// Gap stands for records that a trace leaves out.
type Gap struct {
	Skipped       uint64 // so many records, at least 1
	Before, After Hash   // the running hash at both ends
}

// NewReader reads the header of a trace from r.
func NewReader(r io.Reader) (*Reader, error) {
	t := &Reader{lines: bufio.NewScanner(r)}
	t.lines.Buffer(nil, lineMax+len("\r\n"))
	if !t.next() {
		if err := t.scanError(); err != nil {
			return nil, err
		}
		return nil, &LineError{1, errors.New("the trace file is empty")}
	}
	header, mistake := parseHeader(t.lines.Bytes())
	if mistake != "" {
		return nil, t.wrong("%s", mistake)
	}
	t.header = header
	t.fields = append(Fields(&t.record), fieldsOf(&t.mark)...)
	return t, nil
}

// Header tells of what run the trace is.
func (t *Reader) Header() Header { return t.header }

// Play reads the records and hands each to sink, and what is left out between them to gap, unless
// that is nil. The record is the reader's and is overwritten. Whether the file is whole and its
// hash right shows only at its end: an error can follow records. Play it once.
func (t *Reader) Play(sink record.Sink, gap func(Gap)) error {
	for t.next() {
		err := t.parse()
		switch {
		case err != nil:
			return err
		case t.end:
			return t.wrong("unexpected data after the end of the trace")
		case t.record.Kind != 0:
			t.playRecord(sink)
		case t.mark.skipped != 0:
			err = t.playGap(gap)
		case t.mark.end:
			err = t.playEnd()
		default:
			err = t.wrong(`missing field "kind"`)
		}
		if err != nil {
			return err
		}
	}
	if err := t.scanError(); err != nil {
		return err
	}
	if !t.end {
		return t.wrong("the trace is truncated after this line: the end marker is missing")
	}
	return nil
}

func (t *Reader) next() bool {
	if !t.lines.Scan() {
		return false
	}
	t.line++
	return true
}

// scanError returns why there is no next line; nil if the file is over.
func (t *Reader) scanError() error {
	err := t.lines.Err()
	if err == nil {
		return nil
	}
	t.line++
	if errors.Is(err, bufio.ErrTooLong) {
		return t.wrong("the line is longer than %d bytes", lineMax)
	}
	return t.wrong("%w", err)
}

// wrong returns an error about the present line.
func (t *Reader) wrong(format string, args ...any) error {
	return &LineError{t.line, fmt.Errorf(format, args...)}
}

// A LineError reports a problem at a line of a trace file.
type LineError struct {
	Line int // from 1
	Err  error
}

// Error returns the line number and the message of Err.
func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns Err.
func (e *LineError) Unwrap() error { return e.Err }

// parse reads the present line into t.
func (t *Reader) parse() error {
	line := t.lines.Bytes()
	if len(line) > lineMax {
		return t.wrong("the line is longer than %d bytes", lineMax)
	}
	t.record, t.mark = record.Record{}, mark{}
	if mistake := parseLine(line, t.fields); mistake != "" {
		if broken := t.lines.Err(); broken != nil {
			return t.wrong("%w", broken) // and what had come of the line makes no sense
		}
		return t.wrong("%s", mistake)
	}
	return nil
}

func (t *Reader) playRecord(sink record.Sink) {
	t.position++
	t.hash = t.hash.Add(&t.record)
	sink(&t.record)
}

func (t *Reader) playGap(gap func(Gap)) error {
	line := &t.mark
	if line.skipped > math.MaxInt64-t.position {
		return t.wrong("skipped = %d is out of range", line.skipped)
	}
	if err := t.checkHash("before", line.before); err != nil {
		return err
	}
	skipped := Gap{Skipped: line.skipped, Before: t.hash, After: line.hash}
	t.position += line.skipped
	t.hash = line.hash
	if gap != nil {
		gap(skipped)
	}
	return nil
}

func (t *Reader) playEnd() error {
	line := &t.mark
	t.end = true
	if line.records != t.position {
		return t.wrong("records = %d, but the trace has %d records", line.records, t.position)
	}
	return t.checkHash("hash", line.hash)
}

// checkHash compares a running hash of the file with the one of its records.
func (t *Reader) checkHash(field string, hash Hash) error {
	if t.header.foreign {
		t.hash = hash
	}
	if hash != t.hash {
		return t.wrong(`%s = "%v" does not match the hash of the preceding records, "%v"; the `+
			"file was modified", field, hash, t.hash)
	}
	return nil
}
