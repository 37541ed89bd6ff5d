package cluster

import (
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// dropOldCluster drops the events from before the cluster was last recreated from empty disks or
// a snapshot. Terms start over then, so the two histories cannot be merged.
func (c *Cluster) dropOldCluster(logs []serverLog) {
	starts := make([]int, len(logs))
	oldEnd := time.Time{}
	for i, log := range logs {
		starts[i] = log.lastRecreation()
		if starts[i] > 0 && log[starts[i]].from.After(c.Recreated) {
			c.Recreated = log[starts[i]].from
			oldEnd = log[starts[i]-1].from
		}
	}
	for i, log := range logs {
		if starts[i] > 0 || len(log) == 0 || c.Recreated.IsZero() {
			continue
		}
		at := log.since(c.Recreated)
		joins := at < len(log) && log.isFreshAt(at, oldEnd)
		starts[i] = at
		if !joins && (at < len(log) || log[at-1].from.After(c.Recreated)) {
			c.Recreated = time.Time{} // this server stays in the old cluster
		}
	}
	for i := 0; i < len(logs) && !c.Recreated.IsZero(); i++ {
		logs[i] = logs[i][starts[i]:]
	}
}

// isFreshAt reports whether the server restarts at l[at], or has no line from before oldEnd.
func (l serverLog) isFreshAt(at int, oldEnd time.Time) bool {
	return (at > 0 && l[at].IsStart()) || l[0].from.After(oldEnd)
}

// lastRecreation returns the index of the last start after which a term got a leader again, or 0. A
// server that merely lost its disk learns the current term instead.
func (l serverLog) lastRecreation() (at int) {
	start := 0
	led := raft.Term(0)
	for i := range l {
		m := &l[i]
		previous := &l[max(i-1, 0)]
		inOrder := !m.from.Before(previous.from) // otherwise an older log was appended
		switch {
		case m.Kind == lines.Restored && m.Term >= max(led, 1):
			start = 0 // it has kept its state
		case m.Kind == lines.Restored && start > 0 && l[start].Kind == lines.Started:
		case m.IsStart() && inOrder:
			start = i
		case m.Term > 0 && (m.Kind == lines.BecameLeader || m.Kind == lines.LeaderSeen):
			winsOldTerm := m.Kind == lines.BecameLeader && m.Term < led
			if start == 0 && winsOldTerm && inOrder {
				start = i // the log omits the start
			}
			if start > 0 && m.reusesTerm(led) {
				at, led = start, 0
			}
			start = 0
			led = max(led, m.Term)
		}
	}
	return at
}

// reusesTerm reports whether m shows a new leader in a term up to led, which has had one.
func (m *entry) reusesTerm(led raft.Term) bool {
	return m.Term < led || (m.Term == led && m.Kind == lines.BecameLeader)
}

// since returns the index of the start that is nearest to the creation of a cluster. Without one
// within a minute, it returns that of the first later entry, or len(l).
func (l serverLog) since(created time.Time) (at int) {
	at = len(l)
	nearest := time.Minute
	for i := range slices.Backward(l) {
		if apart := l[i].from.Sub(created); apart > time.Minute {
			at = i
		} else if apart.Abs() <= nearest+drift && l[i].IsStart() {
			at = i
			nearest = apart.Abs()
		}
	}
	return at
}
