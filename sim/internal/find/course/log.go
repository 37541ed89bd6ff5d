package course

import "raftkv/raft"

const (
	ruleOfPrevious = "Figure 2, AppendEntries: false, unless the log has an entry at " +
		"prevLogIndex whose term is prevLogTerm."
	ruleOfLeaderCommit = "Figure 2, AppendEntries: a leaderCommit above commitIndex raises " +
		"that, but not beyond the last entry of the request."
	ruleOfCommit = "Figure 2, Leaders: an entry is committed when matchIndex has reached it for " +
		"a majority."
	ruleOfMatch = "Figure 2, State: matchIndex is the highest entry that a server is known to " +
		"have. It begins with 0, and only grows."
)

func replication(d *desk) {
	appending(d)
	replicating(d)
	matching(d)
}

func appending(d *desk) {
	d.exercise("entries are not appended",
		"Figure 2, AppendEntries: what the log lacks is appended.",
		"What does the leader want, and what does it hear of it?",
		func() bool {
			a := d.entries(1, log{1, 1}, 0, 0)
			return d.has(2, 1, 1) && a.Success
		})
	d.exercise("success does not say how far the logs match", ruleOfMatch,
		"What do MatchIndex and MatchTerm of the response tell the leader?",
		func() bool {
			a := d.entries(1, log{1, 1}, 0, 0)
			return a.MatchIndex == 2 && a.MatchTerm == 1
		})
	d.exercise("entries are accepted after a gap", ruleOfPrevious,
		"At which index does the leader have this entry, and what has n1 before that?",
		func() bool { return !d.entries(1, log{1, 1, 1}, 2, 0).Success && d.last() == 0 })
	d.exercise("heartbeats skip the check of the log", ruleOfPrevious,
		"What does success tell the leader about the log of n1?",
		func() bool { return !d.entries(1, log{1, 1}, 2, 0).Success })
	d.exercise("the end of the log is missed by one", ruleOfPrevious,
		"Which is the last index that n1 has?",
		func() bool {
			d.entries(1, log{1}, 0, 0)
			return d.entries(1, log{1, 1, 1}, 2, 0).MatchIndex <= 1 && d.last() == 1 &&
				d.entries(1, log{1, 1}, 1, 0).Success
		})
	d.exercise("a leader with another log does not restart the timer", ruleOfTimers,
		"n1 lacks entries. Does that make n3 less of a leader?",
		func() bool {
			d.entries(1, nil, 0, 0)
			d.entries(1, log{1, 1}, 2, 0)
			return d.waits()
		})
	d.exercise("a request that comes twice is appended twice",
		"Figure 2, AppendEntries: only what the log lacks is appended.",
		"Where does the request say that these entries belong?",
		func() bool { d.entries(1, log{1}, 0, 0); d.entries(1, log{1}, 0, 0); return d.has(1, 1) })
	d.exercise("a late request cuts the log",
		"Figure 2, AppendEntries: entries are deleted only if one conflicts with a new one.",
		"What has n1 told the leader about entry 2?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(1, log{1}, 0, 0)
			return d.has(2, 1, 1)
		})
	d.exercise("a follower does not commit", ruleOfLeaderCommit,
		"When may a follower apply an entry?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.entries(1, log{1, 1}, 2, 1)
			return d.commit() == 1 && d.applied == 1
		})
	d.exercise("a follower commits what it does not have", ruleOfLeaderCommit,
		"The leader has committed three entries. Which of them can n1 apply?",
		func() bool { d.entries(1, log{1}, 0, 3); return d.commit() == 1 })
	d.exercise("commitIndex goes back",
		"Figure 2, State: commitIndex only grows.",
		"This request is late. Can an entry cease to be committed?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 2)
			d.entries(1, log{1}, 1, 1)
			d.entries(1, log{1}, 1, 3)
			return d.commit() >= 2
		})
}

func replicating(d *desk) {
	d.exercise("a follower takes commands",
		"§5.1: clients talk to the leader.",
		"Who would replicate this entry?",
		func() bool {
			d.entries(1, nil, 0, 0)
			d.propose()
			return d.last() == 0 && d.refusal != 0
		})
	d.exercise("a command is not replicated",
		"Figure 2, Leaders: a command is appended to the log, and each follower gets the "+
			"entries from its nextIndex on.",
		"Where is the command now, and how does n2 get it?",
		func() bool {
			d.elect()
			last := d.last()
			d.propose()
			return d.has(last+1, 1) && d.catchUp(2)
		})
	d.exercise("a leader commits too early", ruleOfCommit,
		"How many of the five servers have this entry?",
		func() bool {
			d.start(5)
			d.elect()
			d.propose()
			return d.catchUp(2) && d.commit() == 0
		})
	d.exercise("a leader does not commit", ruleOfCommit,
		"Who has this entry, the leader included?",
		func() bool {
			d.elect()
			d.propose()
			return d.catchUp(2) && d.commit() == d.last() && d.applied == d.last()
		})
	d.exercise("followers do not learn what is committed",
		"Figure 2, AppendEntries: leaderCommit.",
		"When can n2 apply the entry?",
		func() bool {
			d.elect()
			d.propose()
			d.catchUp(2)
			d.heartbeat()
			return d.to(2).LeaderCommit == d.last()
		})
	d.exercise("entries are sent again for ever",
		"Figure 2, Leaders: success moves nextIndex and matchIndex on.",
		"What does n2 still lack?",
		func() bool {
			d.elect()
			d.propose()
			d.catchUp(2)
			d.heartbeat()
			return len(d.to(2).Entries) == 0
		})
	d.exercise("a leader does not back up",
		"Figure 2, Leaders: after a refusal, nextIndex goes back and the leader tries again.",
		"Why does n3 refuse, and what would it accept?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.elect()
			d.propose()
			return d.catchUp(3)
		})
}

func matching(d *desk) {
	d.exercise("an answer counts for entries that came later", ruleOfMatch,
		"Which entries were in the request that n2 has answered?",
		func() bool {
			d.elect()
			d.propose()
			m, p := d.request(2), peer{id: 2}
			d.propose()
			d.get(2, 1, p.answer(&m))
			return d.commit() < d.last()
		})
	d.exercise("a late answer takes matchIndex back", ruleOfMatch,
		"Answers may overtake each other. What has n2 said of the last entry?",
		func() bool {
			d.start(5)
			d.elect()
			d.propose()
			p := peer{id: 2}
			early, _ := d.talk(&p, 8)
			d.propose()
			d.talk(&p, 8)
			d.get(2, 1, early)
			return d.catchUp(3) && d.commit() == d.last()
		})
	d.exercise("an answer of an earlier term counts", ruleOfMatch,
		"n1 leads again, but to which request is this the answer?",
		func() bool {
			d.elect()
			d.get(3, 2, raft.Message{Type: raft.AppendEntriesResponse})
			d.elect()
			d.propose()
			d.get(2, 1, raft.Message{
				Type: raft.AppendEntriesResponse, Success: true, MatchIndex: d.last(), MatchTerm: 1,
			})
			return d.commit() == 0
		})
}
