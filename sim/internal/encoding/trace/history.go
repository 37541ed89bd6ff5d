package trace

import (
	"io"

	"raftkv/sim/record"
)

// historyHead is the header of a history. A history is written when it is complete, so that its
// header can tell how much follows.
type historyHead struct {
	*head
	operations, omitted uint64
}

func (h *historyHead) list(l *line) {
	h.head.list(l)
	l.field("operations", true, (*number)(&h.operations)) // how many lines follow
	// how many earlier requests are left out; only where some are
	l.field("omitted", h.omitted != 0, (*number)(&h.omitted))
}

// operationLine is a line for a request.
type operationLine record.Operation

func (o *operationLine) list(l *line) {
	outcome := o.Outcome.String()
	l.field("client", true, (*count)(&o.Client)) // the number of the client, from 1
	l.field("number", true, (*count)(&o.Number)) // the number of the client's request, from 1
	// what is asked: "put" (which fails if the key exists), "get" or "delete" (which fails if the
	// key is missing) or "write" (whatever the key holds). Histories of other stores also have
	// "clear", a delete whatever the key holds, "cas", compare and set, and for locks "acquire" and
	// "release"
	l.name("action", true, (*uint8)(&o.Action), actions)
	l.field("key", true, (*words)(&o.Key))              // the key asked for
	l.field("value", o.Value != "", (*words)(&o.Value)) // to be put, written or set
	// the value that a cas replaces
	l.field("expected", o.Action == record.CompareAndSet, (*words)(&o.Expected))
	// the moment of the request, in virtual time
	l.field("invoked_ns", true, (*integer)(&o.InvokedAt))
	// the same moment as a number of records: it orders what shares a nanosecond
	l.field("invoked_record", true, (*number)(&o.Invoked))
	// "ok", "key exists", "key missing", "value differs" (of a cas), "refused", "unknown", "no such
	// session", "superseded"; "pending" if open
	l.field("outcome", true, (*words)(&outcome))
	// the moment of the outcome; this and the rest only where it is
	l.field("returned_ns", o.ReturnedAt != 0, (*integer)(&o.ReturnedAt))
	// the same moment as a number of records
	l.field("returned_record", o.Returned != 0, (*number)(&o.Returned))
	l.field("event", o.Event != 0, (*number)(&o.Event)) // the event in which it returned
	l.field("read", o.Read != "", (*words)(&o.Read))    // what a get read
	// the index of the log entry whose application answered it
	l.field("entry_index", o.Position.Index != 0, (*number)(&o.Position.Index))
	// the term of that entry
	l.field("entry_term", o.Position.Term != 0, (*number)(&o.Position.Term))
}

// WriteHistory writes what the clients of a run saw as a history file; so many earlier
// requests are omitted.
func WriteHistory(w io.Writer, h Header, operations []record.Operation, omitted int) error {
	out := lines{w: w}
	out.add(&historyHead{
		h.line(HistoryFormat, HistoryVersion), uint64(len(operations)), uint64(omitted),
	})
	for i := range operations {
		out.add((*operationLine)(&operations[i]))
	}
	return out.flush()
}
