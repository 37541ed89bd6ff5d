package check

import (
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

func (j *Judges) onPanicked(r *record.Record) {
	j.fail(NoPanic, "%v panicked: %s", r.Server, text.Line(r.Text))
}

// Inspected judges a look into a server, by the last record so far: see [raft.Inspector].
func (j *Judges) Inspected(err error) {
	j.exercised[ValidState]++
	if err != nil {
		j.fail(ValidState, "%s", strings.TrimPrefix(err.Error(), "raft: "))
	}
}

func (j *Judges) onFinished(r *record.Record) {
	j.judgeRequests(r)
	j.judgeKept()
	disagreement := j.disagreement()
	j.judgeAgreement(r, disagreement)
	j.judgeLiveness(r, disagreement)
}

// judgeRequests checks that every request came to an end. If a second phase kept clients from
// making some requests, Liveness judges those that were made.
func (j *Judges) judgeRequests(r *record.Record) {
	if r.Count > 0 && r.Ending.CutShort() {
		return
	}
	j.undecided = j.undecided.Without(Finished)
	if j.phase.healed {
		return
	}
	j.exercised[Finished]++
	if r.Count > 0 {
		j.fail(Finished, "%d requests were not made or not answered when the run "+
			"ended: %s",
			r.Count, r.Text)
	}
}

// judgeAgreement checks that all running servers have applied everything that is committed, and
// have the same store. It goes by what the servers did, since the run may wrongly claim that they
// have come to rest. Servers that are behind when the time is over may be cut off for good. That is
// no disagreement, and Liveness judges whether they had enough time.
func (j *Judges) judgeAgreement(r *record.Record, disagreement string) {
	if disagreement != "" && r.Ending.CutShort() {
		return
	}
	j.undecided = j.undecided.Without(Agreement)
	if disagreement != "" && (r.Ending == record.Settled || r.Ending == record.Mended) {
		j.fail(Agreement, "in the end %s", disagreement)
	}
}

// disagreement returns a difference between two running servers, in words; "" if they agree. If
// only a core was healed, it compares the servers of the core.
func (j *Judges) disagreement() string {
	running := j.running()
	first := &j.servers[running.Next(raft.None)]
	if first.id == raft.None {
		return ""
	}
	for id := running.Next(first.id); id != raft.None; id = running.Next(id) {
		j.exercised[Agreement]++
		s := &j.servers[id]
		if s.applied != first.applied {
			return j.say("%v has applied through %v, but %v through %v",
				first.id, first.applied, id, s.applied)
		}
		if s.state != first.state {
			return j.say("the stores of %v and %v differ, though both have applied through "+
				"%v", first.id, id, s.applied)
		}
	}
	if j.commitsUnknown {
		return ""
	}
	j.exercised[Agreement]++
	if first.applied != j.lastCommitted() {
		return j.say("all running servers have applied through %v, but %d is %s", first.applied,
			j.lastCommitted(), j.own.Committed)
	}
	return ""
}

// Behind returns the servers that run, and have not applied all that is committed.
func (j *Judges) Behind() (behind raft.ServerSet) {
	running := j.running()
	for id := running.Next(raft.None); id != raft.None; id = running.Next(id) {
		if j.servers[id].applied < j.lastCommitted() {
			behind = behind.With(id)
		}
	}
	return behind
}

// running returns the servers that run. After healing it returns only servers of the core. It
// leaves out servers that have left the cluster or not joined it yet, since they need not hear what
// goes on there.
func (j *Judges) running() raft.ServerSet {
	cluster := j.tree.membership(j.commitment(j.lastCommitted()).log)
	running := j.alive & cluster.Members() &^ j.paused
	if j.phase.healed {
		running &= j.phase.core
	}
	return running
}
