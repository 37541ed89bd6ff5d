package course

import (
	"fmt"
	"slices"

	"raftkv/raft"
)

const (
	ruleOfIndexes = "§7: a snapshot keeps the index and term of its last entry, for the entry " +
		"that comes after it."
	ruleOfSending = "§7: a follower that needs entries which are gone gets the snapshot."
	ruleOfCovered = "§7: all that a snapshot covers is committed, and applied."
)

func snapshots(d *desk) {
	compacting(d)
	earlier := []func(*desk){
		voting, appending, learning, proposing, committing, comparing, repairing, vouching,
		restricting, inheriting,
	}
	d.again(compacted, earlier...)
	recovering(d)
	d.again(recovered, earlier...)
	installing(d)
	merging(d)
	d.again(installed, earlier...)
	heeding(d, raft.InstallSnapshot, raft.InstallSnapshotResponse)
	ignoring(d, raft.InstallSnapshot, raft.InstallSnapshotResponse)
	sending(d)
	d.again(compacted, replicating, retrying, backingUp, compacting, installing, merging, sending)
}

// snapshotOf returns the snapshot through an entry. Its data says which that is.
func (d *desk) snapshotOf(last raft.LogState) raft.Snapshot {
	return raft.Snapshot{
		LogState: last, Membership: d.members(),
		Data: fmt.Sprintf("the store after entry %d of term %d", last.Index, last.Term),
	}
}

// compact gives n1 a log of which some entries are committed, and a snapshot of those.
func (d *desk) compact(l log, through raft.Index) {
	d.entries(2, l, 0, through)
	d.snapshot(through, l[through-1])
}

// snapshot tells n1 that its disk has written a snapshot through an entry.
func (d *desk) snapshot(index raft.Index, term raft.Term) {
	s := d.snapshotOf(d.actual(raft.LogState{Index: index, Term: term}))
	if s.Index > d.written.Snapshot.Index {
		d.disk.Snapshot, d.written.Snapshot = s, s
	}
	d.give(fmt.Sprintf("n1's disk has written its snapshot through entry %d", s.Index),
		raft.Input{Type: raft.SnapshotTaken, Snapshot: s})
}

// install sends n1 a snapshot.
func (d *desk) install(term raft.Term, index raft.Index, last raft.Term) raft.Message {
	return d.get(raft.ServerID(2+term%2), term, raft.Message{
		Type: raft.InstallSnapshot, LastIncluded: raft.LogState{Index: index, Term: last},
	})
}

func compacting(d *desk) {
	const (
		rule = "§7: the entries that a snapshot covers can be deleted, and no others."
		kept = 10 // of those, for followers that are a little behind
	)
	long := slices.Repeat(log{2}, kept+4)
	d.exercise("snapshots-not-enabled", "the simulator is not asked for snapshots",
		"§7: each server takes snapshots by itself.",
		`In Go: is "snapshot_every" in Follows? In a module: is there a snapshot_taken?`,
		func() bool { return d.protocol.CanFollow("snapshot_every") })
	d.exercise("disk-not-compacted", "the log on the disk is not cut",
		rule, "What is the snapshot good for?",
		func() bool { d.compact(long, kept+2); return d.indexOf(d.written.Base.Index) >= 2 })
	d.exercise("memory-not-compacted", "the log in memory is not cut where the snapshot ends", rule,
		"Which entries does the snapshot cover? The next one is committed, but is it in there?",
		func() bool {
			d.entries(2, long, 0, kept+3)
			d.snapshot(kept+2, 2)
			return d.first() >= 3 && d.first() <= kept+3 && d.has(kept+4, 2, 2)
		})
	d.exercise("compaction-shifts-index", "indexes slip after a snapshot", ruleOfIndexes,
		"What is the index of the first entry that is left?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			return d.entries(2, log{1, 1, 2, 2}, 3, 2).Success && d.has(4, 2, 2)
		})
	d.exercise("snapshot-term-lost", "the term of the snapshot's last entry is lost", ruleOfIndexes,
		"The log is empty. What was its last entry?",
		func() bool {
			d.compact(log{1, 2}, 2)
			return d.entries(2, log{1, 2}, 2, 2).Success && d.termOf(d.View().Last.Term) == 2
		})
	for _, late := range []log{{1, 1, 2}, {1}} {
		d.exercise("request-before-snapshot", "a request from before the snapshot does harm",
			"§7, and Figure 2: what a snapshot covers is committed, and so the same in every "+
				"leader's log.",
			"This request is late. Where is its entry 1 now, and how many of its entries are left?",
			func() bool {
				d.compact(log{1, 1, 2}, 2)
				d.entries(2, late, 0, 1)
				return d.has(3, 2)
			})
	}
	d.exercise("hint-search-in-snapshot",
		"the search for the first entry of a term runs into the snapshot", rule,
		"The snapshot ends within the conflicting term. Where does the search end?",
		func() bool {
			d.compact(log{1, 1, 1, 1}, 2)
			return !d.entries(3, log{1, 1, 3, 3}, 4, 2).Success
		})
	d.exercise("needless-snapshot", "a snapshot is sent in place of entries that the log still has",
		ruleOfSending, "Which is the first entry that n2 lacks, and does n1 have it?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			p := peer{id: 2, log: log{1, 1}}
			return d.reaches(p) || d.request(2).Type != raft.InstallSnapshot
		})
}

