package lines

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	// bufferSize is the size of the read buffer.
	bufferSize = 1 << 20
	// maxRecord is the maximum length of a multiline record.
	maxRecord = 64 << 10
	// minWrapWidth is the least width at which lines count as wrapped by a terminal.
	minWrapWidth = 60
	// maxStreams is the maximum number of named streams in a file.
	maxStreams = 256
	// Excerpt starts the name of a stream whose heading or prefix does not identify a host.
	Excerpt = "excerpt-"
)

// A Reader parses a sequence of files. The zero value is ready to use.
type Reader struct {
	patterns    *patternSet
	buffer      []byte
	names       interner
	streams     []*stream
	lines       uint64
	other       string
	warnings    warningTable
	header      headerCache
	spare       headerCache // the previous value of header
	flood       floodGate
	groups      []string
	omitted     int // the facts dropped so far
	gaps        int // the signs of missing lines so far
	unconfirmed string
	zones       []time.Duration // the UTC offsets seen
	// unix and local report whether Unix times and times without a zone were seen.
	unix, local bool

	// The state of the current file.
	file      string
	first     int // the index of its first stream
	line      int // the first line of the current record
	newline   byte
	widest    int    // the length of the longest line so far
	wrapped   int    // the width at which lines are known to be wrapped
	joined    []byte // the buffer for a multiline record
	unwrapped []byte // the buffer for a decoded record
	latest    *stream
	heading   string  // the server named by the last heading
	prose     bool    // text without a timestamp has followed the last blank line
	previous  []byte  // the previous record, while it is in the buffer
	rest      []byte  // the buffer from the current record on
	before    []byte  // the buffer before the current record, if that is the last of its file
	undated   *stream // a stream whose last facts take the next timestamp, or nil
}

