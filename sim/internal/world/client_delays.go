package world

import (
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

// Delays describes the requests that clients could not send when they were due.
type Delays struct {
	// StartupEnd is the time of the first election or response, unless [clients.limitStartup] has
	// set an earlier one. It is [vtime.Never] until then.
	StartupEnd vtime.Time
	Scripted   []LateRequest // in the order of sending

	hasStarted bool // there has been an election or a response
	isOverdue  bool // StartupEnd is a limit that the cluster has not met so far
	forLane    int  // the requests that arrived while their client had LanesMax open ones
}

// A LateRequest is a scripted request that was sent after it was due.
type LateRequest struct {
	client.Wait
	Sent vtime.Time
}

// DelaysOf returns the delays of w's run so far.
func DelaysOf(w *World) *Delays { return &w.clients.delays }

// SentAfterQueueing returns the number of requests that were sent late for lack of a lane.
func SentAfterQueueing(w *World) int {
	count := w.clients.delays.forLane
	for i := range w.clients.byNumber {
		count -= int(w.clients.byNumber[i].Queued())
	}
	return max(0, count)
}

func (cs *clients) isStartingUp() bool { return !cs.delays.hasStarted }

func (cs *clients) endStartup() {
	d := &cs.delays
	if now := cs.recorder.Now(); !d.hasStarted && now <= d.StartupEnd {
		d.StartupEnd, d.isOverdue = now, false
	}
	d.hasStarted = true
}

// limitStartup is called when a fault begins. A fault that prevents the first election causes an
// outage, which must not pass for startup.
func (cs *clients) limitStartup() {
	if d := &cs.delays; d.StartupEnd == vtime.Never {
		usual := max(vtime.Second, 2*cs.config.longestElection())
		d.StartupEnd, d.isOverdue = max(cs.recorder.Now(), vtime.Time(usual)), true
	}
}

// noteSent accounts for a request of the workload that c sends now, and returns how long it has
// waited. Startup would dominate the latencies of a short run. A request that was due in that time
// therefore waits only once there is a leader and its client has sent a request. If startup has
// exceeded its limit, the whole wait counts.
func (cs *clients) noteSent(c *client.Client, wait client.Wait) vtime.Duration {
	now, due := cs.recorder.Now(), wait.Due
	c.FirstSent = min(c.FirstSent, now)
	if wait.IsScripted && due < now {
		cs.delays.Scripted = append(cs.delays.Scripted, LateRequest{wait, now})
	}
	end := cs.delays.StartupEnd
	if isOutage := cs.delays.isOverdue && now > end; !isOutage && due <= end {
		due = max(end, c.FirstSent)
	}
	return now.Sub(min(due, now))
}

// Unsent returns the number of a client's requests that are due, but have not been sent. No request
// becomes due once the clients have stopped.
func Unsent(w *World, number uint32) uint32 {
	until := w.recorder.At()
	if w.phase.healed {
		until = min(until, w.clients.loadEnd)
	}
	return w.clients.byNumber[number].Unsent(until)
}
