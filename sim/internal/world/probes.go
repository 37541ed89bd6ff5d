package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// The logs of black boxes are not visible, so a healed cluster of them must demonstrate progress.
// Each healed server receives a probe at regular intervals; see [server.Server.Probe]. The cluster
// has converged once all healed servers have applied a probe.

// startProbes sends the first probe to each healed server.
func (w *World) startProbes() {
	for id := w.phase.core.Next(raft.None); id != raft.None; id = w.phase.core.Next(id) {
		w.clientEvents.schedule(&clientEvent{kind: probeArrives, server: id}, 0)
	}
}

// onProbe passes a probe to a server and schedules the next one.
func (w *World) onProbe(id raft.ServerID) {
	w.clientEvents.schedule(&clientEvent{kind: probeArrives, server: id}, w.probeInterval())
	if s := &w.cluster.servers[id]; s.State() != server.Down {
		s.Probe()
		w.execute(s)
	}
}

// probeInterval returns about one election timeout. It keeps the number of probes within the time
// limit for convergence between 8 and 64.
func (w *World) probeInterval() vtime.Duration {
	limit := w.config.settleLimit()
	return max(min(w.config.longestElection(), limit/8), limit/64, 1)
}

// haveProbed reports whether each of the servers that is running has applied a probe.
func (c *cluster) haveProbed(servers raft.ServerSet) bool {
	probed := c.submissions.Probed
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		if s := &c.servers[id]; s.State() == server.Running && s.Applied() < probed {
			return false
		}
	}
	return probed != 0
}

// describeStuck asks each healed black box that has not applied a probe what it is waiting for.
func (w *World) describeStuck() {
	w.cluster.each(w.phase.core, func(s *server.Server) {
		if s.State() == server.Running && !w.cluster.haveProbed(raft.SetOf(s.ID())) {
			s.Describe()
		}
	})
}
