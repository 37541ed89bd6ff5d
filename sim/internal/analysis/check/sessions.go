package check

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/record"
)

// onInvoked remembers what a client asks for, to recognise its command in the log.
func (j *Judges) onInvoked(r *record.Record) {
	req := j.request(r)
	if req.Invoked != 0 {
		return // recorded twice
	}
	req.Action, req.Key, req.Value = r.Action, r.Key, r.Value
	req.Invoked, req.InvokedAt = j.records, r.At
	req.digest, req.open = r.Digest, true
	req.repeatable = req.repeatable || r.Index != 0 || r.Action == record.OpenSession
	j.model.note(r.Digest, command{
		request: idOf(r), action: r.Action, key: r.Key, value: r.Value,
		session: r.Index, sequence: r.Number,
	})
	if req.isForKey() {
		j.noteKeyInvoked(req)
	}
	j.forgetRequests()
}

// applyToModel applies what a leader has committed at index to the model. It returns the required
// result, and what the key held before.
//
// Raft replicates what clients ask for, and makes up nothing but no-ops: this is Validity.
func (j *Judges) applyToModel(index raft.Index, log prefix) (expected reply, previous written) {
	e := &j.tree.nodes[log].entry
	if e.kind != raft.Command {
		return reply{}, written{}
	}
	j.exercised[Validity]++
	c, known := j.model.commands[e.digest]
	if !known {
		j.fail(Validity, "%v is %s, a command that no client has asked for", j.tree.end(log),
			j.own.Committed)
		j.model.unknown = true
	}
	if j.model.unknown {
		return reply{}, written{}
	}
	if expected, previous = j.model.apply(index, &c); expected.effect {
		j.noteDone(index, e.term, &c, expected)
	}
	return expected, previous
}

// noteDone notes that, by the log, the entry of this index and term carries out a command.
func (j *Judges) noteDone(index raft.Index, term raft.Term, c *command, expected reply) {
	by := c.request
	if c.session == 0 {
		by = j.proposers.take(raft.LogState{Index: index, Term: term})
	}
	req := j.requests.find(by)
	j.judgeEffect(c, expected, req)
	req.doneAt = index
	if c.session != 0 && req.notDone != 0 {
		j.fail(Sessions, "%v carries out %s, which had been told that it never would "+
			"be done", index, j.name(c.request))
	}
}

// judgeRefusal checks that a leader refuses no request, since it can make an entry of it. It may
// refuse after it was asked to transfer its leadership (thesis §3.10), or if too many entries are
// not committed yet.
func (j *Judges) judgeRefusal(r *record.Record, req *request) {
	j.exercised[Sessions]++
	s := &j.servers[r.Server]
	proposed := max(s.last(), j.slots.last)
	excused := r.Text == raft.Transferring.String() && j.transferRequested ||
		r.Text == raft.TooManyProposals.String() && (s.logUnknown || proposed > s.commit)
	if j.threads && req.Invoked != 0 && req.InvokedAt <= j.leaderships[r.Server].electedAt {
		return // a thread may have refused it before the election, and says so late
	}
	if s.leads(r.Term) && !excused {
		j.fail(Sessions, "%v refuses %s (%s), but it leads %v",
			r.Server, j.name(idOf(r)), r.Text, r.Term)
	}
}

// judgeAppliedOnce checks that servers carry out only one of the entries of a request in a session.
// The record comes from the first server to apply the entry.
func (j *Judges) judgeAppliedOnce(r *record.Record) {
	if !r.Success {
		return // it is in no session, or was carried out before
	}
	c, known := j.model.commands[r.Digest]
	if !known || c.session == 0 {
		return
	}
	j.exercised[Sessions]++
	req := j.requests.find(c.request)
	if req.appliedAt != 0 {
		j.fail(Sessions, "%s is carried out twice: as %v, and by %v as %v too",
			j.name(c.request), req.appliedAt, r.Server, r.Index)
		return
	}
	req.appliedAt, req.appliedReply = r.Index, reply{outcome: r.Outcome, value: r.Value}
}

