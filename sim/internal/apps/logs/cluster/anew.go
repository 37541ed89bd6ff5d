package cluster

import (
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// begin drops what happened before the cluster was made anew, with empty disks: terms begin again
// then, and nothing that was before has to do with what comes later.
func (c *Cluster) begin(logs []serverLog) {
	starts := make([]int, len(logs))
	for i, log := range logs {
		if starts[i] = log.anew(); starts[i] > 0 && log[starts[i]].from.After(c.Anew) {
			c.Anew = log[starts[i]].from
		}
	}
	if c.Anew.IsZero() {
		return
	}
	for i, log := range logs {
		if starts[i] == 0 {
			starts[i] = log.since(c.Anew)
		}
		logs[i] = log[starts[i]:]
	}
}

// anew returns where the last start is from which on there were terms again that had a leader
// before; 0 if there is none. A server that only lost its disk hears of the latest term.
func (l serverLog) anew() (at int) {
	start, led := 0, raft.Term(0)
	for i := 1; i < len(l); i++ {
		m := &l[i]
		switch {
		case m.Kind == lines.Restored && m.Term > 0:
			start = 0 // its disk was not empty
		case m.Kind == lines.Restored && start > 0 && l[start].Kind == lines.Started:
		case m.begins() && !m.from.Before(l[i-1].from): // or older lines stand behind newer ones
			start = i
		case m.Term > 0 && (m.Kind == lines.Leads || m.Kind == lines.SeesLeader):
			if start > 0 && (m.Term < led || m.Term == led && m.Kind == lines.Leads) {
				at, led = start, 0
			}
			start, led = 0, max(led, m.Term)
		}
	}
	return at
}

func (m *moment) begins() bool { return m.Kind == lines.Started || m.Kind == lines.Restored }

// since returns where a log begins to tell of a cluster that was made at about that time: its end
// if it does not.
func (l serverLog) since(anew time.Time) int {
	const within = time.Minute
	for i := range l {
		if apart := l[i].from.Sub(anew); apart > within || apart > -within && l[i].begins() {
			return i
		}
	}
	return len(l)
}
