package space

import "raftkv/sim/internal/vtime"

// Fixed describes the keys that the user has set, so that the sampled keys can suit them. A field
// is zero if the user has set none of its keys. A range counts as its most demanding value.
type Fixed struct {
	// Latency and Fsync are the p99 times of the slowest link and the slowest disk.
	Latency, Fsync vtime.Duration
	SerialWrites   bool // some disk may need a separate sync for each write
	Narrow         bool // the entries in flight are limited
	SnapshotChunk  int

	// PreVote and CheckQuorum are the cluster-wide options as TOML: true, false, or "random".
	PreVote, CheckQuorum string
	// LacksPreVote and LacksCheckQuorum report that some server overrides the option with false.
	LacksPreVote, LacksCheckQuorum bool

	Unequal     bool // the servers may differ in priority or election timeout
	StepsDown   bool // a removed leader does not transfer its leadership
	JoinAsVoter bool

	FollowerReads bool
	ConfirmsReads bool // reads may use ReadIndex or leases
	Retries       bool // the clients retry

	// NarrowMix reports that the mix lacks gets or writes, which the route "challenge" sends.
	NarrowMix bool

	ValueBytes int // the mean size of a value
	Keys       int
	Requests   int // per client
	Lanes      int // the maximum number of open requests per client, under open-loop load
}

// maxUnit keeps multiples of the unit from overflowing, however slow the fixed latencies are.
const maxUnit = vtime.Minute

// minUnit returns the election timeout that is the given multiple of the longest fixed latency.
func (f *Fixed) minUnit(multiple vtime.Duration) vtime.Duration {
	return min(max(f.Latency, f.Fsync), maxUnit/multiple) * multiple
}

// slowest returns the p99 time of the slowest link or disk, given the time that was sampled for a
// key. The fixed time may be that of a single link or disk.
func (s *sampler) slowest(key string, sampled, fixed vtime.Duration) vtime.Duration {
	if !s.Allows(key) {
		return fixed
	}
	return max(sampled, fixed)
}
