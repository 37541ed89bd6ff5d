package course

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

const (
	ruleOfConflicts = "Figure 2, AppendEntries: if an entry has a different term than the " +
		"leader's entry at the same index, delete it and all entries after it."
	ruleOfUpToDate = "§5.4.1: vote only for a candidate whose log is at least as up-to-date as " +
		"yours. Compare the terms of the last entries first, then the lengths."
	ruleOfBackingUp = "End of §5.3: a rejection can tell the leader where to retry, so that " +
		"repairing a log takes one round trip per term instead of one per entry."
	ruleOfNoOp      = "§8: a new leader appends a no-op entry at the start of its term."
	questionOfEqual = "If all logs are identical, which server can be elected?"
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
	d.exercise("prev-term-unchecked", "the follower does not check prevLogTerm", ruleOfPrevious,
		"n1 has an entry at index 2. Is it the same entry as the leader's?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return !d.entries(3, log{1, 2, 3}, 2, 0).Success
		})
	d.exercise("higher-prev-term-matches", "a term higher than prevLogTerm is treated as a match",
		ruleOfPrevious,
		"n1's entry has a higher term than the leader's. Can they be the same entry?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			return !d.entries(3, log{1, 1, 3}, 2, 0).Success
		})
	d.exercise("heartbeat-term-unchecked", "heartbeats skip the prevLogTerm check",
		ruleOfPrevious, "n1 has an entry at index 2. What would a successful response tell the "+
			"leader about that entry?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return !d.entries(2, log{1, 2}, 2, 0).Success
		})
	d.exercise("rejection-commits", "a rejected AppendEntries advances commitIndex",
		ruleOfLeaderCommit,
		"The leader has committed its own entry 2. Is n1's entry 2 the same entry?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 2, 2)
			return d.commit() == 0
		})
	d.exercise("wrong-term-compared",
		"prevLogTerm is compared with the wrong term", ruleOfPrevious,
		"What is the term of n1's entry 1?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			return d.entries(3, log{1, 3}, 1, 0).Success
		})
}

func repairing(d *desk) {
	d.exercise("conflict-kept", "the follower keeps a conflicting entry", ruleOfConflicts,
		"Which entry does the leader now believe that n1 has at index 2?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2)
		})
	d.exercise("newer-conflict-kept",
		"the follower keeps a conflicting entry that has a higher term",
		ruleOfConflicts,
		"The leader of term 3 was elected without this entry. Whose log takes precedence?",
		func() bool {
			d.entries(2, log{1, 2}, 0, 0)
			d.entries(3, log{1, 1, 3}, 1, 0)
			return d.has(3, 1, 1, 3)
		})
	d.exercise("false-conflict", "a matching entry is treated as a conflict", ruleOfConflicts,
		"Do you compare the term of n1's entry 1 with the term of the request's entry at the "+
			"same index?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 0, 0)
			return d.has(2, 1, 1)
		})
	d.exercise("conflict-suffix-kept", "the follower keeps the entries after a conflict",
		ruleOfConflicts,
		"Did any leader ever have this log?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 0)
			d.entries(2, log{1, 2}, 1, 0)
			return d.has(2, 1, 2)
		})
	d.exercise("conflict-misplaced",
		"a conflict that follows matching entries is missed or found at the wrong index",
		ruleOfConflicts,
		"Which entry of the request is the first that differs from n1's log?",
		func() bool {
			d.entries(1, log{1, 1, 1, 1}, 0, 0)
			d.entries(2, log{1, 1, 2}, 0, 0)
			return d.has(3, 1, 1, 2)
		})
	d.exercise("heartbeat-truncates", "a new leader's heartbeat deletes entries", ruleOfAppending,
		"Does anything in this request conflict with entry 2?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 1, 0)
			return d.last() == 2
		})
}

// vouching is about a follower whose log goes further than it is compared.
func vouching(d *desk) {
	d.exercise("old-terms-not-committed", "the follower does not commit entries from earlier terms",
		ruleOfLeaderCommit,
		"Does §5.4.2 restrict the leader, which counts replicas, or the follower, which receives "+
			"leaderCommit?",
		func() bool { d.entries(2, log{1, 2}, 0, 1); return d.commit() == 1 })
	d.exercise("unmatched-committed",
		"the follower commits entries that it has not matched with the leader's log",
		ruleOfLeaderCommit,
		"The leader has committed its own entry 2. Is n1's entry 2 the same entry?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(2, log{1}, 1, 2)
			return d.commit() <= 1
		})
	d.exercise("unmatched-acked",
		"the follower acknowledges entries that it has not matched with the leader's log",
		ruleOfMatch, "Up to which index does n1 know that its log matches this leader's?",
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
	const rule = "Figure 2, RequestVote: lastLogIndex and lastLogTerm identify the candidate's " +
		"last entry."
	d.exercise("wrong-last-log-index",
		"lastLogIndex is not the index of the candidate's last entry", rule,
		"What do voters compare their own logs with?",
		func() bool { return stands().LastLogIndex == 3 })
	d.exercise("wrong-last-log-term", "lastLogTerm is not the term of the candidate's last entry",
		rule, "What do voters compare their own logs with?",
		func() bool { return stands().LastLogTerm == 2 })
	d.exercise("shorter-log-granted", "a candidate with a shorter log gets the vote",
		ruleOfUpToDate,
		"Entry 3 may be committed. What happens to it if n3 becomes leader?",
		func() bool { return !asked(1, 2) })
	d.exercise("length-beats-term",
		"a candidate with a longer log gets the vote despite a lower last term",
		ruleOfUpToDate,
		"Which entries might be committed: those of term 1 or those of term 2?",
		func() bool { return !asked(1, 1, 1, 1) })
	d.exercise("equal-log-denied", "a candidate with an identical log is denied the vote",
		ruleOfUpToDate,
		questionOfEqual,
		func() bool { return asked(1, 2, 2) })
	d.exercise("longer-log-denied", "a candidate with a longer log is denied the vote",
		ruleOfUpToDate,
		"Would any of n1's entries be lost if n3 became leader?",
		func() bool { return asked(1, 2, 2, 2) })
	d.exercise("newer-log-denied",
		"a candidate with a shorter log but a higher last term is denied the vote", ruleOfUpToDate,
		"The leader of term 4 was elected without n1's entries 2 and 3. Can they have been "+
			"committed?",
		func() bool { return asked(1, 4) })
	d.exercise("stale-log-resets-timer",
		"the voter resets its election timer for a candidate with an outdated log",
		ruleOfTimers, "n3 cannot win, but requests votes in every new term. When does n1 get to "+
			"start an election?",
		func() bool { asked(1); return !d.waits() })
	d.exercise("denied-term-ignored", "the higher term of a rejected candidate is ignored",
		ruleOfTerms,
		"Does adopting a higher term depend on whether the vote is granted?",
		func() bool { asked(1); return d.term() == 5 })
	d.exercise("denial-uses-vote", "rejecting a candidate uses up the vote", ruleOfVotes,
		"Has n1 voted for any server in this term?",
		func() bool { asked(1); return d.ask(2, 5, 1, 2, 2) })
}

