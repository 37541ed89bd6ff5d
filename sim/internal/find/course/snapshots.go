package course

import (
	"fmt"

	"raftkv/raft"
)

const (
	ruleOfIndexes = "§7: a snapshot keeps the index and term of its last entry, for the entry " +
		"that comes after it."
	ruleOfSending = "§7: a follower that needs entries which are gone gets the snapshot."
)

func snapshots(d *desk) {
	compacting(d)
	sending(d)
	installing(d)
}

// compact gives n1 a log of which some entries are committed, and a snapshot of those.
func (d *desk) compact(l log, through raft.Index) {
	d.entries(2, l, 0, through)
	d.snapshot(raft.LogState{Index: through, Term: l[through-1]})
}

// snapshot tells n1 that its disk has a snapshot through an entry.
func (d *desk) snapshot(through raft.LogState) {
	s := raft.Snapshot{LogState: through, Membership: d.members(), Data: "the store"}
	d.disk.Snapshot, d.written.Snapshot = s, s
	d.give(fmt.Sprintf("n1's disk has a snapshot through entry %d", through.Index),
		raft.Input{Type: raft.SnapshotTaken, Snapshot: s})
}

// install sends n1 a snapshot.
func (d *desk) install(term raft.Term, index raft.Index, last raft.Term) raft.Message {
	return d.get(raft.ServerID(2+term%2), term, raft.Message{
		Type: raft.InstallSnapshot, LastIncluded: raft.LogState{Index: index, Term: last},
		Membership: d.members(), Data: "the store", Done: true,
	})
}

func compacting(d *desk) {
	d.exercise("the log is never cut",
		"§7: the entries that a snapshot covers are deleted.",
		"What is the snapshot good for? In Go: does your Raft say that it takes snapshots?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			return d.protocol.CanFollow("snapshot_every") && d.disk.Base.Index == 2 &&
				d.View().First == 3
		})
	d.exercise("indexes slip after a snapshot", ruleOfIndexes,
		"Which index has the first entry that is left?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			return d.entries(2, log{1, 1, 2, 2}, 3, 2).Success && d.has(4, 2, 2)
		})
	d.exercise("the term of the snapshot's last entry is lost", ruleOfIndexes,
		"The log is empty. What was its last entry?",
		func() bool {
			d.compact(log{1, 2}, 2)
			accepts := d.entries(2, log{1, 2}, 2, 2).Success
			d.timeout()
			return accepts && d.to(2).LastLogIndex == 2 && d.to(2).LastLogTerm == 2
		})
	d.exercise("a request from before the snapshot does harm",
		"§7, and Figure 2: what a snapshot covers is committed, and so the same in every "+
			"leader's log.",
		"This request is late. Where is its entry 1 now?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.entries(2, log{1, 1, 2}, 0, 2)
			return d.has(3, 2)
		})
	d.exercise("the snapshot is forgotten at a restart", ruleOfIndexes,
		"The disk has entry 3. What came before it, and is that committed?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.crash()
			return d.entries(2, log{1, 1, 2}, 3, 0).Success && d.has(3, 2) && d.commit() >= 2
		})
	d.exercise("the term of the snapshot's last entry is lost at a restart", ruleOfIndexes,
		"What does n1 compare prevLogTerm with?",
		func() bool {
			d.compact(log{1, 2}, 2)
			d.crash()
			return d.entries(2, log{1, 2, 2}, 2, 2).Success && d.has(3, 2)
		})
	d.exercise("the entries on the disk are taken to begin after the snapshot", ruleOfIndexes,
		"n1 crashed before it could cut its log. After which entry do Disk.Entries begin?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 2)
			d.disk.Snapshot = raft.Snapshot{
				LogState: raft.LogState{Index: 2, Term: 1}, Membership: d.members(), Data: "a",
			}
			d.crash()
			return d.entries(2, log{1, 1, 2}, 3, 2).Success && d.has(3, 2)
		})
}

func sending(d *desk) {
	d.exercise("a follower that is far behind gets no snapshot", ruleOfSending,
		"Which entries does n3 need, and where are they?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			p := peer{id: 3}
			d.talk(&p, 6)
			return len(p.log) >= 2
		})
	d.exercise("the snapshot is sent again and again",
		"Figure 2, Leaders: success moves nextIndex and matchIndex on.",
		"What does n3 have once it has answered?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			return d.catchUp(3)
		})
	d.exercise("the snapshot's last entry is missed by one", ruleOfSending,
		"n3 lacks entry 2 and n2 entry 3. Which of these does n1 still have?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			_, one := d.talk(&peer{id: 3, log: log{1}}, 12)
			_, other := d.talk(&peer{id: 2, log: log{1, 1}}, 12)
			return one && other
		})
	d.exercise("an answer counts for a snapshot that came later", ruleOfMatch,
		"Which snapshot has n3 answered, and what does it need next?",
		func() bool {
			d.compact(log{1, 1, 2}, 2)
			d.elect()
			d.catchUp(2)
			p, sent := peer{id: 3}, d.request(3)
			for i := 0; i < 6 && sent.Type != raft.InstallSnapshot; i++ {
				d.get(3, sent.Term, p.answer(&sent))
				sent = d.request(3)
			}
			d.snapshot(d.View().Commit)
			d.get(3, sent.Term, p.answer(&sent))
			_, same := d.talk(&p, 12)
			return same
		})
}

func installing(d *desk) {
	d.exercise("a snapshot is not installed",
		"Figure 13: the snapshot replaces the state machine, and the log that it covers.",
		"What is committed now, and how does the leader learn of it?",
		func() bool {
			a := d.install(2, 5, 2)
			return d.installed == 5 && d.last() == 5 && d.commit() == 5 && a.Done &&
				a.MatchIndex == 5
		})
	d.exercise("a snapshot does not restart the timer",
		"§7: each chunk is a sign of life from the leader.",
		"n1 gets nothing else meanwhile. What will it do?",
		func() bool { d.entries(2, nil, 0, 0); d.install(2, 5, 2); return d.waits() })
	d.exercise("a snapshot from an earlier term is installed",
		"Figure 13: a term below currentTerm is answered at once.",
		"Does n3 still lead?",
		func() bool { d.entries(2, nil, 0, 0); d.install(1, 5, 1); return d.installed == 0 })
	d.exercise("an old snapshot takes the store back",
		"Figure 2, State: commitIndex and lastApplied only grow.",
		"This snapshot is late. What has n1 applied since?",
		func() bool {
			d.entries(2, log{1, 1, 2}, 0, 3)
			d.install(2, 2, 1)
			return d.installed == 0 && d.commit() == 3
		})
	d.exercise("a snapshot throws away the entries after it",
		"Figure 13: if the log has the snapshot's last entry, those after it stay.",
		"What has n1 told the leader about entry 3?",
		func() bool { d.entries(2, log{1, 1, 2}, 0, 0); d.install(2, 2, 1); return d.has(3, 2) })
	d.exercise("conflicting entries outlive a snapshot",
		"Figure 13: unless the log has the snapshot's last entry, all of it is discarded.",
		"Can entry 3, of term 1, follow one of term 2?",
		func() bool { d.entries(1, log{1, 1, 1}, 0, 0); d.install(2, 2, 2); return d.last() == 2 })
}