// Read parses a file, which may be gzipped or in UTF-16. After an error, the Reader keeps what it
// has read.
func (r *Reader) Read(name string, from io.Reader) error {
	if r.patterns == nil {
		r.patterns = compilePatterns()
	}
	if r.buffer == nil {
		n := len(r.patterns.matchers)
		r.buffer = make([]byte, bufferSize)
		r.flood = floodGate{repeats: make([]int, n), last: make([]int, n)}
	}
	r.file, r.first, r.line, r.newline, r.widest, r.prose = name, len(r.streams), 1, '\n', 0, false
	r.latest, r.undated, r.header.stream, r.spare.stream, r.heading = nil, nil, nil, nil, ""
	r.names.known, r.names.addresses, r.flood.skipped = map[string]string{}, map[string]string{}, 0

	in, err := decode(from)
	for n := 0; err == nil; {
		var more int
		more, err = in.Read(r.buffer[n:])
		if n += more; n == bufferSize || err != nil {
			n = copy(r.buffer, r.consume(r.buffer[:n], err != nil))
		}
	}
	r.lines += uint64(r.line - 1)
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// pasted undoes the spaces of web pages and the quoting of Markdown.
var pasted = [][2]string{{"\u00a0", " "}, {"\u200b", ""}, {"\n> ", "\n"}}

// consume parses the records in text and returns the last one if it may be incomplete.
func (r *Reader) consume(text []byte, last bool) []byte {
	has := func(end byte) bool { return bytes.IndexByte(text, end) >= 0 }
	if r.line == 1 && !has('\n') && has('\r') {
		r.newline = '\r'
	}
	if text = bytes.TrimPrefix(text, []byte("> ")); has(escape) {
		text = stripColors(text, text[:0])
	}
	for _, pair := range pasted {
		if has(pair[0][1]) && bytes.Contains(text, []byte(pair[0])) { // the second byte is rare
			text = append(text[:0], bytes.ReplaceAll(text, []byte(pair[0]), []byte(pair[1]))...)
		}
	}
	done := r.read(text, last)
	if done == 0 && len(text) > bufferSize-maxRecord {
		done = r.read(text[:lastRecord(text)], true)
	}
	if last && len(text) > 0 && text[len(text)-1] != r.newline {
		r.line++
	}
	return text[done:]
}

// lastRecord returns the offset of the last of several records on a line, or len(line).
func lastRecord(line []byte) int {
	if i := bytes.LastIndex(line, []byte("}{")); i >= 0 {
		return i + 1
	}
	last := len(line)
	for at, ok := nextTimestamp(line, last/2); ok; at, ok = nextTimestamp(line, at.end) {
		last = at.begin
	}
	return last
}

// read parses the complete records in text and returns their length.
func (r *Reader) read(text []byte, last bool) (done int) {
	clear(r.flood.last)
	for r.previous, r.flood.evicted = nil, r.warnings.evicted; done < len(text); {
		r.rest = text[done:]
		record, size := r.next(r.rest, last)
		if size == 0 {
			break
		}
		if r.before = nil; last && size >= len(r.rest)-len("\n```\n") {
			r.before = text[:done]
		}
		if r.prose || isBlank(r.previous) || r.mayBeRemark(record) {
			r.noteHeading(record)
		}
		if r.undated != nil {
			r.dateUndated(record)
		}
		r.record(bytes.Trim(record, "`"))
		if last && len(record) > 0 && len(text)-done-size < keptTail {
			r.noteLastLine(record)
		}
		r.previous = record
		if r.line++; size != len(record)+1 {
			r.line += bytes.Count(text[done:done+size], []byte{r.newline}) - 1
		}
		done += size
	}
	return done
}

// mayBeRemark is a quick test that rules out most records before noteHeading looks at them.
func (r *Reader) mayBeRemark(record []byte) bool {
	return (len(record) < maxHeader || record[len(record)-1] == ':') && !startsRecord(r.rest, false)
}

func isBlank(line []byte) bool {
	return len(line) < minWrapWidth && len(bytes.Trim(line, " `")) == 0
}

// noteHeading starts a new stream at a heading or a remark, or if time goes back after other text.
// All separate pasted excerpts, which may come from different servers.
func (r *Reader) noteHeading(record []byte) {
	name := heading(record)
	at, dated := firstTimestamp(record)
	apart := r.standsApart(record)
	isRemark := !dated && apart && name == nil
	goesBack := dated && r.prose && r.latest.endsAfter(at)
	if goesBack || isRemark && r.startsExcerpt(record) {
		name, r.gaps = fmt.Append(nil, Excerpt, len(r.streams)+1), r.gaps+1
	}
	if len(record) < minWrapWidth && ellipsis.Match(record) {
		r.gaps++
	}
	isText := len(bytes.Trim(record, " `")) > 0 && record[0] != '{'
	r.prose = !dated && (r.prose || isText)
	if name != nil && (dated || apart) {
		if string(name) == r.heading {
			r.gaps++
		}
		r.heading, r.latest, r.undated = r.names.intern(name), nil, nil
		r.header.stream, r.spare.stream = nil, nil
	}
}

// standsApart reports whether a line is set off from the record before it. Other text that directly
// follows a record is probably the rest of it.
func (r *Reader) standsApart(line []byte) bool {
	introduces := !r.prose && bytes.HasSuffix(bytes.TrimRight(line, " *`"), []byte(":"))
	return isBlank(r.previous) || markup.Match(line) || introduces
}

// startsExcerpt reports whether a line that stands apart introduces a further excerpt of the file.
func (r *Reader) startsExcerpt(line []byte) bool {
	opensBlock := (r.latest != nil || !r.prose) && bytes.HasPrefix(line, []byte("```"))
	return len(r.streams) > r.first && (opensBlock || isSentence(line))
}

// endsAfter reports whether a stream in ascending order has passed a time by more than a second.
// s may be nil.
func (s *stream) endsAfter(at timestamp) bool {
	return s != nil && s.later >= s.earlier &&
		at.at.Add(time.Second).Before(cmp.Or(s.Last, &Fact{At: s.last.at}).At)
}

var (
	// markup matches a heading of Markdown or tail, a one-word list item, or a shell prompt.
	markup   = regexp.MustCompile(`^(#|\*\*|[-*] \S+$|==> \S+ <==|\$ |\S+@[\w.-]+[: ]\S*[#$] )`)
	ellipsis = regexp.MustCompile(`(?i)^\W*(\.\.\.|…|snip)`)
)

// isSentence reports whether a line looks like a remark by the person who pasted a log, as opposed
// to a line of the log or of a stack trace.
func isSentence(line []byte) bool {
	if !bytes.HasPrefix(line, []byte(" ")) { // startup banners are indented
		line = bytes.TrimLeft(line, "#*>$[-.0123456789 ")
	}
	level, _ := levelOf(line)
	has := func(s string) bool { return bytes.Contains(line, []byte(s)) }
	first, _ := utf8.DecodeRune(line)
	words := has(" ") || first >= utf8.RuneSelf || bytes.HasSuffix(line, []byte(":"))
	isProse := words && unicode.IsLetter(first) && !slices.ContainsFunc(programText, has)
	return level == 0 && isProse
}

// programText occurs in fields, stack traces, and Vault's banner, and hardly ever in a remark.
var programText = []string{
	"=", "{", "goroutine ", "created by ", "0x", "runtime stack", "Administrative Namespace",
}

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
		if field := bytes.TrimSpace(more); record[0] == '{' && bytes.HasPrefix(field, []byte(`"`)) {
			more = bytes.Replace(field, []byte(`": `), []byte(`":`), 1) // the JSON is indented
		}
		r.joined = append(r.joined, more...)
		record, line, size = r.joined, more, size+n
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
		if i += n; clockAt(text, i-2) {
			return true
		}
	}
}