func recovering(d *desk) {
	d.exercise("snapshot-not-restored", "the snapshot is forgotten at a restart", ruleOfIndexes,
		"The disk has entry 3. What came before it?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.View().Snapshot.Index > 0 })
	d.exercise("restart-shifts-index", "indexes slip at a restart with a snapshot", ruleOfIndexes,
		"What is the index of the first entry on the disk?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.has(3, 2) })
	d.exercise("restart-commit-too-low", "commitIndex begins before the snapshot at a restart",
		ruleOfCovered, "Which entries has the store applied, and where are they?",
		func() bool { d.compact(log{1, 1, 2}, 2); d.crash(); return d.hasCommitted(2) })
	d.exercise("restart-loses-last-term",
		"the term of the snapshot's last entry is lost at a restart", ruleOfIndexes,
		"What does n1 compare prevLogTerm with?",
		func() bool {
			d.compact(log{1, 2}, 2)
			d.crash()
			return d.entries(2, log{1, 2, 2}, 2, 2).Success && d.has(3, 2)
		})
	d.exercise("disk-base-ignored", "the entries on the disk are taken to begin after the snapshot",
		"§7: a snapshot is written first, and the log is cut afterwards.",
		"n1 crashed before it could cut its log. With which entry does the log on its disk begin?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 2)
			d.disk.Snapshot = d.snapshotOf(raft.LogState{Index: 2, Term: 1})
			d.crash()
			return d.entries(2, log{1, 1, 2}, 3, 2).Success && d.has(3, 2)
		})
}

func installing(d *desk) {
	const rule = "Figure 13: the snapshot replaces the state machine, and the log that it covers."
	d.exercise("snapshot-not-installed", "a snapshot is not installed",
		rule, "How does the simulator get the new store?",
		func() bool { d.install(2, 5, 2); return d.indexOf(d.installed) == 5 })
	for _, l := range []log{nil, {1, 1, 2, 2}} {
		d.exercise("install-wrong-log-start",
			"the log does not begin after a snapshot that is installed", rule,
			"Does n1 have the snapshot's last entry? At which index does its next entry go?",
			func() bool {
				d.entries(2, l, 0, 0)
				d.install(2, 5, 2)
				return d.first() == 6 && d.has(5)
			})
	}
	d.exercise("install-commit-too-low", "commitIndex stays behind a snapshot that is installed",
		ruleOfCovered, "Which entry would n1 apply next?",
		func() bool { d.install(2, 5, 2); return d.hasCommitted(5) })
	d.exercise("install-not-acked",
		"the answer to a snapshot does not say that it is done, and how far", ruleOfMatch,
		"How does the leader learn what n1 has now?",
		func() bool { a := d.install(2, 5, 2); return a.Done && a.MatchIndex == 5 })
	d.exercise("install-keeps-timer", "a snapshot does not restart the timer",
		"§7: each chunk is a sign of life from the leader.",
		"n1 gets nothing else meanwhile. What will it do?",
		func() bool { d.entries(2, nil, 0, 0); d.install(2, 5, 2); return d.waits() })
	d.exercise("winner-snapshot-ignored", "a candidate ignores the winner's snapshot",
		"Figure 2, Candidates: it becomes a follower when it hears from the new leader.",
		"Can n1 still win this term?",
		func() bool { d.timeout(); d.install(1, 5, 1); return d.is(raft.Follower) })
}

// merging is about a snapshot that meets entries.
func merging(d *desk) {
	const rule = "Figure 13: if the log has the snapshot's last entry, those after it stay. " +
		"Otherwise all of it is discarded."
	d.exercise("old-snapshot-installed", "an old snapshot takes the store back",
		"Figure 2, State: commitIndex and lastApplied only grow.",
		"This snapshot is late. What has n1 applied since?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 3)
			d.install(2, 2, 1)
			return d.installed == 0 && d.hasCommitted(3)
		})
	d.exercise("duplicate-install-not-acked",
		"a snapshot that is not needed is not answered as done", ruleOfMatch,
		"The first answer was lost. When will the leader stop sending the snapshot?",
		func() bool {
			d.install(2, 5, 2)
			a := d.install(2, 5, 2)
			return a.Done && a.MatchIndex == 5
		})
	d.exercise("install-drops-suffix", "a snapshot throws away the entries after it", rule,
		"What has n1 told the leader about entry 3?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 0)
			d.install(2, 2, 1)
			return d.has(3, 2) && d.written.Last() == d.View().Last
		})
	d.exercise("matching-snapshot-ignored", "a snapshot is ignored if the log has its entries",
		rule, "The leader sends only committed entries that way. What are entries 1 and 2 now?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 0)
			d.install(2, 2, 1)
			return d.commit() == 2 && (d.installed == 0 || d.View().Snapshot.Index == d.installed)
		})
	d.exercise("install-acks-suffix", "the answer to a snapshot vouches for the entries after it",
		ruleOfMatch, "Through which entry does n1 know that its log is this leader's?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 0); return d.install(2, 2, 1).MatchIndex == 2 })
	d.exercise("install-keeps-conflict", "conflicting entries outlive a snapshot", rule,
		"Can entry 3, of term 1, follow one of term 2?",
		func() bool {
			d.entries(1, log{1, 1, 1}, 0, 0)
			d.install(2, 2, 2)
			return d.last() == 2 && len(d.written.Entries) == 0
		})
	d.exercise("own-old-snapshot-kept",
		"a server's own snapshot replaces a newer one from the leader",
		"Figure 13: of two snapshots, the one with the smaller index is discarded.",
		"The disk was slow with this snapshot. Where does the log of n1 begin by now?",
		func() bool {
			d.entries(2, log{1, 1}, 0, 2)
			d.install(2, 5, 2)
			d.snapshot(2, 1)
			return d.first() == 6 && d.has(5)
		})
}

