package explore

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/checkname"
)

// Rule is a rule that holds in each state, or of each step, by the name that it has in sim help
// checks.
type Rule string

// The theorems of the paper (Figure 3), and the lemmas that speak of one state or one step.
const (
	ElectionSafety     Rule = checkname.ElectionSafety
	LeaderAppendOnly   Rule = checkname.LeaderAppendOnly
	LogMatching        Rule = checkname.LogMatching
	LeaderCompleteness Rule = checkname.LeaderCompleteness
	StateMachineSafety Rule = checkname.StateMachineSafety

	VoteOnce          Rule = checkname.VoteOnce
	Monotonic         Rule = checkname.Monotonic
	Durability        Rule = checkname.Durability
	ElectedByMajority Rule = checkname.ElectedByMajority
	CommitDurable     Rule = checkname.CommitDurable
	CommitOwnTerm     Rule = checkname.CommitOwnTerm
	CommitVerified    Rule = checkname.CommitVerified
	AppendAgrees      Rule = checkname.AppendAgrees
	ReadCurrent       Rule = checkname.ReadCurrent
	ChangeInTurn      Rule = checkname.ChangeInTurn
	ValidState        Rule = checkname.ValidState
	NoPanic           Rule = checkname.NoPanic
)

// theorems are the rules that Raft promises. The others are lemmas.
var theorems = [...]Rule{
	ElectionSafety, LeaderAppendOnly, LogMatching, LeaderCompleteness, StateMachineSafety,
}

// IsTheorem reports whether the rule is one of the paper's five.
func (r Rule) IsTheorem() bool { return slices.Contains(theorems[:], r) }

// Broken is a rule that does not hold, and how.
type Broken struct {
	Rule Rule
	Text string
}

// breaks notes that a step has broken a rule, unless it has broken one before.
func (l *life) breaks(r Rule, format string, arguments ...any) {
	if l.broken == nil && l.scope.checks(r) {
		l.broken = &Broken{r, fmt.Sprintf(format, arguments...)}
	}
}

// checks reports whether a rule is checked: all are, unless only theorems are wanted, or the
// protocol gives a reason why the rule means nothing to it.
func (s *Scope) checks(r Rule) bool {
	if s.only != "" {
		return r == s.only
	}
	if s.Theorems && !r.IsTheorem() && r != NoPanic {
		return false
	}
	p, _ := guest.Named(s.Protocol)
	_, unchecked := p.Unchecked[string(r)]
	return !unchecked
}

// checkStep compares the server with what it was before its last step.
func (l *life) checkStep() {
	was, s := &l.was, l.server
	sameTerm := was.CurrentTerm == s.CurrentTerm
	if sameTerm && was.Role == raft.Leader && s.Role == raft.Leader && !s.extends(was) {
		l.breaks(LeaderAppendOnly, "%v overwrites or deletes entries while leader in term %d",
			s.ID(), s.CurrentTerm)
	}
	if m := l.scope.moment; m != nil && s.Role == raft.Leader {
		if first := m.led[s.CurrentTerm]; first != raft.None && first != s.ID() {
			l.breaks(ElectionSafety, "%v and %v are both leaders in term %d", first, s.ID(),
				s.CurrentTerm)
		}
	}
	if sameTerm && was.VotedFor != raft.None && was.VotedFor != s.VotedFor {
		l.breaks(VoteOnce, "%v voted for %v in term %d and then changes its vote to %v",
			s.ID(), was.VotedFor, s.CurrentTerm, s.VotedFor)
	}
	if s.CurrentTerm < was.CurrentTerm || s.Commit.Index < was.Commit.Index {
		l.breaks(Monotonic, "%v goes from term %d and commit index %d to term %d and "+
			"commit index %d, but neither may decrease",
			s.ID(), was.CurrentTerm, was.Commit.Index, s.CurrentTerm, s.Commit.Index)
	}
	if c := s.Commit; c.Index > was.Commit.Index && c.Term != s.CurrentTerm &&
		s.Role == raft.Leader {
		l.breaks(CommitOwnTerm, "%v, the leader in term %d, commits entry %d of term %d by "+
			"counting replicas", s.ID(), s.CurrentTerm, c.Index, c.Term)
	}
	if s.Role == raft.Leader && !s.isAcceptor {
		l.checkChanges()
	}
	if own, isOwn := s.core.(*node); isOwn {
		l.checkMatches(&own.Node, sameTerm && was.Role == raft.Leader)
		if err := raft.CheckStep(&l.before, &own.Node); err != nil {
			l.breaks(ValidState, "%v", err)
		}
	}
	l.checkState()
}

