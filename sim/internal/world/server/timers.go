package server

import (
	"math/bits"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// timers are the timers of a server and how long each runs. A crash stops them, but does not reset
// them.
type timers struct {
	source uint32 // of timer 0, for the event queue
	config *Config
	stream random.Stream
	queue  *vtime.Queue

	timers   [raft.TimerCount]vtime.Timer
	lengths  [raft.TimerCount]vtime.Duration // how long each timer runs; 0 is for ever
	wait     vtime.Duration                  // the last election timeout drawn
	listed   [listedMax]vtime.Duration       // the election timeouts that a scenario would list
	listable int                             // how many there are to list, even beyond listedMax
	waits    uint64                          // how many were drawn so far, over all restarts
	stood    uint64                          // and how many times of their own candidates drew
	begun    vtime.Time                      // when the period of the next lease timer began
	overdue  raft.TimerSet                   // fired while the server could not handle it
	clock    clock

	wake   vtime.Timer    // [WakeTimer]
	turned vtime.Time     // when the clock last changed its rate
	showed vtime.Duration // what it showed then
	ahead  vtime.Duration // by how much people have set it forward

	watcher TimerWatcher   // nil for none
	timeout vtime.Duration // the full length of the election timer when it was last reset
}

// A TimerWatcher is called when a server's election timer is reset, moved, or stopped, but not when
// it expires. The deadline of a stopped timer is [vtime.Never]. The timeout is the length of the
// timer at its last reset.
type TimerWatcher func(deadline vtime.Time, timeout vtime.Duration)

// WatchElectionTimer sets the watcher, which may be nil. It takes effect at [Server.Start].
func (s *Server) WatchElectionTimer(watcher TimerWatcher) { s.timerWatcher = watcher }

// report passes a new election deadline to the watcher.
func (t *timers) report(deadline vtime.Time) {
	if t.watcher != nil {
		t.watcher(deadline, t.timeout)
	}
}

func (t *timers) reset(
	id raft.ServerID, config *Config, stream random.Stream, queue *vtime.Queue,
) {
	*t = timers{source: TimerSource(id, 0), config: config, stream: stream, queue: queue}
	t.measure()
}

// measure computes how long each timer runs, by the server's clock.
func (t *timers) measure() {
	t.lengths = [...]vtime.Duration{
		raft.ElectionTimer:    t.clock.real(t.wait),
		raft.HeartbeatTimer:   t.clock.real(t.config.Heartbeat),
		raft.MinElectionTimer: t.clock.real(t.config.MinElection),
		raft.LeaseTimer:       t.clock.real(t.config.Lease),
		raft.TransferTimer:    t.clock.real(t.wait),
	}
}

// listedMax is how many election timeouts a scenario would list, at most.
const listedMax = 64

// Waits returns the first election timeouts of the run so far as a scenario lists them, see
// [Config].Waits. Each time that the server started, stood for election or stopped leading, it is
// the last one that the server drew before the next such time.
func (s *Server) Waits() []vtime.Duration {
	return s.timers.listed[:min(s.timers.listable, listedMax)]
}

// drawAsFollower makes a follower's new election timeout replace the last one in the list. Where
// the scenario lists timeouts, followers draw none: so a list means the same in both.
func (t *timers) drawAsFollower(out *raft.Output) {
	if t.config.SameWaits {
		out.Draw &^= 1 << raft.ElectionTimer
	} else if out.Draw.Has(raft.ElectionTimer) && t.listable > 0 {
		t.listable--
	}
}

// follow arms timers as an output says, for a server that now has that role. A lease may be over
// before it is granted: then its timer is overdue, and fires before the server handles anything
// else.
func (t *timers) follow(out *raft.Output, role raft.Role, now vtime.Time) {
	if out.Draw.Has(raft.ElectionTimer) || t.waits == 0 && out.Arm.Has(raft.ElectionTimer) {
		t.waits++
		t.wait = t.draw()
		if t.listable < listedMax {
			t.listed[t.listable] = t.wait
		}
		t.listable++
		t.measure()
	}
	for some := out.Arm; some != 0; some &= some - 1 {
		timer, from := raft.Timer(bits.TrailingZeros8(uint8(some))), now
		if timer == raft.LeaseTimer {
			from = t.begun
		}
		length := t.lengths[timer]
		if timer == raft.ElectionTimer && t.hasOwnTimeout(role) {
			length = t.clock.real(t.drawAsCandidate())
		}
		if timer == raft.ElectionTimer && role == raft.Follower && length > 0 {
			length += t.clock.real(t.config.Reluctance)
		}
		switch deadline := from.Add(length); {
		case length == 0:
		case deadline > now:
			if timer == raft.ElectionTimer {
				t.timeout = length
			}
			t.armAt(timer, deadline)
			t.overdue &^= 1 << timer // it ran out during the step that arms it
		default:
			t.timers[timer].Disarm()
			t.overdue |= 1 << timer
		}
	}
	if out.Begin.Has(raft.LeaseTimer) {
		t.begun = now // after arming: the lease armed now belongs to the period before
	}
}

// draw returns the next election timeout.
func (t *timers) draw() vtime.Duration {
	if t.waits <= uint64(len(t.config.Waits)) {
		return t.config.Waits[t.waits-1]
	}
	draw := t.stream.Draw(t.waits, random.ElectionWait)
	return vtime.Duration(t.config.ElectionTimeout.Draw(draw))
}

// hasOwnTimeout reports whether a server of that role waits for votes, and not as long as for a
// leader.
func (t *timers) hasOwnTimeout(role raft.Role) bool {
	return (role == raft.Candidate || role == raft.PreCandidate) &&
		t.config.CandidateTimeout.Kind != 0
}

// drawAsCandidate returns how long the server waits for votes. The election timeouts stay what they
// are without it.
func (t *timers) drawAsCandidate() vtime.Duration {
	t.stood++
	draw := t.stream.Draw(t.stood, random.CandidateWait)
	return vtime.Duration(t.config.CandidateTimeout.Draw(draw))
}

func (t *timers) armAt(timer raft.Timer, deadline vtime.Time) {
	source := t.source + uint32(timer)
	t.timers[timer].Arm(t.queue, source, source, deadline)
	if timer == raft.ElectionTimer {
		t.report(deadline)
	}
}

// expireElection makes the election timer fire now, even where election timeouts are off.
func (t *timers) expireElection(now vtime.Time) { t.armAt(raft.ElectionTimer, now) }

// pop handles an event of the timer from the queue, and reports whether it makes the timer fire.
func (t *timers) pop(timer raft.Timer, now vtime.Time) bool {
	if timer == WakeTimer {
		return t.wake.Pop(t.queue, t.wakeSource(), t.wakeSource(), now)
	}
	source := t.source + uint32(timer)
	return t.timers[timer].Pop(t.queue, source, source, now)
}

// setDrift changes the rate of the server's clock. The time that timers still have to run stays the
// same by that clock.
func (t *timers) setDrift(drift int64, now vtime.Time) {
	if drift == t.clock.drift {
		return
	}
	before := t.clock
	t.turned, t.showed = now, t.shown(now)
	t.clock.drift = drift
	t.measure()
	t.rearm(now, func(left vtime.Duration) vtime.Duration {
		return t.clock.real(before.shown(left))
	})
}

// jump moves the server's clock forward, or backward if the span is negative.
func (t *timers) jump(by vtime.Duration, now vtime.Time) {
	t.begun = t.begun.Add(-by)
	t.ahead += by
	t.rearm(now, func(left vtime.Duration) vtime.Duration {
		shown := t.clock.shown(left)
		if by >= shown {
			return 0
		}
		return t.clock.real(shown - by)
	})
}

// rearm changes how long each running timer still has to run.
func (t *timers) rearm(now vtime.Time, another func(left vtime.Duration) vtime.Duration) {
	for timer := raft.Timer(1); timer < raft.TimerCount; timer++ {
		if deadline := t.timers[timer].Deadline(); deadline != vtime.Never {
			t.armAt(timer, now.Add(another(deadline.Sub(now))))
		}
	}
}

// putRight limits how long timers still run to the longest that they ever do, whatever jumps the
// clock has made.
func (t *timers) putRight(now vtime.Time) {
	_, longest := t.config.ElectionTimeout.Bounds()
	_, asCandidate := t.config.CandidateTimeout.Bounds()
	shown := max(vtime.Duration(longest), vtime.Duration(asCandidate), t.config.Heartbeat)
	latest := now.Add(t.clock.real(shown))
	for timer := raft.Timer(1); timer < raft.TimerCount; timer++ {
		if t.timers[timer].Armed() && t.timers[timer].Deadline() > latest {
			t.armAt(timer, latest)
		}
	}
}

// shown returns what the server's clock shows that nobody sets.
func (t *timers) shown(now vtime.Time) vtime.Duration {
	return t.showed + t.clock.shown(now.Sub(t.turned))
}

// clocks returns what the server's clocks show: see [guest.Program].
func (t *timers) clocks(now vtime.Time) (shown, ahead int64) {
	return int64(t.shown(now)), int64(t.ahead)
}

// wakeAt arms the [WakeTimer] for what the server's clock shows then; 0 is never.
func (t *timers) wakeAt(shown int64, now vtime.Time) {
	if shown == 0 {
		t.wake.Disarm()
		return
	}
	after := max(vtime.Duration(shown)-t.shown(now), 0)
	t.wake.Arm(t.queue, t.wakeSource(), t.wakeSource(), now.Add(t.clock.real(after)))
}

func (t *timers) wakeSource() uint32 { return wakeSources + t.source/uint32(raft.TimerCount) }

func (t *timers) stop() {
	t.wake.Disarm()
	for i := range t.timers {
		t.timers[i].Disarm()
	}
	t.overdue = 0
	t.report(vtime.Never)
}

// TimerSource returns the number of a server's timer in the event queue. Timer 0 is not a server's:
// the world may use it.
func TimerSource(id raft.ServerID, timer raft.Timer) uint32 {
	return uint32(id)*uint32(raft.TimerCount) + uint32(timer)
}

// wakeSources is the first number after those of all other timers. From there on each server has
// one for its [WakeTimer].
const wakeSources = (raft.MaxServers + 1) * uint32(raft.TimerCount)

// SourceTimer returns the timer that has the number in the event queue.
func SourceTimer(source uint32) (raft.ServerID, raft.Timer) {
	if source >= wakeSources {
		return raft.ServerID(source - wakeSources), WakeTimer
	}
	return raft.ServerID(source / uint32(raft.TimerCount)),
		raft.Timer(source % uint32(raft.TimerCount))
}
