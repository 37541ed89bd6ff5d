package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

// AutoSettle as [Config.Settle] stands for [Config.SettleBound].
const AutoSettle vtime.Duration = -1

// SettleMax is the longest time that SettleBound gives a healed cluster. A world that may need
// longer is excused: see [Config.Excuse].
const SettleMax = 60 * vtime.Minute

// What a healed cluster is given time for. An election can fail by a split vote, with a probability
// that the spread of the timeouts limits: that many failures in a row are no bad luck.
const (
	settleElections = 40
	settleAttempts  = 4
	// searchAttempts are added where clients look for the leader by themselves: servers that have
	// not healed may not answer.
	searchAttempts = 16
	// entriesPerAttempt is how many log entries one attempt of a client in a session can make,
	// since the network may duplicate it.
	entriesPerAttempt = 2
)

// settleLimit returns how long the second phase lasts at most.
func (c *Config) settleLimit() vtime.Duration {
	if c.Settle == AutoSettle {
		return c.SettleBound()
	}
	return c.Settle
}

// SettleBound returns the time within which a healed cluster of the configuration settles, if it
// ever does, but at most SettleMax. It is the sum of
//
//	some attempts of clients, each a timeout and a pause
//	40 * (the longest election timeout + a round trip)
//	for all log entries that there can be, a round trip and a sync for each batch
//	for a snapshot, the same for each chunk
//	the same for the entries that clients' attempts make in the meantime
//	where syncs block servers, a sync for each entry that clients have asked for
//	where writes complete one at a time, a sync for each write that there can be
//
// It uses the latencies and syncs that only one in a hundred exceeds. A number that each run draws
// counts as the value that needs the longest time.
func (c *Config) SettleBound() vtime.Duration { return min(c.needs(), SettleMax) }

// needs returns the bound without the maximum. Above that, the value is not exact.
func (c *Config) needs() vtime.Duration {
	attempts := uint64(settleAttempts)
	if c.Client.Route == client.Discover {
		attempts += searchAttempts
	}
	asking := upTo(attempts, c.attempt())
	electing := upTo(settleElections, c.longestElection()) +
		upTo(settleElections, c.Network.RoundTrip())
	entries := c.entriesBy(c.Duration)
	catchingUp := c.replicating(entries) + c.sendingSnapshot(entries)
	span := asking + electing + catchingUp
	meanwhile := c.replicating(c.attemptsIn(span) * entriesPerAttempt)
	return span + meanwhile + c.proposing(c.Duration+span) + c.draining(c.Duration+span)
}

// writesPerEntry is the most writes that one entry can cause: a truncation, the entry itself, a
// snapshot, and a compaction.
const writesPerEntry = 4

// draining returns how long a serial disk needs for the writes of a span of time, all of which may
// still be waiting.
func (c *Config) draining(span vtime.Duration) vtime.Duration {
	if !c.Server.Disk.Serial && c.Ranges.Serial == (Range{}) {
		return 0
	}
	return upTo(c.entriesBy(span)*writesPerEntry, c.sync())
}

// attempt returns the least time from one attempt of a client to the next, if the first made an
// entry and was not answered.
func (c *Config) attempt() vtime.Duration {
	return min(c.Client.Timeout, SettleMax) + min(c.Client.Retry, SettleMax)
}

// replicating returns how long it takes to send so many entries to a server that lacks them.
func (c *Config) replicating(entries uint64) vtime.Duration {
	batch := uint64(leastOf(c.Ranges.BatchMax, c.Server.Raft.BatchMax, raft.DefaultBatchMax))
	return upTo(entries/batch+1, c.exchange())
}

// proposing returns how long a leader needs to append all that clients ask for in a span of time,
// all of which may have waited for it. This takes no extra time, unless the leader does nothing
// else during the sync of each entry.
func (c *Config) proposing(span vtime.Duration) vtime.Duration {
	if !c.syncsBlock() {
		return 0
	}
	return upTo(c.attemptsIn(span)*entriesPerAttempt, c.sync())
}

// exchange returns how long a round trip takes with its sync, or with two, where the sender may
// have to wait for its own disk first.
func (c *Config) exchange() vtime.Duration {
	if c.syncsBlock() {
		return c.Network.RoundTrip() + 2*c.sync()
	}
	return c.Network.RoundTrip() + c.sync()
}

