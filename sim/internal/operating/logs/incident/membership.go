package incident

import (
	"cmp"
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/lines"
)

// A Membership is the set of voters from some event on.
type Membership struct {
	Event  *Event         // nil if the voters are assumed to be the servers that the logs name
	Voters raft.ServerSet // may lack voters that no other line mentions
	Size   int            // 0 if Event lists the voters in a form that could not be parsed
	// Changed reports that Event is a membership change, rather than the state at a start.
	Changed bool
	Added   *Event // the line about the new member that follows Event, or nil
}

// IsListed reports whether a line lists the voters. m may be nil.
func (m *Membership) IsListed() bool { return m != nil && m.Event != nil }

// Quorum returns the size of a majority.
func (m *Membership) Quorum() int { return m.Size/2 + 1 }

// MembershipAt returns the voters at a time, or nil if they are unknown.
func (in *Incident) MembershipAt(at time.Time) *Membership {
	for i, m := range slices.Backward(in.Memberships) {
		if m.Event != nil && m.Event.At.After(at) {
			continue
		}
		if m.Size == 0 {
			return nil
		}
		return &in.Memberships[i]
	}
	return nil
}

func (a *analyzer) trackMembership(s *serverState, e *Event) {
	switch e.Kind {
	case lines.Started, lines.Restored:
		s.joining = a.etcd
		if len(e.Fact.Voters) > 0 || e.HasUnknownVoters() {
			s.config = e
			// A starting server may have missed a change.
			if m := a.lastMembership(); !s.joining && (m == nil || !m.Changed) {
				a.setMembership(Membership{Event: e})
			}
		}
	case lines.ForcedNew:
		s.forced = true
		a.Forced = e
		a.Changes = append(a.Changes, e)
	case lines.Configuration:
		if !s.joining && s.isReplay(e) { // the log lacks the start
			s.joining = true
			a.Memberships = slices.DeleteFunc(a.Memberships, func(m Membership) bool {
				return m.Event == s.config ||
					(len(a.Leaderships) == 0 && m.Event.Server == e.Server)
			})
		}
		s.config = e
		if !s.joining {
			a.setMembership(Membership{Event: e, Changed: true})
		}
	case lines.PeerAddress:
		if a.etcd {
			a.onMemberAdded(s, e)
		}
	case lines.BecameCandidate, lines.BecamePreCandidate:
		// Only voters campaign. hashicorp/raft does not log the changes that a follower receives.
		if !a.etcd && !a.Cluster.Server(e.Server).Nameless {
			a.Memberships = slices.DeleteFunc(a.Memberships, func(m Membership) bool {
				omitsWriter := m.Size > 0 && !m.Voters.Has(e.Server)
				return m.Event == s.config && !m.Changed && omitsWriter
			})
		}
	case lines.Published:
		s.joining = false
		if s.config != nil {
			a.setMembership(Membership{Event: s.config})
		}
	case lines.MemberRemoved, lines.MemberMoved:
		if e.Kind == lines.MemberMoved {
			a.servers[e.Peer].moved = true
		}
		if !s.joining || s.forced {
			a.Changes = append(a.Changes, e)
		}
	}
}

// isReplay reports whether a configuration of etcd is an old one that it applies again after a
// start. It then adds or removes voters in quick succession, before it knows a leader.
func (s *serverState) isReplay(e *Event) bool {
	if s.config == nil || e.Self == "" || cmp.Or(s.leading, s.following) != nil {
		return false
	}
	return e.At.Sub(s.config.At) < maxSkew && len(e.Fact.Voters) != len(s.config.Fact.Voters)
}

// onMemberAdded handles a line in which etcd lists a member with its address.
func (a *analyzer) onMemberAdded(s *serverState, e *Event) {
	if m := a.lastMembership(); m != nil && m.Event == s.last && s.last.Voters.Has(e.Peer) {
		m.Added = e
		return
	}
	isNew := s.started != nil && !s.joining && e.Message != raft.InstallSnapshot
	listsVoters := s.config != nil && s.config.Kind != lines.Restored // since etcd 3.4
	if isNew && !listsVoters {
		a.Changes = append(a.Changes, e)
	}
}

// lastMembership returns the latest membership so far, or nil.
func (a *analyzer) lastMembership() *Membership {
	if len(a.Memberships) == 0 {
		return nil
	}
	return &a.Memberships[len(a.Memberships)-1]
}

// setMembership records m unless it repeats the current membership.
func (a *analyzer) setMembership(m Membership) {
	m.Voters = m.Event.Voters
	m.Size = len(m.Event.Fact.Voters)
	last := a.lastMembership()
	repeats := last != nil && last.Voters == m.Voters && last.Size == m.Size
	if (m.Size > 0 || m.Event.HasUnknownVoters()) && !repeats {
		a.Memberships = append(a.Memberships, m)
	}
}

// assumeMembership supplies the voters that a starting server loaded, if it then found no leader.
// If no line lists the voters, it assumes all servers that the logs name.
func (a *analyzer) assumeMembership() {
	if a.Forced != nil {
		return
	}
	last := a.lastLeadership()
	leaderResigned := last != nil && last.Own != nil
	for i := range a.servers {
		s := &a.servers[i]
		campaignsSinceStart := s.joining && s.config != nil && s.campaign != nil
		if campaignsSinceStart && (len(a.Memberships) == 0 || leaderResigned) {
			a.setMembership(Membership{Event: s.config})
		}
	}
	isUnknown := func(s serverState) bool { return s.config != nil && s.config.HasUnknownVoters() }
	if len(a.Memberships) > 0 || slices.ContainsFunc(a.servers, isUnknown) {
		return
	}
	const minVoters = 3 // fewer names are more likely an incomplete list
	// In hashicorp/raft a server has several names, which the lines may not connect.
	allLogged := !slices.ContainsFunc(a.Cluster.Servers,
		func(s cluster.Server) bool { return !s.HasLog || s.Nameless })
	m := Membership{}
	for i := range a.Cluster.Servers {
		if a.Cluster.Servers[i].HasEtcdID() || (!a.etcd && allLogged) {
			m.Voters = m.Voters.With(raft.ServerID(i + 1))
			m.Size++
		}
	}
	if m.Size >= minVoters && !slices.ContainsFunc(a.Changes, isRemoval) {
		a.Memberships = append(a.Memberships, m)
	}
}
