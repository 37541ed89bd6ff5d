package coverage

import (
	"fmt"
	"strconv"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A Condition is an event that can trigger a fault: the nth occurrence of a mark, optionally
// restricted to one server or one client.
type Condition struct {
	What   Mark
	Server raft.ServerID // None matches any server
	Client uint32        // 0 matches any client; must be 0 if Server is set
	Nth    uint32        // occurrence number, starting at 1
	Since  vtime.Time    // earlier occurrences do not count; it is not part of the text
	// Matching is a regular expression for the lines or file calls that count, or "". It must be
	// valid, and is not part of the text either.
	Matching string
}

// NthMax is the largest occurrence number of a condition.
const NthMax = 1_000_000_000

// ConditionPattern is a regular expression that matches every text that [ParseCondition] accepts.
// It also matches some invalid conditions: those with an unknown mark name, or with a server or
// client that the mark does not allow.
const ConditionPattern = `^\s*[a-z_]+(\s+[nc][1-9][0-9]*)?\s*(#[1-9][0-9]*)?$`

// A ConditionError describes an invalid condition.
type ConditionError struct {
	Message string // error message, including the expected form
	// If the mark is unknown, Word is its name and Candidates lists the valid names, for spelling
	// suggestions. Otherwise both are empty.
	Word       string
	Candidates []string

	cause errorCause
}

// An errorCause classifies a [ConditionError].
type errorCause uint8

const (
	badSyntax errorCause = iota + 1
	unknownMark
	extraSubject // the mark does not allow a server or client
	badSubject
	badNumber
)

// Error returns the error message.
func (e *ConditionError) Error() string { return e.Message }

func conditionErrorf(cause errorCause, format string, args ...any) *ConditionError {
	return &ConditionError{Message: fmt.Sprintf(format, args...), cause: cause}
}

// ParseCondition parses a condition, which consists of a mark, an optional server or client, and an
// optional occurrence number:
//
//	became_leader
//	leader_elected #2
//	persisted n3 #7
//	returned c2
//
// The server is compared with the result of [ServerOf]. A record of a client request matches both
// its client and its server. The occurrence number counts matching records and defaults to 1. The
// error, if any, is a [*ConditionError].
func ParseCondition(text string) (Condition, error) {
	before, number, numbered := strings.Cut(text, "#")
	words := strings.Fields(before)
	switch {
	case len(words) == 0:
		return Condition{}, conditionErrorf(badSyntax,
			`empty condition; want a coverage point, such as "leader_elected #2"`)
	case len(words) > 2:
		return Condition{}, conditionErrorf(badSyntax,
			`unexpected %q; a condition looks like "persisted n3 #7"`, words[2])
	}

	c := Condition{Nth: 1}
	var known bool
	c.What, known = Named(words[0])
	if !known {
		err := conditionErrorf(unknownMark,
			"unknown coverage point %q; run sim help marks for a list", words[0])
		err.Word = words[0]
		err.Candidates = Names(All())
		return Condition{}, err
	}

	if len(words) == 2 {
		if err := c.parseSubject(words[1]); err != nil {
			return Condition{}, err
		}
	}
	if numbered {
		c.Nth, known = parseNumber(number, NthMax)
		if !known {
			return Condition{}, conditionErrorf(badNumber,
				"invalid occurrence number %q; want #1 to #%d", "#"+number, NthMax)
		}
	}
	return c, nil
}

func (c *Condition) parseSubject(word string) error {
	subject := c.What.subject()
	server, isServer := parseNumber(strings.TrimPrefix(word, "n"), raft.MaxServers)
	client, isClient := parseNumber(strings.TrimPrefix(word, "c"), 1<<32-1)
	switch {
	case subject == noSubject:
		return conditionErrorf(extraSubject, "%v does not apply to a server or client; remove %q",
			c.What, word)
	case word[0] == 'n' && isServer:
		c.Server = raft.ServerID(server)
	case word[0] == 'c' && isClient && subject == clientSubject:
		c.Client = client
	case subject == clientSubject:
		return conditionErrorf(badSubject,
			"invalid server or client %q; want n1 to n%d, or c1, c2, ...",
			word, raft.MaxServers)
	default:
		return conditionErrorf(badSubject, "invalid server %q for %v; want n1 to n%d",
			word, c.What, raft.MaxServers)
	}
	return nil
}

// parseNumber parses a decimal number from 1 to limit. It rejects signs and leading zeros.
func parseNumber(digits string, limit uint64) (uint32, bool) {
	v, err := strconv.ParseUint(digits, 10, 32)
	return uint32(v), err == nil && digits[0] >= '1' && digits[0] <= '9' && v <= limit
}

// String returns the shortest text that parses to c.
func (c Condition) String() string {
	text := c.What.String()
	if c.Server != raft.None {
		text += " " + c.Server.String()
	}
	if c.Client != 0 {
		text += fmt.Sprintf(" c%d", c.Client)
	}
	if c.Nth != 1 {
		text += fmt.Sprintf(" #%d", c.Nth)
	}
	return text
}

// ServerOf returns the server at which r occurs. This is the receiver for a delivered message and
// the affected server for a fault.
func ServerOf(r *record.Record) raft.ServerID {
	if r.Kind == record.Delivered {
		return r.Peer
	}
	return r.Server
}

// CanMatch reports whether the occurrences of c have a text for c.Matching.
func CanMatch(c Condition) bool {
	return c.What == OfKind(record.Printed) || c.What == OfKind(record.Written)
}

// matchedText returns the line of a Printed record, or the call and the file of a Written record.
func matchedText(r *record.Record) string {
	if r.Kind == record.Written {
		return strings.TrimSpace(r.Text + " " + r.Key)
	}
	return text.Uncolored(r.Text)
}

// matches reports whether r is late enough, and concerns any server or client that c names.
func (c *Condition) matches(r *record.Record) bool {
	id := ServerOf(r)
	isAbout := (c.Server == raft.None || c.Server == id) && (c.Client == 0 || c.Client == r.Client)
	return isAbout && r.At >= c.Since
}
