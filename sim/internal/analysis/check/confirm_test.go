package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// beatsOnce: n3 hears from its leader, and answers.
func (s *story) beatsOnce() {
	s.hears(n3, n1, 1, 1, 1)
	s.accepts(n3, n1, 1, 1, 1)
}

// readsLate: n1 takes a read so long after a majority has answered it, and answers the read at once.
func (s *story) readsLate(after vtime.Duration) {
	s.opens()
	s.beatsOnce()
	s.waits(after)
	s.takesToRead(n1, 1, 1)
	s.answersRead(n1, 1, 1, 1)
}

// A leader that answers a read still led when it took it, and knows that; and nobody forgets a leader that counts on
// not being forgotten.
func TestClocks(t *testing.T) {
	const lease = 50 * vtime.Millisecond
	unconfirmed := site{ReadCurrent, record.Answered, n1}
	voted := site{VoteLoyal, record.Sent, n3}
	votes := func(s *story) {
		s.stands(n2, 2)
		s.voteOf(n3, n2, 2, 1, 1)
	}
	restarts := func(s *story) {
		s.opens()
		s.beatsOnce()
		s.crashes(n3)
		s.gives(n3, 1, n1, 1)
		s.recovers(n3, 1, 1, "")
	}
	for _, test := range []struct {
		name  string
		lease vtime.Duration
		tale  func(*story)
		want  site
	}{
		{"a read that nobody confirms", 0, func(s *story) { s.readsLate(0) }, unconfirmed},
		{"one that a majority confirms", 0, func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.beatsOnce()
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"one that a server has confirmed which has left for good since", 0, func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.beatsOnce()
			s.put(record.Record{Kind: record.Retired, Server: n3})
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"the client asks again, and a majority has confirmed the first", 0, func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.beatsOnce()
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"and has asked a deposed leader in between", 0, func(s *story) {
			s.opens()
			s.takesToRead(n1, 1, 1)
			s.beatsOnce()
			s.takesToRead(n2, 1, 1)
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"one under a lease", lease, func(s *story) { s.readsLate(lease - 2*vtime.Millisecond) }, site{}},
		{"one after it", lease, func(s *story) { s.readsLate(lease) }, unconfirmed},
		{"one under a lease that another may already have broken", lease, func(s *story) {
			s.opens()
			s.beatsOnce()
			s.handsOver(n1, n2)
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		}, unconfirmed},
		{"one under a lease that was broken while the store stood still", lease, func(s *story) {
			s.opens()
			s.beatsOnce()
			s.takesToRead(n1, 1, 1)
			s.put(record.Record{Kind: record.FaultBegan, Verb: record.StallStore, Servers: raft.SetOf(n1)})
			s.handsOver(n1, n2)
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"one after a lease, by a wrong clock", lease, func(s *story) {
			s.opens()
			s.beatsOnce()
			s.waits(lease)
			s.put(record.Record{Kind: record.FaultBegan, Verb: record.ClockDrift, Servers: raft.SetOf(n1)})
			s.takesToRead(n1, 1, 1)
			s.answersRead(n1, 1, 1, 1)
		}, site{}},
		{"a vote soon after a restart", lease, func(s *story) { restarts(s); votes(s) }, voted},
		{"a vote long after one", lease, func(s *story) { restarts(s); s.waits(lease); votes(s) }, site{}},
		{"a leader forgotten too soon", lease, func(s *story) {
			s.opens()
			s.beatsOnce()
			s.fires(n3, raft.MinElectionTimer)
		}, site{VoteLoyal, record.TimerFired, n3}},
		{"a leader forgotten in time", lease, func(s *story) {
			s.opens()
			s.beatsOnce()
			s.waits(lease)
			s.fires(n3, raft.MinElectionTimer)
		}, site{}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(unasked)
			j.ExpectStickiness(raft.SetOf(n1, n2, n3), raft.SetOf(n1, n2, n3))
			j.ExpectClocks(Clocks{MinElection: lease, Lease: test.lease})
			records := tell(test.tale)
			observe(&j, records)
			wantFirst(t, &j, records, test.want)
		})
	}
}

// A Raft that uses a configuration when it is applied has a read confirmed by the voters before the
// change, though the leader has all of the change in its log when it answers.
func TestVotersBeforeAChangeConfirmRead(t *testing.T) {
	confirms := func(s *story) { s.hears(n2, n1, 1, 1, 1); s.accepts(n2, n1, 1, 1, 1) }
	for _, test := range []struct {
		name string
		tale func(*story)
		want site
	}{
		{"after the read", func(s *story) { s.takesToRead(n1, 1, 1); confirms(s) }, site{}},
		{"before the read", func(s *story) { confirms(s); s.takesToRead(n1, 1, 1) },
			site{ReadCurrent, record.Answered, n1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			var j Checker
			j.Reset(unasked)
			j.AllowAnyRaft(false)
			j.ExpectClocks(Clocks{MinElection: 50 * vtime.Millisecond})
			records := tell(func(s *story) {
				s.two()
				s.enters(n5, 1, raft.None)
				test.tale(s)
				s.configures(2, joint, n1, n2, n5)
				s.commits(2, n1)
				s.applies(n1, 1, 1, "", 0)
				s.appliesChange(n1, 2, 1, 0)
				s.configures(3, moved, n1)
				s.answersRead(n1, 1, 1, 2)
			})
			observe(&j, records)
			wantFirst(t, &j, records, test.want)
		})
	}
}
