package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A leaderGuess infers the leader of servers that report no roles, from the times of their
// messages. Faults, clients, and the operator use the guess, but it never fails a run.
//
// A leader starts most exchanges with a follower, and is the only server that talks to all others.
// A message therefore earns its sender the time for which the two servers had been silent, and its
// receiver a third of that. A score counts for more with each peer that the server talks to. Scores
// decay. A message resets the score of a receiver that has been idle for a period, so that a second
// candidate replaces the first at once.
type leaderGuess struct {
	period vtime.Duration // the half-life of a score, and the most that one message earns

	leader    raft.ServerID // None until a message has arrived
	term      raft.Term     // rises when leader changes, or speaks after a silence
	scores    []vtime.Duration
	lastHeard []vtime.Time // for each pair of servers, when a message last arrived; see pair
	decayedAt vtime.Time
}

// periodsPerElection makes a new leader overtake the old one within about an election timeout.
const periodsPerElection = 4

func newLeaderGuess(servers int, electionTimeout vtime.Duration) *leaderGuess {
	return &leaderGuess{
		period:    max(1, electionTimeout/periodsPerElection),
		scores:    make([]vtime.Duration, servers+1),
		lastHeard: make([]vtime.Time, (servers+1)*(servers+1)),
	}
}

// observe updates the guess with the next record of the run.
func (g *leaderGuess) observe(r *record.Record) {
	switch r.Kind {
	case record.Delivered:
		g.decay(r.At)
		last := g.pair(r.Server, r.Peer)
		silence := min(r.At.Sub(*last), g.period)
		if r.Server == g.leader && g.peers(r.Server, r.At, (periodsPerElection-1)*g.period) == 0 {
			g.term++ // it may be a candidate again
		}
		if g.peers(r.Peer, r.At, g.period) == 0 {
			g.scores[r.Peer] = 0
		}
		g.scores[r.Server] += silence
		g.scores[r.Peer] += silence / 3
		*last = r.At
		g.consider(r.Server, r.At)
	case record.Crashed:
		g.scores[r.Server] = 0
	}
}

func (g *leaderGuess) pair(a, b raft.ServerID) *vtime.Time {
	return &g.lastHeard[int(min(a, b))*len(g.scores)+int(max(a, b))]
}

// decay halves the scores once for each period that has passed.
func (g *leaderGuess) decay(now vtime.Time) {
	periods := now.Sub(g.decayedAt) / g.period
	g.decayedAt = g.decayedAt.Add(periods * g.period)
	for id := range g.scores {
		g.scores[id] >>= periods
	}
}

// consider makes id the leader if it clearly outranks the current one. The margin keeps the guess
// from changing with every request that a follower forwards.
func (g *leaderGuess) consider(id raft.ServerID, now vtime.Time) {
	if g.leader == raft.None || 2*g.rank(id, now) > 3*g.rank(g.leader, now) {
		g.leader = id
		g.term++
	}
}

// rank returns the score of a server, times the square of the number of its recent peers.
func (g *leaderGuess) rank(id raft.ServerID, now vtime.Time) vtime.Duration {
	peers := vtime.Duration(g.peers(id, now, periodsPerElection*g.period))
	return g.scores[id] * peers * peers
}

// peers returns the number of servers that a server has talked to within the given time.
func (g *leaderGuess) peers(id raft.ServerID, now vtime.Time, within vtime.Duration) (n int) {
	for peer := range g.scores {
		last := *g.pair(id, raft.ServerID(peer))
		if last != 0 && now.Sub(last) <= within {
			n++
		}
	}
	return n
}
