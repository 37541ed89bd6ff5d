package course

import (
	"fmt"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
)

const (
	ruleOfPrevious = "Figure 2, AppendEntries: reject the request unless the log has an " +
		"entry at prevLogIndex with term prevLogTerm."
	ruleOfLeaderCommit = "Figure 2, AppendEntries: if leaderCommit is higher than commitIndex, " +
		"raise commitIndex to it, but not past the request's last entry (prevLogIndex if it has " +
		"no entries)."
	ruleOfCommit = "Figure 2, Leaders: an entry is committed once the matchIndex of a " +
		"majority has reached it."
	ruleOfMatch = "Figure 2, State: matchIndex is the highest index known to be " +
		"replicated on a server. It starts at 0 and only increases."
	ruleOfNext = "Figure 2, Leaders: send each follower the entries starting at its " +
		"nextIndex. Advance nextIndex on success, and move it back on a rejection."
	ruleOfNoRollback = "Figure 2, State: commitIndex only increases. Figure 2's own rule for " +
		"followers violates this if you implement it literally: setting commitIndex to " +
		"min(leaderCommit, index of last new entry) lowers commitIndex when the request's " +
		"entries end before commitIndex. That is a flaw in the figure."
	questionOfRollback = "A request can be delayed, and its last entry can have a lower index " +
		"than its leaderCommit. Keep the larger of the old and the new commitIndex."
	ruleOfMinIndex = "Figure 2, State: nextIndex is the index of an entry, and indexes start " +
		"at 1."
	ruleOfAppending = "Figure 2, AppendEntries: append the entries that are not yet in the " +
		"log. Delete entries only if one conflicts with a new entry."
)

func replication(d *harness) {
	testAppend(d)
	testFollowerCommit(d)
	testProposals(d)
	testReplication(d)
	testRejections(d)
	testLeaderCommit(d)
	testMatchIndex(d)
	d.repeatAfter(asCandidate, testAppend, testFollowerCommit)
	d.repeatAfter(asLeader, testAppend, testFollowerCommit)
}

func testAppend(d *harness) {
	d.exercise("no-append", "the follower does not append entries", ruleOfAppending,
		"What does the leader ask n1 to do, and what does n1 respond?",
		func() bool {
			if !d.entries(1, log{1, 1}, 0, 0).Success && d.last() == 0 && d.prelude == nil {
				d.blame(2, "first-entries-rejected",
					"the follower rejects the first entries of the log",
					ruleOfPrevious, "What precedes entry 1 in every log?")
			}
			return d.sentTo(3).Success && d.logEndsWith(2, 1, 1)
		})

	d.exercise("wrong-match-index", "a successful response has the wrong MatchIndex", ruleOfMatch,
		"What does the leader learn from MatchIndex in the response?",
		func() bool { return d.entries(1, log{1, 1}, 0, 0).MatchIndex == 2 })

	d.exercise("prev-index-unchecked", "prevLogIndex is not checked against the end of the log",
		ruleOfPrevious,
		"At which index does this entry belong, and does n1 have the entries before it?",
		func() bool { return !d.entries(1, log{1, 1, 1}, 2, 0).Success && d.last() == 0 })

	d.exercise("heartbeat-unchecked", "heartbeats skip the log consistency check", ruleOfPrevious,
		"What does the leader conclude about n1's log from a successful response?",
		func() bool { return !d.entries(1, log{1, 1}, 2, 0).Success })

	d.exercise("rejection-no-prev-index", "a rejection does not include the request's prevLogIndex",
		ruleOfNext,
		"Responses can arrive late or twice. How does the leader know which request was rejected?",
		func() bool { return d.entries(1, log{1, 1, 1}, 2, 0).PrevLogIndex == 2 })

	d.exercise("log-end-off-by-one", "the check for the end of the log is off by one",
		ruleOfPrevious,
		"What is the last index in n1's log?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			return d.entries(1, log{1, 1, 1}, 2, 0).MatchIndex <= 1 && d.last() == 1
		})

	d.exercise("no-append-at-end",
		"entries that directly follow the end of the log are not appended",
		ruleOfPrevious,
		"Does n1 have the entry at prevLogIndex? At which index does the new entry belong?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			return d.entries(1, log{1, 1}, 1, 0).Success && d.logEndsWith(2, 1, 1)
		})

	for _, l := range []log{{1, 1, 1}, {1, 1}} {
		d.exercise("wrong-match-index", "a successful response has the wrong MatchIndex",
			ruleOfMatch,
			"Given prevLogIndex and the number of entries, up to which index does this request "+
				"prove that the logs match?",
			func() bool {
				d.entries(1, log{1, 1}, 0, 0)
				return int(d.entries(1, l, 2, 0).MatchIndex) == len(l)
			})
	}

	d.exercise("mismatch-keeps-timer",
		"AppendEntries that fails the consistency check does not reset the election timer",
		ruleOfTimers, "n1 is missing entries. Is n3 still the current leader?",
		func() bool {
			d.entries(1, nil, 0, 0)
			d.entries(1, log{1, 1}, 2, 0)
			return d.timerReset()
		})

	testRepeatedAppend(d)
}

