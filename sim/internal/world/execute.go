package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// execute executes the output of the last step of s, one action at a time. It stops early if a
// fault becomes due or s must wait for its disk. The remaining actions are then executed later, by
// [World.runBacklogTask].
func (w *World) execute(s *server.Server) {
	if w.config.Server.GroupCommit {
		w.deferSync(s)
	}
	if s.HasAbandoned() {
		w.abortRequests(s)
	}

	for len(w.faults.due) == 0 {
		done := s.Act()
		if done == 0 {
			break
		}
		if done == server.Sent {
			w.links.send(s.Effect().Message)
		} else if done != server.Nothing && !w.applyEffect(s, done) {
			break
		}
	}

	if open := w.connections.open[s.ID()]; open > 0 && open > s.HeldRequestCount() {
		w.connections.recordIgnored(s)
	}
	if len(w.faults.due) > 0 || s.IsBlocked() {
		w.hosts.interrupt(s)
	}

	w.cluster.committed = max(w.cluster.committed, s.CommitIndex())
	if w.clients.isStartingUp() && s.Role() == raft.Leader {
		w.clients.endStartup()
	}
	if w.clients.leaderless+len(w.transfers.requested)+len(w.faults.shutdowns) > 0 {
		w.checkLeader()
	}
	if s.Overdue() != 0 {
		w.hosts.catchUp(s.ID())
	}
}

// checkLeader notifies the components that are waiting for a new leader.
func (w *World) checkLeader() {
	if w.clients.leaderless > 0 {
		w.clients.wakeLeaderless()
	}
	if len(w.transfers.requested) > 0 {
		w.transfers.checkProgress()
	}
	if len(w.faults.shutdowns) > 0 {
		w.faults.checkShutdowns()
	}
}

// deferSync implements group commit: s postpones its sync while its inbox is not empty. A server
// with a slow processor never postpones a sync, because its inbox might never drain.
func (w *World) deferSync(s *server.Server) {
	s.SetMoreInput(len(w.hosts.inbox(s.ID())) > 0 && w.faults.Last(record.SlowCPU, s.ID()) == nil)
}

// abortRequests closes the connections of the clients whose requests s has abandoned. That happens
// when s steps down, or when another leader replaces a request's log entry.
func (w *World) abortRequests(s *server.Server) {
	for _, request := range s.TakeAbandoned() {
		w.connections.close(s.ID(), &request)
		if w.phase.halted {
			w.manual.onResponse(s.ID(), &server.Answer{Request: request, Outcome: record.Unknown})
		} else {
			w.clients.failConnection(&clientEvent{server: s.ID(), request: request}, record.Unknown)
		}
	}
}

// applyEffect passes one action of s to the component that it affects, and reports whether s can
// continue.
func (w *World) applyEffect(s *server.Server, done server.EffectKind) bool {
	switch done {
	case server.Held:
		w.hosts.waiting++
	case server.Released:
		w.hosts.waiting--
		w.links.send(s.Effect().Message)
	case server.SyncBegun:
		w.hosts.scheduleSync(s.ID(), s.Effect().Sync, s.Effect().Latency)
		return !s.IsBlocked()
	case server.Answered:
		w.routeAnswer(s.ID(), &s.Effect().Answer)
	case server.Wrote:
		w.damage.afterWrite(s.ID())
	case server.Failed:
		w.processes.stop(s.ID(), w.faults.downtimeAfterExit(s.ID()))
		w.evidence.onStopped(s.ID())
		w.faults.onExit(s.ID())
		w.leaderWatch.onFaults(&w.faults.Timeline)
		return false
	}
	return true
}

// routeAnswer passes a server's response to the sender of the request.
func (w *World) routeAnswer(from raft.ServerID, a *server.Answer) {
	w.connections.close(from, &a.Request)
	switch {
	case w.phase.halted:
		w.manual.onResponse(from, a)
	case a.Request.Client == frozen.Operator:
		w.evidence.onAnswer(a)
	default:
		w.clients.sendResponse(from, a)
	}
}

// applyFaults implements [driver].
func (w *World) applyFaults() { w.faults.apply() }
