package course

import (
	"slices"

	"raftkv/raft"
)

const (
	ruleOfConflicts = "Figure 2, AppendEntries: an entry with another term than the leader's is " +
		"deleted, and all that follow it."
	ruleOfUpToDate = "§5.4.1: a vote goes only to a log that is at least as up-to-date. The " +
		"term of the last entry decides; if that is the same, the length."
	ruleOfBackingUp = "§5.3, at its end: a refusal says from where on the leader should try, so " +
		"that it takes a round trip for each term and not for each entry."
)

func conflicts(d *desk) {
	repairing(d)
	restricting(d)
	inheriting(d)
	backingUp(d)
}

func repairing(d *desk) {
	d.exercise("prevLogTerm is not compared", ruleOfPrevious,
		"n1 has an entry 2. Is it the leader's?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return !d.entries(3, log{1, 2, 3}, 2, 0).Success
		})
	d.exercise("a conflicting entry is kept", ruleOfConflicts,
		"Which entry 2 does the leader think that n1 has now?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2) && d.disk.Entries[1].Term == 2
		})
	d.exercise("entries after a conflict are kept", ruleOfConflicts,
		"Did any leader ever have this log?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2)
		})
	d.exercise("a follower commits entries that were not compared", ruleOfLeaderCommit,
		"The leader has committed its own entry 2. Is that the one that n1 has?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 1, 2)
			return d.commit() <= 1
		})
	d.exercise("a follower vouches for entries that were not compared", ruleOfMatch,
		"Through which entry does n1 know that its log is this leader's?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return d.entries(2, log{1}, 1, 0).MatchIndex == 1
		})
}

func restricting(d *desk) {
	asked := func(candidate ...raft.Term) bool {
		d.entries(2, log{1, 2, 2}, 0, 0)
		return d.ask(3, 5, candidate...)
	}
	d.exercise("a candidate does not say how far its log goes",
		"Figure 2, RequestVote: lastLogIndex and lastLogTerm are those of its last entry.",
		"What do the voters compare their logs with?",
		func() bool {
			d.entries(3, log{1, 2}, 0, 0)
			d.timeout()
			return d.to(2).LastLogIndex == 2 && d.to(2).LastLogTerm == 2
		})
	d.exercise("a shorter log gets the vote", ruleOfUpToDate,
		"Entry 3 may be committed. What becomes of it if n3 leads?",
		func() bool { return !asked(1, 2) })
	d.exercise("the longer log gets the vote, whatever its terms", ruleOfUpToDate,
		"Which of these entries can be committed: those of term 1, or those of term 2?",
		func() bool { return !asked(1, 1, 1, 1) })
	d.exercise("an equal log gets no vote", ruleOfUpToDate,
		"If all logs are the same, who can lead?",
		func() bool { return asked(1, 2, 2) })
	d.exercise("a shorter log of a later term gets no vote", ruleOfUpToDate,
		"The leader of term 4 was elected without entries 2 and 3 of n1. Can they be committed?",
		func() bool { return asked(1, 4) })
	d.exercise("a candidate with a poor log restarts the timer", ruleOfTimers,
		"n3 cannot win, and asks in each new term. When does n1 get to stand?",
		func() bool { asked(1); return !d.waits() })
	d.exercise("the term of a refused candidate is ignored", ruleOfTerms,
		"Does that rule depend on the vote?",
		func() bool { asked(1); return d.term() == 5 })
}

func inheriting(d *desk) {
	d.exercise("Figure 8: an entry of an earlier term is committed by counting",
		"Figure 2, Leaders, and §5.4.2: counting commits only an entry of the leader's own term.",
		"n3 may have an entry 1 of term 2. Could it still get the vote of n2?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.ask(3, 2)
			d.elect()
			m := d.request(2)
			d.get(2, 3, raft.Message{
				Type: raft.AppendEntriesResponse, Success: true, MatchIndex: 1, MatchTerm: 1,
				Number: m.Number,
			})
			return d.commit() == 0
		})
	d.exercise("entries of earlier terms wait for the next client",
		"§8: a leader begins its term with an entry that does nothing.",
		"The client of entry 1 waits. What would commit it?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.elect()
			return d.catchUp(2) && d.commit() > 0
		})
	d.exercise("matchIndex is kept from an earlier term", ruleOfMatch,
		"Others have led since. What does n1 know of the log of n2 now?",
		func() bool {
			d.start(5)
			d.elect()
			d.propose()
			d.propose()
			d.catchUp(2)
			d.entries(2, log{2}, 0, 0)
			d.elect()
			d.catchUp(3)
			return d.commit() == 0
		})
}

func backingUp(d *desk) {
	long := slices.Concat(log{1}, slices.Repeat(log{2}, 20))
	other := slices.Concat(log{1}, slices.Repeat(log{3}, 20))
	d.exercise("a refusal does not say where the log ends", ruleOfBackingUp,
		"How often would the leader have to try without that?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			a := d.entries(2, long, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.exercise("a refusal does not skip the conflicting term", ruleOfBackingUp,
		"Is it worth trying the other entries of that term one by one?",
		func() bool {
			d.entries(2, long, 0, 0)
			a := d.entries(3, other, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.exercise("a leader backs up one entry at a time", ruleOfBackingUp,
		"What does each refusal tell n1?",
		func() bool {
			d.entries(3, other, 0, 0)
			d.elect()
			p := peer{id: 2, log: long}
			d.talk(&p, 5)
			return p.refusals < 5
		})
}
