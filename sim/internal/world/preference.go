package world

import (
	"cmp"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// Usual is the priority of a server that has none of its own.
const Usual = 1

// Reluctant is the priority of a witness: it votes, and leads only while nobody else can.
const Reluctant = 0

// preferences is who should lead, where not all are alike.
//
// Raft needs no rule of its own for that. A follower may wait as long as it likes before it stands,
// and a leader may hand over whenever it likes (thesis §3.10). So a preference can cost an
// election, and never an entry.
type preferences struct {
	some      bool // there are servers of different priority
	priority  [raft.MaxServers + 1]int
	witnesses raft.ServerSet
	rounds    [raft.MaxServers + 1]round
	next      [raft.MaxServers + 1]vtime.Time // before that, the server is not asked to take over
	asked     raft.ServerID                   // the last that was
	free      vtime.Time                      // before that, no other is
}

// round is what a server has to catch up with: all that was committed at some moment.
type round struct {
	commit raft.Index
	at     vtime.Time
}

func (w *World) resetPreferences() {
	w.preferences = preferences{priority: w.config.Priorities()}
	p := &w.preferences
	for id := range p.priority {
		p.some = p.some || p.priority[id] != Usual
		if p.priority[id] == Reluctant {
			p.witnesses = p.witnesses.With(raft.ServerID(id))
			w.hosts[id].config.Reluctance = w.config.longestElection()
		}
	}
}

// Priorities returns who should lead, by servers.
func (c *Config) Priorities() (all [raft.MaxServers + 1]int) {
	for id := range all {
		all[id] = Usual
	}
	if c.FollowClients {
		for _, place := range c.Network.Places {
			if place.Server != raft.None && place.Region == c.busiest() {
				all[place.Server] = Usual + 1
			}
		}
	}
	for _, own := range c.Own {
		override(&all[own.Server], own.Priority)
	}
	return all
}

// Eligible returns the founders that should lead: the voters, without the witnesses unless all are.
func (c *Config) Eligible() raft.ServerSet {
	voters := c.Founders().Voters
	willing := voters
	for _, own := range c.Own {
		if own.Priority != nil && *own.Priority == Reluctant {
			willing = willing.Without(own.Server)
		}
	}
	return cmp.Or(willing, voters)
}

// busiest returns the region that has the most clients; of equals, the first.
func (c *Config) busiest() (region string) {
	clients, most := map[string]int{}, 0
	for _, place := range c.Network.Places {
		if place.Client == 0 {
			continue
		}
		if clients[place.Region]++; clients[place.Region] > most {
			region, most = place.Region, clients[place.Region]
		}
	}
	return region
}

// triesApart is how many election timeouts pass until a server is asked again that could not take
// over. While it tries, the leader accepts no requests.
const triesApart = 10

// preferOther makes a leader hand over to a server that should rather lead, as soon as that keeps
// up with the log and its store works.
func (w *World) preferOther(leader *server.Server, from raft.ServerID, matched raft.Index) {
	p, now := &w.preferences, w.recorder.Now()
	if leader.Role() != raft.Leader || !leader.HasCommitted() {
		return
	}
	if leader.ID() == p.asked { // it could take over
		p.next[p.asked], p.free = 0, 0
	}
	if p.priority[from] <= p.priority[leader.ID()] || now < p.next[from] || now < p.free ||
		!leader.Membership().Voters.Has(from) || w.servers[from].IsStoreStalled() ||
		!w.keepsUp(from, matched, leader.CommitIndex()) {
		return
	}
	p.asked, p.free = from, now.Add(w.handoverMax())
	p.next[from] = now.Add(triesApart * w.handoverMax())
	w.schedule(&clientEvent{kind: TransferAsked, server: leader.ID(), peer: from}, 0)
}

// keepsUp reports whether a server has all that was committed half an election timeout ago, or
// later. Then it gets the rest while the leader hands over. Under load, a server outside the
// fastest majority never has all that is committed now: so it is timed in rounds (thesis §4.2.1).
func (w *World) keepsUp(id raft.ServerID, matched, commit raft.Index) bool {
	r, now := &w.preferences.rounds[id], w.recorder.Now()
	if matched < r.commit {
		return false
	}
	took := now.Sub(r.at)
	*r = round{commit, now}
	return matched >= commit || took <= w.handoverMax()/2
}