// testRepeatedAppend tests AppendEntries requests with entries that the follower already has.
func testRepeatedAppend(d *harness) {
	twice := func(first, second log, after raft.Index) (accepts bool) {
		d.entries(1, first, 0, 0)
		return d.entries(1, second, after, 0).Success
	}

	d.exercise("duplicate-append", "the entries of a duplicate request are appended twice",
		ruleOfAppending,
		"At which index does the request place these entries?",
		func() bool { twice(log{1}, log{1}, 0); return d.logEndsWith(1, 1) })

	d.exercise("late-request-truncates", "a delayed request truncates the log", ruleOfAppending,
		"n1 has already acknowledged entry 2. What does the leader now assume?",
		func() bool { twice(log{1, 1}, log{1}, 0); return d.logEndsWith(2, 1, 1) })

	d.exercise("late-heartbeat-truncates", "a delayed heartbeat truncates the log", ruleOfAppending,
		"n1 has already acknowledged entry 2. What does the leader now assume?",
		func() bool { twice(log{1, 1}, log{1}, 1); return d.logEndsWith(2, 1, 1) })

	d.exercise("overlap-mishandled",
		"a request that overlaps the log is rejected or only partly appended", ruleOfAppending,
		"The leader missed a response. Which of these entries are new to n1?",
		func() bool { return twice(log{1, 1}, log{1, 1, 1, 1}, 1) && d.logEndsWith(4, 1, 1, 1, 1) })

	d.exercise("entries-rewritten", "entries that are already in the log are deleted and rewritten",
		ruleOfAppending,
		"n1 has acknowledged entry 2. What happens if n1 crashes between the deletion and the "+
			"write?",
		func() bool { twice(log{1, 1}, log{1, 1, 1}, 1); return d.indexOf(d.savedFrom) == 3 })
}

