package check

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// A sessionChecker applies each committed command to the model of the store. It checks that the
// command came from a client (Validity), that a retried request takes effect once (Sessions), and
// that servers return the model's result.
type sessionChecker struct {
	family
	transfer        *transferChecker
	paxos           *paxosChecker
	linearizability *linearizabilityChecker

	proposers proposers
}

func (c *sessionChecker) reset(
	f family, transfer *transferChecker, paxos *paxosChecker, l *linearizabilityChecker,
) {
	c.family, c.transfer, c.paxos, c.linearizability = f, transfer, paxos, l
	c.proposers.reset()
}

// applyToModel applies what a leader has committed at index to the model. It returns the required
// result, and what the key held before.
//
// Raft replicates what clients ask for, and makes up nothing but no-ops: this is Validity.
func (c *sessionChecker) applyToModel(
	index raft.Index, log prefix,
) (expected reply, previous written) {
	e := &c.tree.nodes[log].entry
	if e.kind != raft.Command {
		return reply{}, written{}
	}
	c.exercised[Validity]++
	cmd, known := c.model.commands[e.digest]
	if !known {
		c.fail(Validity, "%v is %s, but no client sent that command", c.tree.end(log),
			c.own.Committed)
		c.model.unknown = true
	}
	if c.model.unknown {
		return reply{}, written{}
	}
	if expected, previous = c.model.apply(index, &cmd); expected.effect {
		c.noteDone(index, e.term, &cmd, expected)
	}
	return expected, previous
}

// noteDone notes that, by the log, the entry of this index and term carries out a command.
func (c *sessionChecker) noteDone(index raft.Index, term raft.Term, cmd *command, expected reply) {
	by := cmd.request
	if cmd.session == 0 {
		by = c.proposers.take(raft.LogState{Index: index, Term: term})
	}
	req := c.requests.find(by)
	c.linearizability.checkEffect(cmd, expected, req)
	req.doneAt = index
	if cmd.session != 0 && req.notDone != 0 {
		c.fail(Sessions,
			"%v executes %s, although the client was told that the request was rejected",
			index, c.name(cmd.request))
	}
}

// checkRefusal checks that a leader refuses no request, since it can make an entry of it. It may
// refuse after it was asked to transfer its leadership (thesis §3.10), or if too many entries are
// not committed yet.
func (c *sessionChecker) checkRefusal(r *record.Record, req *request) {
	c.exercised[Sessions]++
	s := &c.servers[r.Server]
	proposed := max(s.last(), c.paxos.slots.last)
	excused := r.Text == stored.Transferring && c.transfer.requested ||
		r.Text == stored.TooManyProposals && (s.logUnknown || proposed > s.commit)
	if c.threads && req.Invoked != 0 && req.InvokedAt <= s.electedAt {
		return // a thread may have refused it before the election, and says so late
	}
	if s.leads(r.Term) && !excused {
		c.fail(Sessions, "%v rejects %s (%s), although it is the leader of %v",
			r.Server, c.name(idOf(r)), vocabulary.RecordText(r), r.Term)
	}
}

// checkAppliedOnce checks that servers carry out only one of the entries of a request in a session.
// The record comes from the first server to apply the entry.
func (c *sessionChecker) checkAppliedOnce(r *record.Record) {
	if !r.Success {
		return // it is in no session, or was carried out before
	}
	cmd, known := c.model.commands[r.Digest]
	if !known || cmd.session == 0 {
		return
	}
	c.exercised[Sessions]++
	req := c.requests.find(cmd.request)
	if req.appliedAt != 0 {
		c.fail(Sessions, "%s is executed twice: as %v, and again by %v as %v",
			c.name(cmd.request), req.appliedAt, r.Server, r.Index)
		return
	}
	req.appliedAt, req.appliedReply = r.Index, reply{outcome: r.Outcome, value: r.Value}
}

