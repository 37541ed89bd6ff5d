package course

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/guest"
)

const (
	ruleOfPrevious = "Figure 2, AppendEntries: false, unless the log has an entry at " +
		"prevLogIndex whose term is prevLogTerm."
	ruleOfLeaderCommit = "Figure 2, AppendEntries: a leaderCommit above commitIndex raises " +
		"that, but not beyond the last entry of the request."
	ruleOfCommit = "Figure 2, Leaders: an entry is committed when matchIndex has reached it for " +
		"a majority."
	ruleOfMatch = "Figure 2, State: matchIndex is the highest entry that a server is known to " +
		"have. It begins with 0, and only grows."
	ruleOfNext = "Figure 2, Leaders: each follower gets the entries from its nextIndex on. " +
		"Success moves that on, and a refusal back."
	ruleOfGrowing     = "Figure 2, State: commitIndex only grows."
	questionOfGrowing = "Can an entry cease to be committed? A request may be late, and its " +
		"entries may end before its leaderCommit."
	ruleOfFloor     = "Figure 2, State: nextIndex names an entry, and the first of those is 1."
	ruleOfAppending = "Figure 2, AppendEntries: what the log lacks is appended. Entries are " +
		"deleted only if one conflicts with a new one."
)

func replication(d *desk) {
	appending(d)
	learning(d)
	proposing(d)
	replicating(d)
	retrying(d)
	committing(d)
	matching(d)
	d.again(asCandidate, appending, learning)
	d.again(asLeader, appending, learning)
}

func appending(d *desk) {
	d.exercise("no-append", "entries are not appended", ruleOfAppending,
		"What does the leader want, and what does it hear of it?",
		func() bool {
			if !d.entries(1, log{1, 1}, 0, 0).Success && d.last() == 0 && d.past == nil {
				d.blame(2, "first-entries-rejected", "the first entries are refused",
					ruleOfPrevious, "What comes before entry 1, in every log?")
			}
			return d.to(3).Success && d.has(2, 1, 1)
		})
	d.exercise("wrong-match-index", "success does not say how far the logs match", ruleOfMatch,
		"What does MatchIndex of the response tell the leader?",
		func() bool { return d.entries(1, log{1, 1}, 0, 0).MatchIndex == 2 })
	d.exercise("prev-index-unchecked", "prevLogIndex is not checked against the end of the log",
		ruleOfPrevious,
		"At which index does the leader have this entry, and what does n1 have before that?",
		func() bool { return !d.entries(1, log{1, 1, 1}, 2, 0).Success && d.last() == 0 })
	d.exercise("heartbeat-unchecked", "heartbeats skip the check of the log", ruleOfPrevious,
		"What does success tell the leader about the log of n1?",
		func() bool { return !d.entries(1, log{1, 1}, 2, 0).Success })
	d.exercise("rejection-no-prev-index", "a refusal does not repeat prevLogIndex", ruleOfNext,
		"Responses come late and twice. How does the leader know which request is refused?",
		func() bool { return d.entries(1, log{1, 1, 1}, 2, 0).PrevLogIndex == 2 })
	d.exercise("log-end-off-by-one", "the end of the log is missed by one", ruleOfPrevious,
		"Which is the last index that n1 has?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			return d.entries(1, log{1, 1, 1}, 2, 0).MatchIndex <= 1 && d.last() == 1
		})
	d.exercise("no-append-at-end", "entries that follow the log are not appended to it",
		ruleOfPrevious,
		"Does n1 have the entry at prevLogIndex, and where does the new one belong?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			return d.entries(1, log{1, 1}, 1, 0).Success && d.has(2, 1, 1)
		})
	for _, l := range []log{{1, 1, 1}, {1, 1}} {
		d.exercise("wrong-match-index", "success does not say how far the logs match", ruleOfMatch,
			"Where does the request begin, and so which is the last entry that it shows to be the "+
				"leader's?",
			func() bool {
				d.entries(1, log{1, 1}, 0, 0)
				return int(d.entries(1, l, 2, 0).MatchIndex) == len(l)
			})
	}
	d.exercise("mismatch-keeps-timer", "a leader with another log does not restart the timer",
		ruleOfTimers, "n1 lacks entries. Does that make n3 less of a leader?",
		func() bool { d.entries(1, nil, 0, 0); d.entries(1, log{1, 1}, 2, 0); return d.waits() })
	twice := func(first, second log, after raft.Index) (accepts bool) {
		d.entries(1, first, 0, 0)
		return d.entries(1, second, after, 0).Success
	}
	d.exercise("duplicate-append", "a request that comes twice is appended twice", ruleOfAppending,
		"Where does the request say that these entries belong?",
		func() bool { twice(log{1}, log{1}, 0); return d.has(1, 1) })
	d.exercise("late-request-truncates", "a late request cuts the log", ruleOfAppending,
		"What has n1 told the leader about entry 2?",
		func() bool { twice(log{1, 1}, log{1}, 0); return d.has(2, 1, 1) })
	d.exercise("late-heartbeat-truncates", "a late heartbeat cuts the log", ruleOfAppending,
		"What has n1 told the leader about entry 2?",
		func() bool { twice(log{1, 1}, log{1}, 1); return d.has(2, 1, 1) })
	d.exercise("overlap-mishandled",
		"a request that overlaps the log is refused, or not all appended", ruleOfAppending,
		"The leader has missed an answer. Which of these entries are new to n1?",
		func() bool { return twice(log{1, 1}, log{1, 1, 1, 1}, 1) && d.has(4, 1, 1, 1, 1) })
	d.exercise("entries-rewritten", "entries that the log has are deleted and written again",
		ruleOfAppending,
		"n1 has told the leader that it has entry 2. What if it crashes between the two?",
		func() bool { twice(log{1, 1}, log{1, 1, 1}, 1); return d.indexOf(d.savedFrom) == 3 })
}