// testFollowerCommit tests how a follower updates commitIndex.
func testFollowerCommit(d *harness) {
	d.exercise("follower-commits-early",
		"the follower commits entries that the leader has not committed",
		ruleOfLeaderCommit, "Does n1 know that a majority has these entries?",
		func() bool { d.entries(1, log{1, 1}, 0, 0); return d.commit() == 0 })

	d.exercise("heartbeat-no-commit", "the follower ignores leaderCommit in a heartbeat",
		ruleOfLeaderCommit,
		"When may a follower apply an entry? Up to which index does a request without entries "+
			"prove that the logs match?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(1, log{1, 1}, 2, 1)
			return d.commit() >= 1 && d.indexOf(d.applied) >= 1
		})

	d.exercise("commit-beyond-log", "the follower commits entries that it does not have",
		ruleOfLeaderCommit,
		"The leader has committed three entries. Which of them can n1 apply?",
		func() bool { d.entries(1, log{1}, 0, 3); return d.commit() <= 1 })

	d.exercise("commit-beyond-leader", "the follower commits beyond leaderCommit",
		ruleOfLeaderCommit,
		"Up to which index has the leader committed?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 2); return d.commit() <= 2 })

	d.exercise("commit-before-append",
		"the follower does not commit entries that arrive in the same request",
		ruleOfLeaderCommit,
		"What is the index of the request's last entry? Do you append before you update "+
			"commitIndex?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 2); return d.commit() == 2 })
}

// hasCommitted reports whether a follower's commitIndex is at least index. A WebAssembly module
// exposes only its highest commitIndex so far, which would hide a decrease. For a module,
// hasCommitted therefore makes the server leader and reads leaderCommit from its first request.
func (d *harness) hasCommitted(index raft.Index) bool {
	if _, isProgram := d.Guest.(guest.Program); !isProgram || d.commit() < index {
		return d.commit() >= index
	}
	d.elect()
	return d.sentTo(2).LeaderCommit >= index
}

func testProposals(d *harness) {
	for _, role := range []raft.Role{raft.Follower, raft.Candidate} {
		d.exercise(idOf("non-leader-accepts", role),
			fmt.Sprintf("a %v accepts client commands", role),
			"§5.1: only the leader handles client requests.",
			"Which server would replicate this entry, and what should the client be told?",
			func() bool { d.become(role); d.propose(); return d.last() == 0 && d.refusal != 0 })
	}

	const rule = "Figure 2, Leaders: a client's command is appended to the log, with currentTerm."
	d.exercise("command-not-logged", "the leader does not append a command to its log", rule,
		"Where is the command now, and what are the term and kind of its entry?",
		func() bool {
			d.elect()
			last := d.last()
			d.propose()
			d.propose()
			if !d.logEndsWith(last+2, 1, 1) {
				return false
			}
			e := d.Entry(d.View().Last.Index)
			return e.Kind == raft.Command && e.Command == command
		})

	d.exercise("wrong-proposed-index", "the leader reports the wrong index or term for a command",
		rule,
		"The simulator matches an applied entry to its request by index and term. Which values "+
			"did you report?",
		func() bool {
			d.elect()
			d.propose()
			return d.proposed == d.View().Last && d.refusal == 0
		})
}

func testReplication(d *harness) {
	d.exercise("leader-commits-alone", "the leader commits an entry that no follower has",
		ruleOfCommit,
		"Has any follower responded? What is the initial value of matchIndex?",
		func() bool { d.lead(3); return d.committed() == 0 })

	d.exercise("no-replication", "a command is not replicated", ruleOfNext,
		"How does the entry get to n2?",
		func() bool { d.elect(); d.propose(); return d.reaches(peer{id: 2}) })

	d.exercise("no-retransmission", "lost entries are not resent", ruleOfNext,
		"No more client requests arrive. Which entries is n2 missing, and which message could "+
			"carry them?",
		func() bool { d.elect(); d.propose(); d.heartbeat(); return d.reaches(peer{id: 2}) })

	d.exercise("endless-retransmission", "acknowledged entries are resent forever", ruleOfNext,
		"Is n2 still missing any entries? What should its nextIndex be?",
		func() bool {
			d.elect()
			d.propose()
			d.catchUp(2)
			d.heartbeat()
			return len(d.sentTo(2).Entries) == 0
		})

	d.exercise("request-loop", "every response triggers another request", ruleOfHeartbeats,
		"n2 has the whole log and knows the commit index. When does this exchange end?",
		func() bool {
			d.lead(3)
			d.catchUp(2)
			for range 4 {
				if m := d.sentTo(2); m.Type != 0 {
					d.receive(2, 1, d.peers[2].respond(&m))
				}
			}
			return d.sentTo(2).Type == 0
		})
}

// testRejections tests how a leader handles rejected requests.
func testRejections(d *harness) {
	d.exercise("wrong-initial-next-index",
		"nextIndex is not initialized to the end of the leader's log",
		"Figure 2, State: after each election, nextIndex is the leader's last index + 1.",
		"Most followers already have all of n1's entries. What does n1 send them?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			return d.sentTo(2).PrevLogIndex >= 2
		})

	d.exercise("rejection-as-success", "a rejection is treated as a success", ruleOfNext,
		"What is the value of success in the response, and which entries does n3 have?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			d.exchange(&peer{id: 3}, 1)
			return d.committed() == 0
		})

	d.exercise("no-backoff",
		"the leader does not move nextIndex back, or does not initialize matchIndex to 0",
		ruleOfNext,
		"Why does n3 reject the request, and which request would n3 accept? What keeps n3's "+
			"nextIndex from decreasing?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			return d.reaches(peer{id: 3})
		})

	d.exercise("next-index-below-one", "rejections move nextIndex below 1", ruleOfMinIndex,
		"These are duplicates of one rejection. How far back can nextIndex go?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.elect()
			p := peer{id: 3}
			m := d.request(3)
			for range 4 {
				d.receive(3, 2, p.respond(&m))
			}
			return d.reaches(p)
		})

	d.exercise("stale-rejection-backoff",
		"the rejection of a request from an earlier term sets nextIndex to 0", ruleOfMinIndex,
		"n3 rejected an old request because of its stale term, without checking the log. Does "+
			"that response say anything about where to retry?",
		func() bool {
			d.become(raft.Leader)
			d.depose(2)
			d.propose()
			return d.reaches(peer{id: 3})
		})

	d.exercise("deposed-handles-response", "a deposed leader handles an AppendEntries response",
		ruleOfLeaders,
		"This is the response to a request from term 1. What is n1's role now?",
		func() bool {
			d.elect()
			d.propose()
			d.depose(2)
			sent := len(d.sent)
			d.depose(2)
			return sent+len(d.sent) == 0
		})
}

// committed returns the leader's commitIndex. It first fires the heartbeat timer if any entries are
// uncommitted.
func (d *harness) committed() raft.Index {
	if d.commit() < d.last() {
		d.heartbeat()
	}
	return d.commit()
}

