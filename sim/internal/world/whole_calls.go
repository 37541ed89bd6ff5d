package world

import (
	"cmp"
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// This file sends the calls of an [administrator]. Like probes, they bypass the network.

// A call is one attempt at an action, or at a step of a membership change.
type call struct {
	server.Call
	receiver, other raft.ServerID
	label           string // for the timeline
	isRetry         bool
	delay           vtime.Duration // before it arrives
	began           vtime.Time
	isSent          bool
	// finish receives the outcome OK, Unknown, or Rejected if the call is certain to have no
	// effect. It is nil once it has been called.
	finish func(*server.Answer)
}

func (c *call) isOver() bool { return c.finish == nil }

// callTimeouts is the number of election timeouts for which the operator waits for a response.
const callTimeouts = 5

// send schedules the arrival of a call. It may raise the timeout.
func (a *administrator) send(c call) {
	c.Number = uint32(len(a.calls) + 1)
	c.began = a.recorder.Now().Add(c.delay)
	c.Timeout = max(c.Timeout, callTimeouts*a.claims.ElectionTimeout, a.config.Client.Timeout)
	a.calls = append(a.calls, &c)
	arrival := &delayedTask{receiver: c.receiver, isStale: c.isOver, run: func() { a.deliver(&c) }}
	a.world.clientEvents.scheduleTask(arrival, c.delay)
	a.schedulePoll(&c, c.delay+a.claims.ElectionTimeout)
}

func (a *administrator) schedulePoll(c *call, after vtime.Duration) {
	poll := &delayedTask{isStale: c.isOver, run: func() { a.poll(c) }}
	a.world.clientEvents.scheduleTask(poll, after)
}

func (a *administrator) callOf(r *server.Request) *call { return a.calls[r.Operation-1] }

// deliver passes a call to its receiver, which is free or down.
func (a *administrator) deliver(c *call) {
	s := &a.world.cluster.servers[c.receiver]
	if s.State() == server.Down {
		a.end(c, unreached("it is down"))
		return
	}
	c.isSent = true
	a.noteCall(c, frozen.Called, "")
	if !c.isRetry {
		a.world.faults.nemesis.OnCall(a.recorder.Now(), c.receiver, c.other)
	}
	s.Call(c.Call)
	a.world.execute(s)
}

// poll ends a call that will get no response.
func (a *administrator) poll(c *call) {
	isDown := a.world.cluster.servers[c.receiver].State() == server.Down
	hasEnded := isDown || !a.world.processes.hasRunSince(c.receiver, c.began)
	switch {
	case !hasEnded && a.recorder.Now() <= c.began.Add(c.Timeout):
		a.schedulePoll(c, a.claims.ElectionTimeout)
	case c.isSent:
		a.end(c, &server.Answer{
			Reply: record.Silent, Outcome: record.Unknown, Value: "no response",
		})
	default:
		a.end(c, unreached("it is paused"))
	}
}

// unreached returns the answer to a call that was not sent.
func unreached(reason string) *server.Answer {
	return &server.Answer{Reply: record.Unreached, Outcome: record.Rejected, Value: reason}
}

// end ends a call, unless it has ended before.
func (a *administrator) end(c *call, answer *server.Answer) {
	finish := c.finish
	if finish == nil {
		return
	}
	c.finish = nil
	if answer.Outcome == record.OK {
		a.noteCall(c, frozen.Completes, "")
		a.world.faults.nemesis.OnCallDone(a.recorder.Now(), c.receiver, c.other)
	} else {
		a.noteCall(c, frozen.Declines, " ["+answer.Value+"]")
	}
	finish(answer)
}

func (a *administrator) noteCall(c *call, kind frozen.Note, suffix string) {
	a.recorder.Emit(record.Record{
		Kind: record.Printed, Success: true, Server: c.receiver, Key: string(c.Name),
		Text: kind.With(c.label + suffix),
	})
}

// act sends the action of the i-th fault. Only a nemesis repeats it.
func (a *administrator) act(i int, receiver raft.ServerID) {
	f := a.world.faults.Fault(i)
	name := claims.Action(f.Call)
	others := a.machines.Present().Without(receiver)
	next := cmp.Or(others.Next(receiver), others.Next(raft.None), receiver)
	peer := cmp.Or(f.Peer, next)
	c := call{
		Call:     server.Call{Name: name, Server: receiver, Peer: peer, Timeout: probeTimeout},
		receiver: receiver, other: peer, label: fmt.Sprintf("%s (peer %v)", f.Call, peer),
	}
	began := a.recorder.Now()
	c.finish = func(answer *server.Answer) {
		a.finished = append(a.finished, i)
		a.wake(0)
		now := a.recorder.Now()
		retry := receiver
		if now.Sub(began) < a.claims.ElectionTimeout/4 { // it may not be the leader
			retry = next
		}
		if answer.Outcome != record.OK {
			a.world.faults.nemesis.OnActionFailed(now, f, retry)
		}
	}
	a.send(c)
}
