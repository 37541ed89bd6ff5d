package course

import (
	"fmt"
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
	ruleOfNoOp      = "§8: a leader begins its term with an entry that does nothing."
	questionOfEqual = "If all logs are the same, who can lead?"
)

func conflicts(d *desk) {
	comparing(d)
	repairing(d)
	vouching(d)
	restricting(d)
	inheriting(d)
	returning(d)
	backingUp(d)
	d.again(asLeader, comparing, repairing, vouching, restricting)
	d.again(deposed, proposing, replicating, retrying, committing, matching)
	d.again(restarted, replicating, retrying, committing, comparing, repairing, restricting,
		inheriting, backingUp)
}

func comparing(d *desk) {
	d.exercise("prev-term-unchecked", "prevLogTerm is not compared", ruleOfPrevious,
		"n1 has an entry 2. Is it the leader's?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return !d.entries(3, log{1, 2, 3}, 2, 0).Success
		})
	d.exercise("higher-prev-term-matches", "a term above prevLogTerm is taken for a match",
		ruleOfPrevious,
		"The entry of n1 is of a later term than the leader's. Is it the same entry?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			return !d.entries(3, log{1, 1, 3}, 2, 0).Success
		})
	d.exercise("heartbeat-term-unchecked", "heartbeats skip the comparison of prevLogTerm",
		ruleOfPrevious, "n1 has an entry 2. What does success tell the leader about it?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return !d.entries(2, log{1, 2}, 2, 0).Success
		})
	d.exercise("rejection-commits", "a request that is refused commits entries", ruleOfLeaderCommit,
		"The leader has committed its own entry 2. Is that the one that n1 has?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 2, 2)
			return d.commit() == 0
		})
	d.exercise("wrong-term-compared",
		"prevLogTerm is compared with another term than that of the entry", ruleOfPrevious,
		"What is the term of entry 1 of n1?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			return d.entries(3, log{1, 3}, 1, 0).Success
		})
}

func repairing(d *desk) {
	d.exercise("conflict-kept", "a conflicting entry is kept", ruleOfConflicts,
		"Which entry 2 does the leader think that n1 has now?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2)
		})
	d.exercise("newer-conflict-kept", "a conflicting entry is kept if its term is later",
		ruleOfConflicts, "The leader of term 3 was elected without this entry. Whose log counts?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			d.entries(3, log{1, 1, 3}, 1, 0)
			return d.has(3, 1, 1, 3)
		})
	d.exercise("false-conflict", "an entry that agrees is taken for a conflict", ruleOfConflicts,
		"With which term do you compare that of entry 1: the entry's in the request, or another?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 0, 0)
			return d.has(2, 1, 1)
		})
	d.exercise("conflict-suffix-kept", "entries after a conflict are kept", ruleOfConflicts,
		"Did any leader ever have this log?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2)
		})
	d.exercise("conflict-misplaced", "a conflict is missed or misplaced if entries before it agree",
		ruleOfConflicts,
		"Which is the first entry of the request that differs, and which come before it?",
		func() bool {
			d.entries(1, log{1, 1, 1, 1}, 0, 0)
			d.entries(2, log{1, 1, 2}, 0, 0)
			return d.has(3, 1, 1, 2)
		})
	d.exercise("heartbeat-truncates", "a new leader's heartbeat deletes entries", ruleOfAppending,
		"Does this request say anything against entry 2?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 1, 0)
			return d.last() == 2
		})
}

// vouching is about a follower whose log goes further than it is compared.
func vouching(d *desk) {
	d.exercise("old-terms-not-committed", "a follower does not commit entries of earlier terms",
		ruleOfLeaderCommit,
		"Whom does §5.4.2 restrict: the one who counts, or the one who is told?",
		func() bool { d.entries(2, log{1, 2}, 0, 1); return d.commit() == 1 })
	d.exercise("unmatched-committed", "a follower commits entries that were not compared",
		ruleOfLeaderCommit,
		"The leader has committed its own entry 2. Is that the one that n1 has?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 1, 2)
			return d.commit() <= 1
		})
	d.exercise("unmatched-acked", "a follower vouches for entries that were not compared",
		ruleOfMatch, "Through which entry does n1 know that its log is this leader's?",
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
	stands := func() raft.Message { d.entries(3, log{1, 1, 2}, 0, 1); d.timeout(); return d.to(2) }
	const rule = "Figure 2, RequestVote: lastLogIndex and lastLogTerm are those of the " +
		"candidate's last entry."
	d.exercise("wrong-last-log-index",
		"lastLogIndex is not the index of the candidate's last entry", rule,
		"What do the voters compare their logs with?",
		func() bool { return stands().LastLogIndex == 3 })
	d.exercise("wrong-last-log-term", "lastLogTerm is not the term of the candidate's last entry",
		rule, "What do the voters compare their logs with?",
		func() bool { return stands().LastLogTerm == 2 })
	d.exercise("shorter-log-granted", "a shorter log gets the vote", ruleOfUpToDate,
		"Entry 3 may be committed. What becomes of it if n3 leads?",
		func() bool { return !asked(1, 2) })
	d.exercise("length-beats-term", "the longer log gets the vote, whatever its terms",
		ruleOfUpToDate,
		"Which of these entries can be committed: those of term 1, or those of term 2?",
		func() bool { return !asked(1, 1, 1, 1) })
	d.exercise("equal-log-denied", "an equal log gets no vote", ruleOfUpToDate,
		questionOfEqual,
		func() bool { return asked(1, 2, 2) })
	d.exercise("longer-log-denied", "a longer log gets no vote", ruleOfUpToDate,
		"Which entry of n1 would be lost if n3 leads?",
		func() bool { return asked(1, 2, 2, 2) })
	d.exercise("newer-log-denied", "a shorter log of a later term gets no vote", ruleOfUpToDate,
		"The leader of term 4 was elected without entries 2 and 3 of n1. Can they be committed?",
		func() bool { return asked(1, 4) })
	d.exercise("stale-log-resets-timer", "a candidate with a poor log restarts the timer",
		ruleOfTimers, "n3 cannot win, and asks in each new term. When does n1 get to stand?",
		func() bool { asked(1); return !d.waits() })
	d.exercise("denied-term-ignored", "the term of a refused candidate is ignored", ruleOfTerms,
		"Does that rule depend on the vote?",
		func() bool { asked(1); return d.term() == 5 })
	d.exercise("denial-uses-vote", "a refused candidate uses up the vote", ruleOfVotes,
		"For whom has n1 voted in this term?",
		func() bool { asked(1); return d.ask(2, 5, 1, 2, 2) })
}

