package kv

// sessions records the last request of each client session (thesis §6.3). If a client gets no
// response and retries, the store returns the same result without applying the command again.
//
// A client has one outstanding request per session, so only the last one can be retried. A lower
// sequence number is a delayed duplicate, which the client no longer waits for.
//
// The position of a log entry is its index plus the base at that point in the log. Positions are
// never used twice, even if indexes are: see [RebaseSessions].
//
// Invariant: slots[0] is not a session, but the sentinel of a doubly linked list of all sessions:
// later leads from the least recently used to the most recently used, and earlier leads back.
// slotOf[slots[i].id] == i for every session, and there are at most max of them.
type sessions struct {
	max    int // 0 means DefaultSessionsMax
	base   uint64
	slotOf map[uint64]int
	slots  []session
}

type session struct {
	id       uint64 // position of the entry that opened the session
	sequence uint64 // sequence number of the last request; 0 before the first
	result   Result // result of the last request
	used     uint64 // position of the last entry that opened or used the session
	digest   uint64 // the session's contribution to the store's digest

	earlier, later int // neighboring slots in the LRU list
}

// reset removes all sessions and keeps the memory.
func (t *sessions) reset(o Options) {
	clear(t.slotOf)
	clear(t.slots) // results keep the memory of commands alive
	*t = sessions{max: o.SessionsMax, slotOf: t.slotOf, slots: t.slots[:0]}
}

func (t *sessions) capacity() int {
	if t.max == 0 {
		return DefaultSessionsMax
	}
	return t.max
}

// rebase raises the base of positions. It rejects a lower base, since IDs would then repeat, and
// accepts the current one, since the command may be a retry.
func (s *Store) rebase(base uint64) Result {
	t := &s.sessions
	if base < t.base {
		return Result{Status: Superseded, SessionBase: t.base}
	}
	s.digest += digestBase(base) - digestBase(t.base)
	t.base = base
	return Result{Status: OK}
}

// open opens a session and makes it the most recently used. If the table is full, open evicts the
// least recently used session. Eviction depends only on the log and not on a clock, so all servers
// evict the same session. If the session is already open, it is reset.
func (s *Store) open(id uint64) {
	t := &s.sessions
	if t.slotOf == nil {
		t.slotOf = make(map[uint64]int)
	}
	if len(t.slots) == 0 {
		t.slots = append(t.slots, session{})
	}

	slot, known := t.slotOf[id]
	switch {
	case known:
		s.end(slot)
	case len(t.slotOf) < t.capacity():
		slot = len(t.slots)
		t.slots = append(t.slots, session{})
	default:
		slot = t.slots[0].later
		s.end(slot)
	}

	t.slotOf[id] = slot
	t.slots[slot] = session{id: id, used: id}
	t.link(slot)
	s.updateDigest(&t.slots[slot])
}

// end removes the session in a slot, and frees the slot.
func (s *Store) end(slot int) {
	t := &s.sessions
	s.digest -= t.slots[slot].digest
	delete(t.slotOf, t.slots[slot].id)
	t.unlink(slot)
}

// unlink removes a session from the LRU list.
func (t *sessions) unlink(slot int) {
	c := &t.slots[slot]
	t.slots[c.earlier].later = c.later
	t.slots[c.later].earlier = c.earlier
}

// link appends a session to the LRU list, as the most recently used.
func (t *sessions) link(slot int) {
	last := t.slots[0].earlier
	t.slots[slot].earlier = last
	t.slots[slot].later = 0
	t.slots[last].later = slot
	t.slots[0].earlier = slot
}

// applyInSession applies a command unless its session has already seen it. If the session does not
// exist, it rejects the command, because the session may have been evicted after the command was
// applied.
func (s *Store) applyInSession(position uint64, c *Command) Result {
	t := &s.sessions
	slot, known := t.slotOf[c.Session]
	if !known {
		return Result{Status: NoSession}
	}

	t.unlink(slot)
	t.link(slot)
	sess := &t.slots[slot]
	sess.used = position

	result := Result{Status: Superseded}
	switch {
	case c.Sequence == sess.sequence:
		result = sess.result
		result.Repeated = true
	case c.Sequence > sess.sequence: // skipped requests were abandoned before they entered a log
		result = s.execute(c)
		sess.sequence = c.Sequence
		sess.result = result
	}
	s.updateDigest(sess)
	return result
}

// Sessions returns the number of open sessions.
func (s *Store) Sessions() int { return len(s.sessions.slotOf) }
