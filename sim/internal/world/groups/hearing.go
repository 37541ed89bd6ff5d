package groups

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// lookEvery is how often somebody looks at who hears whom.
const lookEvery = 10 * vtime.Millisecond

// hears reports whether a member leads, or hears its leader in time. One that does not stands for
// election when its timeout is over.
func (g *Groups) hears(group uint32, id raft.ServerID) bool {
	leader := g.groups[group].leader
	return leader == id || leader != raft.None && g.machines[leader].heard.Has(id)
}

func (g *Groups) isMajority(set raft.ServerSet) bool {
	return 2*(set&g.voters).Len() > g.voters.Len()
}

func (g *Groups) look(now vtime.Time) {
	g.push(event{what: look}, now.Add(lookEvery))
	all := g.servers // with those that leave now
	if m, known := g.around.Membership(); known {
		g.servers, g.voters = m.Members(), m.Voters
	}
	for id := all.Next(raft.None); id != raft.None; id = all.Next(id) {
		reached := g.reached(id)
		g.hear(id, reached, g.inTime(id, reached, now), now)
		g.talk(id, now)
	}
}

// talk has the links from a server carry its heartbeats, and its answers to others, since the last
// look.
func (g *Groups) talk(from raft.ServerID, now vtime.Time) {
	if g.heartbeat == 0 {
		return
	}
	for to := g.servers.Next(raft.None); to != raft.None; to = g.servers.Next(to) {
		if to != from {
			groups := vtime.Duration(g.machines[from].leads + g.machines[to].leads)
			g.around.Occupy(from, to, now.Add(-lookEvery), uint64(groups*lookEvery/g.heartbeat), 0)
		}
	}
}

// reached returns the servers that the leaders on one reach, with itself; none while it stands
// still, or has no vote.
func (g *Groups) reached(leader raft.ServerID) (servers raft.ServerSet) {
	if !g.voters.Has(leader) || !g.around.Runs(leader) || g.around.Holds(leader, false) {
		return 0
	}
	for id := g.servers.Next(raft.None); id != raft.None; id = g.servers.Next(id) {
		if id == leader || g.around.Runs(id) && g.around.Connects(leader, id) {
			servers = servers.With(id)
		}
	}
	return servers
}

// inTime returns which of these servers hear the leaders on one in time. A heartbeat waits for the
// processor of the leader, and then for that of the follower.
func (g *Groups) inTime(
	leader raft.ServerID, reached raft.ServerSet, now vtime.Time,
) (by raft.ServerSet) {
	left := g.patience - g.delay(leader, now)
	for id := reached.Next(raft.None); id != raft.None; id = reached.Next(id) {
		if id == leader || g.delay(id, now) <= left {
			by = by.With(id)
		}
	}
	return by
}

// delay returns by how much a processor delays heartbeats: they wait, and if it drops some, the
// next one that gets through comes so much later.
func (g *Groups) delay(id raft.ServerID, now vtime.Time) vtime.Duration {
	return g.late(id, now) + g.excess(id, now)
}

// late returns how long a processor takes for what waits for it now.
func (g *Groups) late(id raft.ServerID, now vtime.Time) vtime.Duration {
	g.beat(&g.machines[id], now)
	return max(g.machines[id].processor.Sub(now), 0)
}

// hear sets who hears the leaders on a server in time. Those that no longer do begin to wait. A
// leader that reaches no majority leads no more (thesis §6.2); one that is late does until another
// is elected.
func (g *Groups) hear(leader raft.ServerID, reached, by raft.ServerSet, now vtime.Time) {
	lost := g.machines[leader].heard &^ by
	g.machines[leader].heard = by
	deposed := !g.isMajority(reached)
	if lost == 0 && !deposed || g.machines[leader].leads == 0 {
		return
	}
	if deposed {
		lost = g.servers
	}
	for i := range g.groups {
		if g.groups[i].leader != leader {
			continue
		}
		if deposed {
			g.depose(uint32(i), now)
		}
		for id := lost.Next(raft.None); id != raft.None; id = lost.Next(id) {
			if g.member(uint32(i), id).due == 0 {
				g.wait(uint32(i), id, now, false)
			}
		}
	}
}
