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
		{"confirmed", 0, steps{read, round, index}, site{}},
		{"confirmed by a leader that has stepped down since", 0, steps{read, round, index, stepDown}, site{}},
		{"confirmed before a retry", 0, steps{read, round, index, read}, site{}},
		{"round before the read", 0, steps{round, read, index}, stale},
		{"round after the index", 0, steps{read, index, round}, stale},
		{"index for another follower", 0, steps{read, round, indexToN3}, stale},
		{"under a lease", lease, steps{round, read, index, wait}, site{}},
		{"after a lease", lease, steps{round, wait, read, index}, stale},
		{"index before the read", lease, steps{round, index, read}, stale},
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
