package cluster

import (
	"time"

	"raftkv/sim/internal/apps/logs/lines"
)

// merge puts the events of all servers into one order: by time, but for what must have come before
// something else. Where stamps are coarse, that says more than they do.
func (c *Cluster) merge(logs []serverLog) {
	total := 0
	for _, log := range logs {
		total += len(log)
	}
	c.Events = make([]Event, 0, total)
	next := make([]int, len(logs))
	for range total {
		at := first(logs, next)
		m := &logs[at][next[at]]
		next[at]++
		m.placed = true
		if m.cause != nil && m.cause.placed && m.from.Before(m.cause.from) {
			m.from = m.cause.from
		}
		m.At = m.from
		c.Events = append(c.Events, m.Event)
		c.Grain = max(c.Grain, m.grain())
	}
	c.Began, c.Ended = c.Events[0].At, c.Events[0].At
	for i := range c.Events {
		if at := c.Events[i].At; at.Before(c.Began) {
			c.Began = at
		} else if at.After(c.Ended) {
			c.Ended = at
		}
	}
}

// grain returns how exact the time of an event is, of those that tell of elections.
func (m *moment) grain() time.Duration {
	switch m.Kind {
	case lines.Follows, lines.PreStands, lines.Stands, lines.Leads, lines.SeesLeader,
		lines.LostLeader, lines.NoQuorum, lines.Outranked, lines.Started, lines.Restored,
		lines.Stopping, lines.Asks, lines.Grants, lines.Refuses, lines.Ignores, lines.Granted,
		lines.Denied, lines.HandsOver, lines.TakesOver:
		return m.Grain
	}
	return 0
}

// first returns the server whose next event comes first. One that waits for an event of another
// lets that go first, unless it waits for this one in turn.
func first(logs []serverLog, next []int) int {
	free, any := -1, -1
	for i, log := range logs {
		if next[i] == len(log) {
			continue
		}
		m := &log[next[i]]
		if any < 0 || m.from.Before(logs[any][next[any]].from) {
			any = i
		}
		if m.waits() {
			continue
		}
		if free < 0 || m.from.Before(logs[free][next[free]].from) {
			free = i
		}
	}
	if free < 0 {
		return any
	}
	return free
}

// waits reports whether an event must have come after another, which is not placed yet. What the
// clocks rule out is not waited for.
func (m *moment) waits() bool {
	return m.cause != nil && !m.cause.placed && !m.cause.from.After(m.to.Add(time.Second))
}
