package world

import (
	"cmp"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// DefaultPriority is the default leadership priority. Leaders transfer leadership to servers with a
// higher priority.
const DefaultPriority = 1

// WitnessPriority is the priority of a witness, a voter that leads only while no other server can.
const WitnessPriority = 0

// preferences moves the leadership to servers of higher priority.
//
// Raft needs no extra rule for this. A follower may wait any time before it starts an election, and
// a leader may transfer its leadership at any time (thesis §3.10). A preference can therefore cost
// an election, but never an entry.
type preferences struct {
	*environment
	cluster *cluster // read only
	events  *clientEvents

	active    bool // some server has a nondefault priority, and the world has not halted
	priority  [raft.MaxServers + 1]int
	witnesses raft.ServerSet
	rounds    [raft.MaxServers + 1]catchUpRound
	next      [raft.MaxServers + 1]vtime.Time // the earliest next transfer to each server
	successor raft.ServerID                   // the target of the last transfer
	nextAny   vtime.Time                      // the earliest next transfer to any server
}

// catchUpRound holds the commit index that a follower must reach, and the time when it was set.
type catchUpRound struct {
	commit raft.Index
	at     vtime.Time
}

func (p *preferences) reset(env *environment, c *cluster, events *clientEvents) {
	*p = preferences{environment: env, cluster: c, events: events}
	p.priority = p.config.Priorities()
	for id := range p.priority {
		p.active = p.active || p.priority[id] != DefaultPriority
		if p.priority[id] == WitnessPriority {
			p.witnesses = p.witnesses.With(raft.ServerID(id))
		}
	}
}

// Priorities returns the leadership priority of each server, indexed by ID.
func (c *Config) Priorities() (all [raft.MaxServers + 1]int) {
	for id := range all {
		all[id] = DefaultPriority
	}
	if c.FollowClients {
		for _, p := range c.Network.Places {
			if p.Server != raft.None && p.Region == c.busiestRegion() {
				all[p.Server] = DefaultPriority + 1
			}
		}
	}
	for _, own := range c.Own {
		override(&all[own.Server], own.Priority)
	}
	return all
}

// Eligible returns the initial voters that are not witnesses, or all initial voters if every one is
// a witness.
func (c *Config) Eligible() raft.ServerSet {
	voters := c.Founders().Voters
	willing := voters
	for _, own := range c.Own {
		if own.Priority != nil && *own.Priority == WitnessPriority {
			willing = willing.Without(own.Server)
		}
	}
	return cmp.Or(willing, voters)
}

// busiestRegion returns the region with the most clients. Clients are counted in the order of
// Places, and a tie goes to the region that reaches the highest count first.
func (c *Config) busiestRegion() (region string) {
	clients := map[string]int{}
	most := 0
	for _, p := range c.Places() {
		if p.Client == 0 {
			continue
		}
		clients[p.Region]++
		if clients[p.Region] > most {
			region = p.Region
			most = clients[p.Region]
		}
	}
	return region
}

// transferBackoff is the number of election timeouts to wait before retrying a failed transfer to
// the same server. Retries are costly because the leader accepts no requests during a transfer.
const transferBackoff = 10

// onAppendAccepted transfers the leadership to the follower that accepted entries, if it has a
// higher priority, keeps up with the log, and has a working state machine.
func (p *preferences) onAppendAccepted(
	leader *server.Server, from raft.ServerID, matched raft.Index,
) {
	if leader.Role() != raft.Leader || !leader.HasCommitted() {
		return
	}
	if leader.ID() == p.successor { // the last transfer succeeded
		p.next[p.successor] = 0
		p.nextAny = 0
	}

	now := p.recorder.Now()
	if p.priority[from] <= p.priority[leader.ID()] {
		return
	}
	if now < p.next[from] || now < p.nextAny {
		return // too soon after the last transfer
	}
	if !leader.Membership().Voters.Has(from) || p.cluster.servers[from].IsStoreStalled() {
		return
	}
	if !p.keepsUp(from, matched, leader.CommitIndex()) {
		return
	}

	timeout := p.config.transferTimeout()
	p.successor = from
	p.nextAny = now.Add(timeout)
	p.next[from] = now.Add(transferBackoff * timeout)
	p.events.schedule(&clientEvent{kind: TransferRequested, server: leader.ID(), peer: from}, 0)
}

// keepsUp reports whether a server has all entries that were committed half an election timeout
// ago. Such a server can receive the remaining entries during a leadership transfer. Comparing with
// the current commit index would not work, because under load a server outside the fastest majority
// never reaches it. Progress is therefore timed in rounds (thesis §4.2.1).
func (p *preferences) keepsUp(id raft.ServerID, matched, commit raft.Index) bool {
	r := &p.rounds[id]
	now := p.recorder.Now()
	if matched < r.commit {
		return false
	}
	took := now.Sub(r.at)
	*r = catchUpRound{commit, now}
	return matched >= commit || took <= p.config.transferTimeout()/2
}
