package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// heldMessage identifies a message by what it promises: two equal ones promise the same.
type heldMessage struct {
	message   raft.MessageType
	to        raft.ServerID
	term      raft.Term
	index     raft.Index
	entryTerm raft.Term
}

func heldMessageOf(r *record.Record) heldMessage {
	return heldMessage{r.Message, r.Peer, r.Term, r.Index, r.EntryTerm}
}

// indexOf returns the place of the message among others, or -1.
func indexOf(r *record.Record, among []heldMessage) int {
	for i := range among {
		e := &among[i]
		if e.message == r.Message && e.to == r.Peer &&
			e.term == r.Term && e.index == r.Index && e.entryTerm == r.EntryTerm {
			return i
		}
	}
	return -1
}

// owedResponse is a response that a server owes to another; the zero value is none.
type owedResponse struct {
	message raft.MessageType
	to      raft.ServerID
}

// isGivenBy reports whether the message is the response. Some Rafts answer a snapshot like entries.
func (o owedResponse) isGivenBy(r *record.Record) bool {
	return o.to == r.Peer && (o.message == r.Message ||
		o.message == raft.InstallSnapshotResponse && r.Message == raft.AppendEntriesResponse)
}

// heldMessages are the messages of a server that wait for its disk and are lost in a crash, and
// what else the server may send.
type heldMessages struct {
	waiting       []heldMessage // of the present life
	lost          []heldMessage // of the previous life, never sent
	owed          owedResponse  // the next message that it must send or hold
	candidateTerm raft.Term     // the last term of this life in which it was a candidate
}

func (l *heldMessages) reset() {
	l.waiting, l.lost = l.waiting[:0], l.lost[:0]
	l.owed, l.candidateTerm = owedResponse{}, 0
}

// crash ends a life of the server. The messages of the life before that are forgotten.
func (l *heldMessages) crash() {
	l.waiting, l.lost = l.lost[:0], l.waiting
	l.owed, l.candidateTerm = owedResponse{}, 0
}

// isEmpty reports whether no message waits, and none did when the previous life ended.
func (l *heldMessages) isEmpty() bool { return len(l.waiting)+len(l.lost) == 0 }

// add adds a message that waits for the disk.
func (l *heldMessages) add(r *record.Record) {
	l.takeOwed(r)
	l.recreate(r)
	l.waiting = append(l.waiting, heldMessageOf(r))
}

// recreate notes that the server has created a message of its previous life again, so that it may
// be sent, and all that promised the same.
func (l *heldMessages) recreate(r *record.Record) {
	for len(l.lost) > 0 && removeFrom(&l.lost, r) {
	}
}

// takeOwed reports whether the message is the response that the server owes. If so, the server owes
// none any more.
func (l *heldMessages) takeOwed(r *record.Record) bool {
	ok := l.owed.isGivenBy(r)
	if ok {
		l.owed = owedResponse{}
	}
	return ok
}

// removeFrom removes the message from those that wait, and reports whether it was there.
func removeFrom(waiting *[]heldMessage, r *record.Record) bool {
	all := *waiting
	i, last := indexOf(r, all), len(all)-1
	if i < 0 {
		return false
	}
	all[i] = all[last] // the order does not matter
	*waiting = all[:last]
	return true
}

// judgeHeld checks that a message that waited for the disk when its server crashed is not sent.
// What it promised may be durable after the restart, but the server no longer knows of the message.
// It reports whether the message has waited in this life.
func (j *Judges) judgeHeld(r *record.Record, s *server) (waited bool) {
	l := &s.held
	switch {
	case removeFrom(&l.waiting, r):
		return true
	case l.takeOwed(r):
		l.recreate(r)
	case r.Message == raft.RequestVote && r.Term == l.candidateTerm:
	case indexOf(r, l.lost) >= 0:
		j.fail(Durability, "%v sends %v the %v of %v that waited for its disk in an earlier "+
			"life", s.id, r.Peer, r.Message, r.Term)
	}
	return false
}
