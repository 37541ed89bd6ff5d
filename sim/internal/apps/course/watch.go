package course

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// watch looks for the mistakes that can show after any input, so that they are named by what they
// are, and not by the exercise that they happen to spoil.
func (d *desk) watch(in *raft.Input, was *guest.View) {
	is, got := d.View(), new(raft.Message)
	if in.Type == raft.Receive {
		got = in.Message
	}
	d.watchTerm(in, got, was, &is)
	d.watchLog(got, was, &is)
	if response := responses[got.Type]; response != 0 && !slices.ContainsFunc(d.sent,
		func(m raft.Message) bool { return m.Type == response && m.To == got.From }) {
		d.blame(1, idOf("no-response", got.Type), fmt.Sprintf("%v gets no answer", got.Type),
			"Figure 2: each request has a response, also one that is refused or brings a new term.",
			fmt.Sprintf("Which way through your code ends without the %v?", response))
	}
	d.watchDisk(was, &is)
}

var responses = [raft.MessageTypeCount]raft.MessageType{
	raft.RequestVote: raft.RequestVoteResponse, raft.AppendEntries: raft.AppendEntriesResponse,
	raft.InstallSnapshot: raft.InstallSnapshotResponse,
}

// leads reports whether a message is from the leader of a term.
func leads(m *raft.Message, term raft.Term) bool {
	return m.Term == term && (m.Type == raft.AppendEntries || m.Type == raft.InstallSnapshot)
}

func (d *desk) watchTerm(in *raft.Input, got *raft.Message, was, is *guest.View) {
	highest, isSame := max(was.CurrentTerm, got.Term), is.CurrentTerm == was.CurrentTerm
	if in.Type == raft.Timeout && in.Timer == raft.ElectionTimer {
		highest++
	}
	switch {
	case is.CurrentTerm < was.CurrentTerm:
		d.blame(1, "term-decreases",
			"the term goes back", "Figure 2, State: currentTerm only grows.",
			"Which terms does a server take over, and which does it refuse?")
	case is.CurrentTerm > highest:
		d.blame(1, "term-jumps", "the term grows without an election",
			"Figure 2: a term grows by one when the election timer runs out, or to that of a "+
				"message.",
			"Which of the two has happened here?")
	case is.Role != raft.Follower:
	case was.Role != raft.Follower && isSame && !leads(got, is.CurrentTerm):
		d.blame(1, idOf("needless-step-down", was.Role),
			fmt.Sprintf("a %v steps down without a later term", was.Role),
			"Figure 4: it takes a later term, or for a candidate the leader of its own.",
			"Is the term of this message above that of n1?")
	case got.Type != 0 && got.Term < is.CurrentTerm: // see ignoring
	case is.Leader == raft.None, isSame && is.Leader == was.Leader && was.Role == raft.Follower:
	case !leads(got, is.CurrentTerm) || is.Leader != got.From:
		d.show("  takes %v for the leader", is.Leader)
		d.blame(1, "wrong-leader", "the wrong server is taken for the leader",
			"§5.2: a follower knows the leader of its term by that leader's AppendEntries.",
			fmt.Sprintf("What does n1 know of who leads term %d?", is.CurrentTerm))
	}
}

func (d *desk) watchLog(got *raft.Message, was, is *guest.View) {
	last, isKnown := d.termAt(was.Last.Index)
	switch {
	case is.Commit.Index < was.Commit.Index && got.Type != raft.InstallSnapshot:
		d.blame(2, "commit-decreases", "commitIndex goes back", ruleOfGrowing, questionOfGrowing)
	case d.applied > max(is.Commit.Index, is.Snapshot.Index, d.installed):
		d.show("  applies the log through entry %d", d.applied)
		d.blame(2, "applied-uncommitted", "entries are applied before they are committed",
			"Figure 2, All Servers: lastApplied follows commitIndex.",
			"What becomes of the store if another leader replaces this entry?")
	case leads(got, is.CurrentTerm), is.Snapshot != was.Snapshot:
	case is.Last.Index < was.Last.Index || isKnown && last != was.Last.Term:
		d.blame(2, "needless-truncation", "entries are deleted or replaced without a conflict",
			"Figure 3, Leader Append-Only, and §5.3: only a request of the leader deletes entries.",
			"Who may be counting on n1 for the entries that it had?")
	}
}

func (d *desk) watchMessage(m *raft.Message, is *guest.View) {
	switch _, isProgram := d.Guest.(guest.Program); {
	case m.Term > is.CurrentTerm && isProgram:
		d.blameUntold()
	case m.Term != is.CurrentTerm && m.Term != 0:
		d.blame(1, "wrong-message-term", "a message does not carry the current term",
			"Figure 2: each request and each response has currentTerm.",
			"Which comes first in your code: the new term, or the message?")
	case leads(m, m.Term) && is.Role != raft.Leader: // the exercises have names for that
	case m.Type == raft.InstallSnapshot && d.written.Snapshot.Index == 0:
		d.blame(2, "next-index-zero", "nextIndex is 0, or a snapshot is sent that nobody has taken",
			ruleOfFloor,
			"Where was this follower's nextIndex set last? A refusal may come twice, and one for "+
				"an earlier term has no ConflictIndex.")
	case m.Type == raft.AppendEntries:
		d.watchEntries(m, is)
	case m.Type == raft.InstallSnapshot:
		d.watchSnapshot(snapshotSent, &raft.Snapshot{
			LogState: m.LastIncluded, Membership: m.Membership, Data: m.Data,
		})
	case m.Success || m.Done:
		if term, isKnown := d.termAt(m.MatchIndex); isKnown && term != m.MatchTerm {
			d.blame(2, "wrong-match-term", "MatchTerm is not the term of the entry at MatchIndex",
				"§5.3: an index and a term together name an entry, and all before it.",
				fmt.Sprintf("What is the term of entry %d?", m.MatchIndex))
		}
	}
}

