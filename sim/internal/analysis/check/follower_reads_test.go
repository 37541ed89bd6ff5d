package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// sendsReadIndex makes n1 send the read index 1 to a follower.
func (s *script) sendsReadIndex(to raft.ServerID) {
	s.message(record.Sent, raft.ReadIndexResponse, n1, to, record.Record{Commit: 1})
}

// TestFollowerReads checks in which orders of events n2 may serve a read as a follower of n1.
func TestFollowerReads(t *testing.T) {
	const lease = 50 * vtime.Millisecond
	type steps = []func(*script)
	read := func(s *script) { s.acceptsRead(n2, 1, 1) }
	index := func(s *script) { s.sendsReadIndex(n2) }
	indexToN3 := func(s *script) { s.sendsReadIndex(n3) }
	round := (*script).heartbeatRound
	wait := func(s *script) { s.waits(lease) }
	stepDown := func(s *script) { s.follows(n3, 2); s.follows(n1, 2) }
	stale := site{ReadCurrent, record.Answered, n2}
	for _, test := range []struct {
		name  string
		lease vtime.Duration
		steps steps
		want  site
	}{
		{"a follower may serve a read with a confirmed read index", 0, steps{read, round, index}, site{}},
		{"a read index stays valid after the leader steps down", 0, steps{read, round, index, stepDown}, site{}},
		{"a read index stays valid when the client retries", 0, steps{read, round, index, read}, site{}},
		{"heartbeats that precede a read do not confirm it", 0, steps{round, read, index}, stale},
		{"a leader confirms its leadership before it sends a read index", 0, steps{read, index, round}, stale},
		{"a follower cannot use another follower's read index", 0, steps{read, round, indexToN3}, stale},
		{"a read index sent under a lease needs no confirmation", lease, steps{round, read, index, wait}, site{}},
		{"a read index sent after the lease needs confirmation", lease, steps{round, wait, read, index}, stale},
		{"a follower cannot use a read index that precedes the read", lease, steps{round, index, read}, stale},
	} {
		t.Run(test.name, func(t *testing.T) {
			records := build(func(s *script) {
				s.bootstrap()
				for _, step := range test.steps {
					step(s)
				}
				s.answersRead(n2, 1, 1, 1)
			})
			wantFirst(t, checkTimed(test.lease)(records), records, test.want)
		})
	}
}
