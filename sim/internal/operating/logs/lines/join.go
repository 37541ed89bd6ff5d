package lines

import (
	"bytes"
)

// next returns the first record of text and its size including line endings.
func (r *Reader) next(text []byte, last bool) (record []byte, size int) {
	record, size = r.cut(text, last)
	r.widest = max(r.widest, len(record))
	line := record
	for len(record) > 0 && len(record) < maxRecord {
		rest := text[size:]
		if len(rest) < maxHeader && !last {
			return nil, 0
		}
		if len(rest) == 0 || startsRecord(rest, record[0] == '{') {
			break
		}

		more, n := r.cut(rest, last)
		if n == 0 {
			return nil, 0
		}
		if !r.continues(record, line, more) {
			break
		}

		if len(line) == len(record) {
			r.joined = append(r.joined[:0], record...)
		}
		field := bytes.TrimSpace(more)
		if record[0] == '{' && bytes.HasPrefix(field, []byte(`"`)) {
			more = bytes.Replace(field, []byte(`": `), []byte(`":`), 1) // the JSON is indented
		}
		r.joined = append(r.joined, more...)
		record = r.joined
		line = more
		size += n
	}
	return record, size
}

// cut returns the first line of text and its size including the line ending.
func (r *Reader) cut(text []byte, last bool) (line []byte, size int) {
	n := bytes.IndexByte(text, r.newline)
	switch {
	case n >= 0:
		return bytes.TrimSuffix(text[:n], []byte("\r")), n + 1
	case last:
		return text, len(text)
	}
	return nil, 0
}

// maxHeader is the number of bytes at the start of a record that are searched for a timestamp.
const maxHeader = 100

// startsRecord reports whether text starts with a JSON object or has a timestamp near its start. If
// within is set, the previous record is JSON, and a quoted timestamp is part of it.
func startsRecord(text []byte, within bool) bool {
	if text[0] == '{' {
		return true
	}
	text = text[:min(len(text), maxHeader)]
	if end := bytes.IndexByte(text, '\n'); end >= 0 {
		text = text[:end]
	}
	if within {
		at, ok := nextTimestamp(text, 0)
		isUnquoted := at.end < len(text) && text[at.end] != '"'
		return ok && at.begin == 0 && isUnquoted
	}
	for i := 0; ; i++ {
		n := bytes.IndexByte(text[i:], ':')
		if n < 0 {
			return false
		}
		i += n
		if clockAt(text, i-2) {
			return true
		}
	}
}

// continues reports whether the line more is part of record, whose last line is line. That is so
// for an unterminated JSON object, the details of an error, and a line wrapped by a terminal.
func (r *Reader) continues(record, line, more []byte) bool {
	if len(more) > 0 && record[0] == '{' {
		isElement := len(line) == len(record) && bytes.HasSuffix(line, []byte("},")) &&
			more[0] == '{'
		endsNested := len(line) < len(record) && line[0] <= ' ' &&
			startsWith(skipSpace(more), '}') // in indented JSON
		return (record[len(record)-1] != '}' || endsNested) && !isElement
	}

	if isErrorDetail(more) {
		return true
	}
	fillsWidth := len(line) == r.widest && len(line) >= minWrapWidth
	if !fillsWidth || len(more) == 0 || isOwnLine(record, more) {
		return false
	}
	return startsRecord(record, false) && (r.isWrapped() || looksUnfinished(record, line, more))
}

// isErrorDetail reports whether a line is part of a multiline error in hclog's text format.
func isErrorDetail(line []byte) bool {
	detail := bytes.TrimLeft(line, " \t")
	isItem := bytes.HasPrefix(detail, []byte("* ")) || bytes.HasPrefix(detail, []byte("| "))
	return len(detail) < len(line) && (isItem || string(detail) == "error=")
}

// isOwnLine reports whether the line after record has a form that the rest of a record would not.
func isOwnLine(record, line []byte) bool {
	host, _ := cutColumn(line)
	isBanner := bytes.HasPrefix(line, []byte("==> ")) || bytes.HasPrefix(line, []byte("  "))
	isOutput := host != nil || isBanner || isCrash(line)
	isCutRecord := len(line) > 2 && bytes.HasPrefix(record, line[:min(len(line), 8)])
	return isOutput || isCutRecord || isPasteMarkup(line)
}

// isPasteMarkup reports whether a line is an ellipsis, a heading, a label, or a code fence.
func isPasteMarkup(line []byte) bool {
	isLabelOrFence := line[len(line)-1] == ':' || line[0] == '`'
	return isLabelOrFence || ellipsis.Match(line) || markup.Match(line)
}

// looksUnfinished reports whether record, which ends with line, probably goes on with more. A
// warning is quoted in the report, so joining it needs more evidence.
func looksUnfinished(record, line, more []byte) bool {
	level, _ := levelOf(record)
	midSentence := more[0] >= 'a' && !hasModule(more) && level < Fatal
	return (level <= Info || midSentence) && line[len(line)-1] != '='
}

// isWrapped reports whether a second line is as long as the longest, which suggests a terminal.
func (r *Reader) isWrapped() bool {
	_, others, _ := bytes.Cut(r.rest[:min(len(r.rest), 16*r.widest)], []byte{r.newline})
	for line := range bytes.Lines(others) {
		if len(bytes.TrimRight(line, "\r\n")) == r.widest {
			r.wrapped = r.widest
		}
	}
	return r.wrapped == r.widest
}
