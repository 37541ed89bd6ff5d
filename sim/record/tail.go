package record

import (
	raft "raftkv/raft/api"
)

// A Tail builds the client history of a run from its records, and keeps only the most recent
// operations. It omits requests that open a session.
type Tail struct {
	limit    uint64 // maximum number of operations kept
	records  uint64 // number of records observed
	requests uint64
	last     []Operation // ring buffer; request n, counted from 0, is at index n%limit
	open     map[requestID]uint64
}

type requestID struct{ client, number uint32 }

// NewTail returns an empty Tail that keeps at most the given number of operations.
func NewTail(limit int) *Tail {
	return &Tail{limit: uint64(limit), open: make(map[requestID]uint64)}
}

// Observe processes one record. It must be called for every record of the run, in order.
func (t *Tail) Observe(r *Record) {
	t.records++
	switch {
	case r.Action == OpenSession:
	case r.Kind == Invoked:
		t.begin(r)
	case r.Kind == Returned:
		t.end(r)
	}
}

func (t *Tail) begin(r *Record) {
	o := Operation{
		Client: r.Client, Number: r.Operation, Action: r.Action, Key: r.Key, Value: r.Value,
		Expected: r.Text, Invoked: t.records, InvokedAt: r.At,
	}
	if uint64(len(t.last)) < t.limit {
		t.last = append(t.last, o)
	} else {
		t.last[t.requests%t.limit] = o
	}
	t.open[requestID{r.Client, r.Operation}] = t.requests
	t.requests++
}

func (t *Tail) end(r *Record) {
	n := t.open[requestID{r.Client, r.Operation}]
	delete(t.open, requestID{r.Client, r.Operation})
	if n+t.limit >= t.requests {
		t.last[n%t.limit].End(r, t.records)
	}
}

// End completes the operation from its Returned record r. The parameter number is the position of r
// in the trace. If the outcome is Unknown, End leaves o.Position unset, because the response may
// belong to another attempt.
func (o *Operation) End(r *Record, number uint64) {
	o.Event = r.Event
	o.Returned = number
	o.ReturnedAt = r.At
	o.Outcome = r.Outcome
	o.Read = r.Value
	if r.Outcome != Unknown {
		o.Position = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
}

// Operations returns the retained operations in the order in which they were invoked.
func (t *Tail) Operations() []Operation {
	first := 0
	if t.Omitted() > 0 {
		first = int(t.requests % t.limit)
	}
	return append(append([]Operation(nil), t.last[first:]...), t.last[:first]...)
}

// Omitted returns the number of earlier operations that were discarded.
func (t *Tail) Omitted() int { return int(t.requests) - len(t.last) }
