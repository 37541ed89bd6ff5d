package course

import (
	"fmt"
	"slices"

	raft "raftkv/raft/api"
)

const (
	ruleOfIndexes = "§7: a snapshot records the index and term of its last entry, for the " +
		"consistency check of the next entry."
	ruleOfSending = "§7: if a follower needs entries that have been compacted, the leader sends " +
		"its snapshot."
	ruleOfCovered = "§7: every entry that a snapshot covers is committed and applied."
)

func snapshots(d *harness) {
	testCompaction(d)
	earlier := []func(*harness){
		testVoting, testAppend, testFollowerCommit, testProposals, testLeaderCommit,
		testConsistencyCheck, testConflictRepair, testUnmatchedSuffix, testElectionRestriction,
		testOldTermEntries,
	}
	d.repeatAfter(compacted, earlier...)
	testSnapshotRestart(d)
	d.repeatAfter(recovered, earlier...)
	testInstall(d)
	testInstallOverLog(d)
	d.repeatAfter(installed, earlier...)
	testHigherTerm(d, raft.InstallSnapshot, raft.InstallSnapshotResponse)
	testStaleTerm(d, raft.InstallSnapshot, raft.InstallSnapshotResponse)
	testSnapshotSending(d)
	d.repeatAfter(compacted, testReplication, testRejections, testFastBackoff, testCompaction,
		testInstall, testInstallOverLog, testSnapshotSending)
}

// snapshotOf returns a snapshot that ends at entry last. Its data identifies that entry.
func (d *harness) snapshotOf(last raft.LogState) raft.Snapshot {
	return raft.Snapshot{
		LogState: last, Membership: d.members(),
		Data: fmt.Sprintf("the store after entry %d of term %d", last.Index, last.Term),
	}
}

// compact gives n1 the log l, commits it up to the given index, and snapshots the committed
// entries.
func (d *harness) compact(l log, through raft.Index) {
	d.entries(2, l, 0, through)
	d.snapshot(through, l[through-1])
}

// snapshot notifies n1 that its disk has written a snapshot that ends at the given entry.
func (d *harness) snapshot(index raft.Index, term raft.Term) {
	s := d.snapshotOf(d.absolute(raft.LogState{Index: index, Term: term}))
	if s.Index > d.written.Snapshot.Index {
		d.disk.Snapshot = s
		d.written.Snapshot = s
	}
	d.deliver(fmt.Sprintf("n1's disk has persisted a snapshot through entry %d", s.Index),
		raft.Input{Type: raft.SnapshotTaken, Snapshot: s})
}

// install sends n1 a snapshot.
func (d *harness) install(term raft.Term, index raft.Index, last raft.Term) raft.Message {
	return d.receive(raft.ServerID(2+term%2), term, raft.Message{
		Type: raft.InstallSnapshot, LastIncluded: raft.LogState{Index: index, Term: last},
	})
}

