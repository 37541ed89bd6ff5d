package lines

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// A WarningGroup counts the errors or warnings of one stream that have the same level and the same
// text apart from numbers and identifiers.
type WarningGroup struct {
	Key         uint64 // equal for the same message in different streams
	File, Host  string
	First, Last Fact
	Count       int
	Harmless    bool
}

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

// serverMarkers identify a line as written by a supported server, as opposed to a client of one.
var serverMarkers = []string{
	`"caller":"etcdserver/`, `"caller":"etcdmain/`, `"caller":"embed/`, `"caller":"rafthttp/`,
	`"caller":"wal/`, `"caller":"mvcc/`, `"caller":"backend/`, `"caller":"membership/`,
	"| etcdserver", "| etcdmain", "| embed", "| rafthttp", "| wal", "| mvcc", "| snap", " etcd[",
	" raft: ", ".raft: ", `raft","@timestamp"`, " agent.server", " consul: ", " nomad: ",
	" core: ", " consul[", " nomad[", " vault[", " k3s[", " rke2[", " etcd: ",
	" agent: ", "took too long", "A tick missed to fire", "sending buffer is full", " etcd2[",
	" wal: ", " rafthttp: ", " etcdmain: ", "| pkg/", " raft-net: ",
}

func isServerLine(text []byte) bool {
	has := func(marker string) bool { return bytes.Contains(text, []byte(marker)) }
	return slices.ContainsFunc(serverMarkers, has)
}

const (
	maxKey    = 400  // the number of bytes of a message that determine its group
	maxSample = 1000 // the number of bytes kept of a line
	// The table has tableSets*tableWays slots. A new group that finds its set full evicts the
	// least important one, so that memory is constant even if every line is different.
	tableSets, tableWays = 512, 8
)

// An occurrence is one warning. Parsing timestamps is costly and few occurrences are reported, so
// the time is usually left in the text.
type occurrence struct {
	line  int
	level Level
	text  []byte
	at    timestamp // of the preceding line, if text has none
}

func (o *occurrence) set(line int, level Level, text []byte, at timestamp) {
	o.line, o.level, o.text, o.at = line, level, appendSample(o.text[:0], text), at
}

func (o *occurrence) fact() Fact {
	_, level := levelOf(o.text)
	_, _, begin, end := messageIn(o.text, level)
	own, _ := timeAndHost(o.text, begin, end)
	f := Fact{Kind: Warning, Level: o.level, Line: o.line, Text: string(o.text)}
	f.setTime(cmp.Or(o.at, own))
	f.Undated = own.resolution == 0
	return f
}

// A slot holds one group while the logs are being read.
type slot struct {
	key         uint64
	stream      *stream
	count       int
	first, last occurrence // last is set only if count > 1
	harmless    bool
}

type warningTable struct {
	slots []slot
	// The tag and weight of each slot are kept apart from it, so that a search touches little
	// memory. The weight orders slots for eviction: fatal lines, then errors, then by count.
	tags    []uint64
	weights []int32
	evicted int
	level   Level // of the last group that was added
}

// add counts a line in its group, and returns the group's slot.
func (t *warningTable) add(key uint64, s *stream, level Level) *slot {
	if t.slots == nil {
		const size = tableSets * tableWays
		t.slots, t.tags, t.weights = make([]slot, size), make([]uint64, size), make([]int32, size)
	}
	tag := key + uint64(s.index)<<32
	set := int(tag >> 32 % tableSets * tableWays)
	i := set + slices.Index(t.tags[set:set+tableWays], tag)
	if i < set {
		weights := t.weights[set : set+tableWays]
		i = set + slices.Index(weights, slices.Min(weights))
		t.evicted += t.slots[i].count
		t.tags[i], t.slots[i].count, t.level = tag, 0, level
	}
	group := &t.slots[i]
	group.key, group.stream = key, s
	group.count++
	t.weights[i] = int32(min(group.count, 1<<24)<<3) + int32(level)
	switch level {
	case Error:
		t.weights[i] += 1 << 28
	case Fatal:
		t.weights[i] = 1 << 30
	}
	return group
}