// checkApplied checks that a server does with an entry what the log requires, whenever it applies
// it. Whether a request is carried out, repeated or refused is a matter of Sessions. The result of
// one that is rightly carried out is a matter of State Machine Safety.
func (c *sessionChecker) checkApplied(r *record.Record) {
	expected := c.expected(r)
	if r.Outcome == 0 || expected.outcome == 0 {
		return
	}
	c.exercised[Sessions]++
	did := reply{outcome: r.Outcome, value: r.Value, effect: r.Success}
	cmd := c.model.commands[r.Digest]
	switch {
	case did == expected:
	case !did.effect && !expected.effect && did == c.requests.find(cmd.request).appliedReply:
		// the same wrong answer as the first time
	case did.effect && expected.effect:
		c.fail(StateMachineSafety, "%v applies %v (%s) and returns %v, but the log implies %v",
			r.Server, r.Index, cmd.describe(), did, expected)
	default:
		c.fail(Sessions,
			"%v applies %v (%s): the request is %s, but the log implies that it is %s",
			r.Server, r.Index, c.name(cmd.request), did.text(), expected.text())
	}
}

// onAnswered checks that a server answers what the log makes of the entry, and that all answers to
// a request are the same.
func (c *sessionChecker) onAnswered(r *record.Record, req *request) {
	c.compareWithReply(r)
	if !r.Outcome.Answered() || !req.repeatable || c.model.commands[r.Digest].session == 0 {
		return
	}
	c.exercised[Sessions]++
	answer := reply{outcome: r.Outcome, value: r.Value}
	if req.sentReply.outcome != 0 && req.sentReply != answer {
		c.fail(Sessions, "%v returns %v for %s, but an earlier response was %v",
			r.Server, answer, c.name(idOf(r)), req.sentReply)
	}
	req.sentReply = answer
}

// compareWithReply compares an answer with what the log makes of its entry, when it leaves a server
// and when it reaches its client.
func (c *sessionChecker) compareWithReply(r *record.Record) {
	expected := c.expected(r)
	if expected.outcome == 0 {
		return
	}
	got := reply{outcome: r.Outcome, value: r.Value, effect: expected.effect}
	if got == expected {
		return
	}
	broken := Acknowledged
	if got.outcome.NotDone() || expected.outcome.NotDone() {
		broken = Sessions
	}
	c.fail(broken, "%s returns %v, but the log implies that %v returns %v%s",
		c.name(idOf(r)), got, r.Index, expected, c.because(r, expected))
}

// because continues a sentence about the required result of an entry. It names the earlier entry
// that had left the key so. A repeated answer was made where the request was carried out.
func (c *sessionChecker) because(r *record.Record, expected reply) string {
	cmd := c.model.commands[r.Digest]
	if !expected.outcome.Answered() || cmd.action == record.OpenSession {
		return ""
	}
	at, text := r.Index, ""
	if !expected.effect {
		at = c.requests.find(cmd.request).doneAt
		text = c.say(", as it did at %v", at)
	}
	previous := c.commitment(at).previous
	by := command{action: record.Delete, key: cmd.key}
	switch {
	case previous.by == 0 && c.requests.first > 0:
		return text + ": the key was missing" // the entry that deleted it may be forgotten
	case previous.by == 0:
		return text + c.say(": no earlier entry had changed the key")
	case previous.present:
		by = command{action: record.Put, key: cmd.key, value: previous.value}
		entry := &c.tree.nodes[c.commitment(previous.by).log].entry
		if c.model.commands[entry.digest].action == record.Write {
			by.action = record.Write
		}
	}
	return text + c.say(": the key was last changed by %v (%s)", previous.by, by.describe())
}

// checkNotDone checks that a request that was refused because of its session is not carried out by
// any entry.
func (c *sessionChecker) checkNotDone(r *record.Record, req *request) {
	c.exercised[Sessions]++
	id := idOf(r)
	if by := max(req.doneAt, req.appliedAt); by != 0 {
		c.fail(Sessions, "c%d is told that its %s was rejected (%v), but %v executed it",
			id.client, c.describe(id), r.Outcome, by)
	}
	req.notDone = r.Outcome
}

// String returns the answer in words.
func (r reply) String() string {
	if r.value != "" {
		return vocabulary.Outcome(r.outcome) + fmt.Sprintf(" %.*q", valueMax, r.value)
	}
	return vocabulary.Outcome(r.outcome)
}

// text describes how a server handles a request in a session.
func (r reply) text() string {
	switch {
	case r.outcome.NotDone():
		return "rejected (" + vocabulary.Outcome(r.outcome) + ")"
	case r.effect:
		return "executed (" + r.String() + ")"
	}
	return "skipped as a duplicate (" + r.String() + ")"
}
