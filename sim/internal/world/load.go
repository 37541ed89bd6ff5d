package world

import "raftkv/sim/internal/vtime"

// This file bounds the load that clients generate after the cluster heals; see
// [client.Config].AfterHeal.

// ProgressBound returns the time within which a healed cluster under load must commit an entry. It
// returns 0 if the load ends when the cluster heals.
func (w *World) ProgressBound() vtime.Duration { return w.config.loadTime() / loadBounds }

// loadBounds is the maximum length of the load after healing, as a multiple of the time within
// which the cluster must recover. The checker needs 1.5 times that time to detect a stall.
const loadBounds = 2

// loadTime returns how long clients may begin requests after the cluster heals. It is 0 if progress
// cannot be required, because there are no heartbeats or retries can overload a disk.
func (c *Config) loadTime() vtime.Duration {
	if c.Client.AfterHeal == 0 || c.Server.Heartbeat == 0 {
		return 0
	}
	bound := c.recoveryTime(c.Duration)
	if c.queueTime(c.attemptsIn(bound)*entriesPerAttempt) > bound {
		return 0 // the queue, and with it the time between commits, can grow without limit
	}
	return loadBounds * min(bound+c.queueTime(uint64(c.Requests())), SettleMax)
}

// queueTime returns how long a server needs for the writes of the given number of entries, if each
// write takes a sync of its own. It is 0 if writes share syncs. A black box may sync each write,
// whatever the configuration says.
func (c *Config) queueTime(entries uint64) vtime.Duration {
	serial := c.Server.Disk.Serial || c.Ranges.Serial != (Range{})
	if !serial && !c.SyncsBlock() && !c.Server.IsBlackBox() {
		return 0
	}
	return cappedProduct(entries*writesPerEntry, c.syncTime())
}
