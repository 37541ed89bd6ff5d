package cluster

import (
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// serverLog is the log of one server: its events in the order in which it wrote them.
type serverLog []moment

// moment is an event that happened between two instants, by the clock of its server: stamps may be
// coarser than the order of the lines.
type moment struct {
	Event
	from, to time.Time
	cause    *moment // of another server: what must have happened before
	placed   bool

	part, place int // of its clock, and in its log
}

// gather sorts the facts by who wrote them, and returns the log of each server.
func (c *Cluster) gather(log *lines.Log, who *directory, d dates) []serverLog {
	logs, sizes := make([]serverLog, len(c.Servers)), make([]int, len(c.Servers))
	for _, writer := range who.writers {
		sizes[who.id(writer)-1]++
	}
	for i := range logs {
		logs[i] = make(serverLog, 0, sizes[i])
	}
	for i := range log.Facts {
		f := &log.Facts[i]
		id := who.id(who.writers[i])
		logs[id-1] = append(logs[id-1], moment{Event: Event{
			Fact: f, At: d.dated(f, f.At), Until: d.dated(f, f.Until),
			Server: id, Peer: who.id(f.Peer), Leader: who.id(f.Leader),
		}})
		switch last := &logs[id-1][len(logs[id-1])-1]; {
		case f.Kind == lines.LostLeader && f.Leader == "":
			last.Leader = id
		case last.Peer == id && f.Kind == lines.Outranked:
			last.Peer = raft.None // all addresses are masked, as x.x.x.x
		}
	}
	for i := range logs {
		logs[i] = logs[i].inOrder()
		logs[i].narrow()
	}
	return logs
}

func (s *Server) observe(log serverLog) {
	if len(log) == 0 {
		return
	}
	s.Logged = true
	s.From, s.To = log[0].from, log[len(log)-1].to
	for i := range log {
		if log[i].Settings != nil {
			s.Settings = log[i].Settings
		}
	}
}

// inOrder puts the files of one server one after the other, as they follow each other when logs are
// rotated. Where two overlap, the earlier one tells.
func (l serverLog) inOrder() serverLog {
	l.fillTimes()
	var parts []serverLog
	for from := 0; from < len(l); {
		to := from + 1
		for to < len(l) && l[to].Stream == l[from].Stream {
			to++
		}
		parts = append(parts, l[from:to])
		from = to
	}
	if len(parts) < 2 {
		return l
	}
	slices.SortStableFunc(parts, func(a, b serverLog) int { return a[0].At.Compare(b[0].At) })
	var all serverLog
	for _, part := range parts {
		for i := range part {
			if len(all) == 0 || part[i].Stream == all[len(all)-1].Stream ||
				!part[i].At.Before(all[len(all)-1].At) {
				all = append(all, part[i])
			}
		}
	}
	return all
}

// fillTimes gives a line that has no time that of the one before it or, at the beginning, after it.
// If none has a time, all are of one moment: see [HasTime].
func (l serverLog) fillTimes() {
	last := time.Time{}.Add(time.Hour)
	if first := slices.IndexFunc(l, func(m moment) bool { return !m.At.IsZero() }); first >= 0 {
		last = l[first].At
	}
	for i := range l {
		if l[i].At.IsZero() {
			l[i].At = last
		}
		last = l[i].At
	}
}

// narrow finds between which instants each event was: a line of whole seconds is between those
// around it, which may be more exact. A clock that is set back is no reason to doubt the lines.
func (l serverLog) narrow() {
	for i := range l {
		m := &l[i]
		m.from, m.to = m.At, m.At.Add(max(0, m.Grain-1))
		if i > 0 && l[i-1].from.After(m.from) && !l[i-1].from.After(m.to) {
			m.from = l[i-1].from
		}
	}
	for i := len(l) - 2; i >= 0; i-- {
		if next := l[i+1].to; next.Before(l[i].to) && !next.Before(l[i].from) {
			l[i].to = next
		}
	}
}