func sending(d *desk) {
	lead := func() { d.compact(log{1, 1, 2}, 2); d.elect() }
	d.exercise("snapshot-not-sent", "a follower that is far behind gets no snapshot", ruleOfSending,
		"Which entries does n3 need, and where are they? How far back may its nextIndex go?",
		func() bool { lead(); p := peer{id: 3}; d.talk(&p, 6); return len(p.log) >= 2 })
	d.exercise("endless-snapshots", "the snapshot is sent again and again", ruleOfNext,
		"What does n3 have once it has answered, and so what is its nextIndex?",
		func() bool { lead(); return d.reaches(peer{id: 3}) })
	d.exercise("snapshot-off-by-one", "the snapshot's last entry is missed by one", ruleOfSending,
		"n3 lacks entry 2 and n2 entry 3. Which of these does n1 still have?",
		func() bool {
			lead()
			return d.reaches(peer{id: 3, log: log{1}}) && d.reaches(peer{id: 2, log: log{1, 1}})
		})
	d.exercise("installed-not-forwarded", "a snapshot from a leader is not passed on",
		ruleOfSending, "Which entries does n3 need, and where are they?",
		func() bool { d.install(2, 5, 2); d.elect(); return d.reaches(peer{id: 3}) })
	d.exercise("restored-not-forwarded", "a snapshot from the disk is not passed on", ruleOfSending,
		"Which entries does n3 need, and where are they?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.crash()
			d.elect()
			return d.reaches(peer{id: 3})
		})
	// answered returns the answer of n3 to the snapshot, which is still on its way.
	answered := func(p *peer) raft.Message {
		sent := d.request(3)
		for i := 0; i < 6 && sent.Type != raft.InstallSnapshot; i++ {
			d.get(3, sent.Term, p.answer(&sent))
			sent = d.request(3)
		}
		return p.answer(&sent)
	}
	d.exercise("snapshot-ack-covers-log",
		"the answer to a snapshot counts for the leader's whole log", ruleOfMatch,
		"Which entries does the snapshot cover?",
		func() bool {
			lead()
			a := answered(&peer{id: 3})
			d.get(3, 3, a)
			return d.committed() <= max(2, a.MatchIndex)
		})
	d.exercise("ack-covers-later-snapshot", "an answer counts for a snapshot that came later",
		ruleOfMatch, "Which snapshot has n3 answered, and what does it need next?",
		func() bool {
			lead()
			d.catchUp(2)
			p := peer{id: 3}
			a := answered(&p)
			d.snapshot(d.committed(), 3)
			d.get(3, 3, a)
			return d.reaches(p)
		})
	d.exercise("late-snapshot-ack", "a late answer to a snapshot takes matchIndex back",
		ruleOfMatch, "Answers may overtake each other. What has n3 said of the last entry?",
		func() bool {
			d.start(5)
			lead()
			early := answered(&d.peers[3])
			d.get(3, 3, early)
			d.catchUp(3)
			d.get(3, 3, early)
			d.catchUp(2)
			return d.committed() == d.last()
		})
}
