package course

// planted are the usual mistakes of students: the step, what the course must call it, and an edit of the finished Raft.
var planted = []struct {
	step                    int
	name, text, replacement string
}{
	{1, "timeouts are not random", "out.Draw |= 1 << raft.ElectionTimer", ""},
	{1, "a candidate does not stand again", "raft.ElectionTimer && s.role != raft.Leader",
		"raft.ElectionTimer && s.role == raft.Follower"},
	{1, "a candidate does not vote for itself", "raft.None, s.id, raft.SetOf(s.id)",
		"raft.None, raft.None, raft.SetOf(s.id)"},
	{1, "a refusal counts as a vote", " && m.VoteGranted {", " {"},
	{1, "half of the servers count as a majority", "2*n > len(s.others)+1", "2*n >= len(s.others)+1"},
	{1, "a vote counts twice", "s.votes.With(voter)", "s.votes.With(raft.ServerID(s.votes.Len() + 1))"},
	{1, "a late vote of an earlier term counts", "if current && s.role == raft.Candidate",
		"if s.role == raft.Candidate"},
	{1, "votes are kept for the next election", "s.id, raft.SetOf(s.id)", "s.id, s.votes.With(s.id)"},
	{1, "a follower counts votes", "current && s.role == raft.Candidate &&", "current && s.role != raft.Leader &&"},
	{1, "a vote does not restart the timer", "s.votedFor = m.From\nwaitForLeader(out)", "s.votedFor = m.From"},
	{1, "a refused candidate restarts the timer", "s.requestVote(m, out)", "waitForLeader(out)\ns.requestVote(m, out)"},
	{1, "two votes in one term", " && (s.votedFor == raft.None || s.votedFor == m.From)", ""},
	{1, "a vote outlives its term", "= m.Term, raft.None, raft.None,", "= m.Term, s.votedFor, raft.None,"},
	{1, "becoming a follower clears the vote", "s.role, s.leader = raft.Follower, leader",
		"s.role, s.leader, s.votedFor = raft.Follower, leader, raft.None"},
	{1, "a candidate ignores the winner", "s.role, s.leader = raft.Follower, leader", "s.leader = leader"},
	{1, "a later term in a response is ignored", "if m.Term > s.currentTerm {",
		"if m.Term > s.currentTerm && m.Type != raft.AppendEntriesResponse {"},
	{1, "a deposed leader waits for ever", "if s.role == raft.Leader {\nwaitForLeader(out)\n}", ""},
	{1, "a deposed leader sends heartbeats", "raft.HeartbeatTimer && s.role == raft.Leader", "raft.HeartbeatTimer"},
	{1, "a leader of an earlier term restarts the timer", "raft.AppendEntries && !current:",
		"raft.AppendEntries && !current:\nwaitForLeader(out)"},

	{2, "heartbeats skip the check of the log", "s.appendEntries(m, out)", `if len(m.Entries) == 0 {
		s.send(m.From, out, raft.Message{Type: raft.AppendEntriesResponse, Success: true})
		return }
		s.appendEntries(m, out)`},
	{2, "a late request cuts the log", "isNew := at > s.lastIndex()", "isNew := true"},
	{2, "a follower commits what it does not have", "min(m.LeaderCommit, last))", "m.LeaderCommit)"},
	{2, "commitIndex goes back", "max(s.commitIndex, min(m.LeaderCommit, last))", "min(m.LeaderCommit, last)"},
	{2, "an answer counts for entries that came later", "if m.Success {\ns.matches(m.From, m.MatchIndex)",
		"if m.Success {\ns.matches(m.From, s.lastIndex())"},
	{2, "a late answer takes matchIndex back", "max(s.matchIndex[id], index)", "index"},
	{2, "an answer of an earlier term counts", "raft.AppendEntriesResponse && current &&",
		"raft.AppendEntriesResponse &&"},
	{2, "followers do not learn what is committed", "m.LeaderCommit = s.commitIndex", ""},
	{2, "a leader does not back up", "max(s.matchIndex[m.From]+1, min(next, s.nextIndex[m.From]))",
		"max(next, s.nextIndex[m.From])"},

	{3, "a vote is not saved", "now != saved {", "now.CurrentTerm != saved.CurrentTerm {"},
	{3, "the vote is forgotten at a restart", "from.Disk.CurrentTerm, from.Disk.VotedFor", "from.Disk.CurrentTerm, 0"},
	{3, "the log is forgotten at a restart", "s.log = append(s.log, from.Disk.Entries...)", ""},
	{3, "all is taken for committed at a restart", "s.commitIndex = s.snapshot.Index", "s.commitIndex = s.lastIndex()"},
	{3, "a leader counts itself before its disk has the entry", "// [before 3] ", ""},

	{4, "prevLogTerm is not compared", "&& term != m.PrevLogTerm {", "&& false {"},
	{4, "a conflicting entry is kept", "isNew = isNew || s.Entry(at).Term != entries[i].Term", ""},
	{4, "a follower commits entries that were not compared", "min(m.LeaderCommit, last))",
		"min(m.LeaderCommit, s.lastIndex()))"},
	{4, "the longer log gets the vote, whatever its terms", "m.LastLogTerm == last && m.LastLogIndex",
		"m.LastLogIndex"},
	{4, "an equal log gets no vote", "m.LastLogIndex >= s.lastIndex()",
		"(m.LastLogIndex > s.lastIndex() || last == 0)"},
	{4, "a shorter log of a later term gets no vote", "m.LastLogTerm > last || m.LastLogTerm == last",
		"m.LastLogTerm >= last"},
	{4, "a candidate with a poor log restarts the timer", "if s.role == raft.Leader {\nwaitForLeader(out)\n}",
		"waitForLeader(out)"},
	{4, "Figure 8: an entry of an earlier term is committed by counting", "s.Entry(n).Term != s.currentTerm", "false"},
	{4, "matchIndex is kept from an earlier term", "s.lastIndex()+1, 0", "s.lastIndex()+1, s.matchIndex[id]"},
	{4, "a leader backs up one entry at a time", "next = min(next, m.ConflictIndex)", ""},

	{5, "the term of the snapshot's last entry is lost", "[]raft.Entry{{Term: snapshot.Term}}", "[]raft.Entry{{}}"},
	{5, "a request from before the snapshot does harm", "if previous < s.snapshot.Index {", "if false {"},
	{5, "the snapshot is forgotten at a restart", "s.commitIndex = s.snapshot.Index", ""},
	{5, "the snapshot is sent again and again", "raft.Leader && m.Done:", "raft.Leader && false:"},
	{5, "an old snapshot takes the store back", "last.Index > s.commitIndex {", "last.Index > s.snapshot.Index {"},
	{5, "a snapshot throws away the entries after it", "out.DiscardLog = last.Index",
		"out.DiscardLog = true || last.Index"},
	{5, "conflicting entries outlive a snapshot", " || s.Entry(last.Index).Term != last.Term", ""},
	{5, "the entries on the disk are taken to begin after the snapshot", "s.snapshot.LogState = from.Disk.Base",
		"s.snapshot = from.Disk.Snapshot"},
	{5, "an answer counts for a snapshot that came later", "m.Done:\ns.matches(m.From, m.MatchIndex)",
		"m.Done:\ns.matches(m.From, s.snapshot.Index)"},

	// No exercise has a log as long as this.
	{2, "a cluster breaks ", "for i := range entries {",
		"for i := range entries[:max(0, min(len(entries), 25-int(previous)))] {"},
}