func testCompaction(d *harness) {
	const (
		rule = "§7: delete only the entries that the snapshot covers."
		kept = 10 // entries before the snapshot that a server may keep for slow followers
	)
	long := slices.Repeat(log{2}, kept+4)
	d.exercise("snapshots-not-enabled", "snapshots are not enabled",
		"§7: each server takes snapshots independently.",
		`In Go, does Follows contain "snapshot_every"? In a module, is snapshot_taken
			exported?`,
		func() bool { return d.protocol.CanFollow("snapshot_every") })

	d.exercise("disk-not-compacted", "the log on disk is not compacted",
		rule, "What is the purpose of taking a snapshot?",
		func() bool { d.compact(long, kept+2); return d.indexOf(d.written.Base.Index) >= 2 })

	d.exercise("memory-not-compacted",
		"the log in memory is not compacted at the snapshot's last index", rule,
		"Which entries does the snapshot cover? The entry after them is committed, but is it in "+
			"the snapshot?",
		func() bool {
			d.entries(2, long, 0, kept+3)
			d.snapshot(kept+2, 2)
			return d.first() >= 3 && d.first() <= kept+3 && d.logEndsWith(kept+4, 2, 2)
		})

	d.exercise("compaction-shifts-index", "indexes are shifted after compaction", ruleOfIndexes,
		"What is the index of the first remaining entry?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			return d.entries(2, log{1, 1, 2, 2}, 3, 2).Success && d.logEndsWith(4, 2, 2)
		})

	d.exercise("snapshot-term-lost", "the term of the snapshot's last entry is lost", ruleOfIndexes,
		"The log is now empty. What were the index and term of its last entry?",
		func() bool {
			d.compact(log{1, 2}, 2)
			return d.entries(2, log{1, 2}, 2, 2).Success && d.termOf(d.View().Last.Term) == 2
		})

	for _, late := range []log{{1, 1, 2}, {1}} {
		d.exercise("request-before-snapshot",
			"a request that starts before the end of the snapshot is mishandled",
			"§7 and Figure 2: the entries that a snapshot covers are committed, so they match "+
				"every leader's log.",
			"This request was delayed. Where is entry 1 now, and which of the request's entries "+
				"come after the snapshot?",
			func() bool {
				d.compact(log{1, 1, 2}, 2)
				d.entries(2, late, 0, 1)
				return d.logEndsWith(3, 2)
			})
	}

	d.exercise("hint-search-in-snapshot",
		"the search for the first entry of a term runs into the snapshot", rule,
		"The snapshot ends within the conflicting term. Where does the search stop?",
		func() bool {
			d.compact(log{1, 1, 1, 1}, 2)
			return !d.entries(3, log{1, 1, 3, 3}, 4, 2).Success
		})

	d.exercise("needless-snapshot",
		"the leader sends a snapshot although its log still has the entries",
		ruleOfSending, "Which is the first entry that n2 is missing, and does n1 still have it?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			p := peer{id: 2, log: log{1, 1}}
			return d.reaches(p) || d.request(2).Type != raft.InstallSnapshot
		})
}