func inheriting(d *desk) {
	d.exercise("figure-8",
		"the leader commits an entry from an earlier term by counting replicas (Figure 8)",
		"Figure 2, Leaders, and §5.4.2: a leader commits by counting replicas only if the entry "+
			"is from its current term.",
		"n3 may have an entry of term 2 at index 1. Could n3 still get n2's vote?",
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
		"an entry from an earlier term prevents later entries from committing",
		"§5.4.2: committing an entry from the leader's current term also commits all entries "+
			"before it.",
		"Which is the last entry that a majority has, and what is its term?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			d.catchUp(2)
			return d.committed() == d.last()
		})
	const noOp = "a new leader appends a no-op entry"
	d.optimization(noOp, "old-entries-wait",
		"entries from earlier terms are not committed until the next client request", ruleOfNoOp,
		"The client of entry 1 is waiting. What would commit that entry without a new request?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.elect()
			d.catchUp(2)
			return d.committed() > 0
		})
	d.optimization(noOp, "missing-no-op", "the leader does not always append a no-op entry",
		ruleOfNoOp,
		"A follower may have more entries than n1. What would replace the extra entries if no "+
			"client sends a request?",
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
		"Figure 2, State: nextIndex is reinitialized after each election.",
		"n1's log has become shorter. What does n1 send to n2?",
		func() bool { overruled(5); return d.to(2).PrevLogIndex <= d.last() })
	d.exercise("match-index-not-reset", "matchIndex is kept from an earlier term", ruleOfMatch,
		"Another server has been leader in the meantime. What does n1 know about n2's log now?",
		func() bool { overruled(5); d.catchUp(3); return d.committed() == 0 })
	d.exercise("stale-synced-index",
		"the leader treats new entries as persisted because the entries they replaced were on disk",
		ruleOfStoring, "The disk once had an entry at this index. Does the disk have the new "+
			"entry?",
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
	d.optimization("a rejection reports where the follower's log ends", "no-log-end-hint",
		"a rejection does not report where the log ends", ruleOfBackingUp,
		"Without ConflictIndex, how many round trips does the leader need?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			a := d.entries(2, long, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.optimization("a rejection skips all entries of the conflicting term",
		"no-conflict-term-hint", "a rejection does not skip the conflicting term", ruleOfBackingUp,
		"Does the leader need to try the other entries of that term one by one?",
		func() bool {
			d.entries(2, long, 0, 0)
			a := d.entries(3, other, 20, 0)
			return a.ConflictIndex == 1 || a.ConflictIndex == 2
		})
	d.exercise("hint-search-overruns",
		"the search for the first entry of a term runs past the start of the log",
		ruleOfBackingUp,
		"All of n1's entries have the conflicting term. Where does the search stop?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			return d.entries(2, log{2, 2}, 2, 0).ConflictIndex <= 2
		})
	figure7 := log{1, 1, 1, 4, 4, 5, 5, 6, 6, 6}
	for _, l := range []log{ // those of (a) to (f), and one that agrees nowhere
		figure7[:9], figure7[:4], append(figure7[:10:10], 6), append(figure7[:10:10], 7, 7),
		{1, 1, 1, 4, 4, 4, 4}, {1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3}, {2, 2},
	} {
		d.exercise("backoff-fails", "the leader never finds the index at which the logs match",
			ruleOfBackingUp,
			fmt.Sprintf("n2 has the log %v. What is its nextIndex after each rejection?", l),
			func() bool {
				d.entries(7, figure7, 0, 0)
				d.elect()
				return d.reaches(peer{id: 2, log: l})
			})
	}
	for _, l := range []log{long, {1}} {
		d.optimization("the leader moves nextIndex back by more than one entry per rejection",
			"slow-backoff", "the leader decrements nextIndex by one per rejection", ruleOfBackingUp,
			"What does the ConflictIndex in each rejection tell n1?",
			func() bool {
				d.entries(3, other, 0, 0)
				d.elect()
				p := peer{id: 2, log: l}
				d.talk(&p, 5)
				return p.refusals < 5
			})
	}
}
