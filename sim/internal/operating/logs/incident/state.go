package incident

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// State is the condition of the cluster when the logs end.
type State struct {
	Leader *Leadership // the last leadership, unless it was lost
	// Confirmed reports that no line casts doubt on Leader and that the logs would show a change.
	Confirmed bool
	Announced *Event // the latest gossip about a new leader, or nil
	// Leaderless holds, for each running server that knows no leader, the lines that show it.
	Leaderless []Period
	Down       []*Downtime
	DownSet    raft.ServerSet // the servers of Down
	Links      []*Link        // failed links to servers that are not down
	Members    *Membership
	Alarms     []Alarm
	// Unwritable holds the servers whose logs end with errors of a full or failed disk.
	Unwritable raft.ServerSet
	DiskErrors []*Event // the last such error of each
}

// trackLeaderless follows whether the writer knows a leader.
func (a *analyzer) trackLeaderless(s *serverState, e *Event) {
	p := &s.leaderless
	switch e.Kind {
	case lines.LeaderLost:
		if e.Leader == e.Server && e.Term == 0 {
			return // Consul logs this even if it follows a new leader
		}
		fallthrough
	case lines.QuorumLost, lines.BecameCandidate, lines.BecamePreCandidate, lines.NoLeader:
		if !a.etcd && p.Last != nil && e.At.Sub(p.Last.Last()) > maxSilence {
			*p = Period{} // hashicorp/raft does not log that a follower has found a leader
		}
		isStale := e.Kind == lines.NoLeader && a.etcd && s.following != nil
		if s.leading == nil && !isStale {
			p.extend(e)
		}
	case lines.VoteGranted:
		if a.etcd && e.Message == raft.RequestVote {
			p.extend(e)
		}
	case lines.Started, lines.Restored:
		*p = (Period{})
		if e.Kind == lines.Restored && e.Self != "" {
			p.extend(e)
		}
	case lines.BecameFollower:
		if e.Term == 0 && (s.last == nil || s.last.Kind != lines.QuorumLost) {
			*p = Period{}
		}
	case lines.BecameLeader, lines.LeaderSeen, lines.LeaderAnnounced, lines.VoteIgnored,
		lines.Published:
		*p = Period{}
	}
}

func (a *analyzer) findState() {
	state := &a.State
	state.Members = a.MembershipAt(a.To)
	if m := state.Members; m.IsListed() && a.forcedSince(m) {
		state.Members = nil
	}

	for _, d := range a.Downtimes {
		if !d.isOverAt(a.To) {
			state.Down = append(state.Down, d)
			state.DownSet = state.DownSet.With(d.Server)
		}
	}

	if last := a.lastLeadership(); last != nil && last.Cause == NotLost {
		state.Leader = last
	}

	for i := range a.Cluster.Servers {
		id := raft.ServerID(i + 1)
		s := &a.servers[id]
		if state.DownSet.Has(id) {
			continue
		}
		if p := s.leaderless; p.First != nil && a.isCurrent(p) && !a.foundLeaderSince(p) {
			state.Leaderless = append(state.Leaderless, p)
		}
		for _, link := range s.links {
			if !state.DownSet.Has(link.To) && a.isBroken(link) {
				state.Links = append(state.Links, link)
			}
		}
	}

	state.Confirmed = state.Leader != nil && a.isConfirmed(state.Leader)
}

// forcedSince reports whether --force-new-cluster has replaced a listed membership.
func (a *analyzer) forcedSince(m *Membership) bool {
	return m.Size > 1 && a.Forced != nil && a.Forced.At.After(m.Event.At)
}

// foundLeaderSince reports whether a server probably follows a leader after a period without one.
// In hashicorp/raft, a leader that has lost its quorum does not log its successor.
func (a *analyzer) foundLeaderSince(p Period) bool {
	if last := a.lastLeadership(); last != nil && p.Last.Last().Before(last.Start.At) {
		return true
	}
	return !a.etcd && a.State.Leader != nil && p.Last.Kind == lines.QuorumLost
}

// isCurrent reports whether a condition still held when its writer's log ended. etcd logs the end
// of a condition; hashicorp/raft only stops repeating it.
func (a *analyzer) isCurrent(p Period) bool {
	last := p.Last.Last()
	return a.etcd || min(a.To.Sub(last), a.Cluster.Server(p.Last.Server).To.Sub(last)) <= maxSilence
}

// isBroken reports whether nothing suggests that a link has recovered or no longer matters.
func (a *analyzer) isBroken(l *Link) bool {
	last := l.Last.Last()
	loggedOnce := l.First == l.Last && l.First.Count == 0
	if loggedOnce && l.Cause == nil && l.First.Took == 0 {
		return false // etcd also logs a peer as inactive when it closes the connection itself
	}
	if started := a.servers[l.To].started; started != nil && started.At.After(last) {
		return false
	}
	if m := a.State.Members; m != nil && m.Changed && !m.Voters.Has(l.To) {
		return false
	}
	// In hashicorp/raft only leaders and candidates contact their peers.
	from := &a.servers[l.From]
	stale := !a.etcd && from.role == lines.BecameFollower && from.leaderless.First == nil
	return !stale && a.isCurrent(l.Period)
}

// isConfirmed reports whether a follower's log or the leader's own shows that l lasts to the end.
func (a *analyzer) isConfirmed(l *Leadership) bool {
	if a.Cluster.Partial || a.isInDoubt(l) {
		return false
	}
	for id := range a.servers {
		if l.Term != 0 && a.servers[id].term > l.Term {
			return false
		}
		if a.etcd && a.followsUntilEnd(raft.ServerID(id), l) {
			return true
		}
	}
	own := a.Cluster.Server(l.Leader)
	wouldShowLoss := a.HasAllLogs() || a.To.Sub(own.To) < maxSkew
	return a.servers[l.Leader].leading == l && own.HasLog && wouldShowLoss
}

// isInDoubt reports whether some line suggests that l has ended or is about to.
func (a *analyzer) isInDoubt(l *Leadership) bool {
	unreachable := slices.ContainsFunc(a.State.Links,
		func(k *Link) bool { return k.To == l.Leader })
	mayBeDown := len(l.lost) > 0 || unreachable || a.servers[l.Leader].startsNext()
	return mayBeDown || a.hasRival(l) || l.Transfer != nil
}

// followsUntilEnd reports whether a server's log reaches the end, and shows it following l.
func (a *analyzer) followsUntilEnd(id raft.ServerID, l *Leadership) bool {
	s := &a.servers[id]
	return s.isFollowing(l) && s.leaderless.First == nil && !a.Cluster.Server(id).To.Before(a.To)
}

// HasAllLogs reports whether the voters are known and the log of each was read in full.
func (in *Incident) HasAllLogs() bool {
	m := in.State.Members
	allNamed := m.IsListed() && m.Voters.Len() == m.Size
	return allNamed && in.MissingLogs() == 0 && !in.Cluster.Partial
}

// MissingLogs returns the voters to which no log could be attributed.
func (in *Incident) MissingLogs() (missing raft.ServerSet) {
	for i := range in.Cluster.Servers {
		id := raft.ServerID(i + 1)
		if m := in.State.Members; m != nil && m.Voters.Has(id) && !in.Cluster.Server(id).HasLog {
			missing = missing.With(id)
		}
	}
	return missing
}
