package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// A paxosChecker checks a protocol that accepts values slot by slot, as Paxos does. The log of such
// a server holds the values that it knows to be chosen, so State Machine Safety means that one
// value is chosen per slot. Three other checks have their own rules here:
//
//   - AppendAgrees: in each ballot, only its leader proposes, and only one value per slot.
//   - LeaderCompleteness: if servers that promised the ballot had accepted values for the slot, the
//     leader proposes the value of the highest ballot among them (P2c in "Paxos Made Simple").
//   - CommitDurable: a value is learned only after a majority durably accepts it in one ballot.
//
// A configuration that is chosen in a slot applies from the next slot on.
type paxosChecker struct {
	family
	membership *membershipChecker
	slots      slots
	states     [raft.MaxServers + 1]paxosState
}

// A paxosState is one server's state as acceptor and proposer. A crash clears it.
type paxosState struct {
	acceptances []acceptance // waiting for the disk

	// These fields describe the values that the server was the first to propose.
	proposedFrom      raft.LogState // the first one in its ballot
	unwrittenProposal configuration // a configuration that is not written yet
	proposedChange    raft.Index    // the slot of the last configuration that is written
}

func (p *paxosState) reset() { *p = paxosState{acceptances: p.acceptances[:0]} }

func (c *paxosChecker) reset(f family, membership *membershipChecker) {
	c.family, c.membership = f, membership
	c.slots.reset()
	for id := range c.states {
		c.states[id].reset()
	}
}

func (c *paxosChecker) endIncarnation(s *server) { c.states[s.id].reset() }

// slots holds all proposals, by slot and ballot.
type slots struct {
	proposals []proposal
	newest    map[raft.Index]uint32 // for each slot the proposal of the highest ballot
	last      raft.Index            // the highest slot with a proposal
}

// proposal is a value that is proposed for a slot in a ballot.
type proposal struct {
	ballot raft.Term
	value  entry
	disks  raft.ServerSet // that hold, or have held, its acceptance
	lower  uint32         // the next proposal for the slot, of a lower ballot; 0 is none
}

// acceptance is one that waits for the disk of its server.
type acceptance struct {
	proposal uint32
	write    uint64 // the write that holds it; 0 before there is one
}

func (t *slots) reset() {
	t.proposals, t.last = append(t.proposals[:0], proposal{}), 0
	if t.newest == nil {
		t.newest = make(map[raft.Index]uint32)
	}
	clear(t.newest)
}

// find returns the first proposal for a slot in that ballot or a lower one, or 0, and the one above
// it, or 0.
func (t *slots) find(slot raft.Index, ballot raft.Term) (found, above uint32) {
	found = t.newest[slot]
	for found != 0 && t.proposals[found].ballot > ballot {
		found, above = t.proposals[found].lower, found
	}
	return found, above
}

// add adds a proposal below another one.
func (t *slots) add(slot raft.Index, above uint32, p proposal) (added uint32) {
	added = uint32(len(t.proposals))
	t.proposals = append(t.proposals, p)
	if above == 0 {
		t.newest[slot] = added
	} else {
		t.proposals[above].lower = added
	}
	t.last = max(t.last, slot)
	return added
}

// onAccepted checks what a server accepts. After a restart, the records say what its disk has given
// back.
func (c *paxosChecker) onAccepted(r *record.Record, s *server) {
	found, above := c.slots.find(r.Index, r.Term)
	if c.slots.proposals[found].ballot != r.Term {
		p := proposal{ballot: r.Term, value: entryOf(r), lower: found}
		if r.Event != s.restartedIn {
			c.checkProposal(r, s, &p)
		}
		found, c.usesSlots = c.slots.add(r.Index, above, p), true
	}
	p := &c.slots.proposals[found]
	c.exercised[AppendAgrees]++
	if p.value != entryOf(r) {
		c.fail(AppendAgrees, "%v accepts a value (originally from ballot %d) for slot %d in "+
			"ballot %d, but the leader proposed a different value (originally from ballot %d)",
			s.id, r.EntryTerm, r.Index, r.Term, p.value.term)
		return
	}
	if r.Event == s.restartedIn {
		p.disks = p.disks.With(s.id)
		return
	}
	if r.Term < s.term {
		c.fail(Monotonic, "%v accepts a value for slot %d in ballot %d, but has promised ballot %d",
			s.id, r.Index, r.Term, s.term)
	}
	state := &c.states[s.id]
	state.acceptances = append(state.acceptances, acceptance{proposal: found})
}

