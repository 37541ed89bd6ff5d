package check

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// name formats a request as the timeline does, for example "c1's put a=c1-5".
func (v *view) name(id requestID) string {
	return fmt.Sprintf("c%d's %s", id.client, v.describe(id))
}

// nameAttempt is like name, but adds the attempt number if the request is a retry.
func (v *view) nameAttempt(r *record.Record) string {
	if r.Number < 2 {
		return v.name(idOf(r))
	}
	return fmt.Sprintf("%s (attempt %d)", v.name(idOf(r)), r.Number)
}

// describe formats a request without its client. A put or write is identified by its unique value,
// and other requests by their number. For an unknown request, only the number is shown.
func (v *view) describe(id requestID) string {
	c, known := v.model.commands[v.requests.find(id).digest]
	switch {
	case !known:
		return fmt.Sprintf("request %d", id.number)
	case c.action.SetsValue():
		return c.describe()
	}
	return fmt.Sprintf("%s (request %d)", c.describe(), id.number)
}

// describe formats the command as the timeline does, for example "put a=c1-5".
func (c *command) describe() string {
	return vocabulary.Request(c.action, c.key, c.value, c.expected)
}

// listWrites formats the number of acknowledged writes, and lists up to maxNamed of the writes.
func (v *view) listWrites(writes []*request) string {
	n := len(writes)
	if n == 0 {
		return "no acknowledged writes"
	}
	var names []string
	for _, req := range writes[:min(n, maxNamed)] {
		names = append(names, v.name(requestID{req.Client, req.Number}))
	}
	list := text.Count(n, "acknowledged write") + ": " + strings.Join(names, ", ")
	if n > maxNamed {
		list += fmt.Sprintf(" and %d more", n-maxNamed)
	}
	return list
}
