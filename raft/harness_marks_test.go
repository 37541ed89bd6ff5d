package raft_test

import "raftkv/raft"

// marks counts the events that exercise the harder rules of the paper and the thesis. A schedule
// without them tests little.
type marks struct {
	terms       int
	commits     int
	rewrites    int // entries that a conflict deleted (§5.3)
	lateCommits int // entries committed in a later term than their own (§5.4.2)
	heldInVain  int // messages that were lost with the write they waited for
	preVotes    int // granted pre-votes (thesis §9.6)
	sticky      int // votes rejected because of an active leader (§4.2.3)
	deposals    int // leaders that stepped down by themselves (§6.2)
	rounds      int // heartbeat rounds that served reads (§6.4)
	leases      int // leases that served reads (§6.4.1)
	readIndexes int // read indexes with which followers served reads (§6.4)
	handovers   int // TimeoutNow messages (§3.10)
	pipelined   int // requests sent while others were in flight (§10.2.2)
	joints      int // committed joint configurations (§4.3)
	rollbacks   int // configurations deleted with their entries (§4.1)
	departures  int // removed leaders that stepped down (§4.2.2)
	repairs     int // repairs of damaged logs
	staleLogs   int // logs on disk that were discarded because a snapshot had overtaken them
}

func (m *marks) counters() []*int {
	return []*int{
		&m.terms, &m.commits, &m.rewrites, &m.lateCommits, &m.heldInVain, &m.preVotes, &m.sticky,
		&m.deposals, &m.rounds, &m.leases, &m.readIndexes, &m.handovers, &m.pipelined,
		&m.joints, &m.rollbacks, &m.departures, &m.repairs, &m.staleLogs,
	}
}

func (m *marks) add(more marks) {
	for i, counter := range m.counters() {
		*counter += *more.counters()[i]
	}
}

func (m *marks) rarest() int {
	least := m.terms
	for _, counter := range m.counters() {
		least = min(least, *counter)
	}
	return least
}

// note counts the events in a server's last step.
func (m *marks) note(s *testServer) {
	sameTerm := s.before.Hard().CurrentTerm == s.Hard().CurrentTerm
	if s.before.Role() == raft.Leader && s.Role() == raft.Follower && sameTerm {
		m.deposals++
		if !s.Membership().Electors().Has(s.ID()) {
			m.departures++
		}
	}
	if s.before.Hard().Lacks != (raft.Loss{}) && s.Hard().Lacks == (raft.Loss{}) {
		m.repairs++
	}
	if s.out.InstallSnapshot && s.out.Snapshot.Index == s.before.Snapshot().Index {
		m.staleLogs++
	}
	if s.out.SaveFrom != 0 {
		for i := s.out.SaveFrom; i <= s.before.LastIndex(); i++ {
			if s.before.Entry(i).Kind == raft.Configuration {
				m.rollbacks++
			}
		}
	}
	if s.in.Type == raft.Receive && s.in.Message.Type == raft.RequestVote &&
		s.in.Message.Term > s.Hard().CurrentTerm {
		m.sticky++
	}
	if s.out.ReadThrough != 0 && s.before.Role() == raft.Follower {
		m.readIndexes++
	} else if s.out.ReadThrough != 0 && s.out.ReadThrough == s.out.Reading {
		m.leases++
	} else if s.out.ReadThrough != 0 {
		m.rounds++
	}
	for _, sent := range s.out.Messages {
		switch {
		case sent.Type == raft.PreVoteResponse && sent.VoteGranted:
			m.preVotes++
		case sent.Type == raft.TimeoutNow:
			m.handovers++
		case sent.Type == raft.AppendEntries && s.Progress(sent.To).Inflight > 1:
			m.pipelined++
		}
	}
}

func marksOf(c *cluster) marks {
	m := marks{terms: len(c.judge.terms), commits: len(c.judge.committed)}
	for _, e := range c.judge.committed {
		if e.in > e.Term {
			m.lateCommits++
		}
		if e.Kind == raft.Configuration && e.Membership().IsJoint() {
			m.joints++
		}
	}
	for _, s := range c.servers {
		m.add(s.marks)
	}
	return m
}