// syncsBlock reports whether any server does nothing else while a sync is under way.
func (c *Config) syncsBlock() bool {
	return c.Server.SyncsBlock || slices.ContainsFunc(c.Own, func(o Own) bool {
		return o.SyncsBlock != nil && *o.SyncsBlock
	})
}

// sendingSnapshot returns how long it takes to send a snapshot (§7), chunk by chunk, if there are
// enough entries for one.
func (c *Config) sendingSnapshot(entries uint64) vtime.Duration {
	every := uint64(leastOf(c.Ranges.SnapshotEvery, c.Server.SnapshotEvery, 0))
	if every == 0 || entries < every {
		return 0
	}
	chunk := uint64(leastOf(c.Ranges.Chunk, c.Server.Raft.SnapshotChunk, raft.DefaultSnapshotChunk))
	return upTo(c.snapshotBytes()/chunk+1, c.exchange())
}

// snapshotBytes returns how large a snapshot can be. It holds all keys, and all sessions with their
// last answers.
func (c *Config) snapshotBytes() uint64 {
	const framing = 64 // what a key with its name usually takes, or a session
	keys := uint64(max(len(c.Client.Keys), int(c.Client.KeyCount)))
	if c.Client.Retry > 0 {
		keys += uint64(max(c.Server.Store.SessionsMax, 1))
	}
	return keys * (uint64(c.Client.ValueSize.Usual()) + framing)
}

// leastOf returns the least value of a setting: of its range, if it has one, else the number
// itself, or the default if that is 0.
func leastOf(r Range, number, byDefault int) int {
	switch {
	case r.Min > 0:
		return int(r.Min)
	case number > 0:
		return number
	}
	return byDefault
}

// entriesBy returns how many entries a log can have after so long: the clients' entries, and one
// for each election that was won.
func (c *Config) entriesBy(after vtime.Duration) uint64 {
	entries := uint64(c.Requests())
	if c.Client.Retry > 0 {
		entries = (2*entries + c.attemptsIn(after)) * entriesPerAttempt // a session each
	}
	if least, _ := c.Server.ElectionTimeout.Bounds(); least > 0 {
		entries += uint64(after) / uint64(least)
	}
	return entries
}

// attemptsIn returns how often all clients together ask again in a span of time, at most: never, if
// they have no sessions.
func (c *Config) attemptsIn(span vtime.Duration) uint64 {
	if c.Client.Retry == 0 {
		return 0
	}
	lanes := uint64(c.Clients)
	if c.Client.Arrivals.Rate > 0 {
		lanes *= uint64(c.Client.LanesMax)
	}
	return lanes * (min(uint64(span/c.attempt()), attemptsMax) + 1)
}

// attemptsMax limits the attempts on a lane, so that their entries can be counted without overflow.
// It puts the bound far beyond its maximum.
const attemptsMax = 1 << 32

// upTo returns times * span, or a nanosecond more than SettleMax, if that is less.
func upTo(times uint64, span vtime.Duration) vtime.Duration {
	if span > 0 && times > uint64(SettleMax/span) {
		return SettleMax + 1
	}
	return vtime.Duration(times) * span
}

// sync returns how long a sync of the slowest disk takes.
func (c *Config) sync() vtime.Duration {
	slowest := c.Server.Disk.Fsync.Usual()
	for i := range c.Own {
		if own := c.Own[i].Fsync; own != nil {
			slowest = max(slowest, own.Usual())
		}
	}
	return vtime.Duration(min(slowest, int64(SettleMax)))
}

// longestElection returns how long the longest election timeout takes by the slowest clock.
func (c *Config) longestElection() vtime.Duration {
	_, longest := c.Server.ElectionTimeout.Bounds()
	_, asCandidate := c.Server.CandidateTimeout.Bounds()
	longest = max(longest, asCandidate)
	slowest := c.Drift.Min
	for i := range c.Own {
		if own := c.Own[i].ElectionTimeout; own != nil {
			_, most := own.Bounds()
			longest = max(longest, most)
		}
		if own := c.Own[i].Drift; own != nil {
			slowest = min(slowest, *own)
		}
	}
	// In thousandths of its speed, rounded down, for the product to fit.
	const one, perThousandth = 1000, int64(random.One) / 1000
	slower := (perThousandth - 1 - min(slowest, 0)) / perThousandth
	return vtime.Duration(min(longest, int64(SettleMax)) * one / max(1, one-slower))
}
