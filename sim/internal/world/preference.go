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

// preferences moves the leadership to servers of higher priority.
//
// Raft needs no extra rule for this. A follower may wait any time before it starts an election, and
// a leader may transfer its leadership at any time (thesis §3.10). A preference can therefore cost
// an election, but never an entry.
type preferences struct {
	*environment
	cluster *cluster // read only
	events  *clientEvents

	active    bool // some server has a priority other than Usual, and the world has not halted
	priority  [raft.MaxServers + 1]int
	witnesses raft.ServerSet
	rounds    [raft.MaxServers + 1]round
	next      [raft.MaxServers + 1]vtime.Time // the earliest next transfer to each server
	successor raft.ServerID                   // the target of the last transfer
	free      vtime.Time                      // the earliest next transfer to any server
}

// round is a catch-up target: the commit index at some time.
type round struct {
	commit raft.Index
	at     vtime.Time
}

func (p *preferences) reset(env *environment, c *cluster, events *clientEvents) {
	*p = preferences{environment: env, cluster: c, events: events}
	p.priority = p.config.Priorities()
	for id := range p.priority {
		p.active = p.active || p.priority[id] != Usual
		if p.priority[id] == Reluctant {
			p.witnesses = p.witnesses.With(raft.ServerID(id))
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

// onAppendAccepted transfers the leadership to the follower that accepted entries, if it has a
// higher priority, keeps up with the log, and has a working state machine.
func (p *preferences) onAppendAccepted(
	leader *server.Server, from raft.ServerID, matched raft.Index,
) {
	if leader.Role() != raft.Leader || !leader.HasCommitted() {
		return
	}
	if leader.ID() == p.successor { // the last transfer succeeded
		p.next[p.successor], p.free = 0, 0
	}
	now := p.recorder.Now()
	if p.priority[from] <= p.priority[leader.ID()] || now < p.next[from] || now < p.free ||
		!leader.Membership().Voters.Has(from) || p.cluster.servers[from].IsStoreStalled() ||
		!p.keepsUp(from, matched, leader.CommitIndex()) {
		return
	}
	timeout := p.config.transferTimeout()
	p.successor, p.free, p.next[from] = from, now.Add(timeout), now.Add(triesApart*timeout)
	p.events.schedule(&clientEvent{kind: TransferAsked, server: leader.ID(), peer: from}, 0)
}

// keepsUp reports whether a server has all entries that were committed half an election timeout
// ago. It can then receive the rest during the transfer. Under load, a server outside the fastest
// majority never reaches the current commit index, so progress is timed in rounds (thesis §4.2.1).
func (p *preferences) keepsUp(id raft.ServerID, matched, commit raft.Index) bool {
	r, now := &p.rounds[id], p.recorder.Now()
	if matched < r.commit {
		return false
	}
	took := now.Sub(r.at)
	*r = round{commit, now}
	return matched >= commit || took <= p.config.transferTimeout()/2
}