// expected returns the required result of the entry that a record refers to. It returns the zero
// reply if that is not known, or if another entry is committed at the index, which other rules
// judge.
func (j *Judges) expected(r *record.Record) reply {
	if r.Index == 0 || r.Index < j.committed.base || r.Index > j.lastCommitted() {
		return reply{}
	}
	c := j.commitment(r.Index)
	if e := j.tree.nodes[c.log].entry; e.term != r.EntryTerm || e.digest != r.Digest {
		return reply{}
	}
	return c.reply
}

// judgeApplied checks that a server does with an entry what the log requires, whenever it applies
// it. Whether a request is carried out, repeated or refused is a matter of Sessions. The result of
// one that is rightly carried out is a matter of State Machine Safety.
func (j *Judges) judgeApplied(r *record.Record) {
	expected := j.expected(r)
	if r.Outcome == 0 || expected.outcome == 0 {
		return
	}
	j.exercised[Sessions]++
	did := reply{outcome: r.Outcome, value: r.Value, effect: r.Success}
	c := j.model.commands[r.Digest]
	switch {
	case did == expected:
	case !did.effect && !expected.effect && did == j.requests.find(c.request).appliedReply:
		// the same wrong answer as the first time
	case did.effect && expected.effect:
		j.fail(StateMachineSafety, "%v applies %v (%s) and answers %v, but by the log it "+
			"has to answer %v", r.Server, r.Index, c.describe(), did, expected)
	default:
		j.fail(Sessions, "%v applies %v, %s, and does %s, but by the log it has to do %s",
			r.Server, r.Index, j.name(c.request), did.text(), expected.text())
	}
}

// onAnswered checks that a server answers what the log makes of the entry, and that all answers to
// a request are the same.
func (j *Judges) onAnswered(r *record.Record) {
	req := j.request(r)
	req.answeredIn = r.Event
	if r.EntryTerm == 0 && r.Outcome.Answered() {
		j.judgeRead(r, req)
		return
	}
	j.compareWithReply(r)
	if !r.Outcome.Answered() || !req.repeatable || j.model.commands[r.Digest].session == 0 {
		return
	}
	j.exercised[Sessions]++
	answer := reply{outcome: r.Outcome, value: r.Value}
	if req.sentReply.outcome != 0 && req.sentReply != answer {
		j.fail(Sessions, "%v answers %v to %s, but has also answered %v",
			r.Server, answer, j.name(idOf(r)), req.sentReply)
	}
	req.sentReply = answer
}

// compareWithReply compares an answer with what the log makes of its entry, when it leaves a server
// and when it reaches its client.
func (j *Judges) compareWithReply(r *record.Record) {
	expected := j.expected(r)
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
	j.fail(broken, "%s is answered %v, but by the log its %v comes to %v%s",
		j.name(idOf(r)), got, r.Index, expected, j.because(r, expected))
}

// judgeNotDone checks that a request that was refused because of its session is not carried out by
// any entry.
func (j *Judges) judgeNotDone(r *record.Record, req *request) {
	j.exercised[Sessions]++
	id := idOf(r)
	if by := max(req.doneAt, req.appliedAt); by != 0 {
		j.fail(Sessions, "c%d is told that its %s never will be done (%v), but %v has "+
			"done it", id.client, j.describe(id), r.Outcome, by)
	}
	req.notDone = r.Outcome
}

// String returns the answer in words.
func (r reply) String() string {
	if r.value != "" {
		return r.outcome.String() + fmt.Sprintf(" %.*q", valueMax, r.value)
	}
	return r.outcome.String()
}

// text describes how a server handles a request in a session.
func (r reply) text() string {
	switch {
	case r.outcome.NotDone():
		return "nothing (" + r.outcome.String() + ")"
	case r.effect:
		return "it (" + r.String() + ")"
	}
	return "nothing (done before: " + r.String() + ")"
}
