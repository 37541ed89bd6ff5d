package lines

import (
	"bytes"
	"errors"
	"io"
)

const (
	// room is how much of a file is in memory.
	room = 256 << 10
	// longest is how long a record may be that goes over several lines.
	longest = 64 << 10
	// narrowest is the least width at which a terminal is taken to have broken lines.
	narrowest = 60
	// mostStreams is how many names the streams of a file can have.
	mostStreams = 256
)

// A Reader reads files one after the other. Its zero value is ready.
type Reader struct {
	known   *vocabulary
	buffer  []byte
	names   names
	streams []*stream
	lines   uint64
	other   string
	rafts   []string

	// Of the file that is being read.
	file   string
	first  int // of its streams
	line   int // that the record begins with
	end    byte
	widest int    // of its lines so far
	joined []byte // a record of several lines
	plain  []byte // a record out of its envelope
	latest *stream
	under  string  // the heading above, which names a server
	before []byte  // the record in front of this one, while it is in the buffer
	waits  *stream // whose last fact gets the time of the next line that has one; nil for none
}

// Read reads a file to its end. It may be packed by gzip, and in UTF-16. After an error the Reader
// has what the file says until then.
func (r *Reader) Read(name string, from io.Reader) error {
	if r.known == nil {
		r.known = learn()
	}
	if r.buffer == nil {
		r.buffer = make([]byte, room)
	}
	r.file, r.first, r.line, r.end, r.widest = name, len(r.streams), 1, '\n', 0
	r.latest, r.waits, r.under, r.names.located = nil, nil, "", nil

	in, err := plain(from)
	for n := 0; err == nil; {
		var more int
		more, err = in.Read(r.buffer[n:])
		if n += more; n >= room/2 || err != nil {
			n = copy(r.buffer, r.take(r.buffer[:n], err != nil))
		}
	}
	r.lines += uint64(r.line - 1)
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// take reads the records in text, and returns the rest: a record at the end to which there may be
// more, unless this is the last of the file.
func (r *Reader) take(text []byte, last bool) []byte {
	has := func(end byte) bool { return bytes.IndexByte(text, end) >= 0 }
	if r.line == 1 && !has('\n') && has('\r') {
		r.end = '\r'
	}
	done := r.read(text, last)
	if done == 0 && len(text) > room-longest {
		done = r.read(text[:lastRecord(text)], true)
	}
	if last && len(text) > 0 && text[len(text)-1] != r.end {
		r.line++
	}
	return text[done:]
}

// lastRecord returns where the last of several records in a line begins; its end if there is one.
func lastRecord(line []byte) int {
	if i := bytes.LastIndex(line, []byte("}{")); i >= 0 {
		return i + 1
	}
	last := len(line)
	for at, ok := nextStamp(line, last/2); ok; at, ok = nextStamp(line, at.end) {
		last = at.begin
	}
	return last
}

// read reads the records that it can see to their end, and returns how much of the text they take.
func (r *Reader) read(text []byte, last bool) (done int) {
	for r.before = nil; done < len(text); {
		record, size := r.next(text[done:], last)
		if size == 0 {
			break
		}
		if name := heading(record); name != nil && len(bytes.Trim(r.before, " `")) == 0 {
			r.under, r.latest = r.names.of(name), nil
		}
		r.date(record)
		r.record(record)
		r.before = record
		r.line += bytes.Count(text[done:done+size], []byte{r.end})
		done += size
	}
	return done
}

// next returns the record that text begins with, and its size there with the ends of its lines.
func (r *Reader) next(text []byte, last bool) (record []byte, size int) {
	record, size = r.cut(text, last)
	r.widest = max(r.widest, len(record))
	line := record
	for len(record) > 0 && len(record) < longest {
		rest := text[size:]
		if len(rest) < headers && !last {
			return nil, 0
		}
		if len(rest) == 0 || begins(rest, record[0] == '{') {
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
		r.joined = append(r.joined, more...)
		record, line, size = r.joined, more, size+n
	}
	return record, size
}

// cut returns the line that text begins with, and its size with its end.
func (r *Reader) cut(text []byte, last bool) (line []byte, size int) {
	n := bytes.IndexByte(text, r.end)
	switch {
	case n >= 0:
		return bytes.TrimSuffix(text[:n], []byte("\r")), n + 1
	case last:
		return text, len(text)
	}
	return nil, 0
}

// headers is within how many bytes of a record its time begins.
const headers = 100

// begins reports whether a record begins with text: an object, or what has a time in front. Within
// an object, times stand in quotation marks.
func begins(text []byte, within bool) bool {
	if text[0] == '{' {
		return true
	}
	text = text[:min(len(text), headers)]
	if end := bytes.IndexByte(text, '\n'); end >= 0 {
		text = text[:end]
	}
	if within {
		at, ok := nextStamp(text, 0)
		return ok && at.begin == 0 && at.end < len(text) && text[at.end] != '"'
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

// continues reports whether a line that no record begins with is a part of the one before it: of an
// object that has not ended, or since the line in front is as wide as a terminal. Of records
// without a time, nothing tells where the next one begins.
func (r *Reader) continues(record, line, more []byte) bool {
	if len(more) > 0 && record[0] == '{' {
		return record[len(record)-1] != '}'
	}
	wide := len(line) == r.widest && len(line) >= narrowest
	own := bytes.HasPrefix(more, []byte("==> ")) || bytes.HasPrefix(more, []byte("panic: ")) ||
		bytes.HasPrefix(more, []byte("..."))
	return len(more) > 0 && wide && !own && begins(record, false)
}

// stream returns the stream of the file that has a name.
func (r *Reader) stream(name string) *stream {
	for i := r.first; i < len(r.streams); i++ {
		if r.streams[i].Name == name {
			return r.streams[i]
		}
	}
	if len(r.streams)-r.first >= mostStreams && name != "" {
		return r.stream("")
	}
	r.streams = append(r.streams, &stream{Stream: Stream{File: r.file, Name: name}})
	return r.streams[len(r.streams)-1]
}

// Log returns what was read so far.
func (r *Reader) Log() *Log {
	log := &Log{Lines: r.lines, Other: r.other, Rafts: r.rafts}
	for i, s := range r.streams {
		log.Streams = append(log.Streams, s.Stream)
		first := len(log.Facts)
		log.Facts = append(log.Facts, s.facts...)
		facts := log.Facts[first:]
		if s.earlier > s.later {
			turn(facts)
		}
		complete(facts)
		for j := range facts {
			facts[j].Stream = i
		}
	}
	return log
}
