package world

import (
	"cmp"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// A message storm is a livelock in which messages cause further messages without bound. It would
// exhaust max_events and leave the run inconclusive, so the world detects it and ends the run.

// stormInterval is the number of messages on a link between two checks for a storm.
const stormInterval = 1024

// A burst is a sequence of messages on one link, during which the link has been usable and the
// slower of its two servers has applied nothing. It ends when the faults heal.
type burst struct {
	from, to raft.ServerID
	applied  raft.Index // by the slower server
	first    uint64     // the number of the first message
	messages uint64
	began    vtime.Time
	healed   bool
}

// checkStorm is called for every [stormInterval]th message on a link.
func (w *World) checkStorm(m *raft.Message, number uint64) {
	from := &w.cluster.servers[m.From]
	to := &w.cluster.servers[m.To]
	if w.bursts == nil {
		w.bursts = map[[2]raft.ServerID]burst{}
	}

	link := [2]raft.ServerID{m.From, m.To}
	applied := min(from.Applied(), to.Applied())
	b, known := w.bursts[link]
	continues := known && b.applied == applied && b.healed == w.phase.healed
	if !continues || to.State() != server.Running ||
		w.Blocks(m.From, m.To) || w.Blocks(m.To, m.From) {
		b = burst{
			from: m.From, to: m.To, applied: applied, first: number, began: w.Now(),
			healed: w.phase.healed,
		}
	}
	b.messages = number - b.first
	w.bursts[link] = b

	if w.storm.messages == 0 && b.messages > w.stormLimit() {
		w.storm = b
		w.pendingMax = -1 // the event loop already checks pendingMax after each event
	}
}

// stormLimit returns a generous bound on the number of messages that a correct implementation needs
// in one burst. It lets each request and each timeout since the start of the run cause a message
// for every entry in the log and every chunk of a snapshot. Until the faults heal, each heartbeat
// counts as a timeout, because a leader without a quorum may repeat its entries indefinitely. The
// bound also allows for heartbeats, even if they ignore the scenario and come every millisecond.
func (w *World) stormLimit() uint64 {
	const (
		base       = 8 * stormInterval
		ownEntries = 32      // entries that no client requests, such as probes
		factorMax  = 1 << 31 // prevents overflow
	)
	c := &w.config
	elapsed := w.Now().Sub(0)
	timeout := c.longestElection()
	heartbeat := cmp.Or(c.Server.Heartbeat, timeout)
	if !w.phase.healed {
		timeout = min(timeout, heartbeat)
	}
	heartbeats := uint64(elapsed / max(min(heartbeat/2, vtime.Millisecond), 1))
	causes := w.clients.attempts + uint64(elapsed/max(timeout, 1)) + ownEntries
	effects := w.clients.attempts + c.snapshotChunks() + ownEntries
	return base + heartbeats + min(causes, factorMax)*min(effects, factorMax)
}

// floodEnding returns the ending of a run that has exceeded pendingMax.
func (w *World) floodEnding() record.Ending {
	if w.storm.messages > 0 {
		return record.Stormed
	}
	return record.Flooded
}
