package cluster

import (
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// Clocks of different zones are apart by a multiple of zoneStep, give or take what passes until all
// servers have noticed the same, and never by more than mostZone.
const (
	zoneStep  = 15 * time.Minute
	zoneSlack = 2 * time.Minute
	mostZone  = 14 * time.Hour
)

// zoneIn returns the difference between two zones that is nearest to how far two clocks are apart,
// and how far it is from that.
func zoneIn(apart time.Duration) (zone, rest time.Duration) {
	zone = min(max(apart.Round(zoneStep), -mostZone), mostZone)
	return zone, (apart - zone).Abs()
}

// sighting is something that several servers notice within seconds, and when one did: a term
// begins, or a server stands for election.
type sighting struct {
	what noticed
	at   time.Time
}

type noticed struct {
	term raft.Term
	who  raft.ServerID
}

// setZones sets clocks right that show the time of another zone than most do. That shows even where
// no message was written down at both ends.
func (c *Cluster) setZones(logs []serverLog) {
	seen := make([][]sighting, len(logs))
	var waiting []int
	for i, log := range logs {
		if seen[i] = log.sightings(); len(seen[i]) > 0 {
			waiting = append(waiting, i)
		}
	}
	known, zones := make(map[noticed]time.Time), tally{}
	for len(waiting) > 0 {
		next := slices.IndexFunc(waiting, func(i int) bool {
			return slices.ContainsFunc(seen[i], func(s sighting) bool {
				_, both := known[s.what]
				return both
			})
		})
		next = max(next, 0) // a server of which no other knows has its own time
		i := waiting[next]
		waiting = slices.Delete(waiting, next, next+1)
		zone := zoneOf(seen[i], known)
		c.Servers[i].Clock.Zone = zone
		zones.add(zone)
		for _, s := range seen[i] {
			if _, before := known[s.what]; !before {
				known[s.what] = s.at.Add(-zone)
			}
		}
	}
	usual, _ := zones.most()
	for i := range logs {
		if len(seen[i]) > 0 {
			c.Servers[i].Clock.Zone -= usual
			logs[i].shift(c.Servers[i].Clock.Zone)
		}
	}
}

// zoneOf returns by how much a clock is ahead of those that noticed the same things, if that is the
// difference between two zones; else 0. One thing can be noticed late, as by a server that was down
// for hours: it takes two, and most of them.
func zoneOf(seen []sighting, known map[noticed]time.Time) time.Duration {
	var zones tally
	both := 0
	for _, s := range seen {
		if other, too := known[s.what]; too {
			both++
			if zone, rest := zoneIn(s.at.Sub(other)); rest < zoneSlack {
				zones.add(zone)
			}
		}
	}
	if zone, times := zones.most(); times >= 2 && 2*times > both {
		return zone
	}
	return 0
}

// tally counts how often there are the same differences.
type tally struct {
	apart []time.Duration
	times []int
}

func (t *tally) add(apart time.Duration) {
	i := slices.Index(t.apart, apart)
	if i < 0 {
		i = len(t.apart)
		t.apart, t.times = append(t.apart, apart), append(t.times, 0)
	}
	t.times[i]++
}

// most returns what there is most often; of several, the first.
func (t *tally) most() (apart time.Duration, times int) {
	for i, n := range t.times {
		if n > times {
			apart, times = t.apart[i], n
		}
	}
	return apart, times
}

// sightings returns what a server noticed as it happened. Logs begin at different times: so a term
// counts only if the server was in an earlier one before, or begins it itself.
func (l serverLog) sightings() (all []sighting) {
	latest, stood := raft.Term(0), raft.ServerSet(0)
	for i := range l {
		m := &l[i]
		if m.Term > latest && (latest > 0 || m.Kind == lines.Stands) {
			all = append(all, sighting{noticed{term: m.Term}, m.from})
		}
		latest = max(latest, m.Term)
		who := raft.None
		switch m.Kind {
		case lines.Stands, lines.PreStands:
			who = m.Server
		case lines.Ignores, lines.Refuses, lines.Grants:
			who = m.Peer
		}
		if who != raft.None && !stood.Has(who) {
			stood = stood.With(who)
			all = append(all, sighting{noticed{who: who}, m.from})
		}
	}
	return all
}
