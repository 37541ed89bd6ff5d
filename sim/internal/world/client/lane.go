package client

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Lane is where a client makes its requests one after another, in a session of its own if it uses
// sessions.
//
// attempt > 0 exactly while a request is open. It then waits for an answer or, between two
// attempts, for the time to ask again.
type Lane struct {
	config *Config

	// Server is the one to ask. It changes when a request is refused or not answered. None: the
	// lane has to choose one, or to be told the leader.
	Server raft.ServerID
	asked  raft.ServerID // the last one that was asked
	away   bool          // the open request is a read for any server,
	home   raft.ServerID // and this is the one to ask for the next write

	Leaderless bool   // it waits until there is a leader to ask
	OnTheWay   uint32 // copies of the open request that have not reached their server yet

	session  raft.Index // 0 if none is open
	sequence uint64     // of the last request in the session

	request Request
	attempt uint32
	pauses  bool // it does not wait for an answer, but to ask again
	coming  bool // an answer to the present attempt has left a server
	doubt   bool // an attempt of which it has not heard everything may have entered a log
}

// Open returns the number of the open request, or 0.
func (l *Lane) Open() uint32 {
	if l.attempt == 0 {
		return 0
	}
	return l.request.Operation.Number
}

// Request returns the open request, or the last one. It belongs to the lane.
func (l *Lane) Request() *Request { return &l.request }

// Attempt returns how often the open request has been asked for; 0 if none is open.
func (l *Lane) Attempt() uint32 { return l.attempt }

// Asked returns the server that was asked last.
func (l *Lane) Asked() raft.ServerID { return l.asked }

func (l *Lane) begin() {
	l.attempt, l.OnTheWay = 1, 0
	l.pauses, l.coming, l.doubt = false, false, false
	l.asked = l.Server
}

// AskAgain begins the next attempt.
func (l *Lane) AskAgain() {
	l.attempt++
	l.pauses, l.coming = false, false
	l.asked = l.Server
}

// Heeds reports whether the lane is still interested in the outcome of an attempt. While the
// request is open, an answer of the store always matters, but a refusal or a timeout only if the
// lane waits for that attempt.
func (l *Lane) Heeds(number, attempt uint32, outcome record.Outcome) bool {
	if number == 0 || l.Open() != number {
		return false
	}
	waits := attempt == l.attempt && !l.pauses
	return waits || outcome != record.Rejected && outcome != record.Unknown
}

// NoteAnswer notes that a server answers an attempt.
func (l *Lane) NoteAnswer(number, attempt uint32) {
	l.coming = l.coming || l.Open() == number && l.attempt == attempt
}

// Awaits reports whether the lane waits for an answer of the server that has not left it yet.
func (l *Lane) Awaits(id raft.ServerID) bool {
	return l.Open() != 0 && !l.pauses && !l.coming && l.asked == id
}

// Pauses reports whether the request of that number is open and waits to be asked for again.
func (l *Lane) Pauses(number uint32) bool { return number != 0 && l.Open() == number && l.pauses }

// Copied notes that the network has duplicated the present attempt. One copy may be refused and the
// other accepted.
func (l *Lane) Copied() { l.doubt = true }

// Hear handles the outcome that a server reports for the open request, or Unknown if there was no
// answer. It returns what the client concludes, or 0 if it has to ask again, after Config.Retry.
// The hint is the leader that a refusal names. Heeds must be true.
func (l *Lane) Hear(outcome record.Outcome, hint raft.ServerID) record.Outcome {
	switch outcome {
	case record.Rejected, record.Unknown:
		return l.hearNothing(outcome, hint)
	case record.NoSession, record.Superseded:
		// The next request needs a new session. This one may have been done in the old session, by
		// an attempt that was never answered.
		l.session = 0
		if l.attempt > 1 || l.doubt {
			return record.Unknown
		}
	}
	return outcome
}

// hearNothing handles an attempt that was refused or not answered.
func (l *Lane) hearNothing(outcome record.Outcome, hint raft.ServerID) record.Outcome {
	l.Server = raft.None
	if l.config.Route == Discover && hint != l.asked {
		l.Server = hint
	}
	if l.config.Retry == 0 {
		return outcome
	}
	l.doubt = l.doubt || outcome == record.Unknown
	l.pauses = true
	return 0
}

// Reconnect notes that the connection for the present attempt was refused: nobody has taken the
// request, so it can be sent to another server.
func (l *Lane) Reconnect() { l.Server, l.pauses = raft.None, true }

// GiveUp returns what the client concludes when it stops asking. If every attempt was refused, the
// request will never be done; otherwise it does not know.
func (l *Lane) GiveUp() record.Outcome {
	if l.pauses && !l.doubt {
		return record.Rejected
	}
	return record.Unknown
}

// End ends the open request. The entry is the one whose answer it was; if the request opened a
// session, the session is named after it.
func (l *Lane) End(outcome record.Outcome, entry raft.Index) {
	if l.request.Opens() && outcome == record.OK {
		l.session, l.sequence = entry, 0
	}
	l.attempt = 0
	if l.away {
		l.Server, l.away = l.home, false
	}
}
