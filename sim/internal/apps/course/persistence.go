package course

import (
	"fmt"

	"raftkv/raft"
)

const (
	ruleOfSaving = "Figure 2, State: currentTerm, votedFor and the log are on the disk before a " +
		"server answers."
	ruleOfRestarts = "Figure 2, State: currentTerm, votedFor and the log outlive a crash."
)

func persistence(d *desk) {
	// The earlier exercises come again, with the disk watched, and are not counted twice. Those of
	// votes come first: they have the shortest stories.
	passed := d.passed
	voting(d)
	election(d)
	replication(d)
	d.passed = passed
	restarting(d)
	syncing(d)
	d.again(restarted, voting, appending, learning, proposing)
}

func restarting(d *desk) {
	d.exercise("term-not-saved", "a new term is not saved", ruleOfSaving,
		"n1 has the term from a response. After a crash, which leaders would it obey?",
		func() bool {
			d.elect()
			d.depose(2)
			d.entries(2, nil, 0, 0)
			return d.disk.CurrentTerm == 2
		})
	d.exercise("vote-not-saved", "a vote is not saved", ruleOfSaving,
		"The term has stayed the same. What has changed, and who could ask after a crash?",
		func() bool { d.depose(1); return d.ask(3, 1) && d.disk.VotedFor == 3 })
	d.exercise("term-not-restored", "the term is forgotten at a restart",
		ruleOfRestarts, "What does the disk hold?",
		func() bool { d.entries(2, nil, 0, 0); d.crash(); return d.term() >= 2 })
	for _, role := range []raft.Role{raft.Follower, raft.Candidate, raft.Leader} {
		d.exercise("restart-not-follower",
			"a server does not start as a follower of the term on its disk",
			"§5.2: a server that starts is a follower. Its role is not on the disk.",
			"What did n1 know before the crash that it no longer knows?",
			func() bool { d.become(role); d.crash(); return d.is(raft.Follower) && d.term() == 2 })
	}
	d.exercise("restart-no-timer", "the election timer is not started at a restart",
		"§5.2: a follower that hears nothing begins an election.",
		"What happens if all servers crash?",
		func() bool { d.entries(2, nil, 0, 0); d.crash(); return d.waits() })
	d.exercise("vote-not-restored", "the vote is forgotten at a restart", ruleOfRestarts,
		"How many votes has n1 given in this term?",
		func() bool { d.ask(2, 1); d.crash(); return !d.ask(3, 1) })
	withLog := func() { d.entries(2, log{1, 1, 2}, 0, 0); d.crash() }
	d.exercise("log-not-restored", "the log is forgotten at a restart", ruleOfRestarts,
		"The leader counts on n1 for these entries. Where are they?",
		func() bool { withLog(); return d.last() > 0 })
	d.exercise("restart-changes-log", "a restart changes the log", ruleOfRestarts,
		"What is the index of the first entry on the disk, and what comes before it in your log?",
		func() bool { withLog(); return d.has(3, 1, 1, 2) })
	d.exercise("restart-commits-log", "all is taken for committed at a restart",
		"Figure 2, State: commitIndex begins with 0.",
		"Who has said that these entries are committed?",
		func() bool { withLog(); return d.commit() == 0 })
	d.exercise("follower-handles-response",
		"a follower acts on responses that were meant for a leader", ruleOfLeaders,
		"The term is the same as before the crash. What is n1 now?",
		func() bool {
			d.lead(3)
			m := d.request(2)
			d.crash()
			d.get(2, 1, d.peers[2].answer(&m))
			d.get(3, 1, d.peers[3].answer(&m))
			return d.commit() == 0 && len(d.sent) == 0
		})
}

const ruleOfStoring = "§5.3: an entry is committed when a majority has stored it."

func syncing(d *desk) {
	if d.protocol.Blocks {
		return
	}
	d.exercise("leader-counts-unsynced", "a leader counts itself before its disk has the entry",
		ruleOfStoring, "If n1 crashes now, how many disks have the entry?",
		func() bool {
			d.elect()
			d.slow()
			d.propose()
			return !d.reaches(peer{id: 2}) || d.committed() < d.last()
		})
	d.exercise("sync-covers-whole-log", "one write of the disk counts for the whole log",
		ruleOfStoring, "Through which entry has the disk written?",
		func() bool {
			d.elect()
			d.slow()
			d.propose()
			first, last := d.written.Persisted(), d.last()
			d.propose()
			d.give(fmt.Sprintf("n1's disk has written through entry %d", last), first)
			return !d.reaches(peer{id: 2}) || d.committed() < d.last()
		})
}