func inheriting(d *desk) {
	d.exercise("figure-8", "Figure 8: an entry of an earlier term is committed by counting",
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
			return d.committed() != 1 // a leader may go by what it has sent, and so commit more
		})
	d.exercise("old-entry-blocks-commit",
		"an entry of an earlier term stops the commit of those after it",
		"§5.4.2: when an entry of the leader's term is committed, so are all before it.",
		"Which is the highest entry that a majority has, and what is its term?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			d.catchUp(2)
			return d.committed() == d.last()
		})
	d.exercise("old-entries-wait", "entries of earlier terms wait for the next client", ruleOfNoOp,
		"The client of entry 1 waits. What would commit it?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.elect()
			d.catchUp(2)
			return d.committed() > 0
		})
	d.exercise("missing-no-op", "a leader does not always begin its term with an entry", ruleOfNoOp,
		"A follower may have more entries than n1. What would ever replace them?",
		func() bool { d.elect(); return d.last() > 0 })
}

// returning is about a leader that has led before, and has lost entries since.
func returning(d *desk) {
	overruled := func(servers int) {
		d.lead(servers)
		d.propose()
		d.propose()
		if servers > 3 {
			d.catchUp(2)
		}
		d.entries(2, log{2}, 0, 0)
		d.elect()
	}
	d.exercise("next-index-not-reset", "nextIndex is kept from an earlier term",
		"Figure 2, State: nextIndex is set again after each election.",
		"The log of n1 has become shorter. What does it send to n2?",
		func() bool { overruled(5); return d.to(2).PrevLogIndex <= d.last() })
	d.exercise("match-index-not-reset", "matchIndex is kept from an earlier term", ruleOfMatch,
		"Others have led since. What does n1 know of the log of n2 now?",
		func() bool { overruled(5); d.catchUp(3); return d.committed() == 0 })
	d.exercise("stale-synced-index", "what the disk had before the log was cut still counts",
		ruleOfStoring, "The disk once had an entry at this index. Does it have this one?",
		func() bool {
			overruled(3)
			d.slow()
			d.propose()
			return d.protocol.Blocks || !d.reaches(peer{id: 2}) || d.committed() < d.last()
		})
}

func backingUp(d *desk) {
	long := slices.Concat(log{1}, slices.Repeat(log{2}, 20))
	other := slices.Concat(log{1}, slices.Repeat(log{3}, 20))
	d.exercise("no-log-end-hint", "a refusal does not say where the log ends", ruleOfBackingUp,
		"How often would the leader have to try without that?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			a := d.entries(2, long, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.exercise("no-conflict-term-hint", "a refusal does not skip the conflicting term",
		ruleOfBackingUp, "Is it worth trying the other entries of that term one by one?",
		func() bool {
			d.entries(2, long, 0, 0)
			a := d.entries(3, other, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.exercise("hint-search-overruns", "the search for the first entry of a term runs off the log",
		ruleOfBackingUp, "All entries of n1 have the conflicting term. Where does the search end?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return d.entries(2, log{2, 2}, 2, 0).ConflictIndex <= 2
		})
	figure7 := log{1, 1, 1, 4, 4, 5, 5, 6, 6, 6}
	for _, l := range []log{ // those of (a) to (f), and one that agrees nowhere
		figure7[:9], figure7[:4], append(figure7[:10:10], 6), append(figure7[:10:10], 7, 7),
		{1, 1, 1, 4, 4, 4, 4}, {1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3}, {2, 2},
	} {
		d.exercise("backoff-fails", "a leader does not find where the logs agree", ruleOfBackingUp,
			fmt.Sprintf("n2 has the log %v. What is its nextIndex after each refusal?", l),
			func() bool {
				d.entries(7, figure7, 0, 0)
				d.elect()
				return d.reaches(peer{id: 2, log: l})
			})
	}
	for _, l := range []log{long, {1}} {
		d.exercise("slow-backoff", "a leader backs up one entry at a time", ruleOfBackingUp,
			"What does each refusal tell n1?",
			func() bool {
				d.entries(3, other, 0, 0)
				d.elect()
				p := peer{id: 2, log: l}
				d.talk(&p, 5)
				return p.refusals < 5
			})
	}
}
