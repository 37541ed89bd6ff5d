package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// model is the required state of the store after all committed entries, in the order of the log. It
// is written from what the store promises its clients (thesis §6.3), not from the store's code.
//
// It knows commands by their digests, from the requests that clients made.
type model struct {
	commands map[uint64]command
	cells    map[string]written // by key
	sessions map[raft.Index]session

	// max is how many sessions can be open at once; 0 means any number, and then no session ends.
	max      int
	uses     []use // of sessions, in order
	usesDone int   // so many of them are obsolete: the session has ended or was used again

	// unknown says that a command is committed that no client was seen to ask for. What follows
	// from the log from there on is not known, and not judged.
	unknown bool
}

// written is the value of a key, and the index of the entry that wrote it; 0 if none did.
type written struct {
	cell
	by raft.Index
}

// command is a command that a client asked for.
type command struct {
	request    requestID // the request in a session; of a plain command, the last one for it
	action     record.Action
	key, value string
	session    raft.Index // 0 if it is in none
	sequence   uint64
	requests   uint32 // how many requests for it are known
}

// session is an open session: its last request, and the result of that.
type session struct {
	sequence uint64
	reply    reply
	used     raft.Index // the last entry that used it
}

type use struct {
	session raft.Index
	at      raft.Index
}

// reply is the required result of a command at its place in the log. The zero reply means that it
// is not known.
type reply struct {
	outcome record.Outcome
	value   string // read by a get
	effect  bool   // the command is carried out there, not repeated or refused
}

func (m *model) reset() {
	if m.commands == nil {
		m.commands = make(map[uint64]command)
		m.cells = make(map[string]written)
		m.sessions = make(map[raft.Index]session)
	}
	clear(m.commands)
	clear(m.cells)
	clear(m.sessions)
	m.max, m.uses, m.usesDone, m.unknown = 0, m.uses[:0], 0, false
}

// note adds a request for a command.
func (m *model) note(digest uint64, c command) {
	c.requests = m.commands[digest].requests + 1
	m.commands[digest] = c
}

// forget drops a request for a command, and with the last one the command.
func (m *model) forget(digest uint64) {
	c := m.commands[digest]
	if c.requests--; c.requests == 0 {
		delete(m.commands, digest)
		return
	}
	m.commands[digest] = c
}

// apply applies the command of the next entry. It returns the required result and, if the command
// is carried out there, what its key held before.
func (m *model) apply(index raft.Index, c *command) (expected reply, previous written) {
	switch {
	case c.action == record.OpenSession:
		m.open(index)
		return reply{outcome: record.OK, effect: true}, written{}
	case c.session == 0:
		return m.do(index, c)
	}
	return m.doOnce(index, c)
}

// do carries out a command. A deleted key is kept as long as a message may have to explain why it
// is missing: see forgetKeyRequest.
func (m *model) do(index raft.Index, c *command) (expected reply, previous written) {
	previous = m.cells[c.key]
	after, outcome, read := previous.do(c.action, c.value)
	if after != previous.cell {
		m.cells[c.key] = written{cell: after, by: index}
	}
	return reply{outcome: outcome, value: read, effect: true}, previous
}

// doOnce carries out a command of a session, unless the session has already done so.
func (m *model) doOnce(index raft.Index, c *command) (expected reply, previous written) {
	s, open := m.sessions[c.session]
	if !open {
		return reply{outcome: record.NoSession}, written{}
	}
	switch {
	case c.sequence > s.sequence:
		expected, previous = m.do(index, c)
		s.sequence, s.reply = c.sequence, expected
	case c.sequence == s.sequence:
		expected = s.reply
		expected.effect = false
	default:
		expected = reply{outcome: record.Superseded}
	}
	m.use(c.session, s, index)
	return expected, previous
}

// open opens a session. If there is no room for it, the session ends that has not been used for the
// longest part of the log.
func (m *model) open(index raft.Index) {
	for ended := false; !ended && m.max > 0 && len(m.sessions) >= m.max; m.usesDone++ {
		u := m.uses[m.usesDone]
		if s, open := m.sessions[u.session]; open && s.used == u.at {
			delete(m.sessions, u.session)
			ended = true
		}
	}
	m.use(index, session{}, index)
}

func (m *model) use(name raft.Index, s session, at raft.Index) {
	s.used = at
	m.sessions[name] = s
	if m.max == 0 {
		return
	}
	if m.usesDone > len(m.uses)/2 { // the list takes no more room than the sessions
		m.uses = append(m.uses[:0], m.uses[m.usesDone:]...)
		m.usesDone = 0
	}
	m.uses = append(m.uses, use{name, at})
}