func testSnapshotRestart(d *harness) {
	d.exercise("snapshot-not-restored", "the snapshot is not restored after a restart",
		ruleOfIndexes,
		"The log on disk starts at entry 3. Where are the earlier entries?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.View().Snapshot.Index > 0 })

	d.exercise("restart-shifts-index", "indexes are shifted after a restart with a snapshot",
		ruleOfIndexes,
		"What is the index of the first entry on disk?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.logEndsWith(3, 2) })

	d.exercise("restart-commit-too-low",
		"commitIndex is lower than the snapshot's last index after a restart",
		ruleOfCovered, "Which entries has the state machine already applied?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.hasCommitted(2) })

	d.exercise("restart-loses-last-term",
		"the term of the snapshot's last entry is lost after a restart", ruleOfIndexes,
		"What does n1 compare prevLogTerm with?",
		func() bool {
			d.compact(log{1, 2}, 2)
			d.crash()
			return d.entries(2, log{1, 2, 2}, 2, 2).Success && d.logEndsWith(3, 2)
		})

	d.exercise("disk-base-ignored", "the log on disk is assumed to start right after the snapshot",
		"§7: the snapshot is written first, and the log is compacted afterward.",
		"n1 crashed before it compacted its log. At which index does the log on disk start?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 2)
			d.disk.Snapshot = d.snapshotOf(raft.LogState{Index: 2, Term: 1})
			d.crash()
			return d.entries(2, log{1, 1, 2}, 3, 2).Success && d.logEndsWith(3, 2)
		})
}

func testInstall(d *harness) {
	const rule = "Figure 13: the snapshot replaces the state machine and the entries that it " +
		"covers."
	d.exercise("snapshot-not-installed", "the follower does not install a snapshot",
		rule, "How does your code pass the snapshot's data to the simulator?",
		func() bool { d.install(2, 5, 2); return d.indexOf(d.installed) == 5 })

	for _, l := range []log{nil, {1, 1, 2, 2}} {
		d.exercise("install-wrong-log-start",
			"the log does not start right after an installed snapshot", rule,
			"Does n1 have the snapshot's last entry? At which index does n1's next entry belong?",
			func() bool {
				d.entries(2, l, 0, 0)
				d.install(2, 5, 2)
				return d.first() == 6 && d.logEndsWith(5)
			})
	}

	d.exercise("install-commit-too-low",
		"commitIndex is lower than the last index of an installed snapshot",
		ruleOfCovered, "Which entry would n1 apply next?",
		func() bool { d.install(2, 5, 2); return d.hasCommitted(5) })

	d.exercise("install-not-acked",
		"the InstallSnapshot response is missing Done or has the wrong MatchIndex", ruleOfMatch,
		"How does the leader learn which entries n1 has now?",
		func() bool { a := d.install(2, 5, 2); return a.Done && a.MatchIndex == 5 })

	d.exercise("install-keeps-timer", "InstallSnapshot does not reset the election timer",
		"§7: each snapshot chunk shows that the leader is alive.",
		"n1 receives nothing else during the transfer. What happens when its election timer fires?",
		func() bool { d.entries(2, nil, 0, 0); d.install(2, 5, 2); return d.timerReset() })

	d.exercise("winner-snapshot-ignored",
		"the candidate ignores InstallSnapshot from the leader of its term",
		"Figure 2, Candidates: on a message from the new leader, become a follower.",
		"Can n1 still win this term?",
		func() bool { d.timeout(); d.install(1, 5, 1); return d.hasRole(raft.Follower) })
}

// testInstallOverLog tests a follower that receives a snapshot while it has log entries.
func testInstallOverLog(d *harness) {
	const rule = "Figure 13: if the log contains the snapshot's last entry, keep the entries " +
		"after it. Otherwise, discard the whole log."
	d.exercise("old-snapshot-installed", "an old snapshot rolls back the state machine",
		"Figure 2, State: commitIndex and lastApplied only increase.",
		"This snapshot was delayed. Which entries has n1 applied in the meantime?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 3)
			d.install(2, 2, 1)
			return d.installed == 0 && d.hasCommitted(3)
		})

	d.exercise("duplicate-install-not-acked",
		"a duplicate snapshot is not acknowledged as done", ruleOfMatch,
		"The first response was lost. When will the leader stop sending the snapshot?",
		func() bool {
			d.install(2, 5, 2)
			a := d.install(2, 5, 2)
			return a.Done && a.MatchIndex == 5
		})

	d.exercise("install-drops-suffix",
		"installing a snapshot discards the matching entries after it", rule,
		"n1 has already acknowledged entry 3. What does the leader now assume?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 0)
			d.install(2, 2, 1)
			return d.logEndsWith(3, 2) && d.written.Last() == d.View().Last
		})

	d.exercise("matching-snapshot-ignored",
		"a snapshot is ignored if the log already has its entries",
		rule, "A snapshot contains only committed entries. What does n1 now know about entries 1 "+
			"and 2?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 0)
			d.install(2, 2, 1)
			return d.commit() == 2 && (d.installed == 0 || d.View().Snapshot.Index == d.installed)
		})

	d.exercise("install-acks-suffix",
		"the InstallSnapshot response acknowledges entries after the snapshot",
		ruleOfMatch, "Up to which index does n1 know that its log matches this leader's?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 0); return d.install(2, 2, 1).MatchIndex == 2 })

	d.exercise("install-keeps-conflict", "conflicting entries remain after a snapshot is installed",
		rule,
		"Can entry 3, of term 1, follow an entry of term 2?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 0)
			d.install(2, 2, 2)
			return d.last() == 2 && len(d.written.Entries) == 0
		})

	d.exercise("own-old-snapshot-kept",
		"a server's own snapshot replaces a newer one from the leader",
		"Figure 13: of two snapshots, discard the one with the smaller index.",
		"This snapshot took a long time to write. Where does n1's log start by now?",
		func() bool {
			d.entries(2, log{1, 1}, 0, 2)
			d.install(2, 5, 2)
			d.snapshot(2, 1)
			return d.first() == 6 && d.logEndsWith(5)
		})
}