// watchEntries checks that a request is a true excerpt of the log.
func (d *desk) watchEntries(m *raft.Message, is *guest.View) {
	const rule = "Figure 2, AppendEntries: the entries begin at nextIndex. prevLogIndex and " +
		"prevLogTerm are those of the entry before them."
	previous, isKnown := d.termAt(m.PrevLogIndex)
	end := m.PrevLogIndex + raft.Index(len(m.Entries))
	switch {
	case m.PrevLogIndex > is.Last.Index:
		d.blame(2, "prev-index-beyond-log", "prevLogIndex lies beyond the leader's log", rule,
			"Where was this follower's nextIndex set last, and between which bounds must it stay?")
	case end > is.Last.Index:
		d.blame(2, "entries-beyond-log", "a request has entries beyond the end of the leader's log",
			rule, "At which index will the follower put each of them, and has n1 saved it there?")
	case len(m.Entries) > 0 && (m.PrevLogIndex+1 < is.First ||
		!slices.Equal(m.Entries, d.between(m.PrevLogIndex+1, end))):
		d.blame(2, "wrong-entries", "a request has other entries than those after prevLogIndex",
			rule,
			"At which index will the follower put the first one, and what is there in n1? In C: "+
				"is the command a copy?")
	case isKnown && previous != m.PrevLogTerm:
		d.blame(2, "wrong-prev-term", "prevLogTerm is not the term of the entry at prevLogIndex",
			rule, fmt.Sprintf("What is the term of entry %d, and what will the follower compare?",
				m.PrevLogIndex))
	case m.LeaderCommit > is.Commit.Index:
		d.blame(2, "leader-commit-too-high", "leaderCommit is more than the leader has committed",
			"Figure 2, AppendEntries: leaderCommit is the leader's commitIndex.",
			"What will the follower apply?")
	}
}

// A snapshotUse is what n1 does with a snapshot. It qualifies a [Mistake.ID].
type snapshotUse string

const (
	snapshotSent      snapshotUse = "sent"
	snapshotInstalled snapshotUse = "installed"
)

// watchSnapshot checks a snapshot that n1 sends or installs.
func (d *desk) watchSnapshot(use snapshotUse, s *raft.Snapshot) {
	var id, flaw string
	switch {
	case s.Index == 0:
		id, flaw = "no-index", "without its last entry"
	case s.Data == "":
		id, flaw = "no-data", "without its data"
	case s.Data != d.snapshotOf(s.LogState).Data:
		d.show("  with the data %.40q", s.Data)
		id, flaw = "wrong-data", "whose data is not that of its last entry"
	case s.Membership != d.members():
		id, flaw = "no-members", "without its members"
	default:
		return
	}
	name := "a snapshot is sent " + flaw
	if use == snapshotInstalled {
		name = "a snapshot is installed " + flaw
	}
	d.blame(5, idOf("invalid-snapshot", use, id), name,
		"§7: a snapshot is the store after an entry, with the index and term of that entry and "+
			"the members then.",
		"Where does n1 keep that, whether the snapshot is its own, a leader's or from its disk? "+
			"In C: is the data a copy?")
}

// watchDisk checks that the disk has got the log, and from step 3 on all that messages promise.
func (d *desk) watchDisk(was, is *guest.View) {
	w, id, name, question := &d.written, "", "", ""
	entries := w.Entries[min(len(w.Entries), int(max(is.First-1, w.Base.Index)-w.Base.Index)):]
	if is.Snapshot == was.Snapshot && is.Last != was.Last &&
		!slices.Equal(entries, d.between(is.First, is.Last.Index)) {
		d.blameUnsaved()
	}
	for _, m := range d.sent {
		switch {
		case d.step < 3:
		case m.Type == raft.RequestVote && w.VotedFor != 1:
			id, name = "self-vote-not-saved", "a candidate's own vote is not saved"
			question = "For whom could n1 vote in this term after a crash?"
		case w.CurrentTerm != is.CurrentTerm:
			id, name = "term-not-saved", "a new term is not saved"
			question = "After a crash, which leaders would n1 obey?"
		case m.VoteGranted && w.VotedFor != m.To:
			id, name = "vote-not-saved", "a vote is not saved"
			question = "Who could ask for it again after a crash?"
		case w.VotedFor != is.VotedFor && w.VotedFor != raft.None:
			id, name = "stale-vote-saved", "the disk keeps the vote of an earlier term"
			question = "What was saved, and when?"
		}
	}
	if id != "" {
		d.show("  has given its disk %s", diskOf(w))
		d.blame(3, id, name, ruleOfSaving, question)
	}
}

func (d *desk) blameUnsaved() {
	d.show("  has given its disk %s", logOf(d.written.Base.Index, d.written.Entries))
	d.blame(2, "log-not-saved", "the log is changed, but not saved", ruleOfSaving,
		"The simulator knows a log by what is saved. Does this change go through save?")
}

// between returns the entries of n1's log from one index through another.
func (d *desk) between(first, last raft.Index) (entries []raft.Entry) {
	for i := first; i <= last; i++ {
		entries = append(entries, d.Entry(i))
	}
	return entries
}

// termAt returns the term of an entry of n1, if it can know it.
func (d *desk) termAt(i raft.Index) (_ raft.Term, isKnown bool) {
	if v := d.View(); i != d.written.Snapshot.Index && v.First <= i && i <= v.Last.Index {
		return d.Entry(i).Term, true
	}
	return d.written.Snapshot.Term, i == d.written.Snapshot.Index
}
