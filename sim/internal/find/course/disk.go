package course

import "raftkv/raft"

const (
	ruleOfSaving = "Figure 2, State: currentTerm, votedFor and the log are on the disk before a " +
		"server answers."
	ruleOfRestarts = "Figure 2, State: currentTerm, votedFor and the log outlive a crash."
)

func persistence(d *desk) {
	d.exercise("a new term is not saved", ruleOfSaving,
		"After a crash, which leaders would n1 obey?",
		func() bool { d.entries(2, nil, 0, 0); return d.disk.CurrentTerm == 2 })
	d.exercise("a vote is not saved", ruleOfSaving,
		"The term has stayed the same. What has changed, and who could ask after a crash?",
		func() bool {
			d.get(2, 1, raft.Message{Type: raft.RequestVoteResponse})
			return d.ask(3, 1) && d.disk.VotedFor == 3
		})
	d.exercise("a candidate's own vote is not saved", ruleOfSaving,
		"For whom could n1 vote in this term after a crash?",
		func() bool { d.timeout(); return d.disk.CurrentTerm == 1 && d.disk.VotedFor == 1 })
	d.exercise("entries are not saved", ruleOfSaving,
		"What has n1 promised with its answer?",
		func() bool { d.entries(1, log{1, 1}, 0, 0); return len(d.disk.Entries) == 2 })
	d.exercise("the term is forgotten at a restart", ruleOfRestarts,
		"What does the disk hold?",
		func() bool { d.entries(2, nil, 0, 0); d.crash(); d.timeout(); return d.term() == 3 })
	d.exercise("the vote is forgotten at a restart", ruleOfRestarts,
		"How many votes has n1 given in this term?",
		func() bool { d.ask(2, 1); d.crash(); return !d.ask(3, 1) })
	d.exercise("the log is forgotten at a restart", ruleOfRestarts,
		"The leader counts on n1 for these entries. Where are they?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.crash()
			return d.entries(1, log{1, 1}, 2, 0).Success && d.has(2, 1, 1)
		})
	d.exercise("all is taken for committed at a restart",
		"Figure 2, State: commitIndex begins with 0.",
		"Who has said that these entries are committed?",
		func() bool {
			d.entries(1, log{1, 1}, 0, 0)
			d.crash()
			d.entries(1, log{1, 1}, 2, 0)
			return d.commit() == 0
		})
	d.exercise("a leader counts itself before its disk has the entry",
		"§5.3: an entry is committed when a majority has stored it.",
		"If n1 crashes now, how many disks have the entry?",
		func() bool {
			d.elect()
			d.show("n1's disk is slow: it has not written anything from here on")
			d.isSlow = true
			d.propose()
			return d.protocol.Blocks || !d.catchUp(2) || d.commit() < d.last()
		})
}