// continues reports whether the line more is part of record, whose last line is line. That is so
// for an unterminated JSON object, the details of an error, and a line wrapped by a terminal.
func (r *Reader) continues(record, line, more []byte) bool {
	if len(more) > 0 && record[0] == '{' {
		return record[len(record)-1] != '}'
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

// stream returns the named stream of the current file, creating it if needed.
func (r *Reader) stream(name string) *stream {
	for _, s := range r.streams[r.first:] {
		if s.Name == name {
			return s
		}
	}
	if len(r.streams)-r.first >= maxStreams && name != "" {
		return r.stream("")
	}
	r.streams = append(r.streams, &stream{Stream: Stream{File: r.file, Name: name},
		index: len(r.streams)})
	return r.streams[len(r.streams)-1]
}

// isErrorDetail reports whether a line is part of a multiline error in hclog's text format.
func isErrorDetail(line []byte) bool {
	detail := bytes.TrimLeft(line, " \t")
	isItem := bytes.HasPrefix(detail, []byte("* ")) || bytes.HasPrefix(detail, []byte("| "))
	return len(detail) < len(line) && (isItem || string(detail) == "error=")
}

// Log returns everything read so far.
func (r *Reader) Log() *Log {
	log := &Log{Lines: r.lines, Other: r.other, Groups: r.groups, Evicted: r.warnings.evicted,
		Partial: r.gaps > 0, Unconfirmed: r.unconfirmed, MixedZones: len(r.zones) > 1,
		UnknownZone: r.unix && r.local, Omitted: r.omitted}
	// If nothing identifies the program, its errors are still worth a report.
	unknown := r.other == "" &&
		!slices.ContainsFunc(r.streams, func(s *stream) bool { return len(s.facts) > 0 })
	log.Unrecognized = unknown
	for _, group := range r.warnings.sorted() {
		known := isServerLine(group.first.text)
		if s := group.stream; len(s.facts) == 0 && (known || unknown) {
			s.facts = append(s.facts, group.first.fact())
			s.facts[0].Text = ""
		}
		log.Unrecognized = log.Unrecognized && !known
	}
	position := slices.Repeat([]int{-1}, len(r.streams))
	for i, s := range r.streams {
		if len(r.zones) == 1 { // also for the streams that state none
			s.UTCOffset = r.zones[0]
		}
		if len(s.facts) == 0 && unknown && s.recognized {
			s.facts = append(s.facts, *s.Last) // a healthy server may log only routine lines
		} else if len(s.facts) == 0 {
			continue
		}
		log.Unrecognized = log.Unrecognized && !s.recognized
		position[i], s.Reversed = len(log.Streams), s.earlier > s.later
		log.Streams = append(log.Streams, s.Stream)
		log.SyslogOffset = cmp.Or(log.SyslogOffset, cmp.Or(s.syslogOffset, s.UTCOffset)-s.UTCOffset)
		if s.toUTC(s.Last); s.Last != nil {
			s.Last.Stream = position[i]
		}
		log.Facts = append(log.Facts, s.facts...)
		facts := log.Facts[len(log.Facts)-len(s.facts):]
		if s.Reversed {
			reverse(facts)
		}
		complete(facts)
		for j := range facts {
			s.toUTC(&facts[j])
			s.toUTC(facts[j].Prior)
			if facts[j].Stream = position[i]; facts[j].Prior != nil {
				facts[j].Prior.Stream = position[i]
			}
		}
	}
	log.Warnings = r.warnings.groups(position)
	return log
}
