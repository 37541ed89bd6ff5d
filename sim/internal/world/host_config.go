package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// configure gives each server the common configuration with its own overrides.
func (h *hosts) configure(witnesses raft.ServerSet) {
	all := h.cluster.identities
	for id := all.Next(raft.None); id != raft.None; id = all.Next(id) {
		draw := random.NewStream(h.seed, random.Server(uint8(id))).Draw(1, random.Drift)
		m := &h.byID[id]
		m.config = h.config.Server
		m.config.Servers = all.Len()
		m.drift = random.Between(draw, h.config.Drift.Min, h.config.Drift.Max)
		if witnesses.Has(id) {
			m.config.Reluctance = h.config.longestElection()
		}
	}
	for i := range h.config.Own {
		own := &h.config.Own[i]
		m := &h.byID[own.Server]
		override(&m.config.ElectionTimeout, own.ElectionTimeout)
		override(&m.config.Disk.Fsync, own.Fsync)
		override(&m.config.Disk.Tail, own.Tail)
		override(&m.config.SyncsBlock, own.SyncsBlock)
		override(&m.drift, own.Drift)
		override(&m.config.Raft.PreVote, own.PreVote)
		override(&m.config.Raft.CheckQuorum, own.CheckQuorum)
	}
	h.configureLeases()
	h.configureWaits()
}

// override sets *value to *own unless own is nil.
func override[T any](value, own *T) {
	if own != nil {
		*value = *own
	}
}

// configureWaits sets the election timeouts that the configuration lists.
func (h *hosts) configureWaits() {
	if len(h.config.Waits) == 0 {
		return
	}
	for id := range h.byID {
		h.byID[id].config.SameWaits = true
	}
	for _, waits := range h.config.Waits {
		h.byID[waits.Server].config.Waits = waits.Spans
	}
}

// configureLeases sets how long each server rejects votes after hearing from a leader, and how long
// a leader's lease lasts. The first is the server's own minimum election timeout. A server without
// election timeouts still votes, and uses the minimum over all servers. The lease derives from that
// overall minimum too, because any majority may have granted it.
func (h *hosts) configureLeases() {
	shortest, all := vtime.Duration(0), h.cluster.identities
	for id := all.Next(raft.None); id != raft.None; id = all.Next(id) {
		config := &h.byID[id].config
		least, _ := config.ElectionTimeout.Bounds()
		config.MinElection = vtime.Duration(least)
		if m := config.MinElection; shortest == 0 || m != 0 && m < shortest {
			shortest = m
		}
	}
	for id := all.Next(raft.None); id != raft.None; id = all.Next(id) {
		config := &h.byID[id].config
		if config.MinElection == 0 {
			config.MinElection = shortest
		}
		config.Lease = server.LeaseFor(shortest, h.config.Rho)
		config.Raft.LeaseReads = config.Reads == server.ReadLease
	}
}

// Sticky returns the servers that must not help to depose a leader that they have just heard from:
// asked has the servers that refuse a PreVote, and voting the ones that refuse a vote. A guest
// without CheckQuorum may compare only logs in its pre-votes, and one that starts again without
// PreVote as well.
func (w *World) Sticky() (asked, voting raft.ServerSet) {
	everybody := w.cluster.identities
	changes := slices.ContainsFunc(w.config.Faults, func(f fault.Fault) bool {
		return f.PreVote != nil
	})
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		config := &w.hosts.byID[id].config
		options := &config.Raft
		if options.CheckQuorum {
			voting = voting.With(id)
		}
		if options.CheckQuorum || options.PreVote && !changes && config.Protocol == "" {
			asked = asked.With(id)
		}
	}
	return asked, voting
}

// QuorumChecks returns how many heartbeats each server sends in its longest election timeout, if it
// has to step down as a leader that no majority answers; 0 if it has not.
func (w *World) QuorumChecks() (heartbeats [raft.MaxServers + 1]uint64) {
	everybody := w.cluster.identities
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		config := &w.hosts.byID[id].config
		_, high := config.ElectionTimeout.Bounds()
		if high == 0 || config.Heartbeat == 0 || !config.Raft.CheckQuorum {
			continue
		}
		longest := vtime.Duration(high)
		for _, wait := range config.Waits {
			longest = max(longest, wait)
		}
		heartbeats[id] = uint64((longest + config.Heartbeat - 1) / config.Heartbeat)
	}
	return heartbeats
}

// Clocks returns for how long every server at least refuses to depose a leader that it has heard
// from, in true time, and how long any lease may last at most. It returns false if clocks are more
// wrong than leases allow.
func (w *World) Clocks() (minElection, lease vtime.Duration, known bool) {
	minElection, everybody, anyLease := vtime.Duration(vtime.Never), w.cluster.identities, false
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		h := &w.hosts.byID[id]
		if h.drift < -w.config.Rho || h.drift > w.config.Rho {
			return 0, 0, false
		}
		minElection = min(minElection, server.TrueTime(h.config.MinElection, h.drift))
		anyLease = anyLease || h.config.Reads == server.ReadLease
	}
	if anyLease {
		lease = minElection // after that, others may be elected
	}
	return minElection, lease, true
}
