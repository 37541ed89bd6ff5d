package check

import (
	"fmt"

	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// name names a request as the story does: c1's put a=c1-5.
func (j *Judges) name(id requestID) string {
	return fmt.Sprintf("c%d's %s", id.client, j.describe(id))
}

// nameAttempt is name with the number of the attempt, unless it is the first.
func (j *Judges) nameAttempt(r *record.Record) string {
	if r.Number < 2 {
		return j.name(idOf(r))
	}
	return fmt.Sprintf("%s (attempt %d)", j.name(idOf(r)), r.Number)
}

// describe returns a request in words. A put has its value, which no other has. Other requests
// have their number too, and a request that no record has shown has only that.
func (j *Judges) describe(id requestID) string {
	c, known := j.model.commands[j.requests.find(id).digest]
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

// because continues a sentence about the required result of an entry. It names the earlier entry
// that had left the key so. A repeated answer was made where the request was carried out.
func (j *Judges) because(r *record.Record, expected reply) string {
	c := j.model.commands[r.Digest]
	if !expected.outcome.Answered() || c.action == record.OpenSession {
		return ""
	}
	at, text := r.Index, ""
	if !expected.effect {
		at = j.requests.find(c.request).doneAt
		text = j.say(" as it did at %v", at)
	}
	previous := j.commitment(at).previous
	by := command{action: record.Delete, key: c.key}
	switch {
	case previous.by == 0 && j.requests.first > 0:
		return text + ": the key was missing" // the entry that deleted it may be forgotten
	case previous.by == 0:
		return text + j.say(": no entry before had changed the key")
	case previous.present:
		by = command{action: record.Put, key: c.key, value: previous.value}
		entry := &j.tree.nodes[j.commitment(previous.by).log].entry
		if j.model.commands[entry.digest].action == record.Write {
			by.action = record.Write
		}
	}
	return text + j.say(": %v (%s) had left the key so", previous.by, by.describe())
}