// learning is about a follower's commitIndex.
func learning(d *desk) {
	d.exercise("follower-commits-early", "a follower commits what the leader has not",
		ruleOfLeaderCommit, "Who else has these entries?",
		func() bool { d.entries(1, log{1, 1}, 0, 0); return d.commit() == 0 })
	d.exercise("heartbeat-no-commit", "a follower does not commit at a heartbeat",
		ruleOfLeaderCommit,
		"When may a follower apply an entry, and how far does a request without entries reach?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(1, log{1, 1}, 2, 1)
			return d.commit() >= 1 && d.indexOf(d.applied) >= 1
		})
	d.exercise("commit-beyond-log", "a follower commits what it does not have", ruleOfLeaderCommit,
		"The leader has committed three entries. Which of them can n1 apply?",
		func() bool { d.entries(1, log{1}, 0, 3); return d.commit() <= 1 })
	d.exercise("commit-beyond-leader", "a follower commits beyond leaderCommit", ruleOfLeaderCommit,
		"How far has the leader committed?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 2); return d.commit() <= 2 })
	d.exercise("commit-before-append", "a follower does not commit the entries that have just come",
		ruleOfLeaderCommit,
		"Which is the last entry of the request, and which comes first: to append or to commit?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 2); return d.commit() == 2 })
}

// hasCommitted reports whether a follower's commitIndex is at least an index. The view of a module
// has the highest commitIndex so far. So a module is elected, and its leaderCommit is read.
func (d *desk) hasCommitted(index raft.Index) bool {
	if _, isProgram := d.Guest.(guest.Program); !isProgram || d.commit() < index {
		return d.commit() >= index
	}
	d.elect()
	return d.to(2).LeaderCommit >= index
}

func proposing(d *desk) {
	for _, role := range []raft.Role{raft.Follower, raft.Candidate} {
		d.exercise(idOf("non-leader-accepts", role),
			fmt.Sprintf("a %v takes commands", role), "§5.1: clients talk to the leader.",
			"Who would replicate this entry, and what does the client hear?",
			func() bool { d.become(role); d.propose(); return d.last() == 0 && d.refusal != 0 })
	}
	const rule = "Figure 2, Leaders: a client's command is appended to the log, with currentTerm."
	d.exercise("command-not-logged", "a command does not get into the leader's log", rule,
		"Where is the command now, and what are the term and kind of its entry?",
		func() bool {
			d.elect()
			last := d.last()
			d.propose()
			d.propose()
			if !d.has(last+2, 1, 1) {
				return false
			}
			e := d.Entry(d.View().Last.Index)
			return e.Kind == raft.Command && e.Command == command
		})
	d.exercise("wrong-proposed-index", "the client is not told where its command stands", rule,
		"By which index and term does the simulator know the entry when it is applied?",
		func() bool {
			d.elect()
			d.propose()
			return d.proposed == d.View().Last && d.refusal == 0
		})
}

func replicating(d *desk) {
	d.exercise("leader-commits-alone", "a leader commits what nobody else has", ruleOfCommit,
		"Who has answered, and with what does each matchIndex begin?",
		func() bool { d.lead(3); return d.committed() == 0 })
	d.exercise("no-replication", "a command is not replicated", ruleOfNext,
		"How does n2 get the entry?",
		func() bool { d.elect(); d.propose(); return d.reaches(peer{id: 2}) })
	d.exercise("no-retransmission", "entries that got lost are not sent again", ruleOfNext,
		"No more clients come. What does n2 lack, and which request could bring it?",
		func() bool { d.elect(); d.propose(); d.heartbeat(); return d.reaches(peer{id: 2}) })
	d.exercise("endless-retransmission", "entries are sent again for ever", ruleOfNext,
		"What does n2 still lack, and so what is its nextIndex?",
		func() bool {
			d.elect()
			d.propose()
			d.catchUp(2)
			d.heartbeat()
			return len(d.to(2).Entries) == 0
		})
	d.exercise("request-loop", "each response sets off another request", ruleOfHeartbeats,
		"n2 has all, and knows it. When does this exchange end?",
		func() bool {
			d.lead(3)
			d.catchUp(2)
			for range 4 {
				if m := d.to(2); m.Type != 0 {
					d.get(2, 1, d.peers[2].answer(&m))
				}
			}
			return d.to(2).Type == 0
		})
}

// retrying is about followers that refuse.
func retrying(d *desk) {
	d.exercise("wrong-initial-next-index", "nextIndex does not begin after the leader's log",
		"Figure 2, State: after each election, nextIndex is the leader's last index + 1.",
		"Most followers have all that n1 has. What do they get?",
		func() bool { d.entries(1, log{1, 1}, 0, 0); d.elect(); return d.to(2).PrevLogIndex >= 2 })
	d.exercise("rejection-as-success", "a refusal counts as success", ruleOfNext,
		"What does the response say, and what does n3 have?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			d.talk(&peer{id: 3}, 1)
			return d.committed() == 0
		})
	d.exercise("no-backoff", "a leader does not back up, or its matchIndex does not begin with 0",
		ruleOfNext,
		"Why does n3 refuse, and what would it accept? What keeps its nextIndex from going back?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			return d.reaches(peer{id: 3})
		})
	d.exercise("next-index-below-one", "refusals take nextIndex below 1", ruleOfFloor,
		"It is the same refusal each time. How far back can n1 go?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			d.elect()
			p, m := peer{id: 3}, d.request(3)
			for range 4 {
				d.get(3, 2, p.answer(&m))
			}
			return d.reaches(p)
		})
	d.exercise("stale-rejection-backoff",
		"the refusal of a request of an earlier term takes nextIndex to 0", ruleOfFloor,
		"n3 has refused an old request for its term, and has not looked at its log. What does "+
			"that response say of where to go on?",
		func() bool {
			d.become(raft.Leader)
			d.depose(2)
			d.propose()
			return d.reaches(peer{id: 3})
		})
	d.exercise("deposed-handles-response", "a deposed leader acts on a response", ruleOfLeaders,
		"This answers a request of term 1. What is n1 now?",
		func() bool {
			d.elect()
			d.propose()
			d.depose(2)
			sent := len(d.sent)
			d.depose(2)
			return sent+len(d.sent) == 0
		})
}

