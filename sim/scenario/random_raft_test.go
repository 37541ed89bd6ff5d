package scenario

import (
	"strconv"

	"pgregory.net/rapid"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

func (w *fileBuilder) raft() {
	s := &w.want.Cluster.Server
	w.line("[raft]")
	if w.include("timers") {
		s.Heartbeat = w.duration("heartbeat", shortestTimer)
		min := s.Heartbeat + w.duration("min", 1)
		max := min + w.duration("spread", 0)
		s.ElectionTimeout = random.UniformBetween(int64(min), int64(max))
		w.line("election_timeout = {min = %q, max = %q}", min, max)
		w.line("heartbeat = %q", s.Heartbeat)
	}
	if w.include("candidate_timeout") {
		min := w.duration("min", shortestTimer)
		max := min + w.duration("spread", 0)
		s.CandidateTimeout = random.UniformBetween(int64(min), int64(max))
		w.line("candidate_timeout = \"%v..%v\"", min, max)
	}
	if w.include("waits") {
		id := w.server("waits")
		span := vtime.Duration(rapid.Int64Range(s.ElectionTimeout.Bounds()).Draw(w.t, "wait"))
		w.want.Cluster.Waits = []world.Waits{{Server: id, Spans: []vtime.Duration{span, span}}}
		w.line("waits = {%v = [%q, %q]}", id, span, span)
	}
	if w.include("first_leader") {
		w.want.Cluster.FirstLeader = w.server("first_leader")
		w.line("first_leader = %q", w.want.Cluster.FirstLeader)
		w.namesFirst = true
	}
	ranges := &w.want.Cluster.Ranges
	w.intOrRange("batch_max", &s.Raft.BatchMax, &ranges.BatchMax)
	w.intOrRange("inflight_max", &s.Raft.InflightMax, &ranges.Inflight)
	w.intOrRange("inflight_bytes", &s.Raft.InflightBytes, &ranges.InflightBytes)
	w.intOrRange("proposals_max", &s.Raft.ProposalsMax, &ranges.Proposals)
	w.intOrRange("snapshot_every", &s.SnapshotEvery, &ranges.SnapshotEvery)
	w.intOrRange("trailing_entries", &s.Raft.TrailingEntries, &ranges.Trailing)
	w.intOrRange("snapshot_chunk", &s.Raft.SnapshotChunk, &ranges.Chunk)
	if i := w.oneOf("reads", `"log"`, `"read_index"`, `"lease"`, `"stale"`, `"random"`); i == 4 {
		ranges.Reads = world.Range{Max: 2}
	} else if i >= 0 {
		s.Reads = server.Reads(i)
	}
	w.switches("pre_vote", &s.Raft.PreVote, &ranges.PreVote)
	if w.mayLease() {
		w.taken = append(w.taken, "check_quorum") // leases need the default, true
	}
	w.switches("check_quorum", &s.Raft.CheckQuorum, &ranges.Quorum)
	w.taken = nil
}

func (w *fileBuilder) mayLease() bool {
	c := &w.want.Cluster
	return c.Server.Reads == server.ReadLease || c.Ranges.Reads.Max != 0
}

// intOrRange writes a number or a range, or omits the key.
func (w *fileBuilder) intOrRange(key string, number *int, within *world.Range) {
	switch rapid.IntRange(0, 2).Draw(w.t, key) {
	case 0:
		*number = w.int(key, 1, 10_000)
	case 1:
		*number, *within = 0, w.ends(key, 1, 10_000, strconv.Itoa)
	}
}

// oneOf writes one of the values and returns its index, or omits the key and returns -1.
func (w *fileBuilder) oneOf(key string, values ...string) int {
	if !w.include(key) {
		return -1
	}
	i := rapid.IntRange(0, len(values)-1).Draw(w.t, key)
	w.line("%s = %s", key, values[i])
	return i
}

// switches writes a Boolean option as false, true, or "random", or omits the key.
func (w *fileBuilder) switches(key string, on *bool, within *world.Range) {
	switch w.oneOf(key, "false", "true", `"random"`) {
	case 0:
		*on = false
	case 1:
		*on = true
	case 2:
		*on, *within = false, world.Range{Max: 1}
	}
}

// mayDraw reports whether the nemesis may have a positive weight for the fault kind.
func (w *fileBuilder) mayDraw(k fault.Kind) bool {
	c := &w.want.Cluster
	leases := c.Server.Reads == server.ReadLease
	return !leases || (k != fault.Kind(record.ClockJump) && (k != fault.Kind(record.ClockDrift) || c.Rho > 0))
}