// checkProposal checks a value when it is first proposed in a ballot. A replica that catches up is
// sent what was chosen before the ballot began.
func (c *paxosChecker) checkProposal(r *record.Record, s *server, p *proposal) {
	if c.isChosen(r.Index, p.value) {
		return
	}
	if !s.leads(r.Term) {
		c.fail(AppendAgrees, "%v accepts a value for slot %d in ballot %d, but that value was "+
			"never proposed",
			s.id, r.Index, r.Term)
		return
	}
	if p.value.term == r.Term {
		c.noteOwnProposal(r, s)
	}
	c.exercised[LeaderCompleteness]++
	for lower := p.lower; lower != 0; lower = c.slots.proposals[lower].lower {
		accepted := &c.slots.proposals[lower]
		by := accepted.disks & s.promisers
		if by == 0 {
			continue
		}
		if accepted.value != p.value {
			c.fail(LeaderCompleteness, "%v proposes a value (originally from ballot %d) for slot "+
				"%d in ballot %d, but %v accepted a different value (originally from ballot %d) "+
				"for that slot in ballot %d",
				s.id, p.value.term,
				r.Index, r.Term, by.Next(raft.None), accepted.value.term, accepted.ballot)
		}
		return
	}
	if p.value.term != r.Term {
		c.fail(LeaderCompleteness, "%v proposes a value (originally from ballot %d) for slot %d "+
			"in ballot %d, but no acceptor that promised the new ballot has accepted that value",
			s.id, p.value.term,
			r.Index, r.Term)
	}
}

// noteOwnProposal notes a value that a leader proposes for the first time.
func (c *paxosChecker) noteOwnProposal(r *record.Record, s *server) {
	state := &c.states[s.id]
	if state.proposedFrom.Term != r.Term {
		state.proposedFrom, state.proposedChange = raft.LogState{Index: r.Index, Term: r.Term}, 0
	}
	if r.Entry == raft.Configuration {
		state.unwrittenProposal = configuration{r.Membership, r.Index}
	}
}

// isChosen reports whether a leader has learned that the value is chosen.
func (c *paxosChecker) isChosen(slot raft.Index, value entry) bool {
	if slot <= c.committed.base {
		return true // and which value is forgotten
	}
	chosen := c.committed.find(slot)
	return chosen != nil && c.tree.nodes[chosen.log].entry == value
}

// onWritten assigns to a write what s has accepted since its previous write, and checks a
// configuration that s has proposed since.
func (c *paxosChecker) onWritten(s *server, write uint64) {
	state := &c.states[s.id]
	for i := len(state.acceptances) - 1; i >= 0 && state.acceptances[i].write == 0; i-- {
		state.acceptances[i].write = write
	}
	if state.unwrittenProposal.index != 0 {
		c.checkProposedChange(s)
	}
}

// onDurable notes that the acceptances in the writes of s through a number are durable.
func (c *paxosChecker) onDurable(s *server, through uint64) {
	state, done := &c.states[s.id], 0
	for done < len(state.acceptances) && state.acceptances[done].write <= through {
		p := &c.slots.proposals[state.acceptances[done].proposal]
		p.disks = p.disks.With(s.id)
		done++
	}
	state.acceptances = append(state.acceptances[:0], state.acceptances[done:]...)
}