// checkChanges checks the configurations that a leader has appended: it must have committed an
// entry of its term, and the change before (thesis §4.1, with its erratum).
func (l *life) checkChanges() {
	pending := raft.Index(0)
	for i := l.Commit.Index + 1; i <= l.Last.Index; i++ {
		if l.entry(i).Kind != raft.Configuration {
			continue
		}
		switch {
		case i <= l.was.Last.Index:
		case l.Commit.Term != l.CurrentTerm:
			l.breaks(ChangeInTurn, "%v appends a configuration at index %d before committing an "+
				"entry in term %d", l.ID(), i, l.CurrentTerm)
		case pending != 0:
			l.breaks(ChangeInTurn, "%v appends a configuration at index %d before the one at "+
				"index %d is committed", l.ID(), i, pending)
		}
		pending = i
	}
}

// checkMembership checks that a server of raftkv/raft uses the last configuration that it has, in
// its log or behind its snapshot (thesis §4.1). Guests may wait until that is committed.
func (l *life) checkMembership() {
	if _, isOwn := l.core.(*node); !isOwn {
		return
	}
	for i := l.Last.Index; i > 0; i-- {
		if e := l.entry(i); e.Kind == raft.Configuration {
			if e.Membership() != l.Membership {
				l.breaks(ValidState, "%v uses configuration (%v), but its latest configuration "+
					"entry, at index %d, is (%v)", l.ID(), l.Membership, i, e.Membership())
			}
			return
		}
	}
}

// checkMatches checks what a leader knows of the others' logs. Figure 2: matchIndex begins with 0,
// and increases monotonically.
func (l *life) checkMatches(n *raft.Node, hasLed bool) {
	if n.Role() != raft.Leader {
		return
	}
	members := n.Membership().Members()
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		var was raft.Index
		if hasLed && l.before.Membership().Members().Has(id) {
			was = l.before.Progress(id).MatchIndex
		}
		now := n.Progress(id).MatchIndex
		if now < was || !hasLed && now > 0 && id != n.ID() {
			l.breaks(Monotonic, "%v changes its matchIndex for %v from %d to %d, but matchIndex "+
				"must start at 0 and never decrease",
				n.ID(), id, was, now)
		}
	}
}

func (l *life) checkState() {
	if own, isOwn := l.core.(*node); isOwn {
		if err := raft.Check(&own.Node); err != nil {
			l.breaks(ValidState, "%v", err)
		}
	}
}

// checkRestart compares the server with what its disk has given back. The log of an acceptor is
// what it has learned, which it may have to learn again. A server may adopt the term of a snapshot
// that became durable before that term did.
func (l *life) checkRestart() {
	d := l.disk
	d.Recover()
	last := d.Last().Index
	adopted := raft.HardState{CurrentTerm: d.Snapshot.Term, Lacks: d.Lacks}
	hasAdopted := d.CurrentTerm < adopted.CurrentTerm && l.HardState == adopted
	if l.HardState != d.HardState && !hasAdopted || l.shown.Snapshot.Index != d.Snapshot.Index ||
		l.Last.Index != last && !l.isAcceptor {
		l.breaks(Durability, "%v does not recover the state on its disk: "+
			"term %d, vote for %v, last index %d", l.ID(), d.CurrentTerm, d.VotedFor, last)
	}
	l.checkState()
}

// checkVerified checks that a follower commits no more than a message shows to be the leader's.
func (l *life) checkVerified(m *raft.Message) {
	verified, c := m.PrevLogIndex+raft.Index(len(m.Entries)), l.Commit.Index
	if m.Type == raft.InstallSnapshot {
		verified = m.LastIncluded.Index
	}
	isOfLeader := m.Type == raft.AppendEntries || m.Type == raft.InstallSnapshot
	if isOfLeader && c > l.was.Commit.Index && c > verified {
		l.breaks(CommitVerified, "%v commits through entry %d, but its log is known to match "+
			"the leader's only through entry %d", l.ID(), c, verified)
	}
}

// extends reports whether a log has all of another, but for what snapshots have replaced.
func (s *shown) extends(other *shown) bool {
	for i := max(s.First, other.First); i <= other.Last.Index; i++ {
		if i > s.Last.Index || s.log[i-s.First] != other.log[i-other.First] {
			return false
		}
	}
	return true
}

// checkPromise checks that the disk holds what a message promises when it leaves. A server that has
// gone on to a later term has kept what it promised in earlier ones.
func (l *life) checkPromise(m *raft.Message) {
	vote, entry := raft.None, raft.LogState{}
	switch {
	case m.Type == raft.RequestVote:
		vote = m.From
	case m.Type == raft.RequestVoteResponse && m.VoteGranted:
		vote = m.To
	case m.Type == raft.AppendEntriesResponse && m.Success,
		m.Type == raft.InstallSnapshotResponse && m.Done:
		entry = raft.LogState{Index: m.MatchIndex, Term: m.MatchTerm}
	default:
		return
	}
	switch d := &l.disk; {
	case d.CurrentTerm > m.Term:
	case d.CurrentTerm < m.Term, vote != raft.None && d.VotedFor != vote:
		l.breaks(Durability, "%v sends %v in term %d, but its disk has term %d and a vote for %v",
			m.From, m.Type, m.Term, d.CurrentTerm, d.VotedFor)
	case l.isAcceptor && !l.hasAccepted(entry.Index, m.Term):
		l.breaks(Durability, "%v acknowledges slot %d in ballot %d before the value is durable",
			m.From, entry.Index, m.Term)
	case !l.isAcceptor && entry.Index > 0 && l.stored(entry.Index).Term != entry.Term:
		l.breaks(Durability, "%v acknowledges entry %d of term %d, but that entry is not on "+
			"its disk",
			m.From, entry.Index, entry.Term)
	}
}

