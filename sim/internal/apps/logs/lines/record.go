package lines

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxLayers is the number of nested encodings that are removed from a record.
const maxLayers = 4

// All time zones are a multiple of zones apart.
const zones = 15 * time.Minute

// typeset matches a field whose quotation marks a word processor has replaced.
var typeset = regexp.MustCompile(`[={]\\?[“”]`)

// record parses a record, or several that are concatenated on one line.
func (r *Reader) record(text []byte) {
	if bytes.IndexByte(text, "“"[0]) >= 0 && !bytes.Contains(text, []byte(`{"`)) &&
		typeset.Match(text) {
		text = []byte(strings.NewReplacer("“", `"`, "”", `"`, "″", `"`).Replace(string(text)))
	}
	anchors := r.patterns.anchors
	at := anchors.find(text, messageStart(text))
	if at >= 0 && r.skips(text[at:]) {
		at = -1
	}
	for layer := 0; at >= 0 && layer < maxLayers && wrapped(text, at); layer++ {
		text = unwrap(text, r.unwrapped)
		r.unwrapped = text
		at = anchors.find(text, 0)
	}
	for len(text) > 0 {
		size := cmp.Or(nextObject(text), len(text))
		for from := 0; at >= 0 && at < size; at = anchors.find(text, from) {
			end := recordEnd(text[:size], from, at)
			r.match(text[from:end], at-from)
			from = max(end, at+1)
		}
		r.warn(text[:size])
		text, at = text[size:], at-size
	}
}

// messageStart returns the offset of the message in one of etcd's JSON records, or 0.
func messageStart(text []byte) int {
	if !bytes.HasPrefix(text, []byte(`{"level":"`)) {
		return 0
	}
	return max(0, bytes.Index(text[:min(len(text), maxPrefix)], []byte(`msg":"`)))
}

// recordEnd returns the end of the record that starts at from and has an anchor at text[at:]. That
// is the end of text, unless the timestamp of another plain-text record follows.
func recordEnd(text []byte, from, at int) int {
	if !bytes.Contains(text[from:at], []byte(`{"`)) {
		if next, ok := nextTimestamp(text, at); ok {
			return len(bytes.TrimSuffix(text[:next.begin], []byte("raft")))
		}
	}
	return len(text)
}

// nextObject returns the offset in s of a JSON object that directly follows another, or 0.
func nextObject(s []byte) int {
	for i := 0; ; {
		n := bytes.IndexByte(s[i:], '}')
		if n < 0 {
			return 0
		}
		for i += n + 1; i < len(s) && s[i] == ' '; {
			i++
		}
		if bytes.HasPrefix(s[i:], []byte(`{"`)) {
			return i
		}
	}
}

// match adds the fact for the first pattern that matches at or after text[at:].
func (r *Reader) match(text []byte, at int) {
	anchors, gaps := r.patterns.anchors, r.gaps
	for ; at >= 0; at = anchors.find(text, at+1) {
		for w := anchors.match(text[at:], 0); w >= 0; w = anchors.match(text[at:], w+1) {
			fact := Fact{Line: r.line, Gaps: gaps}
			begin, end := r.patterns.matchers[w].read(text, at, &fact, &r.names)
			switch {
			case end < 0 || fact.isRoutine():
			case r.isCutOff(text, begin, end, &fact), string(text[end:]) == ">": // as in less
				r.gaps++
			case fact.Kind == 0:
				r.other = cmp.Or(r.other, fact.Text)
			default:
				r.noteUnconfirmed(text, &fact)
				r.add(text, begin, end, &fact)
				if fact.Text == FailedStart {
					r.add(text, begin, end, &Fact{Kind: Exited, Line: r.line, Gaps: gaps})
				}
				return
			}
		}
	}
}

// isRoutine reports whether a line matches a pattern but has no such meaning: the writer closed the
// connection itself, the transfer has no target, or the signal does not stop the process.
func (f *Fact) isRoutine() bool {
	switch f.Kind {
	case PeerUnreachable, ConnectionLost:
		return strings.HasSuffix(f.Text, "canceled") || slices.Contains(closedLocally, f.Text)
	case TransferStarted:
		return f.Peer == "<nil>"
	case Stopping:
		namesSignal := f.Text != "" && f.Text != Leave && f.Text != Seal
		return namesSignal && Signal(f.Text) == ""
	}
	return false
}

// closedLocally lists the errors of a connection that the writer itself has closed.
var closedLocally = []string{
	"connection closed", "transport shutdown", "use of closed network connection",
}

