package world

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// This file implements graceful shutdown, as in etcd's EtcdServer.Stop. A planned crash of the
// leader is postponed while the leader transfers its leadership. The fault's duration is measured
// from the time the process exits. A whole server receives SIGTERM instead, and shuts itself down.
// The fault begins when the last of its targets has exited, so each of the others has its own time.

// shutdown is a planned crash that waits for a leadership transfer.
type shutdown struct {
	fault   int            // index in the timeline
	targets raft.ServerSet // the servers that will exit
	leader  raft.ServerID  // the target that was the leader
	isDue   bool           // the transfer has ended, or the whole servers have exited

	isSignaled bool           // the targets are whole servers
	running    raft.ServerSet // those that have yet to exit
}

// shutdownSource is the event queue source number for shutdown deadlines. The events that begin and
// end faults use source 0.
const shutdownSource = 1

// beginTransfer starts a leadership transfer if the i-th fault shuts the leader down gracefully,
// and reports whether it did. A leader without a successor exits at once.
func (in *faultInjector) beginTransfer(i int, targets raft.ServerSet) bool {
	leader := in.cluster.leader()
	if !in.config.GracefulShutdown || !in.Fault(i).Planned || !targets.Has(leader) {
		return false
	}
	peers := in.cluster.servers[leader].Membership().Voters & in.processes.connected(leader)
	successor := in.processes.longestRunning(peers &^ targets &^ in.witnesses)
	if successor == raft.None {
		return false
	}
	in.shutdowns = append(in.shutdowns, shutdown{fault: i, targets: targets, leader: leader})
	delay := in.config.ShutdownDelay
	in.transfers.events.schedule(
		&clientEvent{kind: TransferRequested, server: leader, peer: successor}, delay)
	in.limitShutdown(i, delay+in.config.transferTimeout())
	return true
}

// refusesClients reports whether a server has stopped serving because it is shutting down.
func (in *faultInjector) refusesClients(id raft.ServerID) bool {
	return in.config.ShutdownDelay != 0 &&
		slices.ContainsFunc(in.shutdowns, func(s shutdown) bool { return s.leader == id })
}

// limitShutdown makes the i-th fault begin after a timeout, unless it has begun by then.
func (in *faultInjector) limitShutdown(i int, timeout vtime.Duration) {
	deadline := in.recorder.Now().Add(timeout)
	in.queue.Push(vtime.Event{
		Key: vtime.MakeKey(deadline, vtime.ClassFault, shutdownSource, uint64(2*i)),
	})
}

// onExit marks a pending shutdown as due if id is the last of its whole servers to exit.
func (in *faultInjector) onExit(id raft.ServerID) {
	for i := range in.shutdowns {
		if s := &in.shutdowns[i]; s.running == raft.SetOf(id) {
			s.isDue = true
			in.due = append(in.due, s.fault)
		}
		in.shutdowns[i].running &^= raft.SetOf(id)
	}
}

// downtimeAfterExit returns the time after which a server that has just stopped by itself restarts.
func (in *faultInjector) downtimeAfterExit(id raft.ServerID) vtime.Duration {
	for _, s := range in.shutdowns {
		lasts := in.Fault(s.fault).For
		switch {
		case !s.running.Has(id):
		case in.phase.healed:
			return min(cmp.Or(lasts, restartDelay), restartDelay)
		default:
			return cmp.Or(lasts, frozen.KillDelay+restartDelay) // by then, the fault has begun
		}
	}
	return restartDelay
}

// leaveShutdowns takes a whole server that is about to restart out of the pending shutdowns, which
// would otherwise kill its new process.
func (in *faultInjector) leaveShutdowns(id raft.ServerID) {
	for i := range in.shutdowns {
		if s := &in.shutdowns[i]; s.isSignaled && s.targets.Has(id) {
			s.targets = s.targets.Without(id)
			in.stoppedEarly = append(in.stoppedEarly, faultServers{s.fault, raft.SetOf(id)})
			if in.Fault(s.fault).Do == faultverb.Upgrade {
				in.cluster.servers[id].Upgrade()
			}
		}
	}
}

// isTerminating reports whether a server has received SIGTERM and has yet to exit.
func (in *faultInjector) isTerminating(id raft.ServerID) bool {
	return slices.ContainsFunc(in.shutdowns, func(s shutdown) bool { return s.running.Has(id) })
}

// hasUnfinished reports whether a shutdown or a rolling upgrade is in progress.
func (in *faultInjector) hasUnfinished() bool {
	for i := range in.config.Faults {
		if in.ContinuesUpgrade(i) {
			return true
		}
	}
	return len(in.shutdowns) > 0
}

// checkShutdowns marks each pending shutdown as due once another server has replaced its leader.
func (in *faultInjector) checkShutdowns() {
	leader := in.cluster.leader()
	for i := range in.shutdowns {
		if s := &in.shutdowns[i]; !s.isDue && leader != raft.None && leader != s.leader {
			s.isDue = true
			in.due = append(in.due, s.fault)
		}
	}
}

// findShutdown returns the index of the pending shutdown of the i-th fault, or -1.
func (in *faultInjector) findShutdown(i int) int {
	return slices.IndexFunc(in.shutdowns, func(s shutdown) bool { return s.fault == i })
}

// finishShutdown begins the i-th fault if that fault has a pending shutdown. It reports whether it
// began the fault.
func (in *faultInjector) finishShutdown(i int) bool {
	at := in.findShutdown(i)
	if at < 0 {
		return false
	}
	f := *in.Fault(i)
	view := in.view()
	f.Node = fault.Target{Kind: fault.Named, Servers: in.shutdowns[at].targets}
	if in.shutdowns[at].isSignaled && !in.phase.healed {
		in.processes.allowRestart(f.Node.Servers) // from now on, the fault keeps them down
	}
	in.shutdowns = slices.Delete(in.shutdowns, at, at+1)
	in.due = slices.DeleteFunc(in.due, func(due int) bool { return due == i })
	in.begin(i, f.Resolve(&view, faultStream(in.seed, i))) // SpareMajority is evaluated again
	return true
}

// awaitedShutdown returns the index of a fault whose pending shutdown must finish before f begins,
// or -1 if there is none. For example, a restart must wait for the shutdown of its server.
// Otherwise the restart would have no effect, and the server would then stay down.
func (in *faultInjector) awaitedShutdown(f *fault.Fault) int {
	for _, s := range in.shutdowns {
		mayTarget := f.Node.Kind > fault.Named || f.Node.Servers&s.targets != 0
		replacesDisks := f.Do == record.Reinstall || f.Do == record.ForceCluster
		if (f.Do == record.Restart && mayTarget) || replacesDisks {
			return s.fault
		}
	}
	return -1
}