// hasAccepted reports whether a disk says that its acceptor has accepted a slot in a ballot. What
// it knows to be chosen, it need not accept again.
func (s *server) hasAccepted(slot raft.Index, ballot raft.Term) bool {
	return slot <= s.Last.Index || slices.ContainsFunc(s.onDisk, func(a guest.Acceptance) bool {
		return a.Slot == slot && a.Ballot == ballot
	})
}

// committed is the longest log that any server has ever applied. A state has it, since a crash may
// make every server forget that it was committed.
type committed struct {
	entries []raft.Entry
	term    raft.Term // in which it was committed
}

// hasElected reports whether a server has voted for a leader, or may have: it is in a later term. A
// server that does not lead needs no votes.
func hasElected(s, leader *server) bool {
	d := &s.disk
	return leader.Role != raft.Leader || d.CurrentTerm > leader.CurrentTerm ||
		d.CurrentTerm == leader.CurrentTerm && d.VotedFor == leader.ID()
}

// pairRule returns the rule that two servers break, or nil.
func pairRule(a, b *server) *Broken {
	if a.CurrentTerm == b.CurrentTerm && a.Leader != raft.None && b.Leader != raft.None &&
		a.Leader != b.Leader {
		return &Broken{ElectionSafety, fmt.Sprintf("%v and %v are both leaders in term %d",
			min(a.Leader, b.Leader), max(a.Leader, b.Leader), a.CurrentTerm)}
	}
	agreed := false // from here on down
	for i := min(a.Last.Index, b.Last.Index); i > 0; i-- {
		agreed = agreed || a.entry(i).Term == b.entry(i).Term
		if agreed && a.entry(i) != b.entry(i) {
			return &Broken{LogMatching, fmt.Sprintf(
				"the logs of %v and %v differ at index %d, although they have entries with the "+
					"same term at that index or a later one",
				a.ID(), b.ID(), i)}
		}
	}
	return ballotRule(a, b)
}

// ballotRule returns the rule that two acceptors break, or nil: in a ballot, one value is proposed
// for a slot.
func ballotRule(a, b *server) *Broken {
	for _, x := range a.onDisk {
		for _, y := range b.onDisk {
			if x.Slot == y.Slot && x.Ballot == y.Ballot && x.Value != y.Value {
				return &Broken{AppendAgrees, fmt.Sprintf(
					"%v and %v have accepted different values for slot %d in ballot %d",
					a.ID(), b.ID(), x.Slot, x.Ballot)}
			}
		}
	}
	return nil
}

// rule returns the theorem that a server breaks, given what is committed, or nil.
func (c *committed) rule(s *server) *Broken {
	both := min(len(s.applied), len(c.entries))
	if !slices.Equal(s.applied[:both], c.entries[:both]) {
		return &Broken{StateMachineSafety, fmt.Sprintf(
			"%v applies entries that differ from those applied earlier", s.ID())}
	}
	if s.Role != raft.Leader || s.CurrentTerm <= c.term {
		return nil
	}
	for i, e := range c.entries {
		if index := raft.Index(i + 1); s.proposes(index) != e {
			return &Broken{LeaderCompleteness, fmt.Sprintf(
				"%v is leader in term %d but lacks entry %d, which was committed in term %d",
				s.ID(), s.CurrentTerm, index, c.term)}
		}
	}
	return nil
}

// proposes returns the entry that a leader has at an index, or a zero one. In Paxos it need not
// know that it is chosen: it proposes it again.
func (s *server) proposes(i raft.Index) raft.Entry {
	for _, a := range s.open {
		if a.Slot == i && a.Ballot == s.CurrentTerm {
			return a.Value
		}
	}
	if i > s.Last.Index {
		return raft.Entry{}
	}
	return s.entry(i)
}

// rule returns the rule that a state breaks, or nil. None speaks of messages.
func (s *steps) rule(c *cluster) *Broken {
	only := s.scope.only
	counts := func(b *Broken) bool { return b != nil && (only == "" || b.Rule == only) }
	servers := c.Servers[:s.count]
	for i, one := range servers {
		if b := s.committed[c.Committed].rule(s.servers[one].server); counts(b) {
			return b
		}
		for _, other := range servers[:i] {
			if b := pairRule(s.servers[other].server, s.servers[one].server); counts(b) {
				return b
			}
		}
	}
	if s.scope.Theorems {
		return nil
	}
	if b := s.majorityRule(c); counts(b) {
		return b
	}
	return nil
}