// checkAcceptanceSent checks that the disk of a server holds what it says to have accepted. What it
// knows to be chosen, it need not accept again.
func (c *paxosChecker) checkAcceptanceSent(r *record.Record, s *server) {
	if r.Index == 0 || r.Index <= s.last() {
		return
	}
	c.exercised[Durability]++
	found, _ := c.slots.find(r.Index, r.Term)
	if p := &c.slots.proposals[found]; p.ballot != r.Term || !p.disks.Has(s.id) {
		c.fail(Durability, "%v reports accepting slot %d in ballot %d, but never persisted it",
			s.id, r.Index, r.Term)
	}
}

// checkLearned checks that a majority has accepted each value that a leader is the first to learn.
func (c *paxosChecker) checkLearned(r *record.Record, s *server) {
	for slot := c.lastCommitted() + 1; slot <= r.Index; slot++ {
		c.exercised[CommitDurable]++
		n := &c.tree.nodes[*s.log.at(slot)]
		value, voters := n.entry, c.tree.membership(n.parent)
		if most, of, ok := c.accepted(slot, value, voters); !ok {
			c.fail(CommitDurable, "%v treats the value from ballot %d as chosen for slot %d, but "+
				"only %d of %d acceptors have persisted it in the same ballot",
				s.id, value.term, slot, most, of)
		}
	}
}

// accepted reports whether a majority of the slot's voters has accepted a value in one ballot, and
// if not, the most that have.
func (c *paxosChecker) accepted(
	slot raft.Index, value entry, in raft.Membership,
) (most, of int, ok bool) {
	for i := c.slots.newest[slot]; i != 0; i = c.slots.proposals[i].lower {
		p := &c.slots.proposals[i]
		voters, ok := majority(p.disks, in)
		if ok && p.value == value {
			return 0, 0, true
		}
		if p.value == value {
			most, of = max(most, (p.disks&voters).Len()), voters.Len()
		}
	}
	return most, of, false
}

// checkProposedChange is [membershipChecker.checkChange] for a configuration proposed for a slot.
// In Paxos the old and new voters need not overlap, because later slots wait until it is chosen.
func (c *paxosChecker) checkProposedChange(s *server) {
	state, requested := &c.states[s.id], c.membership.members[s.id].requested
	p, before := state.unwrittenProposal, state.proposedChange
	state.unwrittenProposal, state.proposedChange = configuration{}, p.index
	if s.leadsTerm == 0 || s.logUnknown {
		return
	}
	c.exercised[ChangeInTurn]++
	late := c.lacksFirst(s, p.Voters&^c.tree.membership(s.tip()).Voters)
	switch {
	case s.committedTerm != s.leadsTerm:
		c.fail(ChangeInTurn, "%v proposes a configuration for slot %d before any value it "+
			"proposed in ballot %d is chosen", s.id, p.index, s.leadsTerm)
	case before > s.commit:
		c.fail(ChangeInTurn,
			"%v proposes a configuration for slot %d, but the one for slot %d is not chosen yet",
			s.id, p.index, before)
	case p.index > s.commit+1:
		c.fail(ChangeInTurn, "%v proposes a configuration for slot %d, but values are chosen "+
			"only through slot %d; this configuration could resurface after later ones",
			s.id, p.index, s.commit)
	case requested != raft.Membership{} && requested != p.Membership:
		c.fail(ChangeInTurn, "%v proposes configuration (%v) for slot %d, but (%v) was requested",
			s.id, p.Membership, p.index, requested)
	case late != raft.None:
		c.fail(ChangeInTurn,
			"%v allows %v to %s before that server has accepted slot %d, the first slot for "+
				"which this leader proposed a value",
			s.id, late, c.own.Elects, state.proposedFrom.Index)
	}
}

// lacksFirst returns one of the servers that has neither accepted the first value of a leader's
// own, nor has it in a snapshot; or None.
func (c *paxosChecker) lacksFirst(leader *server, among raft.ServerSet) raft.ServerID {
	began := c.states[leader.id].proposedFrom
	first, _ := c.slots.find(began.Index, began.Term)
	late := among &^ c.slots.proposals[first].disks
	for id := late.Next(raft.None); id != raft.None; id = late.Next(id) {
		if s := &c.servers[id]; max(s.commit, s.knew) < began.Index {
			return id
		}
	}
	return raft.None
}
