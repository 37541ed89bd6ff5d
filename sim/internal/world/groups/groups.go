// Package groups is the many Raft groups that share their machines with the one that the world
// simulates whole: the queues, regions, ranges, partitions or tablets of a product, each with a
// member on every machine.
//
// What they do to each other, they do by what they share. A processor takes one step after another,
// a disk one sync after another, a link one message after another. Elections come in crowds, and so
// each step, vote and message of them is an event. Heartbeats come evenly: they are a part of a
// processor's time. So a leader is lost not only with its machine, but also when its heartbeats
// wait for too long.
//
// Start reading at [Groups.Happen]. What is shared is in shared.go, who hears whom in hearing.go.
package groups

import (
	"math"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// Config says how many groups there are, and what they cost. The zero Config has none.
type Config struct {
	Count     int
	Step      vtime.Duration  // how long a processor takes for a message or a timeout
	Heartbeat *vtime.Duration // nil: as in [server.Config]; 0 is none, as of groups that sleep
	Writes    int             // entries a second that they append, all together
	ValueSize uint64          // bytes of each
	OneLog    bool            // those of a machine have one log, and one sync is for all that waits
}

func (c *Config) heartbeat(server *server.Config) vtime.Duration {
	if c.Heartbeat != nil {
		return *c.Heartbeat
	}
	return server.Heartbeat
}

// HeartbeatLoad returns how many percent of each processor's time heartbeats take while all groups
// have a leader. Above 100, they wait ever longer.
func (c *Config) HeartbeatLoad(server *server.Config, servers int) int64 {
	heartbeat := c.heartbeat(server)
	if heartbeat == 0 {
		return 0
	}
	steps := c.Count * (2*servers - 1) // see [Groups.beat]
	return 100 * int64(steps) * int64(c.Step) / int64(servers) / int64(heartbeat)
}

// Around is the world around the groups.
type Around interface {
	// Runs reports whether a server's process runs, and Holds whether it, or its disk, stands still
	// for now.
	Runs(raft.ServerID) bool
	Holds(id raft.ServerID, disk bool) bool
	// Sync returns how long a sync takes that begins now.
	Sync(raft.ServerID, random.Occasion) vtime.Duration
	// Carry returns when a message arrives; false if it does not.
	Carry(from, to raft.ServerID, draw random.Occasion) (vtime.Duration, bool)
	// Occupy has a link carry messages that have left since then, as if they had come evenly, and
	// bytes of entries in them.
	Occupy(from, to raft.ServerID, since vtime.Time, messages, bytes uint64)
	Connects(from, to raft.ServerID) bool
	// Membership returns the servers of the group that is simulated whole; false while nobody
	// leads it. The others have the same at once: to copy their data costs nothing here.
	Membership() (raft.Membership, bool)
	// GiveUp returns how long a message waits for a busy server at most; 0 is for ever.
	GiveUp() vtime.Duration
}

// Groups are the groups of a run. The zero Groups has none.
type Groups struct {
	config    Config
	server    *server.Config // of their members too
	heartbeat vtime.Duration
	patience  vtime.Duration // for how long a heartbeat can wait, and no follower stands
	giveUp    vtime.Duration // see [Around]
	seed      uint64
	around    Around
	queue     *vtime.Queue

	servers  raft.ServerSet // that are members
	voters   raft.ServerSet
	machines [raft.MaxServers + 1]machine
	groups   []group
	members  []member // on the first server by group, then on the second
	written  uint64   // entries so far

	led     int            // groups that have a leader
	stood   int            // how often members stood for election
	since   vtime.Time     // since when some have none
	took    vtime.Duration // the last time that some had none, and the longest
	longest vtime.Duration
}

type group struct {
	leader raft.ServerID
	drawn  uint64 // occasions of its chance so far
}

// member is what a server knows of a group.
type member struct {
	due   vtime.Time     // when it stands for election; 0 while it hears a leader, or leads
	free  vtime.Time     // until then it saves a vote, and does nothing else
	term  uint32         // the last in which it has voted
	votes raft.ServerSet // of a candidate of that term
}

// Reset makes the groups new. Their members start with [Groups.Start].
func (g *Groups) Reset(
	config *Config, server *server.Config, founders raft.Membership, seed uint64,
	around Around, queue *vtime.Queue,
) {
	*g = Groups{
		config: *config, server: server, heartbeat: config.heartbeat(server),
		servers: founders.Members(), voters: founders.Voters, giveUp: around.GiveUp(),
		seed: seed, around: around, queue: queue,
		groups:  append(g.groups[:0], make([]group, config.Count)...),
		members: g.members[:0],
	}
	if config.Count == 0 {
		return
	}
	shortest, _ := server.ElectionTimeout.Bounds()
	g.patience = max(vtime.Duration(shortest)-g.heartbeat, 0)
	if g.heartbeat == 0 { // followers ask whether the leader's process runs
		g.patience = math.MaxInt64
	}
	g.push(event{what: look}, 0)
	if config.Writes > 0 {
		g.push(event{what: write}, 0)
	}
}

// Leaderless returns how many groups have no leader.
func (g *Groups) Leaderless() int { return len(g.groups) - g.led }

// Stood returns how often their members stood for election.
func (g *Groups) Stood() int { return g.stood }

// Took returns for how long some group had no leader, the last time.
func (g *Groups) Took() vtime.Duration { return g.took }

// Longest returns for how long some group had no leader, at most.
func (g *Groups) Longest(now vtime.Time) vtime.Duration {
	if g.Leaderless() > 0 {
		return max(g.longest, now.Sub(g.since))
	}
	return g.longest
}

func (g *Groups) member(group uint32, id raft.ServerID) *member {
	return &g.members[(int(id)-1)*len(g.groups)+int(group)]
}

// Start has a server's process start, with a member of each group.
func (g *Groups) Start(id raft.ServerID, now vtime.Time) {
	if len(g.groups) == 0 {
		return
	}
	g.members = append(g.members, make([]member, max(int(id)*len(g.groups)-len(g.members), 0))...)
	g.machines[id].processor, g.machines[id].seen = now, now
	g.machines[id].disk = line{}
	g.hear(id, 0, 0, now)
	g.machines[id].heard = g.servers // until somebody looks
	for i := range g.groups {
		m := g.member(uint32(i), id)
		m.free, m.votes = 0, 0
		g.wait(uint32(i), id, now, false)
	}
}

// wait makes a member stand for election after a timeout, unless it hears a leader by then.
func (g *Groups) wait(group uint32, id raft.ServerID, now vtime.Time, candidate bool) {
	timeout, purpose := &g.server.ElectionTimeout, random.ElectionWait
	if candidate && g.server.CandidateTimeout.Kind != 0 {
		timeout, purpose = &g.server.CandidateTimeout, random.CandidateWait
	}
	if _, most := timeout.Bounds(); most == 0 {
		return
	}
	m := g.member(group, id)
	m.due = now.Add(vtime.Duration(timeout.Draw(g.chance(group).Draw(purpose))))
	g.push(event{what: timeUp, group: group, to: id}, m.due)
}

// chance is the next occasion of a group's own.
func (g *Groups) chance(group uint32) random.Occasion {
	g.groups[group].drawn++
	return random.NewStream(g.seed, random.Group(group)).For(g.groups[group].drawn)
}

// Happen handles an event of the groups. It reports whether, with it, all have a leader again.
func (g *Groups) Happen(what vtime.Event) (allLed bool) {
	e, now := read(what), what.At
	switch {
	case e.what == look:
		g.look(now)
	case e.what == write:
		g.write(now)
	case !g.around.Runs(e.to): // lost with its process
	case g.around.Holds(e.to, e.what == saved):
		g.push(e, now.Add(lookEvery))
	default:
		return g.reach(e, g.member(e.group, e.to), now)
	}
	return false
}

// reach has an event wait until its member and the processor are free.
func (g *Groups) reach(e event, m *member, now vtime.Time) (allLed bool) {
	switch {
	case g.isStale(&e, m, now):
	case e.what == saved:
		g.onSaved(&e, m, now)
		return g.count(&e, m, now)
	case e.what != timeUp && !e.begun && g.drops(e.to, m, now):
	case now < m.free:
		g.push(e, m.free)
	case !e.begun:
		e.begun = true
		g.push(e, g.Work(e.to, now))
	case e.what == timeUp:
		g.stand(e.group, e.to, m, now)
	case e.what == asked:
		g.onAsked(&e, m, now)
	case m.votes != 0: // granted
		m.votes = m.votes.With(e.from)
		return g.count(&e, m, now)
	}
	return false
}

// isStale reports whether a timeout has been put off since, or an election is no longer that of a
// candidate. So what waits for a member is bounded.
func (g *Groups) isStale(e *event, m *member, now vtime.Time) bool {
	switch e.what {
	case timeUp:
		return m.due == 0 || now < m.due
	case asked:
		return e.term != g.member(e.group, e.from).term
	}
	return e.term != m.term
}

// stand has a member stand for election, unless it hears a leader or has no vote. With PreVote it
// asks first, and is refused where the others hear one.
func (g *Groups) stand(group uint32, id raft.ServerID, m *member, now vtime.Time) {
	m.due = 0
	if g.hears(group, id) {
		return
	}
	g.wait(group, id, now, true)
	leader := g.groups[group].leader
	isLed := leader != raft.None && g.isMajority(g.machines[leader].heard)
	if g.voters.Has(id) && !(g.server.Raft.PreVote && isLed) {
		m.term, m.votes = m.term+1, 0
		g.stood++
		g.save(group, id, id, m, now)
	}
}

// onAsked has a member vote for a candidate, unless it has voted in that term, or hears a leader.
func (g *Groups) onAsked(e *event, m *member, now vtime.Time) {
	if e.term > m.term && !g.hears(e.group, e.to) {
		m.term, m.votes = e.term, 0
		g.wait(e.group, e.to, now, false)
		g.save(e.group, e.to, e.from, m, now)
	}
}

// save makes a member's vote durable.
func (g *Groups) save(group uint32, id, candidate raft.ServerID, m *member, now vtime.Time) {
	m.free = g.Sync(id, now, g.around.Sync(id, g.chance(group)))
	g.push(event{what: saved, group: group, from: candidate, to: id, term: m.term}, m.free)
}

// onSaved has a member tell the candidate of its vote, or the others that it is one.
func (g *Groups) onSaved(e *event, m *member, now vtime.Time) {
	if e.from != e.to {
		g.send(event{what: granted, group: e.group, from: e.to, to: e.from, term: e.term}, now)
		return
	}
	m.votes = raft.SetOf(e.to)
	for id := g.voters.Next(raft.None); id != raft.None; id = g.voters.Next(id) {
		if id != e.to {
			g.send(event{what: asked, group: e.group, from: e.to, to: id, term: e.term}, now)
		}
	}
}

func (g *Groups) send(e event, now vtime.Time) {
	if after, arrives := g.around.Carry(e.from, e.to, g.chance(e.group)); arrives {
		g.push(e, now.Add(after))
	}
}

// count makes a candidate lead that has the votes of a majority. It reports whether the group was
// the last without a leader.
func (g *Groups) count(e *event, m *member, now vtime.Time) (allLed bool) {
	if !g.isMajority(m.votes) || !g.voters.Has(e.to) {
		return false
	}
	before := g.Leaderless()
	g.depose(e.group, now)
	m.votes, m.due = 0, 0
	g.groups[e.group].leader = e.to
	g.machines[e.to].leads++
	g.led++
	g.append(e.group, now)
	if before == 0 || g.Leaderless() > 0 {
		return false
	}
	g.took = now.Sub(g.since)
	g.longest = max(g.longest, g.took)
	return true
}

// depose takes a group's leader away.
func (g *Groups) depose(group uint32, now vtime.Time) {
	leader := g.groups[group].leader
	if leader == raft.None {
		return
	}
	if g.Leaderless() == 0 {
		g.since = now
	}
	g.groups[group].leader = raft.None
	g.machines[leader].leads--
	g.led--
}
