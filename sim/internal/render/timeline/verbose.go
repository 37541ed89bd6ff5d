package timeline

import (
	"math"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// writeRecord writes a record: time, event, kind, and each field that is not zero as name=value, in
// the order of [record.Record]. Texts are quoted, and long ones cut.
func (s *Story) writeRecord(r *record.Record) {
	s.followed.Observe(r)
	p := &s.page
	putMoment(p, r.At, r.Event)
	what, paints := s.recordText(r)
	p.wrap(what, paints)
}

// putMoment appends the columns before a record's kind.
func putMoment(p *page, at vtime.Time, event uint64) {
	when, number := p.origin.Moment(at), "#"+strconv.FormatUint(event, 10)
	p.pad(whenWidth - len(when))
	p.put(dim, when)
	p.pad(eventWidth - len(number))
	p.put(dim, number)
	p.pad(2)
}

// The widths of the columns of events and kinds, at least.
const (
	eventWidth = 8
	kindWidth  = 20
)

// recordText returns the text after a record's moment, and its coloured parts.
func (s *Story) recordText(r *record.Record) (string, []paint) {
	text, server := recordWords(r, s.words)
	if !s.page.colour {
		return text, nil
	}
	of := s.styleOf(r)
	server.style = s.roleOf(r.Server)
	return text, []paint{{0, len(r.Kind.String()), of}, server}
}

// columnFields is how many fields have columns of their own: event, time and kind, the first.
const columnFields = 3

// recordWords returns the kind of a record and its fields, and which part of the text names the
// server, if any does. The kind is the name of a mark, the same for all protocols.
func recordWords(r *record.Record, own *vocabulary.Vocabulary) (string, paint) {
	var words strings.Builder
	var server paint
	kind := r.Kind.String()
	words.WriteString(kind)
	words.WriteString(strings.Repeat(" ", max(0, kindWidth-len(kind))))
	for _, f := range trace.Fields(r)[columnFields:] {
		value := valueIn(own, r, f.Name, f.String())
		if value == "" {
			continue
		}
		if limit := quotedMax(f.Name); limit > 0 {
			if r.Kind == record.Printed {
				limit = math.MaxInt // a program's words are told whole
			}
			value = `"` + text.Clipped(value, limit) + `"`
		}
		words.WriteString(" ")
		from := words.Len()
		words.WriteString(own.Own(f.Name) + "=" + value)
		if f.Name == "server" {
			server = paint{from: from, to: words.Len()}
		}
	}
	return words.String(), server
}

// valueIn is like displayValue, but uses the protocol's own names for messages, servers, and
// rejections.
func valueIn(own *vocabulary.Vocabulary, r *record.Record, field, value string) string {
	switch field {
	case "message", "server", "peer":
		return own.Own(value)
	case "text":
		switch r.Kind {
		case record.Refused, record.TransferAsked, record.ChangeAsked:
			return own.Refusal(value)
		}
	}
	return displayValue(r, field, value)
}

// displayValue returns the display text for a field of r, given its name and its value in a trace
// file. The value of an unset field is empty.
func displayValue(r *record.Record, field, value string) string {
	if value == "" {
		return ""
	}
	switch field {
	case "text":
		return vocabulary.RecordText(r)
	case "action":
		return vocabulary.Action(r.Action)
	case "outcome":
		return vocabulary.Outcome(r.Outcome)
	case "ending":
		return vocabulary.Ending(r.Ending)
	}
	return value
}

// quotedMax returns how many bytes a line quotes of a field that is text; of others 0.
func quotedMax(field string) int {
	switch field {
	case "outcome", "ending", "key", "value", "text":
		return quoteMax
	}
	return 0
}

// styleOf returns how a record's kind looks: red if something went wrong, else as its subject does.
func (s *Story) styleOf(r *record.Record) style {
	switch r.Kind {
	case record.Crashed, record.Lost, record.Missed, record.Panicked, record.FaultBegan:
		return alarming
	case record.Returned:
		if r.Outcome == record.Unknown {
			return alarming
		}
	}
	if r.Client != 0 {
		return asking
	}
	return s.roleOf(r.Server)
}

func (s *Story) roleOf(id raft.ServerID) style {
	if id == raft.None || id > raft.MaxServers {
		return plainly
	}
	return styleOfRole(s.servers[id].letter())
}
