package lines

import (
	"bytes"
	"regexp"
	"unicode"
)

// harmless lists warnings that healthy servers log at startup, at shutdown, or when they reconnect.
var harmless = []string{
	"simple token is not cryptographically signed", "Running http and grpc server on single port",
	"Failed to detect schema version", "failed to update storage version", "detect default host",
	"check file permission", "is already initialized as", "invalid file/dir lost+found",
	"has been already initialized", "no data-dir provided", "'data-dir' was empty",
	"it isn't recommended to use default name", "is deprecated", "be deprecated", "Deprecated",
	"closed TCP streaming", "closed an existing TCP streaming", "established TCP streaming",
	"stopped TCP streaming", "started stream writer", "stopped stream reader", "stopping listening",
	"secure grpc server due to error", "bootstrap_expect > 0", "forgot to set Type=notify",
	"no `api_addr` value specified", "mTLS is not configured", "] rejected Msg", "] rejected vote",
}

// failures are phrases for which a line is reported even at level INFO. etcd 3.3 logs rejected
// TLS connections at that level, for example.
var failures = []string{
	"failed to", "Failed to", " failed:", "unable to", "Unable to", " cannot ", "could not",
	`(error "`, ` error="`, `"error":"`, " mismatch", " failed ", " failed,", "timed out",
	"EventMemberLeave", "EventMemberFailed", "permission denied", "connection refused",
	"rejected connection", "no route to host", "i/o timeout", "no such host", "context deadline",
	"too long", "emoved ourself",
	`"msg":"trace[`, "restore progress", // logged only for a slow request and a slow restore
}

// warn counts a record if it is an error or a warning.
func (r *Reader) warn(text []byte) {
	level := r.header.level
	header := len(r.header.text)
	cached := level != 0 && r.header.matches(text, header)
	if !cached {
		level, header = levelOf(text)
	}
	exit := r.latest.exitAt(r.line)
	isExit := level <= Info && exit != nil
	if isExit || (level == 0 && r.precedesExit(text)) {
		level = Unleveled
	}
	isRoutine := level == 0 || (level == Info && r.patterns.failures.find(text, header) < 0)
	if isRoutine || (exit == nil && r.skipsWarning(level)) {
		return
	}
	for layer := 0; !cached && layer < maxLayers && hasEscapedHeader(text, header); layer++ {
		r.unwrapped = unwrap(text, r.unwrapped)
		text = r.unwrapped
		_, header = levelOf(text)
	}
	message, cause, begin, end := messageIn(text, header)
	if !bytes.ContainsFunc(message, unicode.IsLetter) ||
		(end == begin && isCutJSON(text, message)) {
		return // the line is cut off before its message
	}
	if !cached && !r.header.matches(text, header) { // errors and warnings often alternate
		r.header, r.spare = r.spare, r.header
	}
	s := r.header.stream
	at := timestamp{}
	if level == Fatal || (!cached && !r.header.matches(text, header)) {
		s, at = r.streamOf(text, begin, end)
		if at.resolution > 0 {
			r.header.set(text, header, s, level)
		} else {
			at, _ = r.previousTime()
		}
	}
	group := r.warnings.add(hashWords(hashWords(uint64(level), message), cause), s, level)
	if group.count == 1 {
		group.first.set(r.line, level, text, at)
		group.harmless = level < Fatal &&
			(r.patterns.harmless.find(message, 0) >= 0 || isListenerClosed(message, cause))
	} else {
		group.last.set(r.line, level, text, at)
	}
	if group.harmless || level == Info {
		return
	}
	s.warning.set(r.line, level, text, at)
	s.prior = nil
	if exit != nil {
		exit.Prior = s.priorWarning()
	} else if level == Fatal && s.endsWith(text) {
		f := s.warning.fact()
		f.Kind = Exited
		f.Level = 0
		f.Text = ""
		r.latest = s
		s.add(&f)
		r.omitted += s.trim(capacity / len(r.streams))
	}
}

// closedListener matches the errors with which etcd's listeners return after it has closed them.
var closedListener = regexp.MustCompile(`: [Ss]erver closed|use of closed network connection`)

// isListenerClosed reports whether an error is one that etcd 3.7 logs at every stop.
func isListenerClosed(message, cause []byte) bool {
	return bytes.Contains(message, []byte("setting up serving from embedded etcd failed")) &&
		(closedListener.Match(cause) || closedListener.Match(message))
}

// hasEscapedHeader reports whether a record is a string inside another, up to its level.
func hasEscapedHeader(text []byte, header int) bool {
	return isEscapedByDocker(text) || bytes.Contains(text[:header], []byte(`{\`))
}

// isCutJSON reports whether a record, of which rest follows the level, is an unterminated object.
func isCutJSON(text, rest []byte) bool {
	return text[len(text)-1] != '}' &&
		(text[0] == '{' || bytes.HasPrefix(rest[len(firstLetters(rest)):], []byte(`","`)))
}

// A headerCache remembers the stream of a recent warning. A record that starts with the same bytes,
// apart from its timestamps, belongs to the same stream.
type headerCache struct {
	stream     *stream // nil if the cache is empty
	text       []byte
	first, own timestamp
	level      Level // if text determines it
}

func (c *headerCache) set(text []byte, size int, s *stream, level Level) {
	h, _ := headerOf(text[:size])
	c.stream = s
	c.text = append(c.text[:0], text[:size]...)
	c.first = h.first
	c.own = h.own
	c.level = 0
	if (level == Warn || level == Error) && bytes.IndexByte(c.text, '{') < 0 {
		c.level = level
	}
	// A collector may put the host elsewhere. A header without a timestamp is that of JSON.
	if trailingName(text, size) != nil || (c.own.resolution == 0 && text[0] != '{') {
		c.stream = nil
	}
}

func (c *headerCache) matches(text []byte, size int) bool {
	equal := func(from, to int) bool {
		return from >= to || bytes.Equal(text[from:to], c.text[from:to])
	}
	if c.stream == nil || size != len(c.text) || size > len(text) {
		return false
	}
	return equal(0, c.first.begin) && equal(c.first.end, c.own.begin) && equal(c.own.end, size)
}

// messageIn returns the message of a record whose level ends at text[level:], and its bounds. For
// JSON it also returns the error field.
func messageIn(text []byte, level int) (message, cause []byte, begin, end int) {
	if bytes.IndexByte(text[:level], '{') >= 0 {
		for _, key := range [...]string{`msg":"`, `message":"`} {
			if i := bytes.Index(text[level:], []byte(key)); i >= 0 {
				begin = level + i + len(key)
				message = stringAt(text[begin-1:])
				end = begin + len(message)
				if i := bytes.Index(text[end:], []byte(`error":"`)); i >= 0 {
					cause = stringAt(text[end+i+len(`error":`):])
				}
				return message, cause, begin, end
			}
		}
	}
	return text[level:], nil, level, level
}

// stringAt returns the contents of the JSON string that s starts with, even if it is cut off.
func stringAt(s []byte) []byte {
	if value, ok := valueIn(s); ok {
		return value
	}
	return s[1:]
}