// warn counts a record if it is an error or a warning.
func (r *Reader) warn(text []byte) {
	level, header := r.header.level, len(r.header.text)
	cached := level != 0 && r.header.matches(text, header)
	if !cached {
		level, header = levelOf(text)
	}
	exit := r.latest.exitAt(r.line)
	isExit := level <= Info && exit != nil
	if isExit || level == 0 && r.precedesExit(text) {
		level = Unleveled
	}
	isRoutine := level == 0 || level == Info && r.patterns.failures.find(text, header) < 0
	if isRoutine || exit == nil && r.skipsWarning(level) {
		return
	}
	for layer := 0; !cached && layer < maxLayers && hasEscapedHeader(text, header); layer++ {
		r.unwrapped = unwrap(text, r.unwrapped)
		text = r.unwrapped
		_, header = levelOf(text)
	}
	message, cause, begin, end := messageIn(text, header)
	if !bytes.ContainsFunc(message, unicode.IsLetter) || end == begin && isCutJSON(text, message) {
		return // the line is cut off before its message
	}
	if !cached && !r.header.matches(text, header) { // errors and warnings often alternate
		r.header, r.spare = r.spare, r.header
	}
	s, at := r.header.stream, timestamp{}
	if level == Fatal || !cached && !r.header.matches(text, header) {
		if s, at = r.streamOf(text, begin, end); at.resolution > 0 {
			r.header.set(text, header, s, level)
		} else {
			at, _ = r.previousTime()
		}
	}
	group := r.warnings.add(hashWords(hashWords(uint64(level), message), cause), s, level)
	if group.count == 1 {
		group.first.set(r.line, level, text, at)
		group.harmless = level < Fatal && r.patterns.harmless.find(message, 0) >= 0
	} else {
		group.last.set(r.line, level, text, at)
	}
	if group.harmless || level == Info {
		return
	}
	s.warning.set(r.line, level, text, at)
	if s.prior = nil; exit != nil {
		exit.Prior = s.priorWarning()
	} else if level == Fatal && s.endsWith(text) {
		f := s.warning.fact()
		f.Kind, f.Level, f.Text, r.latest = Exited, 0, "", s
		s.add(&f)
		r.omitted += s.trim(capacity / len(r.streams))
	}
}