// Values of Text that qualify a stop or a start.
const (
	Leave       = "leave"        // a Consul or Nomad server leaves its cluster
	Seal        = "seal"         // Vault stops Raft, but its process may keep running
	RaftStart   = "raft start"   // Raft started, possibly in a process that was already running
	NewProcess  = "new process"  // the line shows only that the process ID has changed
	FailedStart = "failed start" // the line also shows an exit
)

// Signal returns the name of a signal that stops a server, given its Go string or number, or "".
func Signal(logged string) string {
	return map[string]string{"terminated": "SIGTERM", "15": "SIGTERM", "interrupt": "SIGINT",
		"2": "SIGINT", "quit": "SIGQUIT"}[logged]
}

func (f *Fact) setTime(at timestamp) {
	f.At, f.Resolution, f.local, f.clockOnly = at.at, at.resolution, at.local, at.clockOnly
}

// streamOf returns the stream and the timestamp of a record whose message is text[begin:end].
func (r *Reader) streamOf(text []byte, begin, end int) (*stream, timestamp) {
	at, name := timeAndHost(text, begin, end)
	if name == nil {
		name, _ = cutColumn(text)
	}
	if r.latest != nil && at.resolution == 0 && name == nil {
		return r.latest, at
	}
	if name == nil {
		name = trailingName(text, end)
	} else if r.isStray(name) {
		name = nil
	}
	s := r.stream(cmp.Or(r.names.intern(name), r.heading))
	if at.resolution > 0 && !at.local {
		if s.UTCOffset = at.offset; len(r.zones) < 2 && !slices.Contains(r.zones, at.offset) {
			r.zones = append(r.zones, at.offset)
		}
	}
	s.dated = s.dated || at.resolution > 0 && !at.clockOnly
	r.unix, r.local = r.unix || at.unix, r.local || at.local
	s.syslogOffset = cmp.Or(at.syslogOffset, s.syslogOffset)
	return s, at
}

// noteLastLine extends a stream to a record near the end of the file. A server's line becomes a
// fact if it shows a restart: it comes long after a stop, or from another process.
func (r *Reader) noteLastLine(text []byte) {
	_, level := levelOf(text)
	_, _, begin, end := messageIn(text, level)
	if at, _ := timeAndHost(text, begin, end); at.resolution == 0 || at.end >= len(text) {
		return
	}
	s, at := r.streamOf(text, begin, end)
	s.LastLine, s.recognized = r.line, s.recognized || isServerLine(text)
	if s.Last == nil || !at.at.Before(s.Last.At) || at.at.Year() != s.Last.At.Year() {
		s.Last = &Fact{Kind: Warning, Line: r.line}
		s.Last.setTime(at)
		if !s.stopped.IsZero() && at.at.Sub(s.stopped) > MaxShutdown && isServerLine(text) {
			s.add(s.Last)
		}
		if s.isNewProcess(processIn(text)) && s.exitAt(r.line) == nil {
			started := *s.Last
			started.Kind, started.Text, s.process = Started, NewProcess, nil
			s.add(&started)
		}
		s.Last.Text = string(text[:min(len(text), maxHeader)])
	}
}

// processIn returns the program and process ID in a syslog header, such as "etcd[12", or nil.
func processIn(text []byte) []byte {
	header, _, found := bytes.Cut(text[:min(len(text), maxHeader)], []byte("]: "))
	if i := bytes.LastIndexByte(header, '['); !found || i < 1 || !digits(header[i+1:]) {
		return nil
	}
	return header[bytes.LastIndexByte(header, ' ')+1:]
}

// isProgram reports whether process has the name of the last fact's process, if that is known.
func (s *stream) isProgram(process []byte) bool {
	return bytes.HasPrefix(process, s.process[:bytes.IndexByte(s.process, '[')+1])
}

// isNewProcess reports whether process runs the program of the last fact under another process ID.
func (s *stream) isNewProcess(process []byte) bool {
	return s.process != nil && !bytes.Equal(process, s.process) && s.isProgram(process)
}

