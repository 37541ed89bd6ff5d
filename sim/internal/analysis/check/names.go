package check

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// name names a request as the story does: c1's put a=c1-5.
func (v *view) name(id requestID) string {
	return fmt.Sprintf("c%d's %s", id.client, v.describe(id))
}

// nameAttempt is name with the number of the attempt, unless it is the first.
func (v *view) nameAttempt(r *record.Record) string {
	if r.Number < 2 {
		return v.name(idOf(r))
	}
	return fmt.Sprintf("%s (attempt %d)", v.name(idOf(r)), r.Number)
}

// describe returns a request in words. A put has its value, which no other has. Other requests
// have their number too, and a request that no record has shown has only that.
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

// describe returns the command as in the story: put a=c1-5.
func (c *command) describe() string {
	return vocabulary.Request(c.action, c.key, c.value)
}

// listed counts acknowledged writes, and names the first.
func (v *view) listed(writes []*request) string {
	n := len(writes)
	if n == 0 {
		return "no acknowledged writes"
	}
	var names []string
	for _, req := range writes[:min(n, namedMax)] {
		names = append(names, v.name(requestID{req.Client, req.Number}))
	}
	words := text.Count(n, "acknowledged write") + ": " + strings.Join(names, ", ")
	if n > namedMax {
		words += fmt.Sprintf(" and %d more", n-namedMax)
	}
	return words
}
