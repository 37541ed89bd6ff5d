package trace

import (
	"io"

	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// A historyHeaderLine is the header of a history file. A history is written only when it is
// complete, so the header can include the number of requests.
type historyHeaderLine struct {
	*headerLine
	operations, omitted uint64
}

func (h *historyHeaderLine) list(l *lineBuilder) {
	h.headerLine.list(l)
	// the number of lines that follow
	l.field("operations", true, (*number)(&h.operations))
	// the number of earlier requests that the file omits; present only if not 0
	l.field("omitted", h.omitted != 0, (*number)(&h.omitted))
}

// An operationLine is the line for a request.
type operationLine record.Operation

func (o *operationLine) list(l *lineBuilder) {
	outcome := o.Outcome.String()
	// the client's number, starting at 1
	l.field("client", true, (*count)(&o.Client))
	// the client's request number, starting at 1
	l.field("number", true, (*count)(&o.Number))
	// "put" (fails if the key exists), "get", "delete" (fails if the key is missing), "write"
	// (unconditional put), "append", or "cas" (compare-and-set). Histories of other stores may also
	// use "clear" (unconditional delete), and the lock operations "acquire" and "release"
	l.name("action", true, (*uint8)(&o.Action), actions)
	// the key of the request
	l.field("key", true, (*jsonString)(&o.Key))
	// the value to write or append
	l.field("value", o.Value != "", (*jsonString)(&o.Value))
	hasExpected := operation.Of(o.Action).HasExpected()
	// the value that a cas compares with
	l.field("expected", hasExpected, (*jsonString)(&o.Expected))
	// the virtual time at which the request was sent
	l.field("invoked_ns", true, (*integer)(&o.InvokedAt))
	// the position of the invocation in the trace, which breaks ties between equal times
	l.field("invoked_record", true, (*number)(&o.Invoked))
	// "ok", "key exists", "key missing", "value differs" (cas only), "value too long" (append
	// only), "refused" (rejected), "unknown", "no such session", "superseded", "malformed command"
	// (oversized), or "pending" if the request has not returned
	l.field("outcome", true, (*jsonString)(&outcome))
	// the virtual time at which the request returned. This and the following fields are omitted if
	// they are zero or empty
	l.field("returned_ns", o.ReturnedAt != 0, (*integer)(&o.ReturnedAt))
	// the position of the return in the trace
	l.field("returned_record", o.Returned != 0, (*number)(&o.Returned))
	// the event in which the request returned
	l.field("event", o.Event != 0, (*number)(&o.Event))
	// the value that a get returned
	l.field("read", o.Read != "", (*jsonString)(&o.Read))
	// the index of the log entry that produced the response
	l.field("entry_index", o.Position.Index != 0, (*number)(&o.Position.Index))
	// the term of that entry
	l.field("entry_term", o.Position.Term != 0, (*number)(&o.Position.Term))
}

// WriteHistory writes the client requests of a run to w as a history file. The omitted argument is
// the number of earlier requests that are missing from operations.
func WriteHistory(w io.Writer, h Header, operations []record.Operation, omitted int) error {
	out := lineWriter{w: w}
	out.add(&historyHeaderLine{
		h.line(HistoryFormat, HistoryVersion), uint64(len(operations)), uint64(omitted),
	})
	for i := range operations {
		out.add((*operationLine)(&operations[i]))
	}
	return out.flush()
}
