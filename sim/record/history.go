package record

import (
	"strconv"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/vtime"
)

// An Operation is one client request and its outcome, as the client observed them.
type Operation struct {
	Event  uint64 // number of the event in which it returned; 0 while it is pending
	Client uint32 // client number, starting at 1
	Number uint32 // position among the client's requests, starting at 1
	Action Action
	Key    string
	Value  string // value to put, write, or append

	Expected string // value that a CompareAndSet expects

	// Invoked and Returned are logical timestamps: the positions of the invocation and the response
	// in the run's stream of records. If one operation returned before another was invoked, its
	// Returned is less than the other's Invoked. Returned is 0 while the operation is pending.
	Invoked    uint64
	Returned   uint64
	InvokedAt  vtime.Time
	ReturnedAt vtime.Time

	Outcome Outcome // 0 while the operation is pending
	Read    string  // the value that a get returned

	// Position identifies the log entry whose application produced the response. It is zero if
	// there is no such entry. After a retry it may be the entry of a duplicate, and the request may
	// have taken effect at an earlier entry.
	Position raft.LogState
}

// ClientName returns the name of a client in output and files: c1, c2, and so on.
func ClientName(number uint32) string { return "c" + strconv.FormatUint(uint64(number), 10) }

// ifExpected precedes the expected value in [Operation.String]. That string appears in JSON output,
// so ifExpected is part of the file format and must not change.
const ifExpected = " if it is "

// String formats the request, as in "put a=c2-1", "get a", or "delete a".
func (o *Operation) String() string {
	text := o.Action.String()
	separator := " "
	if o.Key != "" {
		text = text + " " + o.Key
		separator = "="
	}
	switch operation.Of(o.Action).Operands {
	case operation.KeyValue:
		return text + separator + o.Value
	case operation.KeyExpectedValue:
		return text + separator + o.Value + ifExpected + o.Expected
	}
	return text
}
