package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// slots has the proposals of a protocol that accepts values slot by slot, as Paxos does. The log of
// such a server has the values that it has learned to be chosen, so State Machine Safety says that
// one value is chosen in a slot. Three other checks have rules of their own here:
//
//   - AppendAgrees: in a ballot, one value is proposed for a slot, and by the leader of the ballot;
//   - LeaderCompleteness: if servers that promised the ballot had accepted values for the slot, it
//     is the value of the highest ballot among these (P2c in "Paxos Made Simple");
//   - CommitDurable: a value is learned only when a majority has accepted it in one ballot, and has
//     that on disk.
//
// A configuration that is chosen in a slot holds from the next slot on.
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

// isUsed reports whether any server has accepted anything.
func (t *slots) isUsed() bool { return len(t.proposals) > 1 }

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

// onAccepted judges what a server accepts. After a restart, the records say what its disk has given
// back.
func (j *Judges) onAccepted(r *record.Record, s *server) {
	found, above := j.slots.find(r.Index, r.Term)
	if j.slots.proposals[found].ballot != r.Term {
		p := proposal{ballot: r.Term, value: entryOf(r), lower: found}
		if r.Event != s.restartedIn {
			j.judgeProposal(r, s, &p)
		}
		found = j.slots.add(r.Index, above, p)
	}
	p := &j.slots.proposals[found]
	j.exercised[AppendAgrees]++
	if p.value != entryOf(r) {
		j.fail(AppendAgrees, "%v accepts a value of ballot %d for slot %d in ballot %d, in which "+
			"that of ballot %d is proposed", s.id, r.EntryTerm, r.Index, r.Term, p.value.term)
		return
	}
	if r.Event == s.restartedIn {
		p.disks = p.disks.With(s.id)
		return
	}
	if r.Term < s.term {
		j.fail(Monotonic, "%v accepts a value for slot %d in ballot %d, but has promised ballot %d",
			s.id, r.Index, r.Term, s.term)
	}
	s.acceptances = append(s.acceptances, acceptance{proposal: found})
}

// judgeProposal checks a value when it is first proposed in a ballot. A replica that catches up is
// sent what was chosen before the ballot began.
func (j *Judges) judgeProposal(r *record.Record, s *server, p *proposal) {
	if j.isChosen(r.Index, p.value) {
		return
	}
	if !s.leads(r.Term) {
		j.fail(AppendAgrees, "%v accepts a value for slot %d in ballot %d, which nobody has "+
			"proposed", s.id, r.Index, r.Term)
		return
	}
	if p.value.term == r.Term {
		j.noteOwnProposal(r, s)
	}
	j.exercised[LeaderCompleteness]++
	for lower := p.lower; lower != 0; lower = j.slots.proposals[lower].lower {
		accepted := &j.slots.proposals[lower]
		by := accepted.disks & s.promisers
		if by == 0 {
			continue
		}
		if accepted.value != p.value {
			j.fail(LeaderCompleteness, "%v proposes a value of ballot %d for slot %d in ballot "+
				"%d, but %v has accepted that of ballot %d there, in ballot %d", s.id, p.value.term,
				r.Index, r.Term, by.Next(raft.None), accepted.value.term, accepted.ballot)
		}
		return
	}
	if p.value.term != r.Term {
		j.fail(LeaderCompleteness, "%v proposes a value of ballot %d for slot %d in ballot %d, "+
			"but none of those that have promised that has accepted it there", s.id, p.value.term,
			r.Index, r.Term)
	}
}

// noteOwnProposal notes a value that a leader proposes for the first time.
func (j *Judges) noteOwnProposal(r *record.Record, s *server) {
	if s.proposedFrom.Term != r.Term {
		s.proposedFrom, s.proposedChange = raft.LogState{Index: r.Index, Term: r.Term}, 0
	}
	if r.Entry == raft.Configuration {
		s.unwrittenProposal = configuration{r.Membership, r.Index}
	}
}

// isChosen reports whether a leader has learned that the value is chosen.
func (j *Judges) isChosen(slot raft.Index, value entry) bool {
	if slot <= j.committed.base {
		return true // and which value is forgotten
	}
	c := j.committed.find(slot)
	return c != nil && j.tree.nodes[c.log].entry == value
}

// noteAcceptancesWritten notes in which write the disk gets what was accepted since the last one.
func (s *server) noteAcceptancesWritten(write uint64) {
	for i := len(s.acceptances) - 1; i >= 0 && s.acceptances[i].write == 0; i-- {
		s.acceptances[i].write = write
	}
}

// noteAcceptancesDurable notes what is accepted for good.
func (j *Judges) noteAcceptancesDurable(s *server, through uint64) {
	done := 0
	for done < len(s.acceptances) && s.acceptances[done].write <= through {
		p := &j.slots.proposals[s.acceptances[done].proposal]
		p.disks = p.disks.With(s.id)
		done++
	}
	s.acceptances = append(s.acceptances[:0], s.acceptances[done:]...)
}

// judgeAcceptanceSent checks that the disk of a server holds what it says to have accepted. What it
// knows to be chosen, it need not accept again.
func (j *Judges) judgeAcceptanceSent(r *record.Record, s *server) {
	if r.Index == 0 || r.Index <= s.last() {
		return
	}
	j.exercised[Durability]++
	found, _ := j.slots.find(r.Index, r.Term)
	if p := &j.slots.proposals[found]; p.ballot != r.Term || !p.disks.Has(s.id) {
		j.fail(Durability, "%v says that it has accepted slot %d in ballot %d, but its disk never "+
			"held that", s.id, r.Index, r.Term)
	}
}

// judgeLearned checks that a majority has accepted each value that a leader is the first to learn.
func (j *Judges) judgeLearned(r *record.Record, s *server) {
	for slot := j.lastCommitted() + 1; slot <= r.Index; slot++ {
		j.exercised[CommitDurable]++
		n := &j.tree.nodes[*s.log.at(slot)]
		value, voters := n.entry, j.tree.membership(n.parent)
		if most, of, ok := j.accepted(slot, value, voters); !ok {
			j.fail(CommitDurable, "%v takes the value of ballot %d for chosen in slot %d, but "+
				"only %d of %d disks hold it from one ballot", s.id, value.term, slot, most, of)
		}
	}
}

// accepted reports whether a majority of the slot's voters has accepted a value in one ballot, and
// if not, the most that have.
func (j *Judges) accepted(
	slot raft.Index, value entry, in raft.Membership,
) (most, of int, ok bool) {
	for i := j.slots.newest[slot]; i != 0; i = j.slots.proposals[i].lower {
		p := &j.slots.proposals[i]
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
