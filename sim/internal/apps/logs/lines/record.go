package lines

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"
)

// record reads what a record says, or several that stand in one line.
func (r *Reader) record(text []byte) {
	const unbroken = "\u00a0" // web pages have such blanks
	if bytes.IndexByte(text, unbroken[0]) >= 0 {
		text = bytes.ReplaceAll(text, []byte(unbroken), []byte(" "))
	}
	anchors := r.known.anchors
	at := anchors.find(text, 0)
	for layer := 0; at >= 0 && layer < 4 && wrapped(text, at); layer++ {
		text = unwrap(text, r.plain)
		r.plain = text
		at = anchors.find(text, 0)
	}
	for from := 0; at >= 0; at = anchors.find(text, from) {
		begin, end := around(text, from, at)
		r.say(text[begin:end], at-begin)
		from = max(end, at+1)
	}
}

// around returns where the record begins and ends in which the words at text[at:] stand. Most often
// that is all of text, but lines can be glued together: objects, or others that begin with a time.
func around(text []byte, from, at int) (begin, end int) {
	begin = from
	for next := nextObject(text[begin:at]); next > 0; next = nextObject(text[begin:at]) {
		begin += next
	}
	if next := nextObject(text[at:]); next > 0 {
		return begin, at + next
	}
	if !bytes.Contains(text[begin:at], []byte(`{"`)) {
		if next, ok := nextStamp(text, at); ok {
			return begin, len(bytes.TrimSuffix(text[:next.begin], []byte("raft")))
		}
	}
	return begin, len(text)
}

// nextObject returns where an object begins in s right behind another one; 0 if none does.
func nextObject(s []byte) int {
	for i := 0; ; {
		n := bytes.Index(s[i:], []byte(`{"`))
		if n < 0 {
			return 0
		}
		i += n
		if before := bytes.TrimRight(s[:i], " "); len(before) > 0 && before[len(before)-1] == '}' {
			return i
		}
		i += 2
	}
}

// say reads the first words of a record that it knows, those at text[at:] or behind them.
func (r *Reader) say(text []byte, at int) {
	anchors := r.known.anchors
	for ; at >= 0; at = anchors.find(text, at+1) {
		for w := anchors.match(text[at:], 0); w >= 0; w = anchors.match(text[at:], w+1) {
			fact := Fact{Line: r.line}
			begin, end := r.known.forms[w].read(text, at, &fact, &r.names)
			switch {
			case end < 0 || fact.isOwnDoing():
			case fact.Kind == 0:
				r.other = cmp.Or(r.other, fact.Text)
			default:
				r.add(text, begin, end, &fact)
				return
			}
		}
	}
}

// isOwnDoing reports whether a connection ended since the writer closed it.
func (f *Fact) isOwnDoing() bool {
	return (f.Kind == Unreached || f.Kind == Closed) && strings.HasSuffix(f.Text, "canceled")
}

// hasMessage reports whether the Text of a Stopping fact is a message, as opposed to being empty or
// the name of a signal.
func (f *Fact) hasMessage() bool { return f.paraphrased || strings.Contains(f.Text, " ") }

// GaveUp reports whether the process of a Stopping fact exited by itself, for the reason in Text.
// Otherwise it was told to stop.
func (f *Fact) GaveUp() bool {
	return f.paraphrased || f.hasMessage() && !strings.Contains(f.Text, "signal")
}

func (r *Reader) add(text []byte, begin, end int, fact *Fact) {
	if fact.Kind == Unreached { // read tcp 10.0.0.1:55032->10.0.0.2:8300: i/o timeout
		connection := between(text[begin:], " tcp ", "->")
		fact.From = r.names.of(connection[:max(0, bytes.LastIndexByte(connection, ':'))])
	}
	at, name := when(text, begin, end)
	if name == nil {
		name = nameBehind(text, end)
	}
	fact.At, fact.Grain = at.at, at.grain
	if raft := r.names.of(raftIn(text, begin)); raft != "" && !slices.Contains(r.rafts, raft) {
		r.rafts = append(r.rafts, raft)
	}
	if _, is := keyed(text[end:], []byte(keyOfSwarm)); is {
		r.other = Swarm
	}
	s := r.latest
	if s == nil || at.grain > 0 {
		s = r.stream(cmp.Or(r.names.of(name), r.under))
	}
	if r.latest = s; at.grain > 0 {
		s.Ahead = at.ahead
	}
	if at.grain == 0 {
		r.place(fact, s)
	}
	for _, found := range r.names.found {
		s.add(&Fact{Kind: Located, Line: fact.Line, At: fact.At, Grain: fact.Grain,
			Peer: found.Name, Text: found.Address})
	}
	r.names.found = r.names.found[:0]
	s.add(fact)
	s.fit(capacity / len(r.streams))
}

// place finds the time of a fact whose line has none, between others that have. A program announces
// that it starts, or is told to stop, right before the lines in which it does so. All else, such as
// a panic, follows the line before.
func (r *Reader) place(fact *Fact, s *stream) {
	if fact.Kind == Started || fact.Kind == Stopping && !fact.hasMessage() {
		r.waits = s
	} else if at, ok := firstStamp(r.before); ok {
		fact.At, fact.Grain = at.at, at.grain
	}
}

// date gives the time of a record to the facts that wait for it.
func (r *Reader) date(record []byte) {
	if r.waits == nil {
		return
	}
	if at, ok := firstStamp(record); ok {
		for i := len(r.waits.facts) - 1; i >= 0 && r.waits.facts[i].Grain == 0; i-- {
			r.waits.facts[i].At, r.waits.facts[i].Grain = at.at, at.grain
		}
		r.waits = nil
	}
}

func firstStamp(record []byte) (stamp, bool) {
	return nextStamp(record[:min(len(record), 2*headers)], 0)
}

// raftIn returns which of its Rafts a program means whose words begin at text[begin:]; nil if there
// is only one.
func raftIn(text []byte, begin int) []byte {
	if channel, ok := keyed(text[begin:], []byte("channel")); ok {
		return channel // Hyperledger Fabric
	}
	if n := between(text[:begin], ",r", "/"); digits(n) {
		return n // CockroachDB: [n1,s1,r7/2:/Table/11]
	}
	return nil
}

// when returns the time of a record whose words are text[begin:end], and the name in front of it.
func when(text []byte, begin, end int) (stamp, []byte) {
	h, ok := headerOf(text[:begin])
	if !ok {
		return otherwise(text, begin, end)
	}
	outer := h.first
	if isDockers(text) {
		outer, _ = nextStamp(text, end)
	}
	return h.own.refined(outer), h.name()
}

// otherwise returns the time of a record that has none with a date in front of its words.
func otherwise(text []byte, begin, end int) (stamp, []byte) {
	if at, ok := epoch(text); ok {
		return at, nil
	}
	if at, ok := nextStamp(text, end); ok {
		return at, nil
	}
	if at, ok := nextClock(text[:begin]); ok {
		h := header{front: text[:begin], first: at, own: at}
		return at, h.name()
	}
	return stamp{}, nil
}

// refined returns s with the fraction of a second that another stamp of the same line has, if s has
// none. That other one may be of another time zone, and was written a little later.
func (s stamp) refined(by stamp) stamp {
	if s.grain < time.Second || by.grain >= time.Second || by.grain == 0 {
		return s
	}
	const zones = 15 * time.Minute // all are a multiple of it apart
	later := by.at.Sub(s.at) % zones
	if later < 0 {
		later += zones
	}
	if later < time.Second {
		s.at, s.grain = s.at.Add(later), by.grain
	}
	return s
}