// hasEscapedHeader reports whether a record is a string inside another, up to its level.
func hasEscapedHeader(text []byte, header int) bool {
	return isDockerJSON(text) || bytes.Contains(text[:header], []byte(`{\`))
}

// isCutJSON reports whether a record, of which rest follows the level, is an unterminated object.
func isCutJSON(text, rest []byte) bool {
	return text[len(text)-1] != '}' &&
		(text[0] == '{' || bytes.HasPrefix(rest[len(firstLetters(rest)):], []byte(`","`)))
}

// precedesExit reports whether systemd logs next that the server that wrote text has failed.
// etcd 3.3 and earlier send the level to journald as a priority, which journalctl does not print.
func (r *Reader) precedesExit(text []byte) bool {
	_, rest, _ := bytes.Cut(r.rest, []byte{r.newline})
	if next, _ := r.cut(rest, true); bytes.HasSuffix(next, []byte("status=1/FAILURE")) {
		program, _, _ := bytes.Cut(processIn(text), []byte("["))
		_, host := timeAndHost(text, len(text), len(text))
		return isServerLine(text) && bytes.Contains(next, fmt.Appendf(nil, "%s systemd[", host)) &&
			bytes.Contains(next, fmt.Appendf(nil, " %s.service: ", program))
	}
	return false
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
	c.stream, c.text, c.first, c.own = s, append(c.text[:0], text[:size]...), h.first, h.own
	c.level = 0
	if (level == Warn || level == Error) && bytes.IndexByte(c.text, '{') < 0 {
		c.level = level
	}
	// A collector may put the host elsewhere. A header without a timestamp is that of JSON.
	if trailingName(text, size) != nil || c.own.resolution == 0 && text[0] != '{' {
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

// endsWith reports whether a fatal line was written by the stream's server. A system log also has
// the fatal lines of other programs.
func (s *stream) endsWith(line []byte) bool {
	_, own := cutColumn(line)
	unprefixed := bytes.HasPrefix(own, []byte(`{"level"`)) || isCrash(own[payloadIn(own):])
	return unprefixed && len(s.facts) > 0 || isServerLine(line)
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

// appendSample appends text to b, leaving out its middle if it is too long.
func appendSample(b, text []byte) []byte {
	const tail = 300
	if len(text) <= maxSample {
		return append(b, text...)
	}
	b = append(append(b, text[:maxSample-tail]...), " ... "...)
	return append(b, text[len(text)-tail:]...)
}

// groups returns the groups in the order of their streams and first lines. position maps the index
// of a stream to its index in Log.Streams.
func (t *warningTable) groups(position []int) (all []WarningGroup) {
	for _, s := range t.sorted() {
		g := WarningGroup{Key: s.key, File: s.stream.File, Host: s.stream.Name, Count: s.count,
			First: s.first.fact(), Harmless: s.harmless}
		if g.Last = g.First; s.count > 1 {
			g.Last = s.last.fact()
		}
		s.stream.toUTC(&g.First)
		s.stream.toUTC(&g.Last)
		g.First.Stream, g.Last.Stream = position[s.stream.index], position[s.stream.index]
		all = append(all, g)
	}
	return all
}

func (t *warningTable) sorted() (used []*slot) {
	for i := range t.slots {
		if t.slots[i].count > 0 {
			used = append(used, &t.slots[i])
		}
	}
	slices.SortStableFunc(used, func(a, b *slot) int {
		return cmp.Or(a.stream.index-b.stream.index, a.first.line-b.first.line)
	})
	return used
}

// Quote returns the message of a Warning without its timestamp and level. For a JSON record it
// appends the error to the message, and returns the other fields as key=value.
func (f *Fact) Quote() (quote string, fields []string) {
	text := stripColors([]byte(f.Text), nil)
	text, _, _ = bytes.Cut(text, []byte(`","stream":"std`)) // the rest of Docker's envelope
	_, level := levelOf(text)
	message, cause, begin, end := messageIn(text, level)
	if at := payloadIn(text); at > 0 && at <= level && end == begin {
		message = unescape(text[level:max(level, at+len(payload.Find(text[at:])))], nil)
	}
	quote = strings.TrimSuffix(string(bytes.TrimLeft(message, " \t\"]`")), "**")
	if len(cause) > 0 {
		if quote += ` error="` + string(cause); bytes.HasSuffix(text, cause) {
			return strings.Map(visible, quote), nil // the line is cut off
		}
		quote += `"`
	}
	for rest := text[min(end+1, len(text)):]; end > begin; {
		key, value, ok := bytes.Cut(rest, []byte(`":`))
		name, isField := bytes.CutPrefix(key, []byte(`,"`))
		d := json.NewDecoder(bytes.NewReader(value))
		err := d.Decode(new(json.RawMessage))
		n := int(d.InputOffset())
		isWhole := err == nil && bytes.IndexAny(value[n:], ",}") == 0
		if !ok || !isField || !isWhole {
			break // the value may be cut off or redacted
		}
		if !slices.Contains(unquotedFields, string(name)) && name[0] != '@' {
			fields = append(fields, strings.Map(visible, string(name)+"="+string(value[:n])))
		}
		rest = value[n:]
	}
	escapes := strings.NewReplacer(`\u003e`, ">", `\u003c`, "<", `\u0026`, "&") // encoding/json's
	return strings.Map(visible, strings.Join(strings.Fields(escapes.Replace(quote)), " ")), fields
}

// payload matches the contents of a string whose inner quotation marks may have been unescaped.
var payload = regexp.MustCompile(`^(\\.|="[^"]*"|[^"])*`)

var unquotedFields = []string{"", "error", "stacktrace", "logger", "caller", "local-member-id"}
