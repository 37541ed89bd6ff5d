package cluster

import (
	"cmp"
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// A serverLog holds the events of one server in the order in which it logged them.
type serverLog []entry

// An entry is an event that happened between from and to on its server's clock. The order of lines
// can make that interval narrower than the timestamp's resolution.
type entry struct {
	Event
	from, to time.Time
	cause    *entry // an entry of another server that must have happened first
	placed   bool
}

// gather groups the facts by writer and returns the log of each server.
func (c *Cluster) gather(log *lines.Log, servers *directory, d dates) []serverLog {
	logs := make([]serverLog, len(c.Servers))
	for i := range log.Facts {
		f := &log.Facts[i]
		id := servers.id(servers.writers[i])
		logs[id-1] = append(logs[id-1], entry{Event: Event{
			Fact: f, At: d.complete(f, f.At), Until: d.complete(f, f.Until),
			Server: id, Peer: servers.id(f.Peer), Leader: servers.id(f.Leader),
		}})
		last := &logs[id-1][len(logs[id-1])-1]
		last.Ambiguous = servers.ambiguous[i]
		for _, voter := range f.Voters {
			if _, known := servers.alias[voter]; known {
				last.Voters = last.Voters.With(servers.id(voter))
			}
		}
		switch {
		case f.Kind == lines.LeaderLost && f.Leader == "":
			last.Leader = id
		case last.Peer == id && f.Kind == lines.HigherTerm:
			last.Peer = raft.None // the addresses are redacted, as in x.x.x.x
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
	s.HasLog = true
	s.From = log[0].from
	for i := range log {
		if last := log[i].from; last.After(s.To) {
			s.To = last
		}
		s.Settings = cmp.Or(log[i].Settings, s.Settings)
	}
}

// inOrder sorts the rotated files of one server by time. Where two overlap, it keeps the events of
// the earlier one.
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

// fillTimes gives each entry without a time that of the previous entry, or at the start of the log
// that of the next. If no entry has a time, all get the same one; see [HasTime].
func (l serverLog) fillTimes() {
	last := time.Time{}.Add(time.Hour)
	if first := slices.IndexFunc(l, func(m entry) bool { return !m.At.IsZero() }); first >= 0 {
		last = l[first].At
	}
	for i := range l {
		if l[i].At.IsZero() {
			l[i].At = last
		}
		last = l[i].At
	}
}

// narrow sets each entry's interval from its timestamp and those of its neighbors, which may be
// more precise. It ignores neighbors that contradict the timestamp.
func (l serverLog) narrow() {
	for i := range l {
		m := &l[i]
		m.from, m.to = m.At, m.At.Add(max(0, m.Resolution-1))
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
