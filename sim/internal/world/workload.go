package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// A workloadEvidence runs a user's program that tests the servers. The program's machine is a
// [server.Server] but not a member, so only the network faults that name it can affect it.
//
// The first phase lasts for its whole duration. Once the cluster has healed and any audit is
// complete, the program receives SIGTERM and makes its final checks. If they fail, it ends the run
// as a failed assertion does. Otherwise it exits, and the cluster has converged.
type workloadEvidence struct {
	*environment
	world *World
	audit *audit // nil if the servers get no other requests

	id       raft.ServerID
	stage    workloadStage
	lastExit vtime.Time // when a server without damage last ended by itself
}

type workloadStage uint8

const (
	workloadUnstarted workloadStage = iota + 1
	workloadRunning
	workloadSignalDue
	workloadChecking // it has received SIGTERM
	workloadExited
)

// signalGrace is the time after the cluster's startup that a program has to handle signals.
const signalGrace = vtime.Second

func newWorkloadEvidence(w *World) *workloadEvidence {
	e := &workloadEvidence{
		environment: &w.environment, world: w, stage: workloadUnstarted,
		id: w.cluster.outsiders.Next(raft.None),
	}
	if !w.cluster.own.OnlyWorkload {
		e.audit = newAudit(w)
	}
	w.cluster.servers[e.id].Reserve()
	return e
}

// start schedules the start of the machine. One that started in the first event would count as a
// founding member of the cluster.
func (e *workloadEvidence) start() {
	e.scheduleStep(0)
	if e.audit != nil {
		e.audit.start()
	}
}

// scheduleStep schedules the start of the machine, or the signal. The event is that of a probe with
// the number 0, which an audit does not use.
func (e *workloadEvidence) scheduleStep(after vtime.Duration) {
	e.world.clientEvents.schedule(&clientEvent{kind: probeTimesOut, server: e.id}, after)
}

func (e *workloadEvidence) awaits(probe *server.Request) bool {
	return probe.Operation == 0 || e.audit.awaits(probe)
}

func (e *workloadEvidence) onProbe(event *clientEvent) {
	switch s := &e.world.cluster.servers[e.id]; {
	case event.server != e.id:
		e.audit.onProbe(event)
	case e.stage == workloadUnstarted:
		e.stage = workloadRunning
		e.world.processes.start(e.id, raft.Membership{})
		e.world.processes.finishStart(s)
		if e.audit == nil {
			e.world.clients.start() // there are none, but [World.followLeaders] waits for them
		}
	default:
		e.stage = workloadChecking
		e.phase.end = max(e.phase.end, e.recorder.Now().Add(e.config.settleLimit()))
		s.Terminate()
	}
}

func (e *workloadEvidence) goal() record.Ending {
	if !e.phase.healed {
		return 0
	}
	if e.audit != nil {
		if ending := e.audit.goal(); ending != record.Mended {
			return ending
		}
	}
	switch {
	case e.stage == workloadRunning:
		e.stage = workloadSignalDue
		earliest := vtime.Time(e.world.cluster.own.Startup).Add(signalGrace)
		e.scheduleStep(max(0, earliest.Sub(e.recorder.Now())))
	case e.stage == workloadExited && (e.audit != nil || e.serversStayUp()):
		return record.Mended
	}
	return 0
}

// serversStayUp reports whether the healed servers have run for long enough to show that none of
// them keeps exiting.
func (e *workloadEvidence) serversStayUp() bool {
	return e.recorder.Now().Sub(max(e.lastExit, e.phase.healedAt)) >= followerTimeout
}

func (e *workloadEvidence) onStopped(id raft.ServerID) {
	switch {
	case id == e.id:
		e.stage = workloadExited
	case e.audit != nil:
		e.audit.onStopped(id)
	case e.phase.core.Has(id) && !e.world.cluster.servers[id].HasDamagedFiles():
		e.lastExit = e.recorder.Now()
	}
}

func (e *workloadEvidence) onAnswer(a *server.Answer) { e.audit.onAnswer(a) }

// onHealed and onStuck do nothing, like those of an audit.
func (*workloadEvidence) onHealed() {}
func (*workloadEvidence) onStuck()  {}

// hideOutsiders returns a sink that passes the records about servers to inner, and the others to
// outer. A workload talks to every server, and would otherwise be taken for the leader.
func (c *cluster) hideOutsiders(inner, outer record.Sink) record.Sink {
	if c.outsiders == 0 {
		return inner
	}
	return func(r *record.Record) {
		if !c.outsiders.Has(r.Server) && !c.outsiders.Has(r.Peer) {
			inner(r)
		} else if outer != nil {
			outer(r)
		}
	}
}
