package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
)

// A RequestCount counts the clients' requests of one kind.
type RequestCount struct {
	Kind string `json:"kind"` // "put", "get", or "delete"
	Sent int    `json:"sent"` // number of requests that the clients have begun
	// number of those that were acknowledged, or returned a value or "key missing"
	Succeeded int `json:"succeeded"`
}

// String returns a text such as "7 of 9 puts".
func (c RequestCount) String() string {
	if c.Sent == 0 {
		return "no " + c.Kind + " sent"
	}
	return fmt.Sprintf("%d of %s", c.Succeeded, text.Count(c.Sent, c.Kind))
}

// A Caveat is an incident that violates no check, such as the exit of a server, or a part of the
// checks that a run has skipped.
type Caveat struct {
	// "descriptors", "exits", "killed", "missing call", "not healed", "not read", "odd values",
	// "recovered", "rejected", "slow", or "waived"; later releases may add kinds
	Kind string `json:"kind"`
	Text string `json:"text"` // a description, whose wording may change
}

func (r *Result) writeCaveats(b *verdictWriter) {
	for i, c := range r.Caveats {
		if i > 0 && c.Kind == r.Caveats[i-1].Kind {
			c.Kind = ""
		}
		b.entry(c.Kind, "%s", c.Text)
	}
}
