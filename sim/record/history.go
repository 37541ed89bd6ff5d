package record

import (
	"strconv"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// Operation is one request of a client.
type Operation struct {
	Event  uint64 // in which it returned; 0 while it is open
	Client uint32 // from 1
	Number uint32 // among the client's requests, from 1
	Action Action
	Key    string
	Value  string // to be put or written

	Expected string // by a CompareAndSet

	// Invoked and Returned are moments of the run, counted by its records: an operation that
	// returned before another was invoked has the smaller number. Returned is 0 while it is open.
	Invoked    uint64
	Returned   uint64
	InvokedAt  vtime.Time
	ReturnedAt vtime.Time

	Outcome Outcome // 0 while it is open
	Read    string  // the value that a get returned

	// Position names the entry whose application answered it; zero where nothing did.
	Position raft.LogState
}

// ClientName returns what people and files call a client: c1, c2, ...
func ClientName(number uint32) string { return "c" + strconv.FormatUint(uint64(number), 10) }

// ifExpected precedes the expected value in [Operation.String]. JSON output contains the result, so
// it is file format and must not change.
const ifExpected = " if it is "

// String returns the request as a person would write it: put a=c2-1, get a, delete a.
func (o *Operation) String() string {
	asked, separator := o.Action.String(), " "
	if o.Key != "" {
		asked, separator = asked+" "+o.Key, "="
	}
	switch o.Action {
	case Put, Write:
		return asked + separator + o.Value
	case CompareAndSet:
		return asked + separator + o.Value + ifExpected + o.Expected
	}
	return asked
}
