package cluster

import (
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// Time zones differ by a multiple of zoneStep, up to maxZone. zoneSlack allows for the time that
// servers take to notice the same event.
const (
	zoneStep  = 15 * time.Minute
	zoneSlack = 2 * time.Minute
	maxZone   = 14 * time.Hour
)

// zoneIn returns the time zone difference that is nearest to an offset, and its distance from it.
func zoneIn(apart time.Duration) (zone, rest time.Duration) {
	zone = min(max(apart.Round(zoneStep), -maxZone), maxZone)
	return zone, (apart - zone).Abs()
}

// An observation is the time at which one server noticed something that all notice within seconds:
// a new term or a candidate.
type observation struct {
	what occurrence
	at   time.Time
}

type occurrence struct {
	term raft.Term
	who  raft.ServerID
}

// correctZones corrects the clocks that are in a different time zone from most. It works even if no
// message was logged at both ends.
func (c *Cluster) correctZones(logs []serverLog) {
	seen := make([][]observation, len(logs))
	var waiting []int
	for i, log := range logs {
		if seen[i] = log.observations(); len(seen[i]) > 0 {
			waiting = append(waiting, i)
		}
	}
	known, zones := make(map[occurrence]time.Time), []time.Duration{}
	for len(waiting) > 0 {
		next := slices.IndexFunc(waiting, func(i int) bool {
			return slices.ContainsFunc(seen[i], func(s observation) bool {
				_, both := known[s.what]
				return both
			})
		})
		next = max(next, 0) // a server that shares no observation keeps its time
		i := waiting[next]
		waiting = slices.Delete(waiting, next, next+1)
		zone := zoneOf(seen[i], known)
		c.Servers[i].Clock.Zone = zone
		zones = append(zones, zone)
		for _, s := range seen[i] {
			if _, before := known[s.what]; !before {
				known[s.what] = s.at.Add(-zone)
			}
		}
	}
	usual, _ := mode(zones)
	for i := range logs {
		if len(seen[i]) > 0 {
			c.Servers[i].Clock.Zone -= usual
			logs[i].shift(c.Servers[i].Clock.Zone)
		}
	}
}

// zoneOf returns the time zone difference between a server's observations and the known ones, or 0.
// A server that was down notices things late, so at least two and a majority must agree.
func zoneOf(seen []observation, known map[occurrence]time.Time) time.Duration {
	var zones []time.Duration
	both := 0
	for _, s := range seen {
		if other, too := known[s.what]; too {
			both++
			if zone, rest := zoneIn(s.at.Sub(other)); rest < zoneSlack {
				zones = append(zones, zone)
			}
		}
	}
	if zone, times := mode(zones); times >= 2 && 2*times > both {
		return zone
	}
	return 0
}

// mode returns the first of the most frequent durations, and its count.
func mode(all []time.Duration) (most time.Duration, times int) {
	counts := make(map[time.Duration]int)
	for _, d := range all {
		counts[d]++
	}
	for _, d := range all {
		if counts[d] > times {
			most, times = d, counts[d]
		}
	}
	return most, times
}

// observations returns what a server noticed as it happened. Logs start at different times, so a
// term counts only if the server started it or was in an earlier one before.
func (l serverLog) observations() (all []observation) {
	latest, stood := raft.Term(0), raft.ServerSet(0)
	for i := range l {
		m := &l[i]
		if m.Term > latest && (latest > 0 || m.Kind == lines.BecameCandidate) {
			all = append(all, observation{occurrence{term: m.Term}, m.from})
		}
		latest = max(latest, m.Term)
		who := raft.None
		switch m.Kind {
		case lines.BecameCandidate, lines.BecamePreCandidate:
			who = m.Server
		case lines.VoteIgnored, lines.VoteRejected, lines.VoteGranted:
			who = m.Peer
		}
		if who != raft.None && !stood.Has(who) {
			stood = stood.With(who)
			all = append(all, observation{occurrence{who: who}, m.from})
		}
	}
	return all
}