func (r *Reader) add(text []byte, begin, end int, fact *Fact) {
	s, at := r.streamOf(text, begin, end)
	fact.setTime(at)
	process := processIn(text[:begin])
	if fact.Kind == Stopping && !s.isProgram(process) && bytes.HasPrefix(process, []byte("vault")) {
		return // the Raft node is that of another program on the same host, such as Consul
	}
	s.process = bytes.Clone(process)
	channel, _ := keyed(text[begin:], []byte("channel")) // a Raft group in Hyperledger Fabric
	if raft := r.names.intern(channel); raft != "" &&
		len(r.groups) < maxStreams && !slices.Contains(r.groups, raft) {
		r.groups = append(r.groups, raft)
	}
	if r.latest = s; at.resolution == 0 {
		r.inferTime(fact, s)
	}
	for _, found := range r.names.found {
		s.add(&Fact{Kind: PeerAddress, Line: fact.Line, At: fact.At, Resolution: fact.Resolution,
			local: fact.local, Peer: found.Name, Text: found.Address})
	}
	r.names.found = r.names.found[:0]
	if r.flood.facts++; fact.Kind.isMilestone() {
		r.flood.milestones++
		clear(r.flood.repeats)
	}
	if s.warning.line < r.flood.skipped {
		s.warning.level, s.prior = 0, nil // it may not be the latest
	}
	s.add(fact)
	r.omitted += s.trim(capacity / len(r.streams))
}

// inferTime dates a fact whose line has no timestamp. A program announces a start or a signal just
// before it acts, so those take the next line's time. Others, such as a panic, take the previous
// line's.
func (r *Reader) inferTime(fact *Fact, s *stream) {
	if fact.Kind == Started || fact.Kind == Stopping {
		r.undated = s
	} else if at, ok := r.previousTime(); ok {
		fact.setTime(at)
		fact.Undated = true
	}
}

// previousTime returns the timestamp of the previous line, unless another host wrote it.
func (r *Reader) previousTime() (timestamp, bool) {
	before, _ := cutColumn(r.previous)
	if host, _ := cutColumn(r.rest); !bytes.Equal(host, before) {
		return timestamp{}, false
	}
	return firstTimestamp(r.previous)
}

// dateUndated gives the time of a record to the facts that wait for one.
func (r *Reader) dateUndated(record []byte) {
	if at, ok := firstTimestamp(record); ok {
		facts := r.undated.facts
		for i := len(facts) - 1; i >= 0 && facts[i].Resolution == 0; i-- {
			if facts[i].Kind == Exited && i < len(facts)-1 {
				break // an exit gets no time from the lines of a later start
			}
			facts[i].setTime(at)
			facts[i].Undated = facts[i].Kind == Exited
		}
		r.undated = nil
	}
}

func firstTimestamp(record []byte) (timestamp, bool) {
	at, ok := nextTimestamp(record[:min(len(record), 2*maxHeader)], 0)
	if front := record[:at.begin]; bytes.HasSuffix(front, []byte(", built ")) ||
		bytes.Contains(front, []byte("Build Date: ")) { // in a startup banner
		return timestamp{}, false
	}
	return at, ok
}

// timeAndHost returns the timestamp and host of a record whose message is text[begin:end].
func timeAndHost(text []byte, begin, end int) (timestamp, []byte) {
	h, ok := headerOf(text[:begin])
	if !ok {
		return fallbackTime(text, begin, end)
	}
	outer := h.first
	if isDockerJSON(text) {
		outer, _ = nextTimestamp(text, end)
	}
	if year := h.own.at.Year(); h.first.at.Year() == 0 && year != 0 {
		lead := h.first.at.AddDate(year, 0, 0).Sub(h.own.at).Round(zones)
		if lead.Abs() <= 14*time.Hour {
			h.own.syslogOffset = lead
		}
	}
	return h.own.refined(outer), h.name()
}

// fallbackTime returns the time of a record that has no dated timestamp before its message.
func fallbackTime(text []byte, begin, end int) (timestamp, []byte) {
	// A prefix may precede a JSON record whose timestamp follows its message.
	object := max(0, bytes.Index(text[:begin], []byte(`{"`)))
	h := header{front: text[:object], first: timestamp{begin: object, end: object}}
	if at, ok := epoch(text); ok {
		return at, h.name()
	}
	if at, ok := nextTimestamp(text, end); ok {
		return at, h.name()
	}
	if at, ok := nextClock(text[:begin]); ok {
		h = header{front: text[:begin], first: at, own: at}
		return at, h.name()
	}
	return timestamp{}, nil
}

// refined adds to a whole-second timestamp the fraction of another on the same line, which was
// written slightly later and may be in another time zone.
func (s timestamp) refined(by timestamp) timestamp {
	if s.resolution < time.Second || by.resolution >= time.Second || by.resolution == 0 {
		return s
	}
	later := by.at.Sub(s.at) % zones
	if later < 0 {
		later += zones
	}
	if later < time.Second {
		s.at, s.resolution = s.at.Add(later), by.resolution
	}
	return s
}
