package traffic

import (
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func TestIsLockstep(t *testing.T) {
	then := func(kind record.Kind) func(*Log) {
		return func(l *Log) {
			l.Observe(&record.Record{Kind: kind, Server: 1, Term: 1, Servers: l.voters, At: 1300})
		}
	}
	for _, c := range []struct {
		name      string
		elections vtime.Time
		change    func(*Log)
		want      bool
	}{
		{"simultaneous elections", lockstepMin, func(*Log) {}, true},
		{"crashed server", lockstepMin, then(record.Crashed), true},
		{"few elections", lockstepMin - 1, func(*Log) {}, false},
		{"one election ahead", lockstepMin, then(record.BecameCandidate), true},
		{"slow sync", lockstepMin, func(l *Log) { l.servers[2].campaigns[3] += 5 }, true},
		{"other timeout", lockstepMin, func(l *Log) { l.servers[2].campaigns[3] += 20 }, false},
		{"leader", lockstepMin, then(record.BecameLeader), false},
		{"no election since healing", lockstepMin, then(record.Healed), false},
		{"simulator's timer", lockstepMin, func(l *Log) { l.ObserveTimer("n1", 100, 1) }, false},
		{"not a module", lockstepMin, func(l *Log) { l.protocol.Sum = "" }, false},
		{"one voter", lockstepMin, func(l *Log) { l.voters = raft.SetOf(1) }, false},
	} {
		l := NewLog("", nil)
		l.protocol.Sum = "0"
		for id := raft.ServerID(1); id <= 3; id++ {
			l.Observe(&record.Record{Kind: record.Started, Server: id, Event: 1})
			for n := range c.elections {
				at := 100 * (n + 1)
				l.Observe(&record.Record{Kind: record.BecameCandidate, Server: id, At: at})
			}
		}
		c.change(l)
		if got := l.Progress().isLockstep(); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