// committed returns how far the leader has committed by its next heartbeat.
func (d *desk) committed() raft.Index {
	if d.commit() < d.last() {
		d.heartbeat()
	}
	return d.commit()
}

// lead makes n1 the leader of so many servers, with a command in its log.
func (d *desk) lead(servers int) {
	d.start(servers)
	d.elect()
	d.propose()
}

func committing(d *desk) {
	for _, servers := range []int{5, 4} {
		d.exercise("minority-commits", "a leader commits without a majority", ruleOfCommit,
			fmt.Sprintf("How many of the %d servers have this entry?", servers),
			func() bool { d.lead(servers); d.catchUp(2); return d.committed() == 0 })
	}
	d.exercise("quorum-too-large", "a leader does not count itself, or wants more than a majority",
		ruleOfCommit, "Who has the entry after the answer of n2, the leader included?",
		func() bool {
			d.lead(3)
			if d.catchUp(2); d.committed() > 0 {
				return true
			}
			d.catchUp(3)
			return d.committed() == 0 // the next exercise has a name for that
		})
	d.exercise("partial-commit", "a leader does not commit all that a majority has", ruleOfCommit,
		"Who has the last entry, and when does n1 look at that?",
		func() bool {
			d.lead(3)
			d.propose()
			d.propose()
			d.catchUp(2)
			return d.committed() == d.last() && d.indexOf(d.applied) == d.last()
		})
	d.exercise("exact-match-only",
		"a server that has later entries does not count for earlier ones", ruleOfCommit,
		"Who has the entry that n3 has answered?",
		func() bool {
			d.lead(5)
			first := d.catchUp(3).MatchIndex
			d.propose()
			d.catchUp(2)
			return d.committed() == first
		})
	d.exercise("leader-commit-not-sent", "followers do not learn what is committed",
		"Figure 2, AppendEntries: leaderCommit.", "When can n2 apply the entry?",
		func() bool {
			d.lead(3)
			d.catchUp(2)
			d.committed()
			d.heartbeat()
			return d.to(2).LeaderCommit == d.last()
		})
	d.exercise("commit-decreases", "commitIndex goes back", ruleOfGrowing, questionOfGrowing,
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 2)
			d.entries(1, log{1}, 1, 1)
			d.entries(1, log{1}, 1, 3)
			return d.hasCommitted(2)
		})
}