// lead makes n1 the leader of a new cluster of the given size and proposes one command.
func (d *harness) lead(servers int) {
	d.start(servers)
	d.elect()
	d.propose()
}

func testLeaderCommit(d *harness) {
	for _, servers := range []int{5, 4} {
		d.exercise("minority-commits", "the leader commits without a majority", ruleOfCommit,
			fmt.Sprintf("How many of the %d servers have this entry?", servers),
			func() bool { d.lead(servers); d.catchUp(2); return d.committed() == 0 })
	}

	d.exercise("quorum-too-large",
		"the leader does not count itself, or requires more than a majority",
		ruleOfCommit, "After n2's response, which servers have the entry, including the leader?",
		func() bool {
			d.lead(3)
			d.catchUp(2)
			if d.committed() > 0 {
				return true
			}
			d.catchUp(3)
			return d.committed() == 0 // the next exercise diagnoses this case
		})

	d.exercise("partial-commit", "the leader does not commit every entry that a majority has",
		ruleOfCommit,
		"Which servers have the last entry, and when does n1 check that?",
		func() bool {
			d.lead(3)
			d.propose()
			d.propose()
			d.catchUp(2)
			return d.committed() == d.last() && d.indexOf(d.applied) == d.last()
		})

	d.exercise("exact-match-only",
		"the leader counts a follower for the entry at its matchIndex, but not for earlier entries",
		ruleOfCommit,
		"Which servers have the entry that n3 acknowledged?",
		func() bool {
			d.lead(5)
			first := d.catchUp(3).MatchIndex
			d.propose()
			d.catchUp(2)
			return d.committed() == first
		})

	d.exercise("leader-commit-not-sent", "the leader does not send its commitIndex to followers",
		"Figure 2, AppendEntries: leaderCommit is the leader's commitIndex.",
		"When can n2 apply the entry?",
		func() bool {
			d.lead(3)
			d.catchUp(2)
			d.committed()
			d.heartbeat()
			return d.sentTo(2).LeaderCommit == d.last()
		})

	d.exercise("commit-decreases", "commitIndex decreases", ruleOfNoRollback, questionOfRollback,
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 2)
			d.entries(1, log{1}, 1, 1)
			d.entries(1, log{1}, 1, 3)
			return d.hasCommitted(2)
		})
}

func testMatchIndex(d *harness) {
	d.exercise("ack-covers-later-entries",
		"a response is treated as acknowledging entries appended after the request was sent",
		ruleOfMatch, "Which entries were in the request that n2 responded to?",
		func() bool {
			d.lead(3)
			m := d.request(2)
			p := peer{id: 2}
			d.propose()
			d.receive(2, 1, p.respond(&m))
			return d.committed() < d.last()
		})

	d.exercise("duplicate-ack", "a duplicate response is counted twice", ruleOfMatch,
		"Do you count responses, or track which entries each server has?",
		func() bool {
			d.lead(5)
			d.receive(2, 1, d.catchUp(2))
			d.propose()
			d.catchUp(3)
			return d.committed() < d.last()
		})

	d.exercise("duplicate-ack", "a duplicate response is counted twice", ruleOfMatch,
		"Do you count responses or servers?",
		func() bool { d.lead(5); d.receive(2, 1, d.catchUp(2)); return d.committed() == 0 })

	d.exercise("match-index-decreases", "a delayed response decreases matchIndex", ruleOfMatch,
		"Responses can be reordered. Has n2 already acknowledged the last entry?",
		func() bool {
			d.lead(5)
			early := d.catchUp(2)
			d.propose()
			d.catchUp(2)
			d.receive(2, 1, early)
			d.catchUp(3)
			return d.committed() == d.last()
		})

	d.exercise("late-vote-reelects", "a delayed vote makes the leader reinitialize its state",
		ruleOfMatch,
		"n1 is already the leader. What did it know about n2's log before this vote arrived?",
		func() bool {
			d.lead(5)
			d.catchUp(2)
			d.vote(4, 1, true)
			d.catchUp(3)
			return d.committed() == d.last()
		})

	d.exercise("stale-ack-counted", "a response from an earlier term is counted", ruleOfMatch,
		"n1 is the leader again, but which request does this response belong to?",
		func() bool {
			d.elect()
			d.depose(2)
			d.elect()
			d.propose()
			d.receive(2, 1, raft.Message{
				Type: raft.AppendEntriesResponse, Success: true, MatchIndex: d.last(), MatchTerm: 1,
			})
			return d.committed() == 0
		})
}
