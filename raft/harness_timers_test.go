package raft_test

import "raftkv/raft"

// In most tests, any timer may expire at any time. That suits safety, which does not depend on
// timing, but liveness does. A pacer therefore runs a cluster as a driver would, with this timing:
//
//   - A message or a write takes one tick, and none is lost between connected servers.
//   - Each server has its own minimum election timeout, of 10 to 40 round trips. Its timeouts are
//     random, and up to 25% or 100% longer. So one server may always time out before another.
//   - Leaders send heartbeats twice within the shortest of these timeouts.
//   - Only the timers that a node has started expire.
type pacer struct {
	*cluster
	pick   chance
	tick   int
	timing [mostServers + 1]timing

	crashesAbsent bool // servers miss a change because they are down, so their terms do not rise
}

const (
	heartbeatTicks = 10
	longestTimeout = 160
)

// timing has the timers of one server, in ticks.
type timing struct {
	minimum, spread int // the range of election timeouts
	election        int // the last one that was chosen
	deadlines       [raft.TimerCount]int
}

// timers records what a node has asked of its timers.
type timers struct {
	running   raft.TimerSet
	arm, draw raft.TimerSet // not yet seen by a pacer
}

// note processes the output of a step. The argument expired is the timer that caused the step, or 0.
func (t *timers) note(expired raft.Timer, out *raft.Output) {
	t.running = t.running&^(1<<expired) | out.Arm
	t.arm = t.arm | out.Arm
	t.draw = t.draw | out.Draw
}

func newPacer(c *cluster, pick chance) *pacer {
	p := &pacer{cluster: c, pick: pick}
	for id := range p.timing {
		t := &p.timing[id]
		t.minimum = 20 << pick("minimum timeout", 3)
		t.spread = t.minimum / (1 + 3*pick("narrow range", 2))
	}
	return p
}

// newEvenPacer returns a pacer under which rivals tend to start the same terms, in the same order.
// All servers have one range of timeouts, which is five round trips wide but only 7% of a timeout.
func newEvenPacer(c *cluster, pick chance) *pacer {
	const spread = 10
	p := &pacer{cluster: c, pick: pick, crashesAbsent: true}
	for id := range p.timing {
		p.timing[id] = timing{minimum: longestTimeout - spread, spread: spread}
	}
	return p
}

// runUntil lets time pass until done reports true, but for no more than the given number of the
// longest election timeouts. It returns the last result of done.
func (p *pacer) runUntil(timeouts int, done func() bool) (bool, error) {
	for range timeouts * longestTimeout {
		if done() {
			return true, nil
		}
		p.tick++
		if err := rush(p.cluster, nil); err != nil {
			return false, err
		}
		for _, s := range p.servers {
			if err := p.runTimers(s); err != nil {
				return false, err
			}
		}
	}
	return done(), nil
}

// runTimers starts the timers that s has asked for, and lets those expire that are due.
func (p *pacer) runTimers(s *testServer) error {
	for timer := raft.TimerCount - 1; timer > 0 && !s.down; timer-- {
		p.startTimers(s)
		if s.timers.running.Has(timer) && p.timing[s.ID()].deadlines[timer] <= p.tick {
			if err := p.timeout(s.ID(), timer); err != nil {
				return err
			}
		}
	}
	p.startTimers(s)
	return nil
}

func (p *pacer) startTimers(s *testServer) {
	if s.timers.arm == 0 {
		return
	}
	t := &p.timing[s.ID()]
	if s.timers.draw.Has(raft.ElectionTimer) {
		t.election = t.minimum + p.pick("timeout", t.spread+1)
	}
	for timer, ticks := range [raft.TimerCount]int{
		raft.ElectionTimer: t.election, raft.HeartbeatTimer: heartbeatTicks,
		raft.MinElectionTimer: t.minimum, raft.TransferTimer: t.minimum,
	} {
		if s.timers.arm.Has(raft.Timer(timer)) {
			t.deadlines[timer] = p.tick + ticks
		}
	}
	s.timers.arm = 0
	s.timers.draw = 0
}
