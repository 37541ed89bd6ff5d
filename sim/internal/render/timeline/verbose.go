package timeline

import (
	"math"
	"strconv"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// writeRecord writes a record's time, event, and kind, and then each nonzero field as name=value,
// in the order of [record.Record]. Strings are quoted, and long strings are truncated.
func (s *Printer) writeRecord(r *record.Record) {
	s.cluster.Observe(r)
	p := &s.out
	putTimeAndEvent(p, r.At, r.Event)
	what, styles := s.recordText(r)
	p.wrap(what, styles)
}

// putTimeAndEvent appends the time and event columns of a record.
func putTimeAndEvent(p *columnWriter, at vtime.Time, event uint64) {
	when := p.origin.Moment(at)
	number := "#" + strconv.FormatUint(event, 10)
	p.pad(whenWidth - len(when))
	p.put(styleDim, when)
	p.pad(eventWidth - len(number))
	p.put(styleDim, number)
	p.pad(2)
}

// Minimum widths of the event and kind columns.
const (
	eventWidth = 8
	kindWidth  = 20
)

// recordText returns the text that follows a record's event column, and its styled ranges.
func (s *Printer) recordText(r *record.Record) (string, []styledRange) {
	text, server := formatRecord(r, s.vocab)
	if !s.out.color {
		return text, nil
	}
	kindStyle := s.styleOf(r)
	server.style = s.roleStyle(r.Server)
	return text, []styledRange{{0, len(r.Kind.String()), kindStyle}, server}
}

// columnFields is the number of leading fields that have their own columns: event, time, and kind.
const columnFields = 3

// formatRecord formats a record's kind and fields. It also returns the byte range of the server's
// name in the text, if there is one. The kind is not translated to the protocol's terminology,
// because coverage points use the same names.
func formatRecord(r *record.Record, vocab *vocabulary.Vocabulary) (string, styledRange) {
	var b strings.Builder
	var server styledRange
	kind := r.Kind.String()
	b.WriteString(kind)
	b.WriteString(strings.Repeat(" ", max(0, kindWidth-len(kind))))

	for _, f := range trace.Fields(r)[columnFields:] {
		value := valueIn(vocab, r, f.Name, f.String())
		name := fieldNameIn(vocab, r, f.Name)
		if value == "" || name == "" {
			continue
		}
		if limit := quotedMax(f.Name); limit > 0 {
			if r.Kind == record.Printed {
				limit = math.MaxInt // never truncate a program's output
			}
			value = `"` + text.TruncateASCII(value, limit) + `"`
		}

		b.WriteString(" ")
		from := b.Len()
		b.WriteString(name + "=" + value)
		if f.Name == "server" {
			server = styledRange{from: from, to: b.Len()}
		}
	}
	return b.String(), server
}

// valueIn is like displayValue, but uses the protocol's own names for messages, servers, and
// rejections.
func valueIn(vocab *vocabulary.Vocabulary, r *record.Record, field, value string) string {
	switch field {
	case "message", "server", "peer":
		return vocab.DisplayName(value)
	case "text":
		switch r.Kind {
		case record.Refused, record.TransferAsked, record.ChangeAsked:
			return vocab.Refusal(value)
		}
	}
	return displayValue(r, field, value)
}

// displayValue returns the display text for a field of r. The arguments are the field's name and
// value as they appear in a trace file; value is "" if the field is unset.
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

// quotedMax returns the maximum quoted length of a string field, or 0 for other fields.
func quotedMax(field string) int {
	switch field {
	case "outcome", "ending", "key", "value", "text":
		return quoteMax
	}
	return 0
}

// styleOf returns the style of a record's kind: red for a failure, and otherwise the style of its
// server or client.
func (s *Printer) styleOf(r *record.Record) style {
	switch r.Kind {
	case record.Crashed, record.Lost, record.Missed, record.Panicked, record.FaultBegan:
		return styleAlert
	case record.Returned:
		if r.Outcome == record.Unknown {
			return styleAlert
		}
	}
	if r.Client != 0 {
		return styleClient
	}
	return s.roleStyle(r.Server)
}

func (s *Printer) roleStyle(id raft.ServerID) style {
	if id == raft.None || id > raft.MaxServers {
		return stylePlain
	}
	return styleOfRole(s.servers[id].letter())
}