func testSnapshotSending(d *harness) {
	lead := func() { d.compact(log{1, 1, 2}, 2); d.elect() }
	d.exercise("snapshot-not-sent",
		"the leader does not send a snapshot to a follower that is far behind", ruleOfSending,
		"Which entries does n3 need, and where are they? How far back can its nextIndex go?",
		func() bool { lead(); p := peer{id: 3}; d.exchange(&p, 6); return len(p.log) >= 2 })

	d.exercise("endless-snapshots", "the leader resends the snapshot forever", ruleOfNext,
		"Which entries does n3 have once it has responded? What should its nextIndex be?",
		func() bool { lead(); return d.reaches(peer{id: 3}) })

	d.exercise("snapshot-off-by-one", "the choice between entries and a snapshot is off by one",
		ruleOfSending,
		"n3 needs entry 2, and n2 needs entry 3. Which of these does n1 still have in its log?",
		func() bool {
			lead()
			return d.reaches(peer{id: 3, log: log{1}}) && d.reaches(peer{id: 2, log: log{1, 1}})
		})

	d.exercise("installed-not-forwarded",
		"the leader cannot send a snapshot that it received from an earlier leader",
		ruleOfSending, "Which entries does n3 need, and where are they?",
		func() bool { d.install(2, 5, 2); d.elect(); return d.reaches(peer{id: 3}) })

	d.exercise("restored-not-forwarded",
		"the leader cannot send a snapshot that it restored from disk", ruleOfSending,
		"Which entries does n3 need, and where are they?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.crash()
			d.elect()
			return d.reaches(peer{id: 3})
		})

	testSnapshotResponses(d, lead)
}

// testSnapshotResponses tests how a leader handles InstallSnapshot responses. The lead function
// makes n1 a leader with a snapshot.
func testSnapshotResponses(d *harness, lead func()) {
	// answered returns n3's response to the snapshot without delivering it.
	answered := func(p *peer) raft.Message {
		sent := d.request(3)
		for i := 0; i < 6 && sent.Type != raft.InstallSnapshot; i++ {
			d.receive(3, sent.Term, p.respond(&sent))
			sent = d.request(3)
		}
		return p.respond(&sent)
	}

	d.exercise("snapshot-ack-covers-log",
		"an InstallSnapshot response is treated as acknowledging the leader's whole log",
		ruleOfMatch, "Which entries does the snapshot cover?",
		func() bool {
			lead()
			a := answered(&peer{id: 3})
			d.receive(3, 3, a)
			return d.committed() <= max(2, a.MatchIndex)
		})

	d.exercise("ack-covers-later-snapshot",
		"an InstallSnapshot response is treated as acknowledging a newer snapshot",
		ruleOfMatch, "Which snapshot did n3 acknowledge, and what does n3 need next?",
		func() bool {
			lead()
			d.catchUp(2)
			p := peer{id: 3}
			a := answered(&p)
			d.snapshot(d.committed(), 3)
			d.receive(3, 3, a)
			return d.reaches(p)
		})

	d.exercise("late-snapshot-ack", "a delayed InstallSnapshot response decreases matchIndex",
		ruleOfMatch, "Responses can be reordered. Has n3 already acknowledged the last entry?",
		func() bool {
			d.start(5)
			lead()
			early := answered(&d.peers[3])
			d.receive(3, 3, early)
			d.catchUp(3)
			d.receive(3, 3, early)
			d.catchUp(2)
			return d.committed() == d.last()
		})
}