func matching(d *desk) {
	d.exercise("ack-covers-later-entries", "an answer counts for entries that came later",
		ruleOfMatch, "Which entries were in the request that n2 has answered?",
		func() bool {
			d.lead(3)
			m, p := d.request(2), peer{id: 2}
			d.propose()
			d.get(2, 1, p.answer(&m))
			return d.committed() < d.last()
		})
	d.exercise("duplicate-ack", "an answer that comes twice counts twice", ruleOfMatch,
		"Do you count responses, or what each server has?",
		func() bool {
			d.lead(5)
			d.get(2, 1, d.catchUp(2))
			d.propose()
			d.catchUp(3)
			return d.committed() < d.last()
		})
	d.exercise("duplicate-ack", "an answer that comes twice counts twice", ruleOfMatch,
		"Do you count responses, or servers?",
		func() bool { d.lead(5); d.get(2, 1, d.catchUp(2)); return d.committed() == 0 })
	d.exercise("match-index-decreases", "a late answer takes matchIndex back", ruleOfMatch,
		"Answers may overtake each other. What has n2 said of the last entry?",
		func() bool {
			d.lead(5)
			early := d.catchUp(2)
			d.propose()
			d.catchUp(2)
			d.get(2, 1, early)
			d.catchUp(3)
			return d.committed() == d.last()
		})
	d.exercise("late-vote-reelects", "a late vote makes a leader begin its term again", ruleOfMatch,
		"n1 leads already. What has it known of n2 before this vote?",
		func() bool {
			d.lead(5)
			d.catchUp(2)
			d.vote(4, 1, true)
			d.catchUp(3)
			return d.committed() == d.last()
		})
	d.exercise("stale-ack-counted", "an answer of an earlier term counts", ruleOfMatch,
		"n1 leads again, but to which request is this the answer?",
		func() bool {
			d.elect()
			d.depose(2)
			d.elect()
			d.propose()
			d.get(2, 1, raft.Message{
				Type: raft.AppendEntriesResponse, Success: true, MatchIndex: d.last(), MatchTerm: 1,
			})
			return d.committed() == 0
		})
}
